// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/agent/gateway"
)

// Replies that clients need during their greeting, as regular expressions.
const (
	ok         = `^\+OK\r\n$`
	okOrError  = `^(\+OK|-ERR .*)\r\n$` // the client ignores an error
	id         = `^:[1-9]\d*\r\n$`
	settings   = `^%\d+\r\n` // maybe empty
	value      = `^(_|\$\d+\r\n.*)\r\n$`
	helloResp3 = `(?s)^%7\r\n.*\$7\r\nversion\r\n\$\d+\r\n\d+\.\d+\.\d+\r\n` +
		`\$5\r\nproto\r\n:3\r\n\$2\r\nid\r\n:\d+\r\n` +
		`\$4\r\nmode\r\n\$10\r\nstandalone\r\n\$4\r\nrole\r\n\$6\r\nmaster\r\n`
	infoRole    = `(?s)^=\d+\r\ntxt:.*\r\nrole:master\r\n`
	infoVersion = `(?s)^=\d+\r\ntxt:.*\r\nredis_version:\d+\.\d+\.\d+\r\nredis_mode:standalone\r\n`
)

// uniqueID stands for the 16 bytes by which StackExchange.Redis recognizes the reply to its last request.
const uniqueID = "\x00\r\n$5*3:+-abcdef"

// greetings are what clients send on a new connection with default options and a password, according to their
// sources. They send the requests of a batch before they read the first reply.
var greetings = []struct {
	client  string
	batches [][]exchange
}{
	{"redis-py 8.1.0", [][]exchange{
		{{[]string{"HELLO", "3", "AUTH", "default", "right"}, helloResp3}},
		{{[]string{"CLIENT", "MAINT_NOTIFICATIONS", "ON", "moving-endpoint-type", "internal-ip"}, okOrError}},
		{{[]string{"CLIENT", "SETINFO", "LIB-NAME", "redis-py"}, okOrError}},
		{{[]string{"CLIENT", "SETINFO", "LIB-VER", "8.1.0"}, okOrError}},
	}},
	{"lettuce 7.7.0", [][]exchange{
		{{[]string{"HELLO", "3", "AUTH", "default", "right"}, helloResp3}},
		{
			{[]string{"CLIENT", "SETINFO", "lib-name", "Lettuce"}, okOrError},
			{[]string{"CLIENT", "SETINFO", "lib-ver", "7.7.0.RELEASE"}, okOrError},
		},
		{{[]string{"CLIENT", "MAINT_NOTIFICATIONS", "on", "moving-endpoint-type", "internal-ip"}, okOrError}},
	}},
	{"Jedis 7.5.3", [][]exchange{
		{{[]string{"AUTH", "right"}, ok}},
		{
			{[]string{"CLIENT", "SETINFO", "LIB-NAME", "jedis"}, okOrError},
			{[]string{"CLIENT", "SETINFO", "LIB-VER", "7.5.3"}, okOrError},
		},
	}},
	{"StackExchange.Redis 3.1.31", [][]exchange{{
		{[]string{"AUTH", "right"}, ok},
		{[]string{"HELLO", "3"}, helloResp3},
		{[]string{"CLIENT", "SETNAME", "host(SE.Redis-v3.1.31)"}, ok},
		{[]string{"CLIENT", "SETINFO", "lib-name", "SE.Redis"}, okOrError},
		{[]string{"CLIENT", "SETINFO", "lib-ver", "3.1.31"}, okOrError},
		{[]string{"CLIENT", "ID"}, id},
		{[]string{"CONFIG", "GET", "replica-read-only"}, settings},
		{[]string{"CONFIG", "GET", "databases"}, settings},
		{[]string{"SENTINEL", "MASTERS"}, okOrError},
		{[]string{"INFO", "replication"}, infoRole},
		{[]string{"INFO", "server"}, infoVersion},
		{[]string{"CLUSTER", "NODES"}, okOrError},
		{[]string{"GET", "__Booksleeve_TieBreak"}, value},
		{[]string{"ECHO", uniqueID}, `^\$16\r\n` + regexp.QuoteMeta(uniqueID) + `\r\n$`},
	}}},
}

// exchange is a request and a pattern for its reply.
type exchange struct {
	request []string
	reply   string
}

// The greetings of clients that the other tests do not run are replayed.
func TestRecordedGreetings(t *testing.T) {
	users, err := gateway.NewUsers([]byte("user default on >right"))
	require.NoError(t, err)
	upstream := startFakeElasticell(t, startRedis(t))
	addr := startGateway(t, func(c *gateway.Config) { c.Upstream, c.Users = upstream, users })
	for _, greeting := range greetings {
		t.Run(greeting.client, func(t *testing.T) {
			c := newClient(t, addr)
			for _, batch := range greeting.batches {
				text := ""
				for _, e := range batch {
					text += encode(e.request...)
				}
				c.send(text)
				for _, e := range batch {
					assert.Regexp(t, e.reply, string(c.reply()), "%q", e.request)
				}
			}
			assert.Equal(t, "+OK\r\n", string(c.do("SET", "greeted", greeting.client)))
		})
	}
}
