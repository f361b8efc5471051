// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package desired

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// podTemplates returns the pod templates of a cluster.
func podTemplates(t *testing.T, c *v1alpha1.CellCluster) map[naming.Component]*corev1.PodTemplateSpec {
	t.Helper()
	pd, err := PDStatefulSet(c, 3, launcherImage)
	require.NoError(t, err)
	store, err := StoreStatefulSet(c, 3, launcherImage)
	require.NoError(t, err)
	proxy, err := ProxyDeployment(c, nil, launcherImage)
	require.NoError(t, err)
	return map[naming.Component]*corev1.PodTemplateSpec{
		naming.PD: &pd.Spec.Template, naming.Store: &store.Spec.Template, naming.Proxy: &proxy.Spec.Template,
	}
}

// decodePlan returns the start plan that the launcher finds in a pod of this template.
func decodePlan(t *testing.T, template *corev1.PodTemplateSpec) startplan.Plan {
	t.Helper()
	env := template.Spec.Containers[0].Env
	i := slices.IndexFunc(env, func(e corev1.EnvVar) bool { return e.Name == startplan.PlanVariable })
	require.GreaterOrEqual(t, i, 0)
	plan, err := startplan.Decode([]byte(expandLikeKubelet(env[i].Value, func(string) (string, bool) {
		return "EXPANDED", true
	})))
	require.NoError(t, err)
	return plan
}

func duration(d time.Duration) *metav1.Duration { return &metav1.Duration{Duration: d} }

