// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"errors"
	"time"
)

// lateReplyTimeout is how long to wait for a reply that should have arrived already.
const lateReplyTimeout = 10 * time.Millisecond

// part is one request to the upstream, with its reply.
type part struct {
	request []byte
	access  access
	reply   []byte
	conn    *upstream
}

// exchangeParts gets a reply for each part. Elasticell's proxy answers in any order, so each part gets a
// connection of its own, and up to MaxPipeline parts run in parallel.
func (s *session) exchangeParts(parts []part) {
	deadline := time.Now().Add(s.g.Timeout)
	got := 0
	for i := range parts {
		p := &parts[i]
		if i-got == s.g.MaxPipeline { // or one request with many keys could take all connections
			s.receiveReply(&parts[got], deadline)
			got++
		}
		for {
			// A session must not hold connections while it waits for another, or sessions could deadlock.
			var err error
			p.conn, err = s.g.pool.get(got == i, deadline)
			if err == nil {
				if err = p.conn.sendRequest(p.request, deadline); err != nil {
					s.handleFailure(p, err)
				}
				break
			}
			if got == i {
				p.reply = s.unreachedReply(err)
				break
			}
			s.receiveReply(&parts[got], deadline)
			got++
		}
	}
	for ; got < len(parts); got++ {
		s.receiveReply(&parts[got], deadline)
	}
	for i := range parts {
		s.retryPart(&parts[i], deadline)
	}
}

// receiveReply reads the reply to a part. If the part has to be sent again, it remains without a reply.
func (s *session) receiveReply(p *part, deadline time.Time) {
	if p.conn == nil {
		return
	}
	if time.Until(deadline) <= 0 { // other parts may have used up the time, while this reply has arrived long ago
		_ = p.conn.SetReadDeadline(time.Now().Add(lateReplyTimeout))
	}
	from := len(s.replies)
	var err error
	s.replies, err = p.conn.receiveReply(s.replies, s.reserveForReplies)
	if len(s.replies) == from {
		s.handleFailure(p, err)
		return
	}
	p.reply = s.replies[from:len(s.replies):len(s.replies)]
	if err != nil || isError(p.reply) {
		// Elasticell answers some requests with several errors. More of them may be on their way.
		s.g.pool.discard(p.conn, false)
	} else {
		s.g.pool.put(p.conn)
	}
	p.conn = nil
}

// handleFailure closes the connection of a part that got no reply. It sets an error as the reply, unless the part may
// be sent again.
func (s *session) handleFailure(p *part, err error) {
	received := p.conn.mayHaveReceived()
	s.g.pool.discard(p.conn, isConnectionLost(err))
	p.conn = nil
	switch {
	case errors.Is(err, errMemory) && p.access == writes:
		p.reply = appendError(nil,
			"ERR the gateway is short of memory for the reply; the write may have been carried out")
	case errors.Is(err, errMemory):
		p.reply = appendError(nil, "ERR "+err.Error())
	case !isConnectionLost(err):
		s.g.metrics.timeouts.Inc()
		text := "ERR no answer from Elasticell within " + s.g.Timeout.String()
		if p.access == writes {
			text += "; the write may have been carried out, or may yet be"
		}
		p.reply = appendError(nil, text)
	case received && p.access == writes:
		s.g.metrics.unknownWrites.Inc()
		p.reply = appendError(nil,
			"ERR the connection to Elasticell was lost before it answered; the write may have been carried out")
	default:
		s.g.metrics.repeatedRequests.Inc()
	}
	s.isUnanswered = p.reply != nil
}

// retryPart sends a part again until it has a reply.
func (s *session) retryPart(p *part, deadline time.Time) {
	for pause := time.Duration(0); p.reply == nil; pause = retryPause {
		time.Sleep(pause)
		var err error
		if p.conn, err = s.g.pool.get(true, deadline); err != nil {
			p.reply = s.unreachedReply(err)
			return
		}
		if err := p.conn.sendRequest(p.request, deadline); err != nil {
			s.handleFailure(p, err)
			continue
		}
		s.receiveReply(p, deadline)
	}
}

func (s *session) unreachedReply(err error) []byte {
	s.isUnanswered = true
	s.g.metrics.timeouts.Inc()
	return appendError(nil,
		"ERR Elasticell was not reached within "+s.g.Timeout.String()+"; nothing was done: "+err.Error())
}
