// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package portforward

import (
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/streaming/pkg/httpstream"
)

// conn is a connection to a port of a pod. It has no deadlines.
type conn struct {
	httpstream.Stream
	connection httpstream.Connection
	address    address
	// failure receives the kubelet's message, such as a refused connection, or nothing.
	failure chan string
}

var _ net.Conn = (*conn)(nil)

// openStreams opens the two streams of a forwarded connection: one for its data, and one for an error.
func openStreams(connection httpstream.Connection, pod string, port int, request int64) (*conn, error) {
	headers := http.Header{}
	headers.Set(corev1.PortHeader, strconv.Itoa(port))
	headers.Set(corev1.PortForwardRequestIDHeader, strconv.FormatInt(request, 10))
	headers.Set(corev1.StreamType, corev1.StreamTypeError)
	failed, err := connection.CreateStream(headers)
	if err != nil {
		return nil, err
	}
	_ = failed.Close() // nothing is written to it
	headers.Set(corev1.StreamType, corev1.StreamTypeData)
	data, err := connection.CreateStream(headers)
	if err != nil {
		return nil, err
	}
	to := address(net.JoinHostPort(pod, strconv.Itoa(port)))
	c := &conn{Stream: data, connection: connection, address: to, failure: make(chan string, 1)}
	go func() {
		message, _ := io.ReadAll(io.LimitReader(failed, 1<<10))
		if len(message) > 0 {
			c.failure <- string(message)
		}
		connection.RemoveStreams(failed)
	}()
	return c, nil
}

// failureDelay is how long the reason of a broken connection may take to arrive after its end.
const failureDelay = 100 * time.Millisecond

// Read implements net.Conn. It returns the kubelet's error instead of io.EOF if there is one.
func (c *conn) Read(p []byte) (int, error) {
	n, err := c.Stream.Read(p)
	if n > 0 || !errors.Is(err, io.EOF) {
		return n, err
	}
	select {
	case message := <-c.failure:
		return 0, errors.New(message)
	case <-time.After(failureDelay):
		return 0, io.EOF
	}
}

// Close implements net.Conn.
func (c *conn) Close() error {
	err := c.Stream.Close()
	_ = c.Stream.Reset() // or unread data would block the other streams
	c.connection.RemoveStreams(c.Stream)
	return err
}

// LocalAddr and RemoteAddr return the pod and the port.
func (c *conn) LocalAddr() net.Addr  { return c.address }
func (c *conn) RemoteAddr() net.Addr { return c.address }

// SetDeadline and its like can only remove a deadline.
func (c *conn) SetDeadline(t time.Time) error {
	if t.IsZero() {
		return nil
	}
	return os.ErrNoDeadline
}

func (c *conn) SetReadDeadline(t time.Time) error  { return c.SetDeadline(t) }
func (c *conn) SetWriteDeadline(t time.Time) error { return c.SetDeadline(t) }

type address string

func (address) Network() string  { return "port-forward" }
func (a address) String() string { return string(a) }
