// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"bufio"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// The steps of a translation may fail, and other clients may write between them. Each case lists all requests that may
// reach the upstream, and the beginnings of the lines of the reply.
func TestDisturbedTranslations(t *testing.T) {
	const partly = "-ERR the command may have been carried out in part"
	type answers = map[string]string
	for name, c := range map[string]struct {
		requests string
		upstream answers
		want     string
	}{
		"a field is set meanwhile": {
			requests: "hget h f",
			upstream: answers{"hget h f": "$-1", "hexists h f": ":1", "hgetall h": "*2|$1|f|$1|v"}, want: "$1|v",
		},
		"a field is set and deleted meanwhile": {
			requests: "hmget h f", upstream: answers{"hmget h f": "*1|$-1", "hexists h f": ":1", "hgetall h": "*0"},
			want: "*1|$-1",
		},
		"a field is unknown": {
			requests: "hget h f", upstream: answers{"hget h f": "$-1", "hexists h f": "-ERR lost"}, want: "-ERR lost",
		},
		"mset fails": {
			requests: "mset a 1 b 2", upstream: answers{"set a 1": "+OK", "set b 2": "-ERR lost"}, want: partly,
		},
		"a push fails": {
			requests: "rpush l a b c", upstream: answers{"rpush l a": ":1", "rpush l b": "-ERR lost"}, want: partly,
		},
		"zadd fails": {
			requests: "zadd z 1 a 2 b", upstream: answers{"zadd z 1 a": ":1", "zadd z 2 b": "-ERR lost"}, want: partly,
		},
		"an empty element": {requests: `linsert l after a ""`, want: "-" + emptyValueError},
		"a transaction": {
			requests: "multi|incr a|exec|incr b", upstream: answers{"incr b": ":1"},
			want: "-ERR unknown command|-" + transactionError + "|-ERR unknown command|:1",
		},
	} {
		t.Run(name, func(t *testing.T) {
			addr, _ := startUpstream(t, "127.0.0.1:0", func(_ int, conn net.Conn, in *bufio.Reader) {
				for args := readRequest(in); args != nil &&
					assert.Contains(t, c.upstream, strings.Join(args, " ")); args = readRequest(in) {
					_, _ = io.WriteString(conn,
						strings.ReplaceAll(c.upstream[strings.Join(args, " ")]+"|", "|", "\r\n"))
				}
			})
			_, front, _ := startGateway(t, addr, nil)
			client := dialGateway(t, front)
			client.send(strings.Split(c.requests, "|")...)
			for want := range strings.SplitSeq(c.want, "|") {
				line := client.readLine()
				assert.Equal(t, want, line[:min(len(line), len(want))])
			}
		})
	}
}

func TestClientGoesOnAfterRefusedMulti(t *testing.T) {
	addr, _ := startUpstream(t, "127.0.0.1:0", echoKey)
	_, front, _ := startGateway(t, addr, nil)
	c := dialGateway(t, front)
	c.send("multi")
	assert.Contains(t, c.readLine(), "-ERR unknown command")
	c.send("get a")
	assert.Equal(t, "$1", c.readLine())
}
