// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package launcher

import (
	"context"
	"errors"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

func proxyPlan(f *fixture) startplan.Plan {
	return startplan.Plan{
		Component: naming.Proxy,
		Program:   "/usr/local/bin/proxy",
		Args:      []string{"-cfg", f.path("proxy/cfg.json")},
		Files: []startplan.File{{
			Path: f.path("proxy/cfg.json"), Mode: 0o640, Content: `{"addrNotify":"${MEMBER_IP}:9998"}`,
		}},
	}
}

// newProxy returns a fixture with a proxy's plan.
func newProxy(t *testing.T) *fixture {
	f := newFixture(t, "demo-proxy-x")
	f.setPlan(proxyPlan(f))
	return f
}

func TestStartsProgramAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newProxy(t)
		f.startLauncher()
		f.requireStarted("-cfg", f.path("proxy/cfg.json"))
		assert.Zero(t, f.startedAfter)

		content, err := os.ReadFile(f.path("proxy/cfg.json"))
		require.NoError(t, err)
		assert.Equal(t, `{"addrNotify":"127.244.0.7:9998"}`, string(content))
		info, err := os.Stat(f.path("proxy/cfg.json"))
		require.NoError(t, err)
		assert.Equal(t, os.FileMode(0o640), info.Mode())
	})
}

func TestBracketsIPv6Address(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t, "demo-proxy-x")
		f.launcher.Pod.IP = "fd00::1"
		f.setPlan(startplan.Plan{
			Component: naming.Proxy, Program: "/usr/local/bin/proxy", Args: []string{"${POD_IP}:1", "${MEMBER_IP}:1"},
		})
		f.startLauncher()
		f.requireStarted("[fd00::1]:1", "127.0.0.1:1")
	})
}

func TestReadPlan(t *testing.T) {
	plan := startplan.Plan{
		Version: startplan.PlanVersion, Component: naming.Proxy, Cluster: "cell/demo", Pods: []string{"peer"},
		Program: "/usr/local/bin/proxy",
	}
	text, err := startplan.Encode(plan)
	require.NoError(t, err)
	got, err := ReadPlan(naming.Proxy, text)
	require.NoError(t, err)
	assert.Equal(t, plan, got)

	tests := []struct {
		name      string
		component naming.Component
		text      string
		want      string
	}{
		{name: "none", component: naming.Proxy, want: "the environment's CELL_PLAN: decode start plan"},
		{
			name: "one that is none", component: naming.Proxy, text: "{",
			want: "the environment's CELL_PLAN: decode start plan",
		},
		{name: "one of a later release", component: naming.Proxy, text: `{"version":2}`, want: "delete the pod"},
		{
			name: "another component's", component: naming.Store, text: text,
			want: "CELL_PLAN starts a proxy, but this pod is a store of cluster cell/demo",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			_, err := ReadPlan(tt.component, tt.text)
			assert.ErrorContains(t, err, tt.want)
		})
	}
}

// Each wait is logged when it begins and then every 10 s, no matter how often the launcher checks.
func TestLogsWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newStore(t)
		f.network.hasLeader = false
		f.startLauncher()
		require.Len(t, f.logLines(), 1)
		f.advance(9 * time.Second)
		require.Len(t, f.logLines(), 1)
		f.advance(time.Second)
		require.Len(t, f.logLines(), 2)
		assert.Contains(t, f.logLines()[1], "waited=10s")

		f.writeFile("annotations", annotations)
		f.advance(time.Second)
		require.Len(t, f.logLines(), 3)
		assert.Contains(t, f.logLines()[2], `msg=waiting for="a PD leader" now="nobody leads"`)
		f.advance(20 * time.Second)
		require.Len(t, f.logLines(), 5)
		assert.Contains(t, f.logLines()[4], "waited=20s")
	})
}

func TestStopsWhileWaiting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newProxy(t)
		f.network.hasLeader = false
		f.startLauncher()
		f.stop()
		f.advance(0)
		require.True(t, f.done)
		require.NoError(t, f.err)
		assert.Empty(t, f.argv)
		assert.Contains(t, f.log.String(), "stopped while waiting")
	})
}

