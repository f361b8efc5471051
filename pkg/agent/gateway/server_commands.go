// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"fmt"
	"os"
	"path"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"
)

// answerConfig answers CONFIG GET for the settings that clients and tools ask for.
func answerConfig(s *session, dst []byte, args [][]byte) []byte {
	switch {
	case !isWord(args[1], "get"):
		return appendError(dst, unknownSubcommandError(args))
	case len(args) < 3:
		return appendError(dst, wrongNumberError("config|get"))
	}
	settings := []struct{ name, value string }{
		{"appendonly", "no"},
		{"databases", "1"},
		{"maxclients", strconv.Itoa(s.g.MaxClients)},
		{"maxmemory", "0"},
		{"maxmemory-policy", "noeviction"},
		{"proto-max-bulk-len", strconv.FormatInt(s.g.MaxRequest, 10)},
		{"save", ""},
		{"timeout", strconv.Itoa(int(s.g.IdleTimeout.Seconds()))},
	}
	settings = slices.DeleteFunc(settings, func(setting struct{ name, value string }) bool {
		return !slices.ContainsFunc(args[2:], func(pattern []byte) bool {
			matched, _ := path.Match(strings.ToLower(string(pattern)), setting.name)
			return matched
		})
	})
	dst = appendMapHeader(dst, len(settings), s.resp3)
	for _, setting := range settings {
		dst = appendString(appendString(dst, setting.name), setting.value)
	}
	return dst
}

// answerInfo returns the fields that clients read, in the sections of Redis.
func answerInfo(s *session, dst []byte, args [][]byte) []byte {
	g := s.g
	g.mu.Lock()
	clients, total := len(g.sessions), g.lastID
	g.mu.Unlock()
	up := time.Since(g.started)
	sections := []struct{ name, text string }{
		{
			"Server",
			fmt.Sprintf("redis_version:%s\nredis_mode:standalone\nos:%s\narch_bits:%d\nprocess_id:%d\n"+
				"uptime_in_seconds:%d\nuptime_in_days:%d\n",
				redisVersion, runtime.GOOS, strconv.IntSize, os.Getpid(), int(up.Seconds()), int(up.Hours()/24)),
		},
		{"Clients", fmt.Sprintf("connected_clients:%d\nmaxclients:%d\n", clients, g.MaxClients)},
		{"Persistence", "loading:0\n"},
		{"Stats", fmt.Sprintf("total_connections_received:%d\n", total)},
		{"Replication", "role:master\nconnected_slaves:0\n"},
		{"Cluster", "cluster_enabled:0\n"},
		{"Keyspace", ""},
	}
	var text strings.Builder
	for _, section := range sections {
		if len(args) > 1 && !slices.ContainsFunc(args[1:], func(a []byte) bool {
			return isWord(a, section.name) || isWord(a, "default") || isWord(a, "all") || isWord(a, "everything")
		}) {
			continue
		}
		if text.Len() > 0 {
			text.WriteString("\n")
		}
		text.WriteString("# " + section.name + "\n" + section.text)
	}
	return appendText(dst, strings.ReplaceAll(text.String(), "\n", "\r\n"), s.resp3)
}

// answerCommand answers COMMAND and its subcommands from the table of commands.
func answerCommand(s *session, dst []byte, args [][]byte) []byte {
	if len(args) == 1 {
		names := commandNames()
		dst = appendHeader(dst, '*', len(names))
		for _, name := range names {
			dst = commands[name].appendInfo(dst, s.resp3)
		}
		return dst
	}
	switch {
	case isWord(args[1], "count") && len(args) == 2:
		return appendInteger(dst, int64(len(commands)))
	case isWord(args[1], "list") && len(args) == 2:
		names := commandNames()
		dst = appendHeader(dst, '*', len(names))
		for _, name := range names {
			dst = appendString(dst, name)
		}
		return dst
	case isWord(args[1], "info"):
		names := requestedNames(args[2:])
		dst = appendHeader(dst, '*', len(names))
		for _, name := range names {
			if c := findCommand([]byte(name)); c != nil {
				dst = c.appendInfo(dst, s.resp3)
			} else {
				dst = appendNull(dst, s.resp3)
			}
		}
		return dst
	case isWord(args[1], "docs"):
		names := slices.DeleteFunc(requestedNames(args[2:]), func(name string) bool {
			return findCommand([]byte(name)) == nil
		})
		dst = appendMapHeader(dst, len(names), s.resp3)
		for _, name := range names {
			c := findCommand([]byte(name))
			dst = appendMapHeader(appendString(dst, c.name), 1, s.resp3)
			dst = appendString(appendString(dst, "group"), c.group)
		}
		return dst
	case isWord(args[1], "getkeys"):
		return answerGetKeys(dst, args[2:])
	}
	return appendError(dst, unknownSubcommandError(args))
}

func commandNames() []string {
	names := make([]string, 0, len(commands))
	for name := range commands {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// requestedNames returns the names in a request, or all command names if there are none.
func requestedNames(args [][]byte) []string {
	if len(args) == 0 {
		return commandNames()
	}
	names := make([]string, len(args))
	for i, a := range args {
		names[i] = string(a)
	}
	return names
}

func answerGetKeys(dst []byte, args [][]byte) []byte {
	if len(args) < 2 {
		return appendError(dst, wrongNumberError("command|getkeys"))
	}
	c := findCommand(args[0])
	switch {
	case c == nil:
		return appendError(dst, "ERR Invalid command specified")
	case c.firstKey == 0:
		return appendError(dst, "ERR The command has no key arguments")
	case !c.acceptsArguments(len(args)):
		return appendError(dst, "ERR Invalid number of arguments specified for command")
	}
	var keys [][]byte
	c.forEachKey(args, func(key []byte) { keys = append(keys, key) })
	dst = appendHeader(dst, '*', len(keys))
	for _, key := range keys {
		dst = appendString(dst, key)
	}
	return dst
}

// appendInfo appends the command's entry in the reply to COMMAND.
func (c *command) appendInfo(dst []byte, resp3 bool) []byte {
	flag := map[access]string{none: "fast", reads: "readonly", writes: "write"}[c.access]
	categories := []string{"@" + strings.ReplaceAll(c.group, "-", "")}
	switch c.access {
	case reads:
		categories = append(categories, "@read")
	case writes:
		categories = append(categories, "@write")
	}
	dst = appendString(appendHeader(dst, '*', 10), c.name)
	dst = appendInteger(dst, int64(c.arity))
	dst = appendStatus(appendSetHeader(dst, 1, resp3), flag)
	for _, n := range []int{c.firstKey, c.lastKey, c.keyStep} {
		dst = appendInteger(dst, int64(n))
	}
	dst = appendSetHeader(dst, len(categories), resp3)
	for _, category := range categories {
		dst = appendStatus(dst, category)
	}
	// The last three fields are tips, key specifications and subcommands. All are empty.
	dst = appendHeader(dst, '*', 0)
	dst = appendHeader(dst, '*', 0)
	return appendHeader(dst, '*', 0)
}
