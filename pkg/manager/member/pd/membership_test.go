// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pd_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/pd"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

func newJoin(
	t *testing.T, c *v1alpha1.CellCluster, state startplan.ClusterState, ordinals ...int32,
) startplan.Membership {
	t.Helper()
	j := startplan.Membership{State: state}
	for _, i := range ordinals {
		j.Members = append(j.Members, desired.PDMember(c, i))
	}
	return j
}

func TestDecideMembership(t *testing.T) {
	fresh, old := Cluster("demo"), Cluster("demo", Bootstrapped)
	growing := Cluster("demo", Bootstrapped, pdReplicas(7))
	tests := map[string]struct {
		cluster *v1alpha1.CellCluster
		state   *pdstate.Snapshot
		want    startplan.Membership
	}{
		"a new cluster": {cluster: fresh, want: newJoin(t, fresh, startplan.ClusterNew, 0, 1, 2)},
		"bootstrapped, not yet remembered": {
			cluster: fresh, state: PDState(fresh, Stores(1)), want: newJoin(t, fresh, startplan.ClusterNew, 0, 1, 2),
		},
		"bootstrapped": {
			cluster: old, state: PDState(old, Stores(3)), want: newJoin(t, old, startplan.ClusterExisting, 0, 1, 2),
		},
		"nothing is known from PD": {cluster: old, want: newJoin(t, old, startplan.ClusterExisting, 0, 1, 2)},
		"another PD comes next": {
			cluster: growing, state: PDState(old, Stores(3)),
			want: newJoin(t, old, startplan.ClusterExisting, 0, 1, 2, 3),
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			assert.Equal(t, test.want, pd.DecideMembership(NewFakeDependencies().Observe(test.cluster, test.state), 3))
		})
	}
}

// An existing StatefulSet is resized only together with the membership.
func TestScalerReplicas(t *testing.T) {
	fresh, old := Cluster("demo"), Cluster("demo", Bootstrapped)
	set := func(c *v1alpha1.CellCluster, n int32) func(*FakeDependencies) {
		return func(f *FakeDependencies) {
			s, err := desired.PDStatefulSet(c, n, LauncherImage)
			require.NoError(t, err)
			f.Add(s)
		}
	}
	tests := map[string]struct {
		cluster *v1alpha1.CellCluster
		add     func(*FakeDependencies)
		want    int32
	}{
		"a new cluster":                        {cluster: fresh, add: func(*FakeDependencies) {}, want: 3},
		"as the set has":                       {cluster: old, add: set(old, 5), want: 5},
		"as the set has, before the bootstrap": {cluster: fresh, add: set(fresh, 1), want: 1},
		"a set that is gone comes back with its pods": {
			cluster: old,
			add: func(f *FakeDependencies) {
				f.Add(Pod(old, naming.PD, 0), Pod(old, naming.PD, 4))
			},
			want: 5,
		},
		"a set that is gone comes back with its claims": {
			cluster: old,
			add: func(f *FakeDependencies) {
				f.Add(Claim(old, naming.PD, 1), Claim(old, naming.PD, 6, Retired))
			},
			want: 2,
		},
		"a set that was scaled to nothing before the bootstrap": {cluster: fresh, add: set(fresh, 0), want: 3},
		"a set that was scaled to nothing before the bootstrap, over old claims": {
			cluster: fresh, add: func(f *FakeDependencies) { set(fresh, 0)(f); f.Add(Claim(fresh, naming.PD, 4)) },
			want: 5,
		},
		"a set that is gone with all it had": {cluster: old, add: func(*FakeDependencies) {}, want: 3},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			f := NewFakeDependencies()
			test.add(f)
			assert.Equal(t, test.want, pd.Scaler{}.Replicas(f.Observe(test.cluster, nil)))
		})
	}
}

func pdReplicas(n int32) func(*v1alpha1.CellCluster) {
	return func(c *v1alpha1.CellCluster) { c.Spec.PD.Replicas = n }
}
