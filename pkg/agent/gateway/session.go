// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"errors"
	"hash/maphash"
	"net"
	"slices"
	"strings"
	"time"
)

// idleBufferTime is how long a client must be silent before its buffers are freed.
const idleBufferTime = time.Second

// session serves one client.
type session struct {
	g    *Gateway
	conn net.Conn
	// isProbe is set for a client of ServeProbes, isUnanswered once Elasticell has failed to answer a request.
	isProbe, isUnanswered bool

	id       int64
	since    time.Time
	name     string
	resp3    bool
	hasQuit  bool // the client sent QUIT
	identity identity
	// inTransaction is set between MULTI and EXEC, see trackTransaction.
	inTransaction bool

	parser parser
	buffer []byte
	// buffer[from:to] holds the input that has not been processed. It must have needed bytes to complete the
	// next request.
	from, to, needed            int
	waitingSince                time.Time // when the wait for the next request, or for the rest of it, began
	readDeadline, writeDeadline time.Time // deadlines set on the connection

	// Apart from reserved, the following fields are only valid while requests are being answered. replies
	// holds the upstream's answers, results the replies that the gateway has translated, and out the
	// replies to a whole pipeline.
	tasks      []task
	parts      []part
	requests   []byte
	replies    []byte
	results    []byte
	out        []byte
	reserved   int            // bytes, see reserveMemory
	translated int            // bytes, see reserveForTranslation
	waves      map[uint64]int // wave of the latest request for each key, by the key's hash
}

// task is one request of a client.
type task struct {
	request
	command     *command
	translation translation
	resp3       bool
	wave        int // requests that share a key have increasing waves
	firstPart   int // index of its first part
	reply       []byte
}

var (
	errIdle    = errors.New("the client was idle for too long")
	errSlow    = errors.New("the client took too long to send a request")
	errStopped = errors.New("the gateway is stopping")
)

// serve answers requests until the client leaves or violates the protocol, or the gateway stops.
func (s *session) serve() error {
	for {
		if err := s.readRequests(); err != nil {
			var wrong protocolError
			if errors.As(err, &wrong) {
				s.writeAndClose(appendError(nil, "ERR "+err.Error()))
			}
			return err
		}
		reply := s.answerRequests()
		if s.hasQuit || s.g.stopping.Load() && s.isBetweenRequests() {
			s.writeAndClose(reply)
			return nil
		}
		if len(reply) > 0 {
			if err := s.writeReply(reply); err != nil {
				return err
			}
		}
		s.recycleBuffers()
		s.restartWait()
	}
}

// isBetweenRequests reports whether the client seems to expect nothing more after the replies to its current
// requests. A client that has only greeted the gateway is about to send a real request.
func (s *session) isBetweenRequests() bool {
	return s.tasks[len(s.tasks)-1].accessesData() && !s.hasMoreInput()
}

// accessesData reports whether the request reads or writes data.
func (t *task) accessesData() bool { return t.command != nil && t.command.access != none }

// readRequests waits for requests, and takes all that have arrived.
func (s *session) readRequests() error {
	s.tasks, s.parser.args = s.tasks[:0], s.parser.args[:0]
	for {
		s.parser.unauthenticated = !s.isAuthenticated()
		r, length, needed, err := s.parser.next(s.buffer[s.from:s.to])
		if len(s.tasks) > 0 && (length == 0 || err != nil) {
			return nil // the error recurs once these requests are answered
		}
		if err != nil {
			return err
		}
		if length == 0 {
			s.needed = needed
			if err := s.readMore(); err != nil {
				return err
			}
			continue
		}
		s.from += length
		if len(r.args) == 0 {
			continue
		}
		s.tasks = append(s.tasks, task{request: r})
		// For an unauthenticated client, the next request depends on the result of this one.
		if len(s.tasks) == s.g.MaxPipeline || s.parser.unauthenticated {
			return nil
		}
	}
}

