// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdrpc

import (
	"bytes"
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/rpc"
	"net/url"
	"strings"
	"sync"
	"time"
)

// Calls look like those of gRPC: HTTP/2 in clear text, a POST to the path of the method, and the outcome in
// Grpc-Status and Grpc-Message. But the bodies are gob, not protobuf.
const (
	pathPrefix = "/pdpb.PDService/"
	statusOK   = "0"
	// statusFailed is PD's status for any refusal. statusUnavailable makes a client reconnect.
	statusFailed      = "2"
	statusUnavailable = "14"
)

func http2() *http.Protocols {
	var p http.Protocols
	p.SetUnencryptedHTTP2(true)
	return &p
}

// NewServer returns an HTTP server for an RPC server, on which PD must be registered as Service.
func NewServer(service *rpc.Server) *http.Server {
	return &http.Server{Protocols: http2(), Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_ = service.ServeRequest(&serverCodec{w: w, r: r})
	})}
}

// serverCodec lets net/rpc handle one HTTP request.
type serverCodec struct {
	w http.ResponseWriter
	r *http.Request
}

func (x *serverCodec) ReadRequestHeader(r *rpc.Request) error {
	r.ServiceMethod = Service + "." + strings.TrimPrefix(x.r.URL.Path, pathPrefix)
	return nil
}

func (x *serverCodec) ReadRequestBody(into any) error {
	if into == nil {
		return nil
	}
	return gob.NewDecoder(x.r.Body).Decode(into)
}

func (x *serverCodec) WriteResponse(r *rpc.Response, body any) error {
	x.w.Header().Set("Content-Type", "application/grpc")
	if r.Error != "" {
		x.w.Header().Set("Grpc-Status", statusFailed)
		x.w.Header().Set("Grpc-Message", url.PathEscape(r.Error))
		x.w.WriteHeader(http.StatusOK)
		return nil
	}
	x.w.Header().Set("Trailer", "Grpc-Status")
	err := gob.NewEncoder(x.w).Encode(body)
	x.w.Header().Set("Grpc-Status", statusOK)
	return err
}

func (x *serverCodec) Close() error { return nil }

// Conn is a connection to one PD.
type Conn struct {
	conn *http.ClientConn
	addr string
}

// Dial connects to an RPC address with a single attempt. As in gRPC, it succeeds only when the server has
// answered the client's first frames. Afterwards only the kernel limits how long the connection lives.
func Dial(addr string, timeout time.Duration) (*Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	begun := make(chan struct{})
	transport := &http.Transport{
		Protocols: http2(), DialContext: func(ctx context.Context, network, addr string) (net.Conn, error) {
			conn, err := (&net.Dialer{}).DialContext(ctx, network, addr)
			return &firstByteConn{Conn: conn, begun: sync.OnceFunc(func() { close(begun) })}, err
		},
	}
	conn, err := transport.NewClientConn(ctx, "http", addr)
	if err != nil {
		return nil, err
	}
	select {
	case <-begun:
		return &Conn{conn: conn, addr: addr}, nil
	case <-ctx.Done():
		_ = conn.Close()
		return nil, fmt.Errorf("the server does not begin: %w", ctx.Err())
	}
}

// firstByteConn is a connection that calls begun when the other side has sent something.
type firstByteConn struct {
	net.Conn
	begun func()
}

func (h *firstByteConn) Read(b []byte) (int, error) {
	n, err := h.Conn.Read(b)
	if n > 0 {
		h.begun()
	}
	return n, err
}

// Close closes the connection and ends all calls on it.
func (c *Conn) Close() error { return c.conn.Close() }

// CallOnce makes one call, which may take until ctx ends. A refusal is an rpc.ServerError. After any other
// error except that of ctx, the connection is broken.
func CallOnce(ctx context.Context, c *Conn, method string, req, resp any) error {
	var body bytes.Buffer
	if err := gob.NewEncoder(&body).Encode(req); err != nil {
		return fmt.Errorf("encode the request: %w", err)
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+c.addr+pathPrefix+method, &body)
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/grpc")
	request.Header.Set("Te", "trailers")
	response, err := c.conn.RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	}
	switch status := response.Header.Get("Grpc-Status") + response.Trailer.Get("Grpc-Status"); status {
	case statusOK:
		return gob.NewDecoder(bytes.NewReader(answer)).Decode(resp)
	case "", statusUnavailable:
		return errors.New("PD is unavailable")
	default:
		text, err := url.PathUnescape(response.Header.Get("Grpc-Message"))
		if err != nil {
			text = response.Header.Get("Grpc-Message")
		}
		return rpc.ServerError(text)
	}
}
