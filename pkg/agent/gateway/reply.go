// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"bytes"
	"errors"
	"strconv"
	"strings"
)

// shape is the form that a reply takes for RESP3 clients. The upstream speaks RESP2, where a map is an array.
type shape int

const (
	plain         shape = iota // a number, a status, or a string that may be missing
	nullableArray              // an array whose elements may be missing
	array                      // an array whose elements are never missing
	set
	fieldMap
	double
	scoredArray // an array of members, each followed by its score
)

var errNotRESP = errors.New("the upstream's answer is not RESP")

// scanner finds the end of replies while they arrive.
type scanner struct {
	at          int
	missing     int  // values yet to come
	insideArray bool // Elasticell never nests arrays
}

// scan returns how many bytes data must have before another call makes sense, or 0 if the replies are
// complete.
func (s *scanner) scan(data []byte) (needed int, err error) {
	for s.missing > 0 {
		v, end, err := readValue(data, s.at)
		switch {
		case err != nil:
			return 0, err
		case end == 0:
			return len(data) + 1, nil
		case end > len(data):
			return end, nil
		case v.kind == '*' && s.insideArray:
			return 0, errNotRESP
		}
		s.at, s.insideArray = end, s.insideArray || v.kind == '*'
		s.missing += max(v.count, 0) - 1
	}
	s.insideArray = false
	return 0, nil
}

// value is one RESP2 value.
type value struct {
	kind  byte
	text  []byte // the line or the string; nil if it is missing
	count int    // number of the array elements that follow; -1 for a missing array
}

// readValue reads the value at data[at:] and returns its end. The end is 0 if the value's line is incomplete,
// and beyond data if its string is.
func readValue(data []byte, at int) (v value, end int, err error) {
	i := bytes.IndexByte(data[at:], '\n')
	if i < 0 {
		return v, 0, nil
	}
	end = at + i + 1
	if i < 2 || data[end-2] != '\r' {
		return v, 0, errNotRESP
	}
	v.kind, v.text = data[at], data[at+1:end-2]
	switch v.kind {
	case '+', '-', ':':
		return v, end, nil
	case '$', '*':
		n, ok := parseInteger(v.text)
		if !ok || n > 1<<40 {
			return v, 0, errNotRESP
		}
		if v.kind == '*' {
			v.count = int(n)
			return v, end, nil
		}
		from := end
		if v.text = nil; n >= 0 {
			end += int(n) + 2
		}
		if n >= 0 && end <= len(data) {
			v.text = data[from : end-2]
		}
		return v, end, nil
	}
	return v, 0, errNotRESP
}

// translateReply appends the upstream's reply to dst in the form that the client expects.
//
// Elasticell returns empty strings as missing. Where nothing can be missing, the string was empty.
func translateReply(dst, reply []byte, s shape, resp3 bool) []byte {
	v, at, _ := readValue(reply, 0)
	switch {
	case v.kind == '-':
		return appendError(dst, redisError(string(v.text)))
	case v.kind != '*':
		return appendValue(dst, v, s, resp3)
	case v.count < 0:
		return appendNullArray(dst, resp3)
	}
	switch {
	case resp3 && s == fieldMap:
		dst = appendHeader(dst, '%', v.count/2)
	case resp3 && s == set:
		dst = appendHeader(dst, '~', v.count)
	case resp3 && s == scoredArray:
		dst = appendHeader(dst, '*', v.count/2)
	default:
		dst = appendHeader(dst, '*', v.count)
	}
	for i := range v.count {
		var element value
		element, at, _ = readValue(reply, at)
		kind := plain
		if resp3 && s == scoredArray {
			if i%2 == 0 {
				dst = appendHeader(dst, '*', 2)
			} else {
				kind = double
			}
		}
		if element.text == nil && s != nullableArray {
			element.text = []byte{}
		}
		dst = appendValue(dst, element, kind, resp3)
	}
	return dst
}