// readMore reads more input. It may move the buffer's contents, so no request may refer to the buffer.
func (s *session) readMore() error {
	wasFull := s.to == len(s.buffer)
	if s.from > 0 {
		s.to = copy(s.buffer, s.buffer[s.from:s.to])
		s.from = 0
	}
	if size := max(s.needed, s.to+1); size > len(s.buffer) {
		// Grow to at most twice the received size, so that clients cannot allocate memory by merely
		// announcing a large request. Grow by at least a quarter, so that many short arguments cause few copies.
		if err := s.growBuffer(max(min(size, 2*s.to), s.to+s.to/4, activeBufferSize)); err != nil {
			return err
		}
	} else if wasFull && 2*len(s.buffer) <= maxPipelineBufferSize && s.isAuthenticated() {
		// Only requests that are read together run at the same time. Without the memory, the client is merely slower.
		_ = s.growBuffer(max(2*len(s.buffer), activeBufferSize))
	}
	for {
		now := time.Now()
		if end, late := s.waitLimit(); !now.Before(end) {
			return late
		}
		if s.readDeadline.Sub(now) < idleBufferTime/2 {
			s.readDeadline = now.Add(idleBufferTime)
			_ = s.conn.SetReadDeadline(s.readDeadline)
		}
		n, err := s.conn.Read(s.buffer[s.to:])
		if n > 0 {
			if s.to == 0 {
				s.restartWait()
			}
			if s.readDeadline.Sub(now) > idleBufferTime { // the client is no longer idle
				s.readDeadline = time.Time{}
			}
			s.to += n
			return nil
		}
		var timeout net.Error
		if err == nil || !errors.As(err, &timeout) || !timeout.Timeout() {
			return err
		}
		if err := s.handleIdle(); err != nil {
			return err
		}
	}
}

// restartWait renews the client's time limit. The limit of an unauthenticated client is never renewed, or such clients
// could keep all connections.
func (s *session) restartWait() {
	if s.isProbe || s.isAuthenticated() {
		s.waitingSince = time.Now()
	}
}

// waitLimit returns when the wait for the client ends, and with which error.
func (s *session) waitLimit() (time.Time, error) {
	if s.to > 0 || !s.isAuthenticated() {
		return s.waitingSince.Add(s.g.SlowTimeout), errSlow
	}
	return s.waitingSince.Add(s.g.IdleTimeout), errIdle
}

// handleIdle frees the buffers when nothing has arrived for a while.
func (s *session) handleIdle() error {
	if s.g.stopped.Load() {
		return errStopped
	}
	if s.to == 0 {
		s.freeBuffers(idleBufferSize)
	}
	s.readDeadline, _ = s.waitLimit()
	return s.conn.SetReadDeadline(s.readDeadline)
}

// answerRequests executes the requests and returns their replies in order.
func (s *session) answerRequests() []byte {
	begun := time.Now()
	s.replies, s.results, s.requests = s.replies[:0], s.results[:0], s.requests[:0]
	waves := 0
	for i := range s.tasks {
		t := &s.tasks[i]
		s.prepareTask(t)
		if t.reply == nil {
			t.wave = s.assignWave(t)
			waves = max(waves, t.wave)
		}
		if s.hasQuit {
			s.tasks = s.tasks[:i+1]
			break
		}
	}
	for wave := 1; wave <= waves; wave++ {
		s.runWave(wave)
	}
	took := time.Since(begun)
	for i := range s.tasks {
		s.g.metrics.observeRequest(s.tasks[i].command, s.tasks[i].reply, took)
	}
	switch {
	case len(s.tasks) == 1:
		return s.tasks[0].reply
	case s.repliesPassUnchanged():
		return s.replies
	}
	s.out = s.out[:0]
	for i := range s.tasks {
		s.out = append(s.out, s.tasks[i].reply...)
	}
	return s.out
}

// repliesPassUnchanged reports whether the upstream's answers, as they are, make up the replies to the client.
func (s *session) repliesPassUnchanged() bool {
	rest := s.replies
	for i := range s.tasks {
		reply := s.tasks[i].reply
		if len(reply) == 0 || len(reply) > len(rest) || &reply[0] != &rest[0] {
			return false
		}
		rest = rest[len(reply):]
	}
	return len(rest) == 0
}

// prepareTask decides how to answer a request, and answers it at once if that does not need the upstream.
func (s *session) prepareTask(t *task) {
	t.command, t.resp3 = findCommand(t.args[0]), s.resp3
	s.trackTransaction(t)
	refusal := s.refusalOf(t)
	if refusal == "" && (t.command.local != nil || t.command.translate != nil) {
		refusal = s.translateTask(t)
	}
	if refusal != "" {
		t.translation, t.reply = translation{}, appendError(nil, refusal)
	}
}

// translateTask gives a request its translation or its local reply. It returns an error message for the client, or "".
func (s *session) translateTask(t *task) (refusal string) {
	const freeArguments = 4 // enough for any command with one key and one value
	if err := s.reserveForTranslation(max(len(t.args)-freeArguments, 0) * translatedArgumentSize); err != nil {
		return "ERR " + err.Error()
	}
	if t.command.local != nil {
		t.reply = t.command.local(s, nil, t.args)
	} else {
		t.translation, refusal = t.command.translate(t.args)
	}
	if err := s.reserveForTranslation(sizeOfCalls(t.translation.calls) + 2*len(t.reply)); err != nil {
		return "ERR " + err.Error()
	}
	return refusal
}

