// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package link

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

const (
	// announceInterval is how often a link checks which addresses its program serves.
	announceInterval = 200 * time.Millisecond
	// findInterval is how often a link calls the pods that it has no session with.
	findInterval = time.Second
	// dialTimeout limits how long a connection takes to open.
	dialTimeout = time.Second
)

// Config describes a pod and its program.
type Config struct {
	// Cluster is the namespace and name of the cluster. Pod and IP are the name and address of this pod.
	Cluster, Pod, IP string
	// Port is the port on which every link listens.
	Port int
	// Serves returns the addresses at which this pod's program accepts connections now. The keys are the
	// addresses that other members use, the values those on which the program listens.
	Serves func() map[string]string
	// Uses reports whether this pod's program connects to the address of another member.
	Uses func(address string) bool
	// LeadingPD is the address at which this pod's program reaches PD's leader. Calls wait there while PD has no
	// leader. The link does not open the address if it is empty.
	LeadingPD string
	// StorePort is the port at which the link accepts requests to stores, on any loopback address. The link
	// forwards each request to the store that leads the cell. 0 disables this.
	StorePort int
	// OutsideAddresses maps addresses of this pod to addresses of its own program. Clients outside of the
	// cluster use them.
	OutsideAddresses map[string]string
	// Fallback serves connections to OutsideAddresses while the program does not listen. It closes the connection.
	Fallback func(net.Conn)
	// FindPods returns the IPs of the cluster's pods. This pod may be among them.
	FindPods func(context.Context) []string
	Log      *slog.Logger
}

// Link carries the connections of one pod.
type Link struct {
	Config

	mu        sync.Mutex
	serves    map[string]string
	sessions  map[string]*session // by the other pod's IP
	listeners map[string]net.Listener
	calling   map[string]bool
	count     int           // of announcements, to know the latest
	changed   chan struct{} // closed at each change of what the others serve
	// newcomers are the IPs of pods that other pods have introduced. This link calls them a little later, since
	// a new pod itself calls the pods that it finds.
	newcomers []string
}

// New returns a link that does nothing until Run.
func New(c Config) *Link {
	return &Link{
		Config: c, serves: map[string]string{}, sessions: map[string]*session{},
		listeners: map[string]net.Listener{}, calling: map[string]bool{}, changed: make(chan struct{}),
	}
}

// Run carries connections until ctx ends. It returns an error if another program uses the link's port or one of
// the addresses in Config.
func (l *Link) Run(ctx context.Context) error {
	var config net.ListenConfig
	port, err := config.Listen(ctx, "tcp", l.endpoint(l.IP))
	if err != nil {
		return fmt.Errorf("listen for other pods: %w", err)
	}
	defer port.Close()
	if l.LeadingPD != "" {
		listener, err := config.Listen(ctx, "tcp", l.LeadingPD)
		if err != nil {
			return fmt.Errorf("listen on the address of PD's leader: %w", err)
		}
		server := newPDCallServer(l)
		defer server.Close()
		go func() { _ = server.Serve(listener) }()
	}
	if l.StorePort != 0 {
		listener, err := config.Listen(ctx, "tcp4", fmt.Sprintf(":%d", l.StorePort))
		if err != nil {
			return fmt.Errorf("listen for requests to stores: %w", err)
		}
		defer listener.Close()
		go accept(listener, l.routeRequests)
	}
	for address, own := range l.OutsideAddresses {
		listener, err := config.Listen(ctx, "tcp", address)
		if err != nil {
			return fmt.Errorf("listen on an address of the pod: %w", err)
		}
		defer listener.Close()
		go accept(listener, func(conn net.Conn) { l.forwardOutsider(ctx, conn.(*net.TCPConn), own) })
	}
	defer l.closeAll()
	go accept(port, func(conn net.Conn) { l.handleCall(ctx, conn) })
	go l.callOtherPods(ctx)
	ticker := time.NewTicker(announceInterval)
	defer ticker.Stop()
	for {
		l.announceServed()
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
	}
}

func (l *Link) endpoint(ip string) string { return net.JoinHostPort(ip, strconv.Itoa(l.Port)) }

// accept serves each connection of a listener until the listener is closed.
func accept(listener net.Listener, serve func(net.Conn)) {
	for {
		conn, err := listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil { // too many open files, perhaps
			time.Sleep(announceInterval)
			continue
		}
		go serve(conn)
	}
}

