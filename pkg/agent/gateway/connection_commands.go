// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// redisVersion is the version of Redis whose messages and replies the gateway reproduces.
const redisVersion = "7.0.15"

func answerPing(_ *session, dst []byte, args [][]byte) []byte {
	switch len(args) {
	case 1:
		return appendStatus(dst, "PONG")
	case 2:
		return appendString(dst, args[1])
	}
	return appendError(dst, wrongNumberError("ping"))
}

func answerEcho(_ *session, dst []byte, args [][]byte) []byte { return appendString(dst, args[1]) }

func answerQuit(s *session, dst []byte, _ [][]byte) []byte {
	s.hasQuit = true
	return append(dst, okReply...)
}

// answerReset restores the connection's initial state.
func answerReset(s *session, dst []byte, _ [][]byte) []byte {
	s.setName("")
	s.resp3, s.identity = false, s.g.initialIdentity()
	return appendStatus(dst, "RESET")
}

func answerSelect(_ *session, dst []byte, args [][]byte) []byte {
	n, err := strconv.Atoi(string(args[1]))
	switch {
	case err != nil:
		return appendError(dst, notIntegerError)
	case n != 0:
		return appendError(dst, "ERR DB index is out of range")
	}
	return append(dst, okReply...)
}

const (
	wrongPasswordError = "WRONGPASS invalid username-password pair or user is disabled."
	noPasswordError    = "ERR AUTH <password> called without any password configured for the default user. " +
		"Are you sure your configuration is correct?"
)

func answerAuth(s *session, dst []byte, args [][]byte) []byte {
	name := "default"
	switch {
	case len(args) > 3:
		return appendError(dst, syntaxError)
	case len(args) == 3:
		name = string(args[1])
	case s.g.initialIdentity().user != nil || s.g.Users == nil:
		return appendError(dst, noPasswordError)
	}
	if !s.login(name, args[len(args)-1]) {
		return appendError(dst, wrongPasswordError)
	}
	return append(dst, okReply...)
}

// login authenticates a client, even if no users are configured. As in Redis, the user "default" may then log
// in with any password.
func (s *session) login(name string, password []byte) bool {
	if s.g.Users == nil {
		return name == "default"
	}
	return s.authenticate(name, password)
}

const unauthenticatedHelloError = "NOAUTH HELLO must be called with the client already authenticated, " +
	"otherwise the HELLO <proto> AUTH <user> <pass> option can be used to authenticate the client and select the " +
	"RESP protocol version at the same time"

func answerHello(s *session, dst []byte, args [][]byte) []byte {
	resp3, name, named := s.resp3, "", false
	if len(args) > 1 {
		n, err := strconv.Atoi(string(args[1]))
		switch {
		case err != nil:
			return appendError(dst, "ERR Protocol version is not an integer or out of range")
		case n != 2 && n != 3:
			return appendError(dst, "NOPROTO unsupported protocol version")
		}
		resp3 = n == 3
	}
	for rest := args[min(len(args), 2):]; len(rest) > 0; {
		switch {
		case isWord(rest[0], "auth") && len(rest) > 2:
			if !s.login(string(rest[1]), rest[2]) {
				return appendError(dst, wrongPasswordError)
			}
			rest = rest[3:]
		case isWord(rest[0], "setname") && len(rest) > 1:
			if name, named = string(rest[1]), true; !isValidClientName(name) {
				return appendError(dst, clientNameError)
			}
			rest = rest[2:]
		default:
			return appendError(dst, "ERR Syntax error in HELLO option '"+string(rest[0])+"'")
		}
	}
	if !s.isAuthenticated() {
		return appendError(dst, unauthenticatedHelloError)
	}
	if named {
		s.setName(name)
	}
	s.resp3 = resp3
	proto := int64(2)
	if resp3 {
		proto = 3
	}
	dst = appendMapHeader(dst, 7, resp3)
	dst = appendString(appendString(dst, "server"), "redis")
	dst = appendString(appendString(dst, "version"), redisVersion)
	dst = appendInteger(appendString(dst, "proto"), proto)
	dst = appendInteger(appendString(dst, "id"), s.id)
	dst = appendString(appendString(dst, "mode"), "standalone")
	dst = appendString(appendString(dst, "role"), "master")
	return appendHeader(appendString(dst, "modules"), '*', 0)
}

const clientNameError = "ERR Client names cannot contain spaces, newlines or special characters."