// appendValue appends a value other than an array.
func appendValue(dst []byte, v value, s shape, resp3 bool) []byte {
	switch {
	case v.kind != '$':
		dst = append(append(dst, v.kind), v.text...)
		return append(dst, "\r\n"...)
	case v.text == nil:
		return appendNull(dst, resp3)
	case resp3 && s == double:
		dst = append(append(dst, ','), v.text...)
		return append(dst, "\r\n"...)
	}
	return appendString(dst, v.text)
}

// canPassUnchanged reports whether the client can get the reply as it is.
func canPassUnchanged(reply []byte, s shape, resp3 bool) bool {
	switch reply[0] {
	case '+', ':':
		return true
	case '$':
		return !resp3 || s != double && reply[1] != '-'
	case '*':
		return !resp3 && !bytes.Contains(reply, []byte("$-1\r\n"))
	}
	return false
}

// redisError turns an error of the upstream into one that Redis might return, since clients look at its first
// word.
func redisError(text string) string {
	text = strings.TrimSpace(text)
	code, _, _ := strings.Cut(text, " ")
	if code != "" && strings.ToUpper(code) == code && strings.ToLower(code) != code {
		return text
	}
	name, unsupported := strings.CutPrefix(text, "command not support: ")
	switch {
	case unsupported:
		return "ERR unknown command '" + name + "', with args beginning with: "
	case strings.HasPrefix(text, "strconv.ParseInt"), strings.HasPrefix(text, "value is not an integer"):
		return notIntegerError
	case strings.HasPrefix(text, "strconv.ParseFloat"):
		return notFloatError
	}
	return "ERR " + text
}

const (
	notIntegerError = "ERR value is not an integer or out of range"
	notFloatError   = "ERR value is not a valid float"
	syntaxError     = "ERR syntax error"
)

func appendHeader(dst []byte, kind byte, n int) []byte {
	dst = strconv.AppendInt(append(dst, kind), int64(n), 10)
	return append(dst, "\r\n"...)
}

func appendInteger(dst []byte, n int64) []byte {
	dst = strconv.AppendInt(append(dst, ':'), n, 10)
	return append(dst, "\r\n"...)
}

func appendString[T string | []byte](dst []byte, text T) []byte {
	dst = append(appendHeader(dst, '$', len(text)), text...)
	return append(dst, "\r\n"...)
}

// appendStatus appends a status, which must be a single line.
func appendStatus(dst []byte, text string) []byte {
	return append(append(append(dst, '+'), text...), "\r\n"...)
}

var lineBreaks = strings.NewReplacer("\r", " ", "\n", " ")

func appendError(dst []byte, text string) []byte {
	return append(append(append(dst, '-'), lineBreaks.Replace(text)...), "\r\n"...)
}

func appendNull(dst []byte, resp3 bool) []byte {
	if resp3 {
		return append(dst, "_\r\n"...)
	}
	return append(dst, "$-1\r\n"...)
}

func appendNullArray(dst []byte, resp3 bool) []byte {
	if resp3 {
		return append(dst, "_\r\n"...)
	}
	return append(dst, "*-1\r\n"...)
}

// appendMapHeader appends the header of a map with n entries. In RESP2, a map is an array.
func appendMapHeader(dst []byte, n int, resp3 bool) []byte {
	if resp3 {
		return appendHeader(dst, '%', n)
	}
	return appendHeader(dst, '*', 2*n)
}

// appendSetHeader appends the header of a set with n members. In RESP2, a set is an array.
func appendSetHeader(dst []byte, n int, resp3 bool) []byte {
	if resp3 {
		return appendHeader(dst, '~', n)
	}
	return appendHeader(dst, '*', n)
}

// appendRequest appends a request to the upstream.
func appendRequest(dst []byte, args ...[]byte) []byte {
	dst = appendHeader(dst, '*', len(args))
	for _, a := range args {
		dst = appendString(dst, a)
	}
	return dst
}