// announceServed tells all other links when the program starts or stops serving an address.
func (l *Link) announceServed() {
	serves := l.Serves()
	l.mu.Lock()
	defer l.mu.Unlock()
	if maps.Equal(serves, l.serves) {
		return
	}
	l.serves = serves
	for _, s := range l.sessions {
		s.send(l.greeting())
	}
}

// greeting returns a message about this pod and the addresses that it serves. The caller holds the lock.
func (l *Link) greeting() message {
	return message{Cluster: l.Cluster, Pod: l.Pod, IP: l.IP, Serves: slices.Sorted(maps.Keys(l.serves))}
}

// callOtherPods calls the pods that have no session with this one, until ctx ends.
func (l *Link) callOtherPods(ctx context.Context) {
	for ctx.Err() == nil {
		for _, ip := range l.podsToCall(l.FindPods(ctx)) {
			go l.callPod(ctx, ip)
		}
		select {
		case <-ctx.Done():
		case <-time.After(findInterval):
		}
	}
}

// podsToCall returns the IPs to call now, from the found and the introduced pods.
func (l *Link) podsToCall(found []string) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	var ips []string
	for _, ip := range slices.Concat(found, l.newcomers) {
		if ip != l.IP && l.sessions[ip] == nil && !l.calling[ip] {
			l.calling[ip] = true
			ips = append(ips, ip)
		}
	}
	l.newcomers = nil
	return ips
}

// callPod opens a session with another pod and runs it until it ends.
func (l *Link) callPod(ctx context.Context, ip string) {
	defer func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.calling, ip)
	}()
	l.mu.Lock()
	hello := l.greeting()
	l.mu.Unlock()
	conn, err := l.dialLink(ctx, ip, hello)
	if err != nil {
		return // the pod is starting or gone; the link calls again while FindPods returns it
	}
	theirs, err := readGreeting(conn)
	if err != nil || theirs.Cluster != l.Cluster {
		_ = conn.Close()
		return
	}
	l.runSession(&session{link: l, conn: conn, ip: ip, pod: theirs.Pod, called: true}, theirs)
}

// dialLink connects to the link of another pod and sends the first message.
func (l *Link) dialLink(ctx context.Context, ip string, first message) (*net.TCPConn, error) {
	conn, err := dial(ctx, l.endpoint(ip))
	if err != nil {
		return nil, err
	}
	if err := first.write(conn); err != nil {
		_ = conn.Close()
		return nil, err
	}
	return conn, nil
}

// readGreeting reads the first message of another link. The message must arrive within dialTimeout.
func readGreeting(conn *net.TCPConn) (message, error) {
	_ = conn.SetReadDeadline(time.Now().Add(dialTimeout))
	defer conn.SetReadDeadline(time.Time{})
	return readMessage(conn)
}

// handleCall serves a connection that another link has opened.
func (l *Link) handleCall(ctx context.Context, raw net.Conn) {
	conn := raw.(*net.TCPConn)
	first, err := readGreeting(conn)
	if err == nil && first.Cluster != l.Cluster {
		err = fmt.Errorf("it comes from %s of cluster %s, but this is cluster %s", first.Pod, first.Cluster, l.Cluster)
	}
	if err != nil {
		l.Log.Warn("refused a connection from another pod", "from", conn.RemoteAddr(), "reason", err)
		_ = conn.Close()
		return
	}
	if first.Address != "" {
		l.connectProgram(ctx, conn, first)
		return
	}
	l.mu.Lock()
	hello := l.greeting()
	l.mu.Unlock()
	if err := hello.write(conn); err != nil {
		_ = conn.Close()
		return
	}
	l.runSession(&session{link: l, conn: conn, ip: first.IP, pod: first.Pod}, first)
}

// connectProgram connects another member to this pod's program.
func (l *Link) connectProgram(ctx context.Context, conn *net.TCPConn, first message) {
	l.mu.Lock()
	own, from := l.serves[first.Address], l.sessions[first.IP]
	l.mu.Unlock()
	if own == "" || from == nil {
		reset(conn)
		return
	}
	program, err := dial(ctx, own)
	if err != nil {
		reset(conn)
		return
	}
	from.relayStream(program, conn, first.Address)
}

