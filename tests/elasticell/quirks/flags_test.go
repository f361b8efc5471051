// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package quirks

import (
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/testcluster"
)

// A missing flag ends a program with exit code 255 and a plain message. If PD cannot bind to an address, that
// is fatal.
func TestFlagsThatStopAProgram(t *testing.T) {
	dir := t.TempDir()
	pd := func(args ...string) []string { return append([]string{"pd"}, args...) }
	whole := []string{
		"-name=a", "-data=" + filepath.Join(dir, "data"), "-addr-rpc=127.0.0.1:0",
		"-initial-cluster=a=http://127.0.0.1:1", "-urls-advertise-peer=http://127.0.0.1:1",
	}
	for _, test := range []struct {
		name string
		args []string
		code int
		says string
	}{
		{name: "pd without -name", args: pd(), code: 255, says: "-name must be set"},
		{name: "pd without -data", args: pd("-name=a"), code: 255, says: "-data must be set"},
		{name: "pd without -addr-rpc", args: pd("-name=a", "-data=b"), code: 255, says: "-addr-rpc must be set"},
		{
			name: "pd without -initial-cluster", args: pd("-name=a", "-data=b", "-addr-rpc=127.0.0.1:0"), code: 255,
			says: "-initial-cluster must be set",
		},
		{
			name: "pd on a name", args: pd(append(whole, "-urls-client=http://pd-0.peers:1")...), code: 1,
			says: "expected IP in URL for binding",
		},
		{
			name: "pd not in its own list",
			args: pd(append(whole, "-name=b", "-urls-client=http://127.0.0.1:0", "-urls-peer=http://127.0.0.1:0")...),
			code: 1, says: "couldn't find local name",
		},
		{name: "cell without -pd", args: []string{"cell"}, code: 255, says: "PD must be set"},
		{name: "cell without -data", args: []string{"cell", "-pd=a:1"}, code: 255, says: "Data dir must be set"},
		{
			name: "cell without -rack", args: []string{"cell", "-pd=a:1", "-data=b", "-zone=z"}, code: 255,
			says: "rack must be set",
		},
		{
			name: "cell without -zone", args: []string{"cell", "-pd=a:1", "-data=b", "-rack=r"}, code: 255,
			says: "zone must be set",
		},
		{name: "proxy without -cfg", args: []string{"proxy"}, code: 255, says: "-cfg must be set"},
		{
			name: "proxy with a wrong -cfg", args: []string{"proxy", "-cfg=" + filepath.Join(dir, "none")}, code: 1,
			says: "read -cfg",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			p := testcluster.Start(t, t.TempDir(), "program", test.args[0], nil, test.args[1:]...)
			requireExit(t, p, test.code, test.says)
		})
	}
}

// -version prints the version, which CELL_VERSION overrides.
func TestVersion(t *testing.T) {
	for _, name := range []string{"pd", "cell", "proxy"} {
		cmd := exec.Command(filepath.Join(testcluster.Programs(t), name), "-version")
		cmd.Env = append(cmd.Environ(), "CELL_VERSION=2.0-demo")
		out, err := cmd.CombinedOutput()
		require.NoError(t, err)
		assert.Contains(t, string(out), "2.0-demo")
	}
}

// A store or proxy that finds no PD when it starts ends after one pass over its list.
func TestNoPDAtStart(t *testing.T) {
	c := testcluster.New(t, testcluster.Options{
		PDs: 2, Stores: 1, Proxies: 1, Env: []string{"CELL_PD_DIAL_WAIT_MS=500"},
	})
	begin := time.Now()
	c.StartStore(c.Stores[0])
	c.StartProxy(c.Proxies[0])
	requireExit(t, c.Stores[0].Process, 1, "grpc: the client connection is closing")
	requireExit(t, c.Proxies[0].Process, 1, "get init params failed")
	assert.Greater(t, time.Since(begin), time.Second, "each dead address costs its time, refused or not")
}
