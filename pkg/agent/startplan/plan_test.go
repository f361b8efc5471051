// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package startplan

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

var pods = []string{"demo-pd-peer.cell.svc", "demo-store-peer.cell.svc"}

// pdPlan returns a complete, valid plan for a PD.
func pdPlan() Plan {
	return Plan{
		Version:   PlanVersion,
		Component: naming.PD,
		Cluster:   "cell/demo",
		Pods:      pods,
		Program:   "/usr/local/bin/pd",
		Args: []string{
			"-name=${POD_NAME}",
			"-urls-client=http://${MEMBER_IP}:2379",
			"-addr-rpc=${MEMBER_IP}:20800",
			"-initial-cluster=${INITIAL_CLUSTER}",
			"-initial-cluster-state=${INITIAL_CLUSTER_STATE}",
		},
		DataDir: "/var/lib/cell/data",
	}
}

func twoPDs() Membership {
	return Membership{State: ClusterNew, Members: []PDMember{
		{Name: "demo-pd-0", PeerURL: "http://127.2.0.0:2380", ClientURL: "http://127.2.0.0:2379"},
		{Name: "demo-pd-1", PeerURL: "http://127.2.0.1:2380", ClientURL: "http://127.2.0.1:2379"},
	}}
}

func storePlan() Plan {
	return Plan{
		Version:   PlanVersion,
		Component: naming.Store,
		Cluster:   "cell/demo",
		Pods:      pods,
		Program:   "/usr/local/bin/cell",
		Args:      []string{"-zone=${ZONE}", "-rack=${RACK}", "-addr=${MEMBER_IP}:10800"},
		DataDir:   "/var/lib/cell/data",
		StateDir:  "/var/lib/cell",
		Location:  true,
	}
}

func proxyPlan() Plan {
	return Plan{
		Version:   PlanVersion,
		Component: naming.Proxy,
		Cluster:   "cell/demo",
		Pods:      pods,
		Program:   "/usr/local/bin/proxy",
		Args:      []string{"-cfg=/etc/cell/proxy/cfg.json"},
		Files: []File{{
			Path: "/etc/cell/proxy/cfg.json", Mode: 0o644,
			Content: `{"addrNotify":"${MEMBER_IP}:9998","supportCMDs":["ping","set"]}`,
		}},
	}
}

func TestEncodeRoundTrip(t *testing.T) {
	for _, plan := range []Plan{pdPlan(), storePlan(), proxyPlan()} {
		t.Run(string(plan.Component), func(t *testing.T) {
			text, err := Encode(plan)
			require.NoError(t, err)
			again, err := Encode(plan)
			require.NoError(t, err)
			assert.Equal(t, text, again)

			decoded, err := Decode([]byte(text))
			require.NoError(t, err)
			assert.Equal(t, plan, decoded)
		})
	}
}

// Launchers of earlier releases read these plans, so the bytes are a contract. A change to the golden file
// requires a new PlanVersion, unless it only adds a field that is omitted when empty.
func TestEncodeGolden(t *testing.T) {
	text, err := Encode(proxyPlan())
	require.NoError(t, err)
	golden, err := os.ReadFile("testdata/proxy.json")
	require.NoError(t, err)
	assert.Equal(t, string(golden), text)
}

func TestDecodeRejectsInvalidPlans(t *testing.T) {
	valid, err := Encode(pdPlan())
	require.NoError(t, err)
	change := func(from, to string) string {
		changed := strings.Replace(valid, from, to, 1)
		require.NotEqual(t, valid, changed)
		return changed
	}
	tests := []struct{ name, plan, want string }{
		{name: "a newer version", plan: change(`"version": 1`, `"version": 2, "new": {}`), want: "delete the pod"},
		{name: "no version", plan: change(`"version": 1,`, ``), want: "not written by the operator"},
		{name: "an unknown field", plan: change(`"cluster"`, `"clutser"`), want: "clutser"},
		{name: "something behind it", plan: valid + "{}", want: "after top-level value"},
		{name: "no JSON", plan: "start pd", want: "invalid character"},
		{name: "nothing", want: "unexpected end"},
		{
			name: "a bad file mode",
			plan: change(`"dataDir"`, `"files": [{"path":"/a","mode":"rw","content":""}], "dataDir"`), want: "octal",
		},
		{name: "an invalid plan", plan: change(`"/usr/local/bin/pd"`, `"pd"`), want: "not an absolute path"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			_, err := Decode([]byte(tt.plan))
			require.ErrorContains(t, err, tt.want)
			assert.ErrorContains(t, err, "decode start plan")
		})
	}
}