// The launcher passes the stop on to its program, and lives as long as the program does.
func TestStopsProgram(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newProxy(t)
		ended := errors.New("ended by itself")
		f.launcher.RunProgram = func(ctx context.Context, _ string, _ []string) error {
			<-ctx.Done()
			time.Sleep(time.Minute)
			return ended
		}
		f.startLauncher()
		f.advance(time.Hour)
		require.False(t, f.done)
		f.stop()
		f.advance(59 * time.Second)
		require.False(t, f.done)
		f.advance(time.Second)
		require.True(t, f.done)
		assert.Equal(t, ended, f.err)
	})
}

func TestRunFails(t *testing.T) {
	tests := []struct {
		name    string
		prepare func(*fixture)
		want    string
	}{
		{
			name: "a program that fails", prepare: func(f *fixture) { f.startErr = errors.New("exit code 3") },
			want: "exit code 3",
		},
		{
			name:    "a file that cannot be written",
			prepare: func(f *fixture) { f.writeFile("proxy", "not a directory") }, want: "start plan: mkdir",
		},
		{
			name: "a value that the pod does not give",
			prepare: func(f *fixture) {
				f.launcher.Pod.Namespace = ""
				plan := proxyPlan(f)
				plan.Args = []string{"${POD_NAMESPACE}"}
				f.setPlan(plan)
			},
			want: "metadata.namespace",
		},
		{
			name: "a pod without an IP", prepare: func(f *fixture) { f.launcher.Pod.IP = "" },
			want: `POD_IP "" is not an IP address`,
		},
		{
			name: "a store without an ordinal", prepare: func(f *fixture) { f.launcher.Plan.Component = naming.Store },
			want: `POD_NAME "demo-proxy-x" does not end in an ordinal`,
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newProxy(t)
				tt.prepare(f)
				f.startLauncher()
				f.requireFailed(tt.want)
			})
		})
	}
}

func TestPodFromEnv(t *testing.T) {
	env := map[string]string{
		"POD_NAME": "demo-pd-0", "POD_NAMESPACE": "cell", "POD_IP": "10.0.0.1", "NODE_NAME": "node-1",
	}
	getenv := func(name string) string { return env[name] }
	pod, err := PodFromEnv(getenv)
	require.NoError(t, err)
	assert.Equal(t, Pod{Name: "demo-pd-0", Namespace: "cell", IP: "10.0.0.1", Node: "node-1"}, pod)

	env["POD_IP"] = ""
	_, err = PodFromEnv(getenv)
	require.ErrorContains(t, err, "status.podIP")
	env["POD_NAME"] = ""
	_, err = PodFromEnv(getenv)
	require.ErrorContains(t, err, "metadata.name")
}

// The launcher restarts a failed program, but leaves the fifth failure within 10 minutes to the kubelet.
func TestRestartsFailedProgram(t *testing.T) {
	tests := map[string]struct {
		failsAfter []int // seconds; the next run succeeds
		starts     []int
		err        error
	}{
		"two failures in one election": {[]int{3, 2}, []int{0, 3, 5}, nil},
		"rare failures":                {[]int{200, 200, 200, 200, 200}, []int{0, 200, 400, 600, 800, 1000}, nil},
		"frequent failures":            {[]int{60, 60, 60, 60, 60}, []int{0, 60, 120, 180, 240}, ExitError{Code: 2}},
		"the program cannot start":     {[]int{0, 0, 0, 0, 0}, []int{0, 1, 2, 3, 4}, ExitError{Code: 2}},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFixture(t, "demo-proxy-x")
				f.setPlan(proxyPlan(f))
				var starts []int
				f.launcher.RunProgram = func(context.Context, string, []string) error {
					run := len(starts)
					starts = append(starts, int(time.Since(f.began).Seconds()))
					if run == len(test.failsAfter) {
						return nil
					}
					time.Sleep(time.Duration(test.failsAfter[run]) * time.Second)
					return ExitError{Code: 2}
				}
				assert.Equal(t, test.err, f.launcher.Run(t.Context()))
				assert.Equal(t, test.starts, starts)
				assert.Contains(t, f.log.String(), "the program has failed; restarting it")
			})
		})
	}
}
