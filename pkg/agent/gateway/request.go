// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"bytes"
	"fmt"
	"strings"
)

const (
	// maxLineLength limits an inline request.
	maxLineLength = 64 << 10
	maxArguments  = 1 << 20
	// maxUnauthenticatedArguments and maxUnauthenticatedLength limit requests of clients that have not
	// authenticated.
	maxUnauthenticatedArguments = 10
	maxUnauthenticatedLength    = 16 << 10
)

// request is a client's request. It refers to the client's buffer, which must not change until the request is
// answered.
type request struct {
	args [][]byte
	raw  []byte // the whole request as a RESP array; nil for an inline request
}

// protocolError ends a connection. Its text is that of Redis.
type protocolError string

func (e protocolError) Error() string { return "Protocol error: " + string(e) }

// parser extracts requests from a buffer while they arrive. It resumes an incomplete request at the argument
// where it stopped.
type parser struct {
	limit           int // maximum length of a request
	unauthenticated bool

	args    [][]byte // of all requests returned since the session last emptied it
	at      int      // where the next argument begins
	missing int      // arguments yet to come
	spans   []span   // of the arguments parsed so far
}

type span struct{ from, to int }

// next returns the first request in data, its length, and how many bytes data must have before another call
// makes sense. If length is 0, the request is incomplete. A request without arguments must be ignored.
func (p *parser) next(data []byte) (r request, length, needed int, err error) {
	if len(data) == 0 {
		return r, 0, 1, nil
	}
	if data[0] != '*' {
		return p.parseInline(data)
	}
	if p.at == 0 {
		n, end, err := readNumberLine(data, 1, "invalid multibulk length")
		if end == 0 || err != nil {
			return r, 0, len(data) + 1, err
		}
		if p.unauthenticated && n > maxUnauthenticatedArguments {
			return r, 0, 0, protocolError("unauthenticated multibulk length")
		}
		if n > maxArguments {
			return r, 0, 0, protocolError("invalid multibulk length")
		}
		if n <= 0 {
			return r, end, 0, nil
		}
		p.at, p.missing, p.spans = end, int(n), p.spans[:0]
	}
	for ; p.missing > 0; p.missing-- {
		if p.at >= len(data) {
			return r, 0, p.at + 1, nil
		}
		if data[p.at] != '$' {
			return r, 0, 0, protocolError(fmt.Sprintf("expected '$', got '%c'", data[p.at]))
		}
		n, from, err := readNumberLine(data, p.at+1, "invalid bulk length")
		if from == 0 || err != nil {
			return r, 0, len(data) + 1, err
		}
		if p.unauthenticated && n > maxUnauthenticatedLength {
			return r, 0, 0, protocolError("unauthenticated bulk length")
		}
		if n < 0 || n > int64(p.limit) || from+int(n) > p.limit {
			return r, 0, 0, protocolError("invalid bulk length")
		}
		to := from + int(n)
		if to+2 > len(data) {
			return r, 0, to + 2, nil
		}
		if data[to] != '\r' || data[to+1] != '\n' {
			return r, 0, 0, protocolError("expected the end of an argument")
		}
		p.spans, p.at = append(p.spans, span{from, to}), to+2
	}
	first := len(p.args)
	for _, s := range p.spans {
		p.args = append(p.args, data[s.from:s.to:s.to])
	}
	length, p.at = p.at, 0
	return request{args: p.args[first:len(p.args):len(p.args)], raw: data[:length]}, length, 0, nil
}

// readNumberLine reads a decimal number and the end of its line from data[from:]. If end is 0, the line is
// incomplete.
func readNumberLine(data []byte, from int, wrong protocolError) (n int64, end int, err error) {
	i := bytes.IndexByte(data[from:], '\n')
	if i < 0 {
		if len(data)-from > 32 {
			return 0, 0, wrong
		}
		return 0, 0, nil
	}
	if i == 0 || data[from+i-1] != '\r' {
		return 0, 0, wrong
	}
	n, ok := parseInteger(data[from : from+i-1])
	if !ok {
		return 0, 0, wrong
	}
	return n, from + i + 1, nil
}

// parseInteger is as strict as Redis: it accepts neither a plus sign nor leading zeros.
func parseInteger(text []byte) (int64, bool) {
	digits, negative := bytes.CutPrefix(text, []byte("-"))
	if len(digits) == 0 || len(digits) > 18 || digits[0] == '0' && len(text) > 1 {
		return 0, false
	}
	var n int64
	for _, c := range digits {
		if c < '0' || c > '9' {
			return 0, false
		}
		n = 10*n + int64(c-'0')
	}
	if negative {
		n = -n
	}
	return n, true
}

// parseInline reads a request typed by hand, such as "set greeting 'good morning'".
func (p *parser) parseInline(data []byte) (r request, length, needed int, err error) {
	end := bytes.IndexByte(data, '\n')
	if end < 0 && len(data) < maxLineLength {
		return r, 0, len(data) + 1, nil
	}
	if end < 0 || end > maxLineLength {
		return r, 0, 0, protocolError("too big inline request")
	}
	words, ok := splitInline(strings.TrimSuffix(string(data[:end]), "\r"))
	if !ok {
		return r, 0, 0, protocolError("unbalanced quotes in request")
	}
	return request{args: words}, end + 1, 0, nil
}

// splitInline splits a line into words like redis-cli. Double quotes may contain escapes such as \n and \x41,
// single quotes only \'.
func splitInline(line string) (words [][]byte, ok bool) {
	for {
		line = strings.TrimLeft(line, blanks)
		if line == "" {
			return words, true
		}
		word := []byte{}
		for line != "" && !strings.ContainsRune(blanks, rune(line[0])) {
			if quote := line[0]; quote != '"' && quote != '\'' {
				word, line = append(word, quote), line[1:]
				continue
			}
			if word, line, ok = appendQuoted(word, line); !ok {
				return nil, false
			}
		}
		words = append(words, word)
	}
}

const blanks = " \t\r\n\v\f\x00"

// appendQuoted appends the quoted text at the beginning of line to word. The closing quote must be followed
// by a blank or the end of the line.
func appendQuoted(word []byte, line string) ([]byte, string, bool) {
	quote, rest := line[0], line[1:]
	for rest != "" {
		switch {
		case rest[0] == quote:
			rest = rest[1:]
			return word, rest, rest == "" || strings.ContainsRune(blanks, rune(rest[0]))
		case rest[0] != '\\' || len(rest) == 1:
			word, rest = append(word, rest[0]), rest[1:]
		case quote == '\'':
			if rest[1] == '\'' {
				rest = rest[1:]
			}
			word, rest = append(word, rest[0]), rest[1:]
		case rest[1] == 'x' && len(rest) > 3 && isHex(rest[2]) && isHex(rest[3]):
			word, rest = append(word, hexValue(rest[2])<<4|hexValue(rest[3])), rest[4:]
		default:
			c := rest[1]
			if i := strings.IndexByte("nrtba", c); i >= 0 {
				c = "\n\r\t\b\a"[i]
			}
			word, rest = append(word, c), rest[2:]
		}
	}
	return nil, "", false
}

func isHex(c byte) bool { return strings.IndexByte("0123456789abcdefABCDEF", c) >= 0 }

func hexValue(c byte) byte {
	if c <= '9' {
		return c - '0'
	}
	return c&^0x20 - 'A' + 10
}