// forwardOutsider connects a client outside of the cluster to this pod's program.
func (l *Link) forwardOutsider(ctx context.Context, conn *net.TCPConn, own string) {
	program, err := dial(ctx, own)
	if err != nil {
		l.Fallback(conn)
		return
	}
	relay(conn, program)
}

func dial(ctx context.Context, address string) (*net.TCPConn, error) {
	dialer := net.Dialer{Timeout: dialTimeout}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return conn.(*net.TCPConn), nil
}

// Dial connects to the member that serves the address. Dial fails at once if no member does. The connection ends
// with the session of the member's pod.
func (l *Link) Dial(ctx context.Context, address string) (net.Conn, error) {
	conn, to, err := l.dialMember(ctx, address)
	if err != nil {
		return nil, err
	}
	if !to.addStream(conn, address) {
		reset(conn)
		return nil, fmt.Errorf("the connection to %s has just been lost", to.pod)
	}
	return &sessionConn{TCPConn: conn, session: to}, nil
}

// dialMember returns a connection to the member that serves the address, and the session with its pod.
func (l *Link) dialMember(ctx context.Context, address string) (*net.TCPConn, *session, error) {
	l.mu.Lock()
	to := l.sessionServing(address)
	l.mu.Unlock()
	if to == nil {
		return nil, nil, fmt.Errorf("no member serves %s", address)
	}
	conn, err := l.dialLink(ctx, to.ip, message{Cluster: l.Cluster, Pod: l.Pod, IP: l.IP, Address: address})
	if err != nil {
		return nil, nil, fmt.Errorf("connect to %s: %w", to.pod, err)
	}
	return conn, to, nil
}

// sessionServing returns the session with the pod that serves the address; nil if there is none. If several pods
// announce the address, the latest announcement counts. The caller holds the lock.
func (l *Link) sessionServing(address string) *session {
	var latest *session
	for _, s := range l.sessions {
		if since := s.serves[address]; since > 0 && (latest == nil || since > latest.serves[address]) {
			latest = s
		}
	}
	return latest
}

// Pods returns the sorted names of the pods that have a session with this one.
func (l *Link) Pods() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	var names []string
	for _, s := range l.sessions {
		names = append(names, s.pod)
	}
	slices.Sort(names)
	return names
}

// servedAddresses returns the sorted addresses with the given port that members serve.
func (l *Link) servedAddresses(port int) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	suffix, found := fmt.Sprintf(":%d", port), map[string]bool{}
	for _, s := range l.sessions {
		for address := range s.serves {
			if strings.HasSuffix(address, suffix) {
				found[address] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(found))
}

// IsServed reports whether a member serves the address.
func (l *Link) IsServed(address string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.sessionServing(address) != nil
}

// updateListeners opens the addresses that this pod's program uses and a member serves, and closes all others.
// The caller holds the lock.
func (l *Link) updateListeners() {
	wanted := map[string]bool{}
	for _, s := range l.sessions {
		for address := range s.serves {
			_, own := l.serves[address]
			wanted[address] = !own && address != l.LeadingPD && l.Uses(address)
		}
	}
	for address, listener := range l.listeners {
		if !wanted[address] {
			_ = listener.Close()
			delete(l.listeners, address)
		}
	}
	for address, want := range wanted {
		if !want || l.listeners[address] != nil {
			continue
		}
		listener, err := net.Listen("tcp", address)
		if err != nil {
			l.Log.Warn("cannot listen on the address of another member", "address", address, "error", err)
			continue
		}
		l.listeners[address] = listener
		go accept(listener, func(conn net.Conn) { l.forwardToMember(conn.(*net.TCPConn), address) })
	}
	close(l.changed)
	l.changed = make(chan struct{})
}

// forwardToMember connects this pod's program to the member at the address.
func (l *Link) forwardToMember(program *net.TCPConn, address string) {
	member, to, err := l.dialMember(context.Background(), address)
	if err != nil {
		reset(program)
		return
	}
	to.relayStream(program, member, address)
}

func (l *Link) closeAll() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, s := range l.sessions {
		_ = s.conn.Close()
	}
	for _, listener := range l.listeners {
		_ = listener.Close()
	}
}
