// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package link

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// pods are links on one machine, each on its own loopback address. Their programs listen on other addresses than those
// that the links announce, since all pods share the machine's ports.
type pods struct {
	t    *testing.T
	port int

	mu  sync.Mutex
	ips []string
}

type pod struct {
	*Link
	pods *pods
	stop func()

	mu     sync.Mutex
	serves map[string]string
}

func newPods(t *testing.T) *pods { return &pods{t: t, port: freePort(t)} }

// freePort returns a port that is free on all addresses. The port is below the range for outgoing connections, so no
// connection takes it in the meantime.
func freePort(t *testing.T) int {
	for range 100 {
		port := 20000 + rand.IntN(10000)
		if l, err := net.Listen("tcp", fmt.Sprintf(":%d", port)); err == nil {
			require.NoError(t, l.Close())
			return port
		}
	}
	t.Fatal("no port is free")
	return 0
}

func (ps *pods) find(context.Context) []string {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	return append([]string{}, ps.ips...)
}

// start starts a link of cluster "ns/demo". change may modify its configuration.
func (ps *pods) start(name, ip string, change func(*Config)) *pod {
	p := &pod{pods: ps, serves: map[string]string{}}
	c := Config{
		Cluster: "ns/demo", Pod: name, IP: ip, Port: ps.port, FindPods: ps.find, Log: slog.New(slog.DiscardHandler),
		Uses: func(string) bool { return true },
		Serves: func() map[string]string {
			p.mu.Lock()
			defer p.mu.Unlock()
			return maps.Clone(p.serves)
		},
	}
	if change != nil {
		change(&c)
	}
	p.Link = New(c)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- p.Run(ctx) }()
	p.stop = sync.OnceFunc(func() {
		cancel()
		assert.NoError(ps.t, <-ended, "the link of %s", name)
	})
	ps.t.Cleanup(p.stop)
	ps.mu.Lock()
	ps.ips = append(ps.ips, ip)
	ps.mu.Unlock()
	return p
}

// serve runs a program that answers each line with the name of its pod, and announces the program at an address.
func (p *pod) serve(address string) {
	program, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(p.pods.t, err)
	p.pods.t.Cleanup(func() { program.Close() })
	go accept(program, func(conn net.Conn) {
		defer conn.Close()
		for lines := bufio.NewScanner(conn); lines.Scan(); {
			_, _ = io.WriteString(conn, p.Pod+"\n")
		}
	})
	p.mu.Lock()
	defer p.mu.Unlock()
	p.serves[address] = program.Addr().String()
}

func (p *pod) stopServing(address string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.serves, address)
}

// askName sends a line to an address and returns the answer; "" if there is none.
func askName(address string) string {
	conn, err := net.DialTimeout("tcp", address, time.Second)
	if err != nil {
		return ""
	}
	defer conn.Close()
	return askNameOn(conn)
}

func askNameOn(conn net.Conn) string {
	_ = conn.SetDeadline(time.Now().Add(5 * time.Second))
	if _, err := io.WriteString(conn, "who\n"); err != nil {
		return ""
	}
	line, _ := bufio.NewReader(conn).ReadString('\n')
	if line == "" {
		return ""
	}
	return line[:len(line)-1]
}

func eventually(t *testing.T, condition func() bool, what string) {
	t.Helper()
	require.Eventually(t, condition, 10*time.Second, 10*time.Millisecond, what)
}

func address(t *testing.T, ip string) string { return net.JoinHostPort(ip, strconv.Itoa(freePort(t))) }

func TestMembersReachEachOther(t *testing.T) {
	ps := newPods(t)
	a, b := ps.start("a", "127.0.9.1", nil), ps.start("b", "127.0.9.2", nil)
	ofB := address(t, "127.1.0.2")
	b.serve(ofB)
	eventually(t, func() bool { return askName(ofB) == "b" }, "a's program reaches b's")
	assert.Equal(t, []string{"b"}, a.Pods(), "one session, whoever called")

	conn, err := a.Dial(t.Context(), ofB)
	require.NoError(t, err)
	defer conn.Close()
	assert.Equal(t, "b", askNameOn(conn), "the launcher itself reaches b's program")
}