// Each field of the configuration must become exactly one argument, or one field of the proxy's configuration
// file.
func TestPlanArguments(t *testing.T) {
	tests := map[string]struct {
		component naming.Component
		set       func(*v1alpha1.CellClusterSpec)
		want      string
	}{
		"pd.maxReplicas": {
			component: naming.PD, set: func(s *v1alpha1.CellClusterSpec) { s.PD.Config.MaxReplicas = new(int32(5)) },
			want: "-limit-replicas=5",
		},
		"pd.maxStoreDownTime": {
			component: naming.PD,
			set:       func(s *v1alpha1.CellClusterSpec) { s.PD.Config.MaxStoreDownTime = duration(90 * time.Minute) },
			want:      "-interval-store-down=5400",
		},
		"pd.leaderLease": {
			component: naming.PD,
			set: func(s *v1alpha1.CellClusterSpec) {
				s.PD.Config.LeaderLease = duration(1500 * time.Millisecond)
			},
			want: "-interval-leader-lease=2",
		},
		"pd.storageThreshold": {
			component: naming.PD,
			set:       func(s *v1alpha1.CellClusterSpec) { s.PD.Config.StorageThreshold = new(int32(60)) },
			want:      "-threshold-rate-storage=60",
		},
		"pd.logLevel": {
			component: naming.PD, set: func(s *v1alpha1.CellClusterSpec) { s.PD.Config.LogLevel = "debug" },
			want: "-log-level=debug",
		},
		"pd.limits.leader": {
			component: naming.PD,
			set: func(s *v1alpha1.CellClusterSpec) {
				s.PD.Config.Limits = &v1alpha1.PDLimits{Leader: new(int32(1))}
			},
			want: "-limit-schedule-leader=1",
		},
		"pd.limits.cell": {
			component: naming.PD,
			set: func(s *v1alpha1.CellClusterSpec) {
				s.PD.Config.Limits = &v1alpha1.PDLimits{Cell: new(int32(0))}
			},
			want: "-limit-schedule-cell=0",
		},
		"pd.limits.replica": {
			component: naming.PD,
			set: func(s *v1alpha1.CellClusterSpec) {
				s.PD.Config.Limits = &v1alpha1.PDLimits{Replica: new(int32(3))}
			},
			want: "-limit-schedule-replica=3",
		},
		"pd.extraArgs": {
			component: naming.PD,
			set:       func(s *v1alpha1.CellClusterSpec) { s.PD.ExtraArgs = []string{"-x=$(Y) $$(Z) $$"} },
			want:      "-x=$(Y) $$(Z) $$",
		},

		"store.syncLog, by default on": {
			component: naming.Store, set: func(s *v1alpha1.CellClusterSpec) {}, want: "-enable-sync-raftlog",
		},
		"store.logLevel": {
			component: naming.Store, set: func(s *v1alpha1.CellClusterSpec) { s.Store.Config.LogLevel = "warn" },
			want: "-log-level=warn",
		},
		"store.cellCapacity": {
			component: naming.Store,
			set:       func(s *v1alpha1.CellClusterSpec) { s.Store.Config.CellCapacity = new(int64(1<<30 + 1)) },
			want:      "-capacity-cell=1024",
		},
		"store.storeHeartbeatInterval": {
			component: naming.Store,
			set: func(s *v1alpha1.CellClusterSpec) {
				s.Store.Config.StoreHeartbeatInterval = duration(9 * time.Second)
			},
			want: "-interval-heartbeat-store=9",
		},
		"store.cellHeartbeatInterval": {
			component: naming.Store,
			set: func(s *v1alpha1.CellClusterSpec) {
				s.Store.Config.CellHeartbeatInterval = duration(time.Millisecond)
			},
			want: "-interval-heartbeat-cell=1",
		},
		"store.raftTickInterval": {
			component: naming.Store,
			set: func(s *v1alpha1.CellClusterSpec) {
				s.Store.Config.RaftTickInterval = duration(250 * time.Millisecond)
			},
			want: "-interval-raft-tick=250",
		},
		"store.raftTickInterval, tiny": {
			component: naming.Store,
			set: func(s *v1alpha1.CellClusterSpec) {
				s.Store.Config.RaftTickInterval = duration(time.Microsecond)
			},
			want: "-interval-raft-tick=1",
		},
		"store.peerDownTime": {
			component: naming.Store,
			set:       func(s *v1alpha1.CellClusterSpec) { s.Store.Config.PeerDownTime = duration(time.Minute) },
			want:      "-limit-peer-down=60",
		},
		"store.metrics": {
			component: naming.Store, set: func(s *v1alpha1.CellClusterSpec) { s.Store.Config.Metrics = true },
			want: "-metric-address=127.0.0.1:9121",
		},
		"store.extraArgs": {
			component: naming.Store, set: func(s *v1alpha1.CellClusterSpec) { s.Store.ExtraArgs = []string{"-y"} },
			want: "-y",
		},

		"proxy.logLevel": {
			component: naming.Proxy, set: func(s *v1alpha1.CellClusterSpec) { s.Proxy.Config.LogLevel = "fatal" },
			want: "-log-level=fatal",
		},
		"proxy.extraArgs": {
			component: naming.Proxy, set: func(s *v1alpha1.CellClusterSpec) { s.Proxy.ExtraArgs = []string{"-z"} },
			want: "-z",
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			c := smallCluster(t)
			test.set(&c.Spec)
			args := decodePlan(t, podTemplates(t, c)[test.component]).Args
			assert.Equal(t, 1, countArg(args, test.want), "%q", args)
		})
	}
	t.Run("store.syncLog off", func(t *testing.T) {
		c := smallCluster(t)
		c.Spec.Store.Config.SyncLog = new(false)
		assert.NotContains(t, decodePlan(t, podTemplates(t, c)[naming.Store]).Args, "-enable-sync-raftlog")
	})
	t.Run("extra arguments come last, so that they win", func(t *testing.T) {
		c := smallCluster(t)
		c.Spec.PD.ExtraArgs = []string{"-log-level=error"}
		args := decodePlan(t, podTemplates(t, c)[naming.PD]).Args
		assert.Equal(t, "-log-level=error", args[len(args)-1])
	})
}

func countArg(args []string, want string) int {
	n := 0
	for _, a := range args {
		if a == want {
			n++
		}
	}
	return n
}

