// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package launcher

import (
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

func storePlan(f *fixture) startplan.Plan {
	return startplan.Plan{
		Component: naming.Store,
		Program:   "/usr/local/bin/cell",
		Args:      []string{"-addr=${MEMBER_IP}:10800", "-zone=${ZONE}", "-rack=${RACK}"},
		DataDir:   f.path("volume/data"),
		StateDir:  f.path("volume"),
		Location:  true,
	}
}

const annotations = "cell.deepfabric.com/rack=\"r1\"\ncell.deepfabric.com/zone=\"z1\"\n"

// newStore returns a fixture with a volume and a store's plan.
func newStore(t *testing.T) *fixture {
	f := newFixture(t, "demo-store-2")
	require.NoError(t, os.Mkdir(f.path("volume"), 0o755))
	f.setPlan(storePlan(f))
	return f
}

func TestWaitsForLocation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newStore(t)
		f.writeFile("annotations", "cell.deepfabric.com/zone=\"z1\"\n")
		f.startLauncher()
		f.requireWaiting("to annotate this pod with cell.deepfabric.com/zone and cell.deepfabric.com/rack")
		f.advance(time.Hour)
		f.requireWaiting("no location is remembered from an earlier start")
		f.requireWaiting("waited=1h0m0s")

		f.writeFile("annotations", annotations)
		f.advance(time.Second)
		f.requireStarted("-addr=127.1.0.2:10800", "-zone=z1", "-rack=r1")

		remembered, err := os.ReadFile(f.path("volume/location.json"))
		require.NoError(t, err)
		assert.JSONEq(t, `{"node":"node-1","zone":"z1","rack":"r1"}`, string(remembered))
		assert.NoDirExists(t, f.path("volume/data"), "the data directory is the store's own")
	})
}

func TestRemembersLocation(t *testing.T) {
	tests := []struct {
		name, remembered, node string
		annotated              bool
		at                     time.Duration // when the program starts; 0 for at once
		zone                   string        // "" if the program never starts
		now                    string
	}{
		{name: "same node, no operator", remembered: `{"node":"node-1","zone":"z0","rack":"r0"}`, node: "node-1",
			at: 10 * time.Second, zone: "z0", now: "zone z0 and rack r0 will be used"},
		{name: "another node", remembered: `{"node":"node-1","zone":"z0","rack":"r0"}`, node: "node-2",
			now: "belongs to node node-1, but this is node node-2"},
		{name: "unreadable", remembered: `{`, node: "node-1",
			now: "no location is remembered: read remembered location"},
		{name: "annotated again", remembered: `{"node":"node-2","zone":"z0","rack":"r0"}`, node: "node-1",
			annotated: true, zone: "z1"},
		{name: "unreadable and annotated", remembered: `{`, node: "node-1",
			annotated: true, zone: "z1"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newStore(t)
				plan := storePlan(f)
				plan.Args = []string{"${ZONE}"}
				f.setPlan(plan)
				f.launcher.Pod.Node = tt.node
				f.writeFile("volume/location.json", tt.remembered)
				if tt.annotated {
					f.writeFile("annotations", annotations)
				}
				f.startLauncher()
				if tt.now != "" {
					f.requireWaiting(tt.now)
				}
				f.advance(time.Minute)
				if tt.zone == "" {
					f.requireWaiting(tt.now)
					return
				}
				f.requireStarted(tt.zone)
				assert.Equal(t, tt.at, f.startedAfter)
				after, err := os.ReadFile(f.path("volume/location.json"))
				require.NoError(t, err)
				assert.Contains(t, string(after), `"zone":"`+tt.zone+`"`)
				assert.Contains(t, string(after), `"node":"`+tt.node+`"`)
			})
		})
	}
}

func TestLocationFails(t *testing.T) {
	tests := []struct {
		name    string
		prepare func(*fixture)
		want    string
	}{
		{
			name: "no volume", prepare: func(f *fixture) { require.NoError(f, os.RemoveAll(f.path("volume"))) },
			want: "stateDir must be on the pod's volume",
		},
		{name: "no node name", prepare: func(f *fixture) { f.launcher.Pod.Node = "" }, want: "spec.nodeName"},
		{
			name: "annotations that are none", prepare: func(f *fixture) { f.writeFile("annotations", "zone: z") },
			want: "read annotations: line",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newStore(t)
				f.writeFile("annotations", annotations)
				tt.prepare(f)
				f.startLauncher()
				f.requireFailed(tt.want)
			})
		})
	}
}

func TestWaitsForPDLeader(t *testing.T) {
	for _, component := range naming.Components() {
		t.Run(string(component), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFixture(t, "demo-0")
				f.network.hasLeader = false
				f.setPlan(startplan.Plan{
					Component: component, Program: "/program", Args: []string{"${MEMBER_IP}"}, DataDir: f.path("data"),
				})
				f.writeMembership(startplan.Membership{
					State: startplan.ClusterNew, Members: []startplan.PDMember{plannedMember(0, "demo-0")},
				})
				f.startLauncher()
				if component == naming.PD {
					f.requireStarted("127.2.0.0")
					return
				}
				f.requireWaiting("a PD leader")
				f.network.update(func(n *fakeNetwork) { n.hasLeader = true })
				f.advance(time.Second)
				f.requireStarted(map[naming.Component]string{
					naming.Store: "127.1.0.0", naming.Proxy: "127.244.0.7",
				}[component])
			})
		})
	}
}
