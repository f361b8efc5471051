// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"slices"
	"strconv"
	"strings"
)

func translateHGet([][]byte) (translation, string) {
	return translation{finish: func(ask asker, args [][]byte, replies [][]byte) []byte {
		return restoreEmptyFields(ask, args[1], args[2:], replies)[0]
	}}, ""
}

func translateHMGet([][]byte) (translation, string) {
	return translation{finish: func(ask asker, args [][]byte, replies [][]byte) []byte {
		if isError(replies[0]) {
			return replies[0]
		}
		return joinReplies(nil, nil, restoreEmptyFields(ask, args[1], args[2:], arrayElements(replies[0])))
	}}, ""
}

// restoreEmptyFields corrects the values of some fields of a hash, or returns a single error. Elasticell returns an
// empty field as missing. A field that is missing and then exists may also have been set in between. Only HGETALL shows
// the existence and the value of a field at the same moment.
func restoreEmptyFields(ask asker, key []byte, fields, values [][]byte) [][]byte {
	var calls []call
	for i, value := range values {
		if isNull(value) {
			calls = append(calls, newCall("hexists", key, fields[i]))
		}
	}
	exist := ask(calls...)
	if bad := firstError(exist); bad != nil {
		return [][]byte{bad}
	}
	if !slices.ContainsFunc(exist, func(reply []byte) bool { return integerValue(reply) == 1 }) {
		return values
	}
	all := ask(newCall("hgetall", key))
	if isError(all[0]) {
		return all
	}
	hash := map[string][]byte{}
	for pairs := arrayElements(all[0]); len(pairs) > 1; pairs = pairs[2:] {
		field, _, _ := readValue(pairs[0], 0)
		value, _, _ := readValue(pairs[1], 0)
		hash[string(field.text)] = appendString(nil, value.text)
	}
	for i := range values {
		if values[i] = hash[string(fields[i])]; values[i] == nil {
			values[i] = appendNull(nil, false)
		}
	}
	return values
}

func translateHMSet(args [][]byte) (translation, string) {
	if len(args)%2 != 0 {
		return translation{}, wrongNumberError("hmset")
	}
	return translation{}, ""
}

// translateHSet counts the new fields, and then sets all of them at once.
func translateHSet(args [][]byte) (translation, string) {
	if len(args)%2 != 0 {
		return translation{}, wrongNumberError("hset")
	}
	if len(args) == 4 {
		return translation{}, ""
	}
	var p translation
	seen := map[string]bool{}
	for i := 2; i < len(args); i += 2 {
		if !seen[string(args[i])] {
			seen[string(args[i])] = true
			p.calls = append(p.calls, newCall("hexists", args[1], args[i]))
		}
	}
	p.finish = func(ask asker, args [][]byte, replies [][]byte) []byte {
		if bad := firstError(replies); bad != nil {
			return bad
		}
		added := int64(len(replies))
		for _, r := range replies {
			added -= integerValue(r)
		}
		if done := ask(newCall("hmset", args[1:]...))[0]; isError(done) {
			return done
		}
		return appendInteger(nil, added)
	}
	return p, ""
}

// translatePush pushes the values one by one. Given several, Elasticell would store only the first.
func translatePush(args [][]byte) (translation, string) {
	for _, v := range args[2:] {
		if len(v) == 0 {
			return translation{}, emptyValueError
		}
	}
	if len(args) == 3 {
		return translation{}, ""
	}
	return translation{calls: []call{args[:3]}, finish: func(ask asker, args [][]byte, replies [][]byte) []byte {
		last := replies[0]
		if isError(last) {
			return last
		}
		for _, v := range args[3:] {
			if last = ask(call{args[0], args[1], v})[0]; isError(last) {
				return partialError(last)
			}
		}
		return last
	}}, ""
}