// maxClientName limits the bytes of a name, which stays in memory as long as the client is connected.
const maxClientName = 1024

// isValidClientName reports whether a name can appear in CLIENT LIST.
func isValidClientName(name string) bool {
	return len(name) <= maxClientName && !strings.ContainsFunc(name, func(r rune) bool { return r < '!' || r > '~' })
}

// setName takes the lock, since CLIENT LIST shows the name to other clients.
func (s *session) setName(name string) {
	s.g.mu.Lock()
	defer s.g.mu.Unlock()
	s.name = name
}

func answerClient(s *session, dst []byte, args [][]byte) []byte {
	word := strings.ToLower(string(args[1]))
	arity, known := map[string]int{
		"id": 2, "getname": 2, "info": 2, "setname": 3, "setinfo": 4, "no-evict": 3, "no-touch": 3, "list": -2,
		"tracking": -3,
	}[word]
	if !known {
		return appendError(dst, unknownSubcommandError(args))
	}
	if c := (command{arity: arity}); !c.acceptsArguments(len(args)) {
		return appendError(dst, wrongNumberError("client|"+word))
	}
	switch word {
	case "id":
		return appendInteger(dst, s.id)
	case "getname":
		if s.name == "" {
			return appendNull(dst, s.resp3)
		}
		return appendString(dst, s.name)
	case "info":
		s.g.mu.Lock()
		defer s.g.mu.Unlock()
		return appendText(dst, s.clientLine(), s.resp3)
	case "list":
		return appendText(dst, s.g.clientList(), s.resp3)
	case "setname":
		if !isValidClientName(string(args[2])) {
			return appendError(dst, clientNameError)
		}
		s.setName(string(args[2]))
	case "setinfo":
		// Client libraries send their name and version, which the gateway does not store.
		if !isWord(args[2], "lib-name") && !isWord(args[2], "lib-ver") {
			return appendError(dst, "ERR Unrecognized option '"+string(args[2])+"'")
		}
	case "tracking":
		// With OPTIN, nothing is tracked until the client sends CLIENT CACHING, which the gateway does not
		// support.
		if !isWord(args[2], "off") && (len(args) != 4 || !isWord(args[2], "on") || !isWord(args[3], "optin")) {
			return appendError(dst, "ERR client-side caching is not possible with Elasticell")
		}
	case "no-evict", "no-touch":
		if !isWord(args[2], "on") && !isWord(args[2], "off") {
			return appendError(dst, syntaxError)
		}
	}
	return append(dst, okReply...)
}

func unknownSubcommandError(args [][]byte) string {
	return fmt.Sprintf("ERR unknown subcommand '%.128s'. Try %s HELP.", args[1], strings.ToUpper(string(args[0])))
}

// clientLine returns the client's line for CLIENT INFO.
func (s *session) clientLine() string {
	resp := 2
	if s.resp3 {
		resp = 3
	}
	age := int(time.Since(s.since).Seconds())
	return fmt.Sprintf("id=%d addr=%s laddr=%s name=%s age=%d flags=N db=0 sub=0 psub=0 multi=-1 user=%s resp=%d\n",
		s.id, s.conn.RemoteAddr(), s.conn.LocalAddr(), s.name, age, s.identity.name, resp)
}

// clientList returns a line for each client. It leaves out what sessions change without holding the lock.
func (g *Gateway) clientList() string {
	g.mu.Lock()
	defer g.mu.Unlock()
	all := make([]*session, 0, len(g.sessions))
	for _, s := range g.sessions {
		all = append(all, s)
	}
	slices.SortFunc(all, func(a, b *session) int { return int(a.id - b.id) })
	var text strings.Builder
	for _, s := range all {
		fmt.Fprintf(&text, "id=%d addr=%s laddr=%s name=%s age=%d flags=N db=0 sub=0 psub=0 multi=-1\n",
			s.id, s.conn.RemoteAddr(), s.conn.LocalAddr(), s.name, int(time.Since(s.since).Seconds()))
	}
	return text.String()
}

// appendText appends a text, which RESP3 marks as verbatim.
func appendText(dst []byte, text string, resp3 bool) []byte {
	if !resp3 {
		return appendString(dst, text)
	}
	dst = appendHeader(dst, '=', len(text)+4)
	return append(append(append(dst, "txt:"...), text...), "\r\n"...)
}
