// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package launcher

import (
	"os"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
)

// Copies of volumes, under another name or in another namespace, contain what the members know of each other.
func TestRejectsOtherClustersData(t *testing.T) {
	members := map[string]func(*testing.T) *fixture{
		"PD": func(t *testing.T) *fixture {
			f := newEmptyPD(t, startplan.ClusterExisting)
			f.writeWAL()
			require.NoError(t, os.Mkdir(f.path("volume"), 0o755))
			f.launcher.Plan.StateDir = f.path("volume")
			return f
		},
		"store": func(t *testing.T) *fixture {
			f := newStore(t)
			f.writeFile("annotations", annotations)
			return f
		},
	}
	tests := map[string]struct {
		cluster, takeOver string
		refused           bool
	}{
		"the same cluster":                 {cluster: "cell/demo"},
		"another namespace":                {cluster: "test/demo", refused: true},
		"another name":                     {cluster: "cell/copy", refused: true},
		"another one's data is taken over": {cluster: "test/demo", takeOver: "cell/other", refused: true},
		"its data is taken over":           {cluster: "test/demo", takeOver: "cell/demo"},
	}
	for member, make := range members {
		for name, tt := range tests {
			t.Run(member+", "+name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					f := make(t)
					f.startLauncher()
					require.NotEmpty(t, f.argv, f.log)

					f.argv, f.done = nil, false
					f.launcher.Plan.Cluster, f.launcher.Plan.TakeOver = tt.cluster, tt.takeOver
					f.startLauncher()
					owner, err := os.ReadFile(f.path("volume/cluster"))
					require.NoError(t, err)
					if tt.refused {
						f.requireFailed("the volume holds data of cluster cell/demo, but this is " + tt.cluster)
						f.requireFailed("cell.deepfabric.com/take-over=cell/demo")
						assert.Empty(t, f.argv)
						assert.Equal(t, "cell/demo\n", string(owner))
						return
					}
					require.NoError(t, f.err)
					assert.NotEmpty(t, f.argv)
					assert.Equal(t, tt.cluster+"\n", string(owner), "the data is this cluster's from now on")
				})
			})
		}
	}
}