// Programs must listen on addresses where the other members can find them, as the real Elasticell requires.
func TestPlanAddresses(t *testing.T) {
	made := podTemplates(t, smallCluster(t))
	values := startplan.Values{
		startplan.PodName: "demo-pd-1", startplan.PodIP: "10.0.0.7", startplan.MemberIP: "127.9.0.1",
		startplan.InitialCluster: "x", startplan.InitialClusterState: "new", startplan.Zone: "z", startplan.Rack: "r",
	}
	fill := func(c naming.Component) startplan.FilledPlan {
		start, err := decodePlan(t, made[c]).Fill(values)
		require.NoError(t, err)
		return start
	}
	pd := fill(naming.PD)
	assert.Equal(t, "/usr/local/bin/pd", pd.Program)
	assert.Contains(t, pd.Args, "-urls-client=http://127.9.0.1:2379", "followers forward to this address")
	assert.Contains(t, pd.Args, "-addr-rpc=127.9.0.1:20800")
	assert.Contains(t, pd.Args, "-labels-location=zone,rack")

	store := fill(naming.Store)
	assert.Equal(t, "/usr/local/bin/cell", store.Program)
	assert.Contains(t, store.Args, "-pd="+naming.PDLeaderAddress)
	assert.Contains(t, store.Args, "-addr=127.9.0.1:10800")
	assert.Contains(t, store.Args, "-zone=z")
	assert.True(t, decodePlan(t, made[naming.Store]).Location)

	proxy := fill(naming.Proxy)
	assert.Equal(t, "/usr/local/bin/proxy", proxy.Program)
	require.Len(t, proxy.Files, 1)
	assert.Contains(t, proxy.Args, "-cfg="+proxy.Files[0].Path)
	var config proxyConfig
	require.NoError(t, json.Unmarshal([]byte(proxy.Files[0].Content), &config))
	assert.Equal(t, "127.0.0.1:6378", config.Addr, "clients reach the proxy through the gateway alone")
	assert.Equal(t, "127.9.0.1:9998", config.AddrNotify, "PD dials this address")
	assert.Equal(t, []string{naming.PDLeaderAddress}, config.PDAddrs)
	for _, command := range []string{"ping", "get", "set", "incr"} {
		assert.Contains(t, config.SupportCMDs, command)
	}

	for component, template := range made {
		assert.Equal(t, []string{"demo-pd-peer.ns.svc", "demo-store-peer.ns.svc"}, decodePlan(t, template).Pods,
			"the pods that the launcher of a %s looks for", component)
	}
}

func TestProxyConfigFile(t *testing.T) {
	c := smallCluster(t)
	c.Spec.Proxy.Config = &v1alpha1.ProxyConfig{
		LogLevel: "info", MaxRetries: new(int32(0)), RetryDuration: duration(1500 * time.Millisecond),
		WorkerCount: new(int32(16)), SupportCMDs: []string{"ping"},
	}
	var config proxyConfig
	require.NoError(t,
		json.Unmarshal([]byte(decodePlan(t, podTemplates(t, c)[naming.Proxy]).Files[0].Content), &config))
	assert.EqualValues(t, 0, config.MaxRetries)
	assert.EqualValues(t, 1500, config.RetryDuration, "in milliseconds")
	assert.EqualValues(t, 16, config.WorkerCount)
	assert.Equal(t, []string{"ping"}, config.SupportCMDs)
}

func TestCommandsAreUnique(t *testing.T) {
	commands := redisCommands()
	slices.Sort(commands)
	assert.Equal(t, slices.Compact(slices.Clone(commands)), commands)

	// The CRD must accept all of them, and none that crashes a store.
	text, err := os.ReadFile("../../manifests/crd.yaml")
	require.NoError(t, err)
	rule := regexp.MustCompile(`(?s)self\.all\(c, c in \[(.*?)\]\)`).FindStringSubmatch(string(text))
	require.Len(t, rule, 2)
	allowed := strings.FieldsFunc(rule[1], func(r rune) bool { return r < 'a' || r > 'z' })
	assert.Subset(t, allowed, commands)
	for _, deadly := range []string{"del", "exists", "expire", "ttl", "mset", "setrange", "spop", "rpoplpush", "info"} {
		assert.NotContains(t, allowed, deadly)
	}
}

// The proxy's readiness probe sends a PING, which the proxy refuses if the command is not on its list.
func TestPingIsAlwaysSupported(t *testing.T) {
	for _, given := range [][]string{{"set", "get"}, {"set", "ping"}} {
		c := smallCluster(t)
		c.Spec.Proxy.Config.SupportCMDs = given
		plan, err := proxyPlan(c)
		require.NoError(t, err)
		assert.Equal(t, 1, strings.Count(plan.Files[0].Content, `"ping"`), plan.Files[0].Content)
		assert.Contains(t, plan.Files[0].Content, `"set"`)
	}
}

