// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// parseRequests parses text as if each read returned at most piece bytes.
func parseRequests(text string, piece int, unauthenticated bool) (requests []string, err error) {
	p := parser{limit: 1 << 20, unauthenticated: unauthenticated}
	data := []byte(text)
	for there := min(piece, len(data)); ; {
		r, length, needed, err := p.next(data[:there])
		switch {
		case err != nil:
			return requests, err
		case length == 0 && there == len(data):
			return requests, nil
		case length == 0:
			if needed <= there {
				panic("the parser makes no progress")
			}
			there = min(max(there+piece, 0), len(data))
		default:
			if len(r.args) > 0 {
				requests = append(requests, string(bytes.Join(r.args, []byte("|"))))
			}
			data, there = data[length:], there-length
		}
	}
}

func TestParseRequests(t *testing.T) {
	tests := []struct {
		name, text string
		want       []string
		err        string
	}{
		{name: "an array", text: "*2\r\n$3\r\nGET\r\n$1\r\na\r\n", want: []string{"GET|a"}},
		{name: "several", text: "*1\r\n$4\r\nPING\r\n*1\r\n$4\r\nQUIT\r\n", want: []string{"PING", "QUIT"}},
		{name: "an empty argument", text: "*2\r\n$4\r\nECHO\r\n$0\r\n\r\n", want: []string{"ECHO|"}},
		{name: "line ends in an argument", text: "*1\r\n$4\r\n\r\n\r\n\r\n", want: []string{"\r\n\r\n"}},
		{name: "nothing", text: "*0\r\n*-1\r\n\r\n\n  \r\nPING\r\n", want: []string{"PING"}},
		{name: "a line", text: "set a 'b c' \"d\\x41\\n\"\r\nget a\n", want: []string{"set|a|b c|dA\n", "get|a"}},
		{name: "quotes in quotes", text: `echo 'a\'b' "a\"b" a'b'` + "\n", want: []string{`echo|a'b|a"b|ab`}},
		{name: "half", text: "*2\r\n$3\r\nGET\r\n$1\r\na\r"},
		{name: "an open quote", text: "set a 'b\r\n", err: "Protocol error: unbalanced quotes in request"},
		{name: "more after a quote", text: "set a 'b'c\r\n", err: "Protocol error: unbalanced quotes in request"},
		{name: "no count", text: "*x\r\n", err: "Protocol error: invalid multibulk length"},
		{name: "a number that Redis does not take", text: "*01\r\n", err: "Protocol error: invalid multibulk length"},
		{name: "far too many", text: "*99999999\r\n", err: "Protocol error: invalid multibulk length"},
		{name: "no length", text: "*1\r\nPING\r\n", err: "Protocol error: expected '$', got 'P'"},
		{name: "a negative length", text: "*1\r\n$-1\r\n", err: "Protocol error: invalid bulk length"},
		{name: "too long", text: "*1\r\n$1048577\r\n", err: "Protocol error: invalid bulk length"},
		{
			name: "too long with the others", text: "*2\r\n$10\r\n0123456789\r\n$1048570\r\n",
			err: "Protocol error: invalid bulk length",
		},
		{name: "a wrong length", text: "*1\r\n$2\r\nPING\r\n", err: "Protocol error: expected the end of an argument"},
		{
			name: "an endless line", text: strings.Repeat("a", maxLineLength+1),
			err: "Protocol error: too big inline request",
		},
		{
			name: "one after a right one", text: "PING\r\n*x\r\n", want: []string{"PING"},
			err: "Protocol error: invalid multibulk length",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			for _, piece := range []int{1, 3, 1 << 30} {
				got, err := parseRequests(test.text, min(piece, len(test.text)), false)
				assert.Equal(t, test.want, got)
				if test.err == "" {
					assert.NoError(t, err)
				} else {
					assert.EqualError(t, err, test.err)
				}
			}
		})
	}
}

// Clients must not be able to fill the gateway's memory before they authenticate.
func TestParseUnauthenticatedRequests(t *testing.T) {
	_, err := parseRequests("*11\r\n", 99, true)
	assert.EqualError(t, err, "Protocol error: unauthenticated multibulk length")
	_, err = parseRequests("*1\r\n$16385\r\n", 99, true)
	assert.EqualError(t, err, "Protocol error: unauthenticated bulk length")
}

// The result must not depend on how the input is split into reads.
func FuzzParseRequests(f *testing.F) {
	for _, seed := range []string{
		"*2\r\n$3\r\nGET\r\n$1\r\na\r\n", "set a 'b c' \"\\x41\"\r\n", "*0\r\n*1\r\n$0\r\n\r\n", "*1\r\n$9",
	} {
		f.Add([]byte(seed), 1)
	}
	f.Fuzz(func(t *testing.T, data []byte, piece int) {
		piece = max(1, min(piece, len(data)))
		want, wantErr := parseRequests(string(data), max(1, len(data)), false)
		got, gotErr := parseRequests(string(data), piece, false)
		assert.Equal(t, want, got)
		assert.Equal(t, wantErr, gotErr)
	})
}

// Any reply that the scanner accepts can be translated, and the result is a complete reply again.
func FuzzTranslateReply(f *testing.F) {
	for _, seed := range []string{
		"+OK\r\n", "- bad\r\n", "$-1\r\n", "*2\r\n$1\r\na\r\n$-1\r\n", "*-1\r\n", "*1\r\n*1\r\n:1\r\n",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		s := scanner{missing: 1}
		if needed, err := s.scan(data); err != nil || needed > 0 {
			return
		}
		for kind := plain; kind <= scoredArray; kind++ {
			canPassUnchanged(data[:s.at], kind, true)
			again := scanner{missing: 1}
			out := translateReply(nil, data[:s.at], kind, false)
			needed, err := again.scan(out)
			assert.NoError(t, err)
			assert.Zero(t, needed)
			assert.Len(t, out, again.at)
			translateReply(nil, data[:s.at], kind, true)
		}
	})
}
