// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"bufio"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"io"
	"log/slog"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const someUsers = `
# comments are for people
user default off >unused
user writer on >first >second ~* &* +@all
user reader on #9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08 +@read
`

func TestUsersAuthenticate(t *testing.T) {
	addr, _ := startUpstream(t, "127.0.0.1:0", echoKey)
	users, err := NewUsers([]byte(someUsers))
	require.NoError(t, err)
	_, front, _ := startGateway(t, addr, func(c *Config) { c.Users, c.SlowTimeout = users, 1500*time.Millisecond })
	assert.Empty(t, dialGateway(t, front).readLine(),
		"an unauthenticated client that says nothing is not kept for long")

	c := dialGateway(t, front)
	for _, step := range []struct{ say, want string }{
		{"get a", "-NOAUTH Authentication required."},
		{"ping", "-NOAUTH Authentication required."},
		{"nonsense", "-ERR unknown command 'nonsense', with args beginning with: "},
		{"hello 3", "-" + unauthenticatedHelloError},
		{"auth unused", "-" + wrongPasswordError},
		{"auth nobody first", "-" + wrongPasswordError},
		{"auth writer test", "-" + wrongPasswordError},
		{"auth writer first", "+OK"},
		{"set a 1", "$1"},
		{"reset", "+RESET"},
		{"ping", "-NOAUTH Authentication required."},
		{"auth reader test", "+OK"},
		{"set a 1", "-NOPERM this user has no permissions to run the 'set' command"},
		{"get a", "$1"},
		{"hello 2 auth writer second", "*14"},
	} {
		c.send(step.say)
		assert.Equal(t, step.want, c.readLine(), step.say)
		if step.want == "$1" {
			c.readLine()
		}
	}

	c = dialGateway(t, front)
	c.send("auth writer first")
	assert.Equal(t, "+OK", c.readLine())
	require.NoError(t, users.Replace([]byte("user writer on >third +@all\n")))
	c.send("ping")
	assert.Equal(t, "+PONG", c.readLine(), "a new password closes no connection")
	c.send("auth writer first")
	assert.Equal(t, "-"+wrongPasswordError, c.readLine())
	require.NoError(t, users.Replace([]byte("user other on >third\n")))
	c.send("ping")
	assert.Equal(t, "-NOAUTH Authentication required.", c.readLine(), "who is no user any more has no access")
}

// Whoever checks whether keys can be read needs no password, and learns no value.
func TestProbesLearnNoValues(t *testing.T) {
	addr, _ := startUpstream(t, "127.0.0.1:0", echoKey)
	users, err := NewUsers([]byte(someUsers))
	require.NoError(t, err)
	g, _, _ := startGateway(t, addr, func(c *Config) { c.Users = users })
	var stop func()
	c := dialGateway(t, serveOn(t, &stop, g.ServeProbes))
	for _, step := range []struct{ say, want string }{
		{"get a", "+OK"},
		{"set a 1", "-NOPERM this port only tells whether a key can be read; send GET"},
		{"mget a", "-NOPERM this port only tells whether a key can be read; send GET"},
		{"auth writer first", "-NOPERM this port only tells whether a key can be read; send GET"},
		{"get b", "+OK"},
	} {
		c.send(step.say)
		assert.Equal(t, step.want, c.readLine(), step.say)
	}

	silent, _ := startUpstream(t, "127.0.0.1:0", func(_ int, _ net.Conn, in *bufio.Reader) {
		_, _ = io.Copy(io.Discard, in)
	})
	g, _, _ = startGateway(t, silent, func(c *Config) { c.Timeout = 50 * time.Millisecond })
	c = dialGateway(t, serveOn(t, &stop, g.ServeProbes))
	c.send("get a")
	assert.Empty(t, c.readLine(), "no error, which would be an answer")
}

func TestUserErrorsHideSecrets(t *testing.T) {
	for text, want := range map[string]string{
		"":                             "there are no users",
		"default on >secret":           `line 1 of the users does not begin with "user NAME"`,
		"user a on secret":             `line 1 of the users, user "a": word 4 is none of on, off, nopass`,
		"\nuser a on #secret":          `line 2 of the users, user "a": word 4 is not a SHA-256`,
		"user a on\nuser a on >secret": `line 2 of the users: user "a" is already defined`,
	} {
		_, err := NewUsers([]byte(text))
		assert.ErrorContains(t, err, want)
		assert.NotContains(t, err.Error(), "secret")
	}
}