// Fractions of a second must be rounded up, since 0 turns off a limit.
func TestCeilSeconds(t *testing.T) {
	for d, want := range map[time.Duration]string{
		0: "0", time.Nanosecond: "1", 999 * time.Millisecond: "1", time.Second: "1", 1001 * time.Millisecond: "2",
		time.Hour: "3600",
	} {
		assert.Equal(t, want, ceilSeconds(d), d.String())
	}
}

func TestProxyDrain(t *testing.T) {
	tests := map[int64]struct{ alone, behindGateway, gateway []string }{
		60: {
			alone: []string{"--grace", "5s", "--max", "55s"}, behindGateway: []string{"--grace", "6s", "--max", "55s"},
			gateway: []string{"--drain-delay=5s", "--drain=10s"},
		},
		30: {
			alone: []string{"--grace", "5s", "--max", "25s"}, behindGateway: []string{"--grace", "6s", "--max", "25s"},
			gateway: []string{"--drain-delay=5s", "--drain=10s"},
		},
		12: {
			alone: []string{"--grace", "5s", "--max", "7s"}, behindGateway: []string{"--grace", "4s", "--max", "7s"},
			gateway: []string{"--drain-delay=3s", "--drain=2s"},
		},
		7: {
			alone: []string{"--grace", "2s", "--max", "2s"}, behindGateway: []string{"--grace", "2s", "--max", "2s"},
			gateway: []string{"--drain-delay=1s", "--drain=0s"},
		},
		3: {
			alone: []string{"--grace", "0s", "--max", "0s"}, behindGateway: []string{"--grace", "0s", "--max", "0s"},
			gateway: []string{"--drain-delay=0s", "--drain=0s"},
		},
	}
	for grace, test := range tests {
		for _, hasGateway := range []bool{false, true} {
			c := smallCluster(t)
			c.Spec.Proxy.TerminationGracePeriodSeconds, c.Spec.Proxy.Gateway.Enabled = &grace, &hasGateway
			containers, want := podTemplates(t, c)[naming.Proxy].Spec.Containers, test.alone
			if hasGateway {
				want = test.behindGateway
				assert.Subset(t, containers[1].Args, test.gateway)
			}
			assert.Equal(t, append([]string{"/launcher/cell-launcher", "drain", "proxy"}, want...),
				containers[0].Lifecycle.PreStop.Exec.Command)
		}
	}
}

func TestProxyWithoutGateway(t *testing.T) {
	c := smallCluster(t)
	c.Spec.Proxy.Gateway.Enabled = new(false)
	template := podTemplates(t, c)[naming.Proxy]
	require.Len(t, template.Spec.Containers, 1)
	proxy := template.Spec.Containers[0]
	assert.Contains(t, proxy.Ports, containerPort(naming.PortRedis, 6379))
	assert.Contains(t, decodePlan(t, template).Files[0].Content, `"addr": ":6379"`)
	assert.NotContains(t, proxy.ReadinessProbe.Exec.Command, "--address")
	assert.EqualValues(t, 6379, proxy.LivenessProbe.TCPSocket.Port.IntValue())
}

func TestStartConfigMap(t *testing.T) {
	c := smallCluster(t)
	membership := startplan.Membership{
		State: startplan.ClusterExisting, Members: []startplan.PDMember{PDMember(c, 0), PDMember(c, 2)},
	}
	made, err := StartConfigMap(c, membership, nil)
	require.NoError(t, err)
	back, err := startplan.DecodeMembership([]byte(made.Data[startplan.MembershipKey]))
	require.NoError(t, err)
	assert.Equal(t, membership, back)
	assert.Equal(t, startplan.PDMember{
		Name:      "demo-pd-2",
		PeerURL:   "http://127.2.0.2:2380",
		ClientURL: "http://127.2.0.2:2379",
	}, back.Members[1])
	assert.Len(t, made.Data, 1)

	_, err = StartConfigMap(c, startplan.Membership{State: startplan.ClusterNew}, nil)
	assert.ErrorContains(t, err, "members", "a membership of nobody must not reach a pod")
}