// refusalOf returns Redis' error message if the request must be rejected, and "" otherwise.
func (s *session) refusalOf(t *task) string {
	switch c := t.command; {
	case c == nil:
		return unknownCommandError(t.args)
	case !c.acceptsArguments(len(t.args)):
		return wrongNumberError(c.name)
	case s.isProbe && c.name == "get":
		return ""
	case s.isProbe:
		return "NOPERM this port only tells whether a key can be read; send GET"
	case !s.isAuthenticated() && c.name != "auth" && c.name != "hello" && c.name != "quit" && c.name != "reset":
		return "NOAUTH Authentication required."
	case s.inTransaction && c.access != none:
		return transactionError
	case c.access == writes && s.isReadOnly():
		return "NOPERM this user has no permissions to run the '" + c.name + "' command"
	}
	return ""
}

// unknownCommandError quotes the beginning of the request, like Redis.
func unknownCommandError(args [][]byte) string {
	const most = 128
	begin := func(arg []byte, n int) string { return string(arg[:min(len(arg), n)]) }
	var text strings.Builder
	for _, a := range args[1:] {
		if text.Len() >= most {
			break
		}
		text.WriteString("'" + begin(a, most-text.Len()) + "' ")
	}
	return "ERR unknown command '" + begin(args[0], most) + "', with args beginning with: " + text.String()
}

var hashSeed = maphash.MakeSeed()

// assignWave returns 1 for a request that can run at once, and a higher wave if it must wait for earlier
// requests with the same keys.
func (s *session) assignWave(t *task) int {
	if len(s.tasks) == 1 {
		return 1
	}
	if s.waves == nil {
		s.waves = map[uint64]int{}
	}
	wave := 0
	t.command.forEachKey(t.args, func(key []byte) { wave = max(wave, s.waves[maphash.Bytes(hashSeed, key)]) })
	wave++
	t.command.forEachKey(t.args, func(key []byte) { s.waves[maphash.Bytes(hashSeed, key)] = wave })
	return wave
}

// runWave executes the requests of one wave.
func (s *session) runWave(wave int) {
	s.parts = s.parts[:0]
	for i := range s.tasks {
		t := &s.tasks[i]
		if t.wave != wave {
			continue
		}
		t.firstPart = len(s.parts)
		if t.translation.calls == nil {
			s.parts = append(s.parts, s.unchangedPart(t))
		}
		for _, c := range t.translation.calls {
			s.parts = append(s.parts, s.newPart(c))
		}
	}
	s.exchangeParts(s.parts)
	for i := range s.tasks {
		if t := &s.tasks[i]; t.wave == wave {
			s.finishTask(t)
		}
	}
}

// newPart encodes a request to the upstream.
func (s *session) newPart(c call) part {
	from := len(s.requests)
	s.requests = appendRequest(s.requests, c...)
	return part{request: s.requests[from:len(s.requests):len(s.requests)], access: findCommand(c[0]).access}
}

// unchangedPart returns the request as the client sent it.
func (s *session) unchangedPart(t *task) part {
	if t.raw == nil {
		return s.newPart(t.args)
	}
	return part{request: t.raw, access: t.command.access}
}

// finishTask turns the upstream's replies into the reply to the client.
func (s *session) finishTask(t *task) {
	reply := s.parts[t.firstPart].reply
	if t.translation.finish != nil {
		replies := make([][]byte, max(len(t.translation.calls), 1))
		for i := range replies {
			replies[i] = s.parts[t.firstPart+i].reply
		}
		reply = t.translation.finish(s.askUpstream, t.args, replies)
	}
	if s.isProbe {
		// Elasticell's proxy does not answer either if no store does.
		if t.reply = []byte("+OK\r\n"); s.isUnanswered {
			t.reply, s.hasQuit = nil, true
		}
		return
	}
	kind := t.command.shape
	if t.translation.shape != plain {
		kind = t.translation.shape
	}
	if canPassUnchanged(reply, kind, t.resp3) {
		t.reply = reply
		return
	}
	from := len(s.results)
	s.results = translateReply(s.results, reply, kind, t.resp3)
	t.reply = s.results[from:len(s.results):len(s.results)]
}

// askUpstream is the asker for translations.
func (s *session) askUpstream(calls ...call) [][]byte {
	s.requests = s.requests[:0] // all earlier parts have been answered
	if err := s.reserveMemory(sizeOfCalls(calls)); err != nil {
		return slices.Repeat([][]byte{appendError(nil, "ERR "+err.Error())}, len(calls))
	}
	parts := make([]part, len(calls))
	for i, c := range calls {
		parts[i] = s.newPart(c)
	}
	s.exchangeParts(parts)
	replies := make([][]byte, len(calls))
	for i := range parts {
		replies[i] = parts[i].reply
	}
	return replies
}