func TestValidateRejectsInvalidPlans(t *testing.T) {
	tests := []struct {
		name string
		plan func() Plan
		edit func(*Plan)
		want string
	}{
		{name: "no component", plan: pdPlan, edit: func(p *Plan) { p.Component = "" }, want: `component: ""`},
		{
			name: "unknown component", plan: pdPlan, edit: func(p *Plan) { p.Component = "etcd" },
			want: `"etcd" is none of`,
		},
		{name: "a relative program", plan: storePlan, edit: func(p *Plan) { p.Program = "bin/cell" }, want: "program:"},
		{
			name: "a relative data directory", plan: storePlan, edit: func(p *Plan) { p.DataDir = "data" },
			want: "dataDir:",
		},
		{
			name: "location without a place to remember", plan: storePlan, edit: func(p *Plan) { p.StateDir = "" },
			want: "stateDir:",
		},
		{name: "no names of pods", plan: proxyPlan, edit: func(p *Plan) { p.Pods = nil }, want: "pods: empty"},
		{
			name: "a file nobody could read", plan: proxyPlan, edit: func(p *Plan) { p.Files[0].Mode = 0 },
			want: "files[0].mode",
		},
		{
			name: "a file with more than permissions", plan: proxyPlan,
			edit: func(p *Plan) { p.Files[0].Mode = 0o4755 }, want: "files[0].mode",
		},
		{
			name: "a relative file", plan: proxyPlan, edit: func(p *Plan) { p.Files[0].Path = "cfg.json" },
			want: "files[0].path",
		},
		{name: "a PD without data", plan: pdPlan, edit: func(p *Plan) { p.DataDir = "" }, want: "dataDir: a PD's plan"},
		{
			name: "unknown placeholder", plan: storePlan, edit: func(p *Plan) { p.Args = []string{"${ZONES}"} },
			want: "args[0] of the start plan: placeholder ${ZONES} is unknown",
		},
		{
			name: "zone without location", plan: storePlan, edit: func(p *Plan) { p.Location = false },
			want: "${ZONE} has no value: the plan must set location",
		},
		{
			name: "initial cluster of a proxy", plan: proxyPlan,
			edit: func(p *Plan) { p.Files[0].Content = "${INITIAL_CLUSTER}" }, want: "only a PD has one",
		},
		{
			name: "an open placeholder", plan: storePlan, edit: func(p *Plan) { p.Args = []string{"${POD_IP:1"} },
			want: "closing brace",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			plan := tt.plan()
			require.NoError(t, plan.Validate())
			tt.edit(&plan)
			require.ErrorContains(t, plan.Validate(), tt.want)
			_, err := Encode(plan)
			assert.Error(t, err)
		})
	}
}

func TestValidateReportsAllErrors(t *testing.T) {
	plan := pdPlan()
	plan.Program, plan.DataDir = "pd", ""
	err := plan.Validate()
	require.ErrorContains(t, err, "program")
	assert.ErrorContains(t, err, "dataDir")
}

func TestMembershipRoundTrip(t *testing.T) {
	want := twoPDs()
	text, err := EncodeMembership(want)
	require.NoError(t, err)
	golden, err := os.ReadFile("testdata/membership.json")
	require.NoError(t, err)
	assert.Equal(t, string(golden), text)
	got, err := DecodeMembership([]byte(text))
	require.NoError(t, err)
	assert.Equal(t, want, got)

	for bad, says := range map[string]string{
		"":                                 "unexpected end",
		`{"version":2}`:                    "delete the pod",
		`{"version":1,"state":"new"}`:      "join.members: empty",
		`{"version":1,"members":[],"x":1}`: `unknown field "x"`,
	} {
		_, err := DecodeMembership([]byte(bad))
		require.ErrorContains(t, err, "decode PD's membership", bad)
		require.ErrorContains(t, err, says, bad)
	}
}

func TestEncodeMembershipRejectsInvalid(t *testing.T) {
	tests := []struct {
		name string
		edit func(*Membership)
		want string
	}{
		{name: "unknown state", edit: func(j *Membership) { j.State = "old" }, want: "join.state"},
		{name: "no members", edit: func(j *Membership) { j.Members = nil }, want: "join.members: empty"},
		{name: "a member twice", edit: func(j *Membership) { j.Members[1] = j.Members[0] }, want: "join.members[1]"},
		{
			name: "a member's URL without port", edit: func(j *Membership) { j.Members[1].PeerURL = "http://a" },
			want: "join.members[1].peerURL",
		},
		{
			name: "a member's URL of another scheme", edit: func(j *Membership) { j.Members[1].ClientURL = "a:1" },
			want: "join.members[1].clientURL",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			membership := twoPDs()
			tt.edit(&membership)
			_, err := EncodeMembership(membership)
			assert.ErrorContains(t, err, tt.want)
		})
	}
}

func FuzzDecode(f *testing.F) {
	for _, plan := range []Plan{pdPlan(), storePlan(), proxyPlan()} {
		text, err := Encode(plan)
		require.NoError(f, err)
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		plan, err := Decode(data)
		if err != nil {
			return
		}
		// Every accepted plan can be encoded again without changing its meaning.
		text, err := Encode(plan)
		require.NoError(t, err)
		again, err := Decode([]byte(text))
		require.NoError(t, err)
		second, err := Encode(again)
		require.NoError(t, err)
		assert.Equal(t, text, second)
	})
}