// A proxy finds a new store in DNS only after several seconds. Requests to the store would wait until then.
func TestNewPodIsIntroduced(t *testing.T) {
	ps := newPods(t)
	finds := func(ips ...string) func(*Config) {
		return func(c *Config) { c.FindPods = func(context.Context) []string { return ips } }
	}
	ps.start("pd", "127.0.9.1", finds())
	proxy := ps.start("proxy", "127.0.9.2", finds("127.0.9.1"))
	eventually(t, func() bool { return len(proxy.Pods()) == 1 }, "the proxy is connected with PD")
	ps.start("store", "127.0.9.3", finds("127.0.9.1"))
	eventually(t, func() bool { return len(proxy.Pods()) == 2 },
		"the proxy is connected with the new store, which neither has looked for")
}

// An address refuses connections while no program serves it. A proxy retries a refused request, but may lose a request
// on an accepted connection.
func TestAddressIsOpenWhileServed(t *testing.T) {
	ps := newPods(t)
	ps.start("a", "127.0.9.1", nil)
	b := ps.start("b", "127.0.9.2", nil)
	ofB := address(t, "127.1.0.2")
	refused := func() bool {
		conn, err := net.Dial("tcp", ofB)
		if err == nil {
			conn.Close()
		}
		return err != nil
	}
	b.serve(ofB)
	eventually(t, func() bool { return askName(ofB) == "b" }, "b's program is reached")
	b.stopServing(ofB)
	eventually(t, refused, "the address closes when the program has ended")
	b.serve(ofB)
	eventually(t, func() bool { return askName(ofB) == "b" }, "b's new program is reached")

	conn, err := net.Dial("tcp", ofB)
	require.NoError(t, err)
	defer conn.Close()
	require.Equal(t, "b", askNameOn(conn))
	b.stop()
	assert.Empty(t, askNameOn(conn), "the connection ends with the pod")
	eventually(t, refused, "the address closes when the pod is gone")
}

// A link calls again if a pod accepts a call but sends nothing, as after a power loss.
func TestSilentPodIsCalledAgain(t *testing.T) {
	ps := newPods(t)
	silent, err := net.Listen("tcp", net.JoinHostPort("127.0.9.2", strconv.Itoa(ps.port)))
	require.NoError(t, err)
	called := make(chan net.Conn, 1)
	go func() {
		conn, _ := silent.Accept()
		called <- conn
	}()
	a := ps.start("a", "127.0.9.1", func(c *Config) {
		c.FindPods = func(context.Context) []string { return []string{"127.0.9.2"} }
	})
	defer (<-called).Close()
	require.NoError(t, silent.Close())
	ps.start("b", "127.0.9.2", func(c *Config) { c.FindPods = func(context.Context) []string { return nil } })
	eventually(t, func() bool { return len(a.Pods()) == 1 }, "a has a session with b")
}

// logBuffer is a buffer for concurrent use.
type logBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *logBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *logBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

// The status quotes the last log line that mentions an error. That line must come from the program, not from the link,
// which logs the lost sessions afterwards.
func TestLostSessionIsNoError(t *testing.T) {
	ps := newPods(t)
	var logs [2]logBuffer
	logTo := func(i int) func(*Config) {
		return func(c *Config) { c.Log = slog.New(slog.NewTextHandler(&logs[i], nil)) }
	}
	a, b := ps.start("a", "127.0.9.1", logTo(0)), ps.start("b", "127.0.9.2", logTo(1))
	eventually(t, func() bool { return len(a.Pods()) == 1 && len(b.Pods()) == 1 }, "the pods are connected")
	b.stop()
	eventually(t, func() bool { return strings.Contains(logs[0].String(), "lost the connection") },
		"a says that it has lost b")
	assert.NotContains(t, logs[0].String(), "error")
	assert.Never(t, func() bool { return strings.Contains(logs[1].String(), "lost the connection") },
		300*time.Millisecond, 10*time.Millisecond,
		"b has ended the connection itself")
}

func TestOtherClustersAreRefused(t *testing.T) {
	ps := newPods(t)
	a := ps.start("a", "127.0.9.1", nil)
	other := ps.start("b", "127.0.9.2", func(c *Config) { c.Cluster = "other/demo" })
	third := ps.start("c", "127.0.9.3", nil)
	other.serve(address(t, "127.1.0.2"))
	ofThird := address(t, "127.1.0.3")
	third.serve(ofThird)
	eventually(t, func() bool { return askName(ofThird) == "c" }, "the third pod is reached")
	assert.Equal(t, []string{"c"}, a.Pods(), "pods of this cluster")
	assert.Empty(t, other.Pods(), "pods of the other cluster")
}

