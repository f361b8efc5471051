// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"bufio"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/gomodule/redigo/redis"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kubefake "k8s.io/client-go/kubernetes/fake"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

func TestChooseUser(t *testing.T) {
	const file = "# comment\nuser default off\nuser reader on >read-it +@read\nuser shop on #9f86 >sell-it +@all\n" +
		"user hashed on #9f86 +@all\nuser open on nopass\n"
	tests := map[string]struct {
		file, want     string
		user, password string
		ask            bool
	}{
		"one who may write":     {file, "", "shop", "sell-it", false},
		"the one that is named": {file, "reader", "reader", "read-it", false},
		"only a hash":           {file, "hashed", "hashed", "", true},
		"no password needed":    {file, "open", "open", "", false},
		"who is off":            {file, "default", "default", "", true},
		"everybody may come":    {"user default on nopass +@all", "", "default", "", false},
		"nobody who may write":  {"user reader on >read-it +@read", "", "reader", "read-it", false},
		"no users":              {"", "", "", "", true},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			user, password, ask := chooseUser(test.file, test.want)
			assert.Equal(t, []any{test.user, test.password, test.ask}, []any{user, password, ask})
		})
	}
}

// A password that may not be read has to be asked for, and a cluster without ready proxies cannot be reached.
func TestFindRedisAccess(t *testing.T) {
	c := ct.Cluster("demo")
	proxy := ct.Pod(c, naming.Proxy, 0, ct.Ready, ct.Named("demo-proxy-7d9f-0"))
	a, err := FindRedisAccess(t.Context(), kubefake.NewClientset(proxy), c, "")
	require.NoError(t, err)
	assert.False(t, a.NeedsPassword)

	c.Spec.Proxy.Auth = &v1alpha1.AuthSpec{SecretName: "users"}
	a, err = FindRedisAccess(t.Context(), kubefake.NewClientset(proxy), c, "shop")
	require.NoError(t, err)
	assert.True(t, a.NeedsPassword)
	assert.Equal(t, "shop", a.User)

	secret := &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: ct.Namespace, Name: "users"},
		Data:       map[string][]byte{usersKey: []byte("user shop on >sell-it +@all")},
	}
	a, err = FindRedisAccess(t.Context(), kubefake.NewClientset(proxy, secret), c, "")
	require.NoError(t, err)
	assert.Equal(t, "sell-it", a.Password)

	_, err = FindRedisAccess(t.Context(), kubefake.NewClientset(), c, "")
	assert.ErrorContains(t, err, "no proxy of cluster demo is ready")
}

func TestSplitArguments(t *testing.T) {
	tests := map[string][]string{
		"":                       nil,
		" get  a\r\n":            {"get", "a"},
		`set a "x \"y\" \x01"`:   {"set", "a", "x \"y\" \x01"},
		`set a 'x "y" \n' ""`:    {"set", "a", `x "y" \n`, ""},
		`set it's-a-key "value"`: {"set", "it's-a-key", "value"},
	}
	for line, want := range tests {
		got, err := SplitArguments(line)
		require.NoError(t, err, line)
		assert.Equal(t, want, got, line)
	}
	for _, line := range []string{`get "a`, `get 'a`, `get "a"b`} {
		_, err := SplitArguments(line)
		assert.Error(t, err, line)
	}
}

// The prompt writes replies like redis-cli, and goes on after an error.
func TestPrompt(t *testing.T) {
	here, there := net.Pipe()
	replies := []string{"+OK\r\n", "-ERR unknown command\r\n", "*3\r\n$1\r\na\r\n:2\r\n*2\r\n$-1\r\n+b\r\n"}
	go func() {
		defer there.Close()
		in := bufio.NewReader(there)
		for _, reply := range replies {
			lines, _ := in.ReadString('\n') // *N, and then two lines for each argument
			for range 2 * int(lines[1]-'0') {
				_, _ = in.ReadString('\n')
			}
			_, _ = io.WriteString(there, reply)
		}
	}()
	input := strings.Split("set a b|nonsense|get \"|lrange a 0 -1|quit|get never", "|")
	var out strings.Builder
	require.NoError(t, Prompt(redis.NewConn(here, 0, 0), func() (string, error) {
		line := input[0]
		input = input[1:]
		return line, nil
	}, &out))
	assert.Equal(t, "OK\n(error) ERR unknown command\n(error) a double quote is not closed\n1) \"a\"\n"+
		"2) (integer) 2\n3) 1) (nil)\n   2) b\n", out.String())
	assert.Equal(t, []string{"get never"}, input)
}
