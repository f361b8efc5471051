// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"bytes"
	"math"
	"slices"
	"strconv"
	"strings"
)

// scoreBound translates a bound such as (1.5 or -inf for Elasticell, which takes -inf for the smallest number
// above 0.
func scoreBound(text []byte) (bound []byte, ok bool) {
	number, open := bytes.CutPrefix(text, []byte("("))
	f, ok := parseFloat(number)
	if !ok {
		return nil, false
	}
	switch {
	case math.IsInf(f, 1):
		number = []byte("+inf")
	case math.IsInf(f, -1):
		number = strconv.AppendFloat(nil, -math.MaxFloat64, 'g', -1, 64)
	}
	if open {
		return append([]byte("("), number...), true
	}
	return number, true
}

// lexBound translates a bound such as [a or +. In Elasticell, + ends at the letter z, and - begins at a dash.
func lexBound(text []byte) (bound []byte, ok bool) {
	switch {
	case string(text) == "-":
		return []byte("[\x00"), true
	case string(text) == "+":
		return append([]byte("["), bytes.Repeat([]byte("\xff"), 16)...), true
	}
	return text, len(text) > 0 && (text[0] == '[' || text[0] == '(')
}

const (
	scoreBoundError = "ERR min or max is not a float"
	lexBoundError   = "ERR min or max not valid string range item"
)

func translateBounds(args [][]byte, translate func([]byte) ([]byte, bool), wrong string) (translation, string) {
	from, ok1 := translate(args[2])
	to, ok2 := translate(args[3])
	if !ok1 || !ok2 {
		return translation{}, wrong
	}
	return translation{calls: []call{{args[0], args[1], from, to}}}, ""
}

// translateByScore and translateByLex are for commands whose only arguments are a key and two bounds.
func translateByScore(args [][]byte) (translation, string) {
	return translateBounds(args, scoreBound, scoreBoundError)
}
func translateByLex(args [][]byte) (translation, string) {
	return translateBounds(args, lexBound, lexBoundError)
}

// sortedSetRange is a range of a sorted set, with options that Elasticell lacks.
type sortedSetRange struct {
	withScores, reverse, limited bool
	offset, count                int
}

// parseOptions parses the options after the bounds.
func (r *sortedSetRange) parseOptions(args [][]byte, scores, limit bool) string {
	for ; len(args) > 0; args = args[1:] {
		switch {
		case scores && isWord(args[0], "withscores"):
			r.withScores = true
		case limit && isWord(args[0], "limit") && len(args) > 2:
			var err1, err2 error
			r.offset, err1 = strconv.Atoi(string(args[1]))
			r.count, err2 = strconv.Atoi(string(args[2]))
			if err1 != nil || err2 != nil {
				return notIntegerError
			}
			r.limited, args = true, args[2:]
		default:
			return syntaxError
		}
	}
	return ""
}

// translation requests the whole range and applies the options to the reply.
func (r sortedSetRange) translation(c call) translation {
	p := translation{calls: []call{c}}
	size := 1
	if r.withScores {
		size, p.shape = 2, scoredArray
		p.calls[0] = append(c, []byte("withscores"))
	}
	if !r.reverse && !r.limited {
		return p
	}
	p.finish = func(_ asker, _ [][]byte, replies [][]byte) []byte {
		if isError(replies[0]) {
			return replies[0]
		}
		all := slices.Collect(slices.Chunk(arrayElements(replies[0]), size))
		if r.reverse {
			slices.Reverse(all)
		}
		if r.limited {
			if r.offset < 0 || r.offset > len(all) {
				r.offset = len(all)
			}
			if all = all[r.offset:]; r.count >= 0 {
				all = all[:min(r.count, len(all))]
			}
		}
		return joinReplies(nil, nil, slices.Concat(all...))
	}
	return p
}

func translateZRange(args [][]byte) (translation, string) {
	for _, word := range args[4:] {
		switch o := strings.ToUpper(string(word)); o {
		case "BYSCORE", "BYLEX", "REV", "LIMIT":
			return translation{},
				"ERR ZRANGE with " + o + " is not possible with Elasticell; use ZRANGEBYSCORE, ZRANGEBYLEX or ZREVRANGE"
		}
	}
	var r sortedSetRange
	if wrong := r.parseOptions(args[4:], true, false); wrong != "" {
		return translation{}, wrong
	}
	return r.translation(newCall("zrange", args[1:4]...)), ""
}

// translateZRevRange counts the positions from the other end, so the last element becomes the first.
func translateZRevRange(args [][]byte) (translation, string) {
	r := sortedSetRange{reverse: true}
	if wrong := r.parseOptions(args[4:], true, false); wrong != "" {
		return translation{}, wrong
	}
	from, err1 := strconv.ParseInt(string(args[2]), 10, 64)
	to, err2 := strconv.ParseInt(string(args[3]), 10, 64)
	if err1 != nil || err2 != nil {
		return translation{}, notIntegerError
	}
	number := func(n int64) []byte { return strconv.AppendInt(nil, n, 10) }
	return r.translation(newCall("zrange", args[1], number(-1-to), number(-1-from))), ""
}

func translateZRangeByScore(args [][]byte) (translation, string) {
	return translateRangeBetween("zrangebyscore", args, sortedSetRange{}, scoreBound, scoreBoundError)
}

func translateZRevRangeByScore(args [][]byte) (translation, string) {
	return translateRangeBetween("zrangebyscore", args, sortedSetRange{reverse: true}, scoreBound, scoreBoundError)
}

func translateZRangeByLex(args [][]byte) (translation, string) {
	return translateRangeBetween("zrangebylex", args, sortedSetRange{}, lexBound, lexBoundError)
}

func translateZRevRangeByLex(args [][]byte) (translation, string) {
	return translateRangeBetween("zrangebylex", args, sortedSetRange{reverse: true}, lexBound, lexBoundError)
}

// translateRangeBetween translates a range between two bounds. In reverse order, the greater bound comes first.
func translateRangeBetween(
	name string, args [][]byte, r sortedSetRange, translate func([]byte) ([]byte, bool), wrong string,
) (translation, string) {
	from, ok1 := translate(args[2])
	to, ok2 := translate(args[3])
	if !ok1 || !ok2 {
		return translation{}, wrong
	}
	if r.reverse {
		from, to = to, from
	}
	if wrong := r.parseOptions(args[4:], name == "zrangebyscore", true); wrong != "" {
		return translation{}, wrong
	}
	return r.translation(newCall(name, args[1], from, to)), ""
}