// authority is a certificate authority.
type authority struct {
	t    *testing.T
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
	pem  []byte
}

func (a *authority) issue(name string) (cert, key []byte) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(a.t, err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: name}, DNSNames: []string{name},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
	}
	parent, signer := a.cert, a.key
	if parent == nil {
		template.IsCA, template.BasicConstraintsValid, template.KeyUsage = true, true, x509.KeyUsageCertSign
		parent, signer = template, private
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, &private.PublicKey, signer)
	require.NoError(a.t, err)
	encoded, err := x509.MarshalECPrivateKey(private)
	require.NoError(a.t, err)
	cert = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	if a.cert == nil {
		a.cert, _ = x509.ParseCertificate(der)
		a.key, a.pem = private, cert
	}
	return cert, pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: encoded})
}

// A mounted Secret is a symlink to a directory. An update replaces the symlink.
func TestCertificatesAreReplaced(t *testing.T) {
	ours := &authority{t: t}
	ours.issue("authority")
	dir := t.TempDir()
	mount := func(version, name string) {
		cert, key := ours.issue(name)
		require.NoError(t, os.Mkdir(filepath.Join(dir, version), 0o700))
		for file, text := range map[string][]byte{"tls.crt": cert, "tls.key": key, "ca.crt": ours.pem} {
			require.NoError(t, os.WriteFile(filepath.Join(dir, version, file), text, 0o600))
		}
		require.NoError(t, os.Symlink(version, filepath.Join(dir, "next")))
		require.NoError(t, os.Rename(filepath.Join(dir, "next"), filepath.Join(dir, "data")))
	}
	mount("1", "one")
	var certificates Certificates
	files := []string{
		filepath.Join(dir, "data", "tls.crt"), filepath.Join(dir, "data", "tls.key"),
		filepath.Join(dir, "data", "ca.crt"),
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	require.NoError(t, watchFiles(ctx, slog.New(slog.DiscardHandler), time.Millisecond, certificates.Replace, files))

	addr, _ := startUpstream(t, "127.0.0.1:0", echoKey)
	g, _, _ := startGateway(t, addr, nil)
	var stop func()
	front := serveGateway(t, g, certificates.TLSConfig(), &stop)
	roots := x509.NewCertPool()
	roots.AddCert(ours.cert)
	cert, key := ours.issue("client")
	pair, err := tls.X509KeyPair(cert, key)
	require.NoError(t, err)
	connect := func(server string, pairs ...tls.Certificate) (*tls.Conn, string) {
		conn, err := tls.Dial("tcp", front, &tls.Config{RootCAs: roots, ServerName: server, Certificates: pairs})
		if err != nil {
			return nil, err.Error()
		}
		t.Cleanup(func() { _ = conn.Close() })
		return conn, pingOver(conn)
	}
	first, answer := connect("one", pair)
	assert.Equal(t, "+PONG\r\n", answer)
	_, answer = connect("one")
	assert.Contains(t, answer, "certificate required")

	mount("2", "two")
	require.Eventually(t, func() bool {
		_, answer := connect("two", pair)
		return answer == "+PONG\r\n"
	}, testTimeout, time.Millisecond)
	assert.Equal(t, "+PONG\r\n", pingOver(first), "connections outlive their certificate")

	require.NoError(t, os.WriteFile(filepath.Join(dir, "data", "tls.crt"), []byte("nonsense"), 0o600))
	_, answer = connect("two", pair)
	assert.Equal(t, "+PONG\r\n", answer, "what is wrong is not used")
	stop()
	assert.Contains(t, pingOver(first), "EOF")
}

// pingOver sends PING and returns the answer or the error.
func pingOver(conn *tls.Conn) string {
	if _, err := conn.Write([]byte("PING\r\n")); err != nil {
		return err.Error()
	}
	answer := make([]byte, 7)
	n, err := conn.Read(answer)
	if err != nil {
		return err.Error()
	}
	return string(answer[:n])
}

func TestUserRulesCombineAsInRedis(t *testing.T) {
	u, err := parseUser(strings.Fields("on nopass >secret +@all +@read"))
	require.NoError(t, err)
	assert.False(t, u.noPassword, "a password ends nopass")
	assert.False(t, u.readOnly, "permissions add up")
}