// translatePop pops the elements one by one if there is a count.
func translatePop(args [][]byte) (translation, string) {
	if len(args) == 2 {
		return translation{}, ""
	}
	if len(args) > 3 {
		return translation{}, wrongNumberError(string(args[0]))
	}
	n, err := strconv.ParseInt(string(args[2]), 10, 64)
	if err != nil || n < 0 {
		return translation{}, "ERR value is out of range, must be positive"
	}
	return translation{
		calls: []call{newCall("llen", args[1])}, shape: array,
		finish: func(ask asker, args [][]byte, replies [][]byte) []byte {
			if isError(replies[0]) {
				return replies[0]
			}
			if integerValue(replies[0]) == 0 {
				return appendNullArray(nil, false)
			}
			var taken [][]byte
			for range min(n, integerValue(replies[0])) {
				element := ask(call{args[0], args[1]})[0]
				if isError(element) {
					return partialError(element)
				}
				if isNull(element) {
					break
				}
				taken = append(taken, element)
			}
			return joinReplies(nil, nil, taken)
		},
	}, ""
}

func translateLInsert(args [][]byte) (translation, string) {
	where := "0"
	switch {
	case isWord(args[2], "after"):
		where = "1"
	case !isWord(args[2], "before"):
		return translation{}, syntaxError
	}
	if len(args[4]) == 0 {
		return translation{}, emptyValueError
	}
	return translation{calls: []call{newCall("linsert", args[1], []byte(where), args[3], args[4])}}, ""
}

func translateSMIsMember(args [][]byte) (translation, string) {
	p := translation{finish: joinReplies}
	for _, member := range args[2:] {
		p.calls = append(p.calls, newCall("sismember", args[1], member))
	}
	return p, ""
}

// translateZAdd adds the members one by one, since Elasticell accepts only one at a time.
func translateZAdd(args [][]byte) (translation, string) {
	pairs, increment := args[2:], false
options:
	for len(pairs) > 0 {
		switch o := strings.ToUpper(string(pairs[0])); o {
		case "INCR":
			increment = true
		case "NX", "XX", "GT", "LT", "CH":
			return translation{}, "ERR ZADD with " + o + " is not possible with Elasticell"
		default:
			break options
		}
		pairs = pairs[1:]
	}
	if len(pairs) == 0 || len(pairs)%2 != 0 {
		return translation{}, syntaxError
	}
	if increment && len(pairs) > 2 {
		return translation{}, "ERR INCR option supports a single increment-element pair"
	}
	for i := 0; i < len(pairs); i += 2 {
		if _, ok := parseFloat(pairs[i]); !ok {
			return translation{}, notFloatError
		}
	}
	if increment {
		return translation{calls: []call{newCall("zincrby", args[1], pairs[1], pairs[0])}, shape: double}, ""
	}
	if len(args) == 4 {
		return translation{}, ""
	}
	return translation{
		calls: []call{newCall("zadd", args[1], pairs[0], pairs[1])},
		finish: func(ask asker, args [][]byte, replies [][]byte) []byte {
			if isError(replies[0]) {
				return replies[0]
			}
			added := integerValue(replies[0])
			for pair := range slices.Chunk(pairs[2:], 2) {
				reply := ask(newCall("zadd", args[1], pair[0], pair[1]))[0]
				if isError(reply) {
					return partialError(reply)
				}
				added += integerValue(reply)
			}
			return appendInteger(nil, added)
		},
	}, ""
}

// translateZIncrBy swaps the arguments, since Elasticell expects the member before the increment.
func translateZIncrBy(args [][]byte) (translation, string) {
	if _, ok := parseFloat(args[2]); !ok {
		return translation{}, notFloatError
	}
	return translation{calls: []call{newCall("zincrby", args[1], args[3], args[2])}}, ""
}

func parseFloat(text []byte) (float64, bool) {
	f, err := strconv.ParseFloat(string(text), 64)
	return f, err == nil && f == f && !strings.Contains(string(text), "_")
}
