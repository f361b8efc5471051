// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package kv

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// memoryMap is a Map for tests.
type memoryMap map[string][]byte

func (m memoryMap) Get(k []byte) []byte   { return m[string(k)] }
func (m memoryMap) Put(k, v []byte) error { m[string(k)] = v; return nil }
func (m memoryMap) Delete(k []byte) error { delete(m, string(k)); return nil }

func splitWords(line string) (args [][]byte) {
	for _, s := range strings.Fields(line) {
		args = append(args, []byte(s))
	}
	return args
}

func TestCommands(t *testing.T) {
	m := memoryMap{}
	for _, step := range []struct{ command, reply string }{
		{"get a", "$-1"}, {"set a 1", "+OK"}, {"get a", "$1 1"}, {"set a 2 nx", "- invalid command"},
		{"get", "- invalid command"},
		{"incr a", ":2"}, {"decr a", ":1"}, {"incrby a 10", ":11"}, {"decrby a 20", ":-9"},
		{"incrby a x", "- invalid command"},
		{"incr c", ":1"}, {"append c 5", ":2"}, {"get c", "$2 15"}, {"strlen c", ":2"}, {"setnx c 9", ":0"},
		{"setnx d 9", ":1"},
		{"getset d 8", "$1 9"}, {"getset e 1", "$-1"}, {"set s text", "+OK"},
		{"incr s", "- Corruption: value is not a integer"},
		{"set s 9223372036854775807", "+OK"}, {"incr s", "- Invalid argument: Overflow"},
		{"hset h f 1", ":1"}, {"hset h g 2", ":1"}, {"hset h f 3", ":0"}, {"hset h f 1 g 2", "- invalid command"},
		{"hget h f", "$1 3"}, {"hget h none", "$-1"}, {"hlen h", ":2"}, {"hexists h g", ":1"}, {"hexists h none", ":0"},
		{"hgetall h", "*4 $1 f $1 3 $1 g $1 2"}, {"hdel h g none", ":1"}, {"hdel h f", ":1"}, {"hlen h", ":0"},
		{"hgetall h", "*-1"},
		{"lpush l a b", ":1"}, {"rpush l c d", ":2"}, {"lpush l e", ":3"}, {"llen l", ":3"},
		{"lrange l 0 -1", "*3 $1 e $1 a $1 c"},
		{"lrange l 1 9", "*2 $1 a $1 c"}, {"lrange l 5 9", "*-1"}, {"lpop l", "$1 e"}, {"rpop l", "$1 c"},
		{"rpop l", "$1 a"}, {"lpop l", "$-1"}, {"llen l", ":0"},
	} {
		got := strings.TrimSpace(strings.ReplaceAll(string(Apply(m, splitWords(step.command))), "\r\n", " "))
		assert.Equal(t, step.reply, got, step.command)
	}
}

// A string, a hash and a list may have the same name. No command finds a value of another type.
func TestTypesHaveSeparateKeys(t *testing.T) {
	m := memoryMap{}
	for _, step := range []struct{ command, reply string }{
		{"set x text", "+OK"}, {"hset x f 1", ":1"}, {"lpush x a", ":1"}, {"get x", "$4 text"}, {"hget x f", "$1 1"},
		{"lpop x", "$1 a"},
	} {
		got := strings.TrimSpace(strings.ReplaceAll(string(Apply(m, splitWords(step.command))), "\r\n", " "))
		assert.Equal(t, step.reply, got, step.command)
	}
}

func TestEmptyValueReadsAsMissing(t *testing.T) {
	m := memoryMap{}
	assert.Equal(t, "+OK\r\n", string(Apply(m, [][]byte{[]byte("set"), []byte("x"), {}})))
	assert.Equal(t, "$-1\r\n", string(Apply(m, splitWords("get x"))))
	assert.Equal(t, ":0\r\n", string(Apply(m, splitWords("setnx x 1"))), "the key exists")
}

func TestWritesGoThroughTheLog(t *testing.T) {
	for name, c := range commands {
		assert.Equal(t, !strings.Contains(" get strlen hget hexists hlen hgetall llen lrange ", " "+name+" "),
			c.write, name)
		assert.True(t, IsKnown(name))
	}
	assert.False(t, IsKnown("del"))
}
