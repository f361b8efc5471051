// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import "bytes"

// command describes one command: how it is forwarded and answered, who may use it, and what COMMAND says
// about it.
type command struct {
	name  string
	arity int // number of arguments including the name; negative for a minimum
	// The keys are every keyStep-th argument from firstKey to lastKey. firstKey is 0 if there are no keys,
	// and lastKey is -1 for the last argument.
	firstKey, lastKey, keyStep int
	access                     access
	group                      string // as in COMMAND DOCS
	shape                      shape

	// local answers the command without the upstream.
	local func(s *session, dst []byte, args [][]byte) []byte
	// translate adapts the command to Elasticell. Without it, Elasticell receives the request unchanged, as
	// Redis always does.
	translate translator
}

// access says how a command accesses data.
type access int

const (
	none access = iota
	reads
	writes
)

var commands = map[string]*command{}

func init() {
	add := func(group string, list []command) {
		for _, c := range list {
			c.group = group
			if c.local == nil && c.firstKey == 0 {
				c.firstKey, c.lastKey, c.keyStep = 1, 1, 1
			}
			commands[c.name] = &c
		}
	}
	add("string", []command{
		{name: "append", arity: 3, access: writes, translate: requireNonEmpty(2)},
		{name: "decr", arity: 2, access: writes},
		{name: "decrby", arity: 3, access: writes},
		{name: "get", arity: 2, access: reads},
		{name: "getset", arity: 3, access: writes, translate: requireNonEmpty(2)},
		{name: "incr", arity: 2, access: writes},
		{name: "incrby", arity: 3, access: writes},
		{
			name: "mget", arity: -2, firstKey: 1, lastKey: -1, keyStep: 1, access: reads, shape: nullableArray,
			translate: translateMGet,
		},
		{name: "mset", arity: -3, firstKey: 1, lastKey: -1, keyStep: 2, access: writes, translate: translateMSet},
		{name: "set", arity: -3, access: writes, translate: translateSet},
		{name: "setnx", arity: 3, access: writes, translate: requireNonEmpty(2)},
		{name: "strlen", arity: 2, access: reads},
	})
	add("generic", []command{
		{name: "exists", arity: -2, firstKey: 1, lastKey: -1, keyStep: 1, access: reads, translate: translateExists},
		{name: "type", arity: 2, access: reads, translate: translateType},
	})
	add("hash", []command{
		{name: "hdel", arity: -3, access: writes},
		{name: "hexists", arity: 3, access: reads},
		{name: "hget", arity: 3, access: reads, translate: translateHGet},
		{name: "hgetall", arity: 2, access: reads, shape: fieldMap},
		{name: "hincrby", arity: 4, access: writes},
		{name: "hkeys", arity: 2, access: reads, shape: array},
		{name: "hlen", arity: 2, access: reads},
		{name: "hmget", arity: -3, access: reads, shape: nullableArray, translate: translateHMGet},
		{name: "hmset", arity: -4, access: writes, translate: translateHMSet},
		{name: "hset", arity: -4, access: writes, translate: translateHSet},
		{name: "hsetnx", arity: 4, access: writes},
		{name: "hstrlen", arity: 3, access: reads},
		{name: "hvals", arity: 2, access: reads, shape: array},
	})
	add("list", []command{
		{name: "lindex", arity: 3, access: reads},
		{name: "linsert", arity: 5, access: writes, translate: translateLInsert},
		{name: "llen", arity: 2, access: reads},
		{name: "lpop", arity: -2, access: writes, translate: translatePop},
		{name: "lpush", arity: -3, access: writes, translate: translatePush},
		{name: "lpushx", arity: -3, access: writes, translate: translatePush},
		{name: "lrange", arity: 4, access: reads, shape: array},
		{name: "lrem", arity: 4, access: writes},
		{name: "lset", arity: 4, access: writes, translate: requireNonEmpty(3)},
		{name: "ltrim", arity: 4, access: writes},
		{name: "rpop", arity: -2, access: writes, translate: translatePop},
		{name: "rpush", arity: -3, access: writes, translate: translatePush},
		{name: "rpushx", arity: -3, access: writes, translate: translatePush},
	})
	add("set", []command{
		{name: "sadd", arity: -3, access: writes},
		{name: "scard", arity: 2, access: reads},
		{name: "sismember", arity: 3, access: reads},
		{name: "smembers", arity: 2, access: reads, shape: set},
		{name: "smismember", arity: -3, access: reads, translate: translateSMIsMember},
		{name: "srem", arity: -3, access: writes},
	})
	add("sorted-set", []command{
		{name: "zadd", arity: -4, access: writes, translate: translateZAdd},
		{name: "zcard", arity: 2, access: reads},
		{name: "zcount", arity: 4, access: reads, translate: translateByScore},
		{name: "zincrby", arity: 4, access: writes, shape: double, translate: translateZIncrBy},
		{name: "zlexcount", arity: 4, access: reads, translate: translateByLex},
		{name: "zrange", arity: -4, access: reads, shape: array, translate: translateZRange},
		{name: "zrangebylex", arity: -4, access: reads, shape: array, translate: translateZRangeByLex},
		{name: "zrangebyscore", arity: -4, access: reads, shape: array, translate: translateZRangeByScore},
		{name: "zrank", arity: 3, access: reads},
		{name: "zrem", arity: -3, access: writes},
		{name: "zremrangebylex", arity: 4, access: writes, translate: translateByLex},
		{name: "zremrangebyrank", arity: 4, access: writes},
		{name: "zremrangebyscore", arity: 4, access: writes, translate: translateByScore},
		{name: "zrevrange", arity: -4, access: reads, shape: array, translate: translateZRevRange},
		{name: "zrevrangebylex", arity: -4, access: reads, shape: array, translate: translateZRevRangeByLex},
		{name: "zrevrangebyscore", arity: -4, access: reads, shape: array, translate: translateZRevRangeByScore},
		{name: "zscore", arity: 3, access: reads, shape: double},
	})
	// These commands are Elasticell's own and do not exist in Redis.
	add("elasticell", []command{
		{name: "bmadd", arity: -3, access: writes},
		{name: "bmclear", arity: 2, access: writes},
		{name: "bmcontains", arity: 3, access: reads},
		{name: "bmcount", arity: 2, access: reads},
		{name: "bmcreate", arity: -2, access: writes},
		{name: "bmdel", arity: 2, access: writes},
		{name: "bmrange", arity: 4, access: reads, shape: array},
		{name: "bmremove", arity: -3, access: writes},
		{name: "hscanget", arity: 4, access: reads, shape: array},
		{name: "lock", arity: -4, access: writes},
		{name: "lockable", arity: -4, access: reads},
		{name: "unlock", arity: -3, access: writes},
	})
	add("connection", []command{
		{name: "auth", arity: -2, local: answerAuth},
		{name: "client", arity: -2, local: answerClient},
		{name: "echo", arity: 2, local: answerEcho},
		{name: "hello", arity: -1, local: answerHello},
		{name: "ping", arity: -1, local: answerPing},
		{name: "quit", arity: -1, local: answerQuit},
		{name: "reset", arity: 1, local: answerReset},
		{name: "select", arity: 2, local: answerSelect},
	})
	add("server", []command{
		{name: "command", arity: -1, local: answerCommand},
		{name: "config", arity: -2, local: answerConfig},
		{name: "info", arity: -1, local: answerInfo},
	})
}

// findCommand returns the command with the given name, in any case, or nil.
func findCommand(name []byte) *command {
	var lower [16]byte
	if len(name) > len(lower) {
		return nil
	}
	for i, c := range name {
		if 'A' <= c && c <= 'Z' {
			c |= 0x20
		}
		lower[i] = c
	}
	return commands[string(lower[:len(name)])]
}

// acceptsArguments reports whether the command accepts n arguments, including its name.
func (c *command) acceptsArguments(n int) bool { return n == c.arity || c.arity < 0 && n >= -c.arity }

// forEachKey calls each with every key of a request.
func (c *command) forEachKey(args [][]byte, each func(key []byte)) {
	if c.firstKey == 0 {
		return
	}
	last := c.lastKey
	if last < 0 {
		last += len(args)
	}
	for i := c.firstKey; i <= last; i += c.keyStep {
		each(args[i])
	}
}

// isWord reports whether an argument is the given word, in any case.
func isWord(arg []byte, word string) bool { return bytes.EqualFold(arg, []byte(word)) }
