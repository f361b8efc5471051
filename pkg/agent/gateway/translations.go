// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"bytes"
	"strconv"
	"strings"
)

// translator translates a request for Elasticell, or returns Redis' error message to reject it.
//
// A translation with several requests is not atomic: other clients may see or change the state in between.
type translator func(args [][]byte) (translation, string)

// translation says what to ask Elasticell. The zero translation forwards the request unchanged.
type translation struct {
	calls []call
	// Combines the replies into one, in RESP2; nil uses the first reply.
	finish func(ask asker, args [][]byte, replies [][]byte) []byte
	shape  shape // if it differs from the command's
}

// sizeOfCalls returns the bytes of all arguments.
func sizeOfCalls(calls []call) (size int) {
	for _, c := range calls {
		for _, arg := range c {
			size += len(arg)
		}
	}
	return size
}

// call is one request to Elasticell.
type call [][]byte

// asker sends further requests in parallel and returns their replies.
type asker func(calls ...call) [][]byte

// newCall returns a request for another command with the given arguments.
func newCall(name string, args ...[]byte) call { return append(call{[]byte(name)}, args...) }

// emptyValueError rejects empty values, which Elasticell would return as missing.
const emptyValueError = "ERR an empty value cannot be stored: Elasticell cannot distinguish it from a missing one"

// requireNonEmpty returns a translator that forwards the request unchanged, unless argument i is empty.
func requireNonEmpty(i int) translator {
	return func(args [][]byte) (translation, string) {
		if len(args[i]) == 0 {
			return translation{}, emptyValueError
		}
		return translation{}, ""
	}
}

func wrongNumberError(name string) string {
	return "ERR wrong number of arguments for '" + strings.ToLower(name) + "' command"
}

func isError(reply []byte) bool { return reply[0] == '-' }

// firstError returns the first error among the replies, or nil.
func firstError(replies [][]byte) []byte {
	for _, r := range replies {
		if isError(r) {
			return r
		}
	}
	return nil
}

// partialError returns the error of a write whose other steps may have succeeded.
func partialError(step []byte) []byte {
	return appendError(nil,
		"ERR the command may have been carried out in part; a step failed with: "+strings.TrimSpace(string(step[1:])))
}

// joinReplies combines the replies into one array.
func joinReplies(_ asker, _ [][]byte, replies [][]byte) []byte {
	if bad := firstError(replies); bad != nil {
		return bad
	}
	return append(appendHeader(nil, '*', len(replies)), bytes.Join(replies, nil)...)
}

// arrayElements splits an array into its elements.
func arrayElements(reply []byte) [][]byte {
	v, at, _ := readValue(reply, 0)
	all := make([][]byte, 0, max(v.count, 0))
	for range v.count {
		_, end, _ := readValue(reply, at)
		all, at = append(all, reply[at:end]), end
	}
	return all
}

// integerValue returns the value of an integer reply, and 0 for any other reply.
func integerValue(reply []byte) int64 {
	if reply[0] != ':' {
		return 0
	}
	n, _ := strconv.ParseInt(string(reply[1:len(reply)-2]), 10, 64)
	return n
}

var okReply = appendStatus(nil, "OK")

func isNull(reply []byte) bool { return bytes.HasPrefix(reply, []byte("$-1")) }

// translateMGet reads each key with GET, since the proxy rejects MGET with one key and mixes up the answers to
// several.
func translateMGet(args [][]byte) (translation, string) {
	p := translation{finish: joinReplies}
	for _, key := range args[1:] {
		p.calls = append(p.calls, newCall("get", key))
	}
	return p, ""
}

func translateMSet(args [][]byte) (translation, string) {
	if len(args)%2 == 0 {
		return translation{}, wrongNumberError("mset")
	}
	last := map[string]int{}
	for i := 1; i < len(args); i += 2 {
		if len(args[i+1]) == 0 {
			return translation{}, emptyValueError
		}
		last[string(args[i])] = i
	}
	p := translation{finish: func(_ asker, _ [][]byte, replies [][]byte) []byte {
		if bad := firstError(replies); bad != nil {
			return partialError(bad)
		}
		return okReply
	}}
	for i := 1; i < len(args); i += 2 {
		if last[string(args[i])] == i {
			p.calls = append(p.calls, newCall("set", args[i], args[i+1]))
		}
	}
	return p, ""
}

// translateSet supports those options of SET for which Elasticell has a command.
func translateSet(args [][]byte) (translation, string) {
	if len(args[2]) == 0 {
		return translation{}, emptyValueError
	}
	if len(args) == 3 {
		return translation{}, ""
	}
	var word string
	for _, option := range args[3:] {
		switch o := strings.ToUpper(string(option)); o {
		case "KEEPTTL": // keys never expire
		case "NX", "GET":
			if word != "" && word != o {
				return translation{}, "ERR SET with NX and GET together is not possible with Elasticell"
			}
			word = o
		case "EX", "PX", "EXAT", "PXAT":
			return translation{}, "ERR SET with " + o + " is not possible: keys do not expire in Elasticell"
		case "XX":
			return translation{}, "ERR SET with XX is not possible with Elasticell"
		default:
			return translation{}, syntaxError
		}
	}
	switch word {
	case "NX":
		return translation{
			calls: []call{newCall("setnx", args[1], args[2])},
			finish: func(_ asker, _ [][]byte, replies [][]byte) []byte {
				switch {
				case isError(replies[0]):
					return replies[0]
				case integerValue(replies[0]) == 0:
					return appendNull(nil, false)
				}
				return okReply
			},
		}, ""
	case "GET":
		return translation{calls: []call{newCall("getset", args[1], args[2])}}, ""
	}
	return translation{calls: []call{newCall("set", args[1], args[2])}}, ""
}

// sizeCommands lists, for each type, the command that returns the size of a value. Elasticell may hold values
// of several types under one key.
var sizeCommands = []struct{ command, kind string }{
	{"strlen", "string"}, {"hlen", "hash"}, {"llen", "list"}, {"scard", "set"}, {"zcard", "zset"},
}

// keyTypes returns the type of each key, or "none" if the key does not exist. If Elasticell returned an
// error, bad is that error.
func keyTypes(replies [][]byte) (all []string, bad []byte) {
	for ; len(replies) > 0; replies = replies[len(sizeCommands):] {
		kind := "none"
		for i := len(sizeCommands) - 1; i >= 0; i-- {
			switch r := replies[i]; {
			case integerValue(r) > 0:
				kind = sizeCommands[i].kind
			case isError(r) && !bytes.HasPrefix(r, []byte("-WRONGTYPE")):
				bad = r
			}
		}
		all = append(all, kind)
	}
	return all, bad
}

func sizeCalls(keys [][]byte) (calls []call) {
	for _, key := range keys {
		for _, s := range sizeCommands {
			calls = append(calls, newCall(s.command, key))
		}
	}
	return calls
}

func translateExists(args [][]byte) (translation, string) {
	return translation{calls: sizeCalls(args[1:]), finish: func(_ asker, _ [][]byte, replies [][]byte) []byte {
		all, bad := keyTypes(replies)
		if bad != nil {
			return bad
		}
		n := 0
		for _, kind := range all {
			if kind != "none" {
				n++
			}
		}
		return appendInteger(nil, int64(n))
	}}, ""
}

func translateType(args [][]byte) (translation, string) {
	return translation{calls: sizeCalls(args[1:]), finish: func(_ asker, _ [][]byte, replies [][]byte) []byte {
		all, bad := keyTypes(replies)
		if bad != nil {
			return bad
		}
		return appendStatus(nil, all[0])
	}}, ""
}