// PD notifies every proxy that has ever registered. The address of a deleted proxy must refuse connections, even if its
// pod's IP now belongs to a proxy of another cluster.
func TestAddressOfDeletedProxyIsRefused(t *testing.T) {
	ps := newPods(t)
	ps.start("pd", "127.0.9.1", nil)
	proxy, registered := ps.start("proxy", "127.0.9.2", nil), address(t, "127.0.9.20")
	proxy.serve(registered)
	eventually(t, func() bool { return askName(registered) == "proxy" }, "the proxy is told")
	proxy.stop()
	eventually(t, func() bool { return askName(registered) == "" }, "the proxy is gone")

	ps.start("another's", "127.0.9.2", func(c *Config) { c.Cluster = "other/demo" }).serve(registered)
	next, ofNext := ps.start("next", "127.0.9.3", nil), address(t, "127.0.9.30")
	next.serve(ofNext)
	eventually(t, func() bool { return askName(ofNext) == "next" }, "a proxy that came later is told")
	assert.Empty(t, askName(registered))
}

// startPD runs a PD that answers each call with the name of its pod, and announces the PD as the leader.
func startPD(p *pod, leading string) {
	var http2 http.Protocols
	http2.SetUnencryptedHTTP2(true)
	program, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(p.pods.t, err)
	server := &http.Server{Protocols: &http2, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "SlowCellHeartbeat") {
			<-r.Context().Done()
		}
		w.Header().Set("Trailer", "Grpc-Status")
		_, _ = io.WriteString(w, p.Pod)
		w.Header().Set("Grpc-Status", "0")
	})}
	go func() { _ = server.Serve(program) }()
	p.pods.t.Cleanup(func() { server.Close() })
	p.mu.Lock()
	defer p.mu.Unlock()
	p.serves[leading] = program.Addr().String()
}

// Calls of PD's client wait while PD has no leader, on a connection that never fails. Heartbeats fail instead, since a
// store is blocked until its heartbeat is answered.
func TestCallsReachPDLeader(t *testing.T) {
	ps := newPods(t)
	leading := address(t, "127.2.255.255")
	ps.start("store", "127.0.9.1", func(c *Config) { c.LeadingPD = leading })
	first, second := ps.start("pd-0", "127.0.9.2", nil), ps.start("pd-1", "127.0.9.3", nil)
	var http2 http.Protocols
	http2.SetUnencryptedHTTP2(true)
	client := http.Client{Transport: &http.Transport{Protocols: &http2}, Timeout: 10 * time.Second}
	call := func(name string) (answer, status string) {
		response, err := client.Post("http://"+leading+"/pdpb.PDService/"+name, "application/grpc",
			strings.NewReader("question"))
		if err != nil {
			return err.Error(), ""
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		if err != nil {
			return err.Error(), ""
		}
		return string(body), response.Trailer.Get("Grpc-Status") + response.Header.Get("Grpc-Status")
	}
	eventually(t, func() bool { _, status := call("CellHeartbeat"); return status == "10" },
		"a heartbeat fails while no PD leads")

	answers := make(chan string, 1)
	go func() {
		answer, status := call("GetStore")
		answers <- answer + " " + status
	}()
	startPD(first, leading)
	assert.Equal(t, "pd-0 0", <-answers, "a call from before there was a leader")
	began := time.Now()
	_, status := call("SlowCellHeartbeat")
	assert.Equal(t, "10", status, "a heartbeat that PD does not answer")
	assert.Less(t, time.Since(began), 5*time.Second)

	startPD(second, leading)
	first.stopServing(leading)
	eventually(t, func() bool { answer, _ := call("GetStore"); return answer == "pd-1" }, "the new leader is reached")
	second.stop()
	eventually(t, func() bool { _, status := call("CellHeartbeat"); return status == "10" },
		"a heartbeat fails when the leader is lost")
}

func TestOutsideAddresses(t *testing.T) {
	ps := newPods(t)
	open := address(t, "127.0.9.1")
	program, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer program.Close()
	go accept(program, func(conn net.Conn) {
		_, _ = io.WriteString(conn, "own\n")
		_ = conn.Close()
	})
	ps.start("a", "127.0.9.1", func(c *Config) {
		c.OutsideAddresses = map[string]string{open: program.Addr().String()}
	})
	eventually(t, func() bool { return askName(open) == "own" }, "somebody outside of the cluster reaches the program")
}

func TestIsListening(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	assert.True(t, IsListening(l.Addr().String()), "an address where a program listens")
	require.NoError(t, l.Close())
	assert.False(t, IsListening(l.Addr().String()), "an address where none listens")
	assert.False(t, IsListening("nonsense"))
}
