// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package observed_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

func TestBuild(t *testing.T) {
	cc := Cluster("demo", Bootstrapped)
	f := Settled(cc)
	// Objects of other clusters are ignored, and so are those whose names are not names of members.
	f.Add(Pod(Cluster("other"), naming.PD, 0), Claim(Cluster("other"), naming.PD, 0),
		Pod(cc, naming.Store, 0, Named("demo-store-x")))
	strange := Claim(cc, naming.Store, 0)
	strange.Name = "backup-demo-store-0"
	f.Add(strange, Node("node-1"), Node("node-9"),
		&corev1.PersistentVolume{ObjectMeta: objectMeta("pv-pd-2")}, &corev1.PersistentVolume{
			ObjectMeta: objectMeta("pv-x"),
		})
	c := f.Observe(cc, PDState(cc, Stores(3)))

	assert.Equal(t, []int32{0, 1, 2}, podOrdinals(&c.PD))
	assert.Equal(t, []int32{0, 1, 2}, podOrdinals(&c.Store))
	assert.Len(t, c.Proxy.Pods, 2)
	assert.Len(t, c.PD.WithClaims(), 3)
	assert.Equal(t, "data-demo-store-0", c.Store.Member(0).Claim.Name)
	assert.Len(t, c.Services, 4)
	assert.Len(t, c.Budgets, 4)
	assert.Equal(t, "demo-start", c.StartConfigMap.Name)
	assert.Equal(t, "demo-pd", c.PD.StatefulSet.Name)
	assert.Equal(t, "demo-proxy", c.Proxy.Deployment.Name)
	assert.Nil(t, c.Proxy.Autoscaler)
	assert.Len(t, c.Nodes, 1, "of the nodes, those with pods")
	assert.NotNil(t, c.Nodes["node-1"])
	assert.Len(t, c.Volumes, 1, "of the volumes, those behind the claims")
	assert.NotNil(t, c.Volumes["pv-pd-2"])
	assert.Equal(t, Now(), c.Now)

	assert.Equal(t, "demo-pd-2", c.PD.Member(2).Pod.Name)
	assert.Equal(t, &observed.Member{Ordinal: 3, Name: "demo-pd-3"}, c.PD.Member(3))
}

func podOrdinals(s *observed.MemberSet) []int32 {
	var out []int32
	for _, p := range s.WithPods() {
		out = append(out, p.Ordinal)
	}
	return out
}

func TestBuildWithoutObjects(t *testing.T) {
	c := NewFakeDependencies().Observe(Cluster("demo"), nil)
	assert.Nil(t, c.PD.StatefulSet)
	assert.Nil(t, c.Proxy.Deployment)
	assert.Nil(t, c.StartConfigMap)
	assert.Zero(t, c.PD.Replicas())
	assert.Zero(t, c.PD.ReadyReplicas()+c.PD.UpdatedReplicas()+c.Proxy.ReadyReplicas()+
		c.Proxy.UpdatedReplicas()+c.PD.KnownReplicas())
	assert.Empty(t, c.Stores())
	assert.Empty(t, c.PD.MissingClass+c.Store.MissingClass)
}

// Only volumes that are yet to be provisioned need their storage class.
func TestMissingClass(t *testing.T) {
	cc := Cluster("demo", func(cc *v1alpha1.CellCluster) { cc.Spec.Store.StorageClassName = new("gone") })
	waiting := func(class *string) func(*corev1.PersistentVolumeClaim) {
		return func(p *corev1.PersistentVolumeClaim) {
			p.Spec.VolumeName, p.Status.Phase, p.Spec.StorageClassName = "", corev1.ClaimPending, class
		}
	}
	tests := map[string]struct {
		asked  *string
		claims []runtime.Object
		want   string
	}{
		"none named":                 {},
		"none wanted":                {asked: new("")},
		"there":                      {asked: new("there")},
		"missing":                    {asked: new("gone"), want: "gone"},
		"missing, and all are bound": {asked: new("gone"), claims: []runtime.Object{Claim(cc, naming.Store, 0)}},
		"missing, and one waits": {
			asked:  new("gone"),
			claims: []runtime.Object{Claim(cc, naming.Store, 0), Claim(cc, naming.Store, 1, waiting(new("gone")))},
			want:   "gone",
		},
		"one waits for another's": {
			asked: new("gone"), claims: []runtime.Object{Claim(cc, naming.Store, 1, waiting(new("there")))},
		},
		"one waits without a class": {
			asked: new("gone"), claims: []runtime.Object{Claim(cc, naming.Store, 1, waiting(nil))},
		},
		"one waits for the default": {
			claims: []runtime.Object{Claim(cc, naming.Store, 1, waiting(new("default")))}, want: "default",
		},
		"two wait for different names": {
			claims: []runtime.Object{
				Claim(cc, naming.Store, 0, waiting(new("b"))), Claim(cc, naming.Store, 1, waiting(new("a"))),
			},
			want: "b",
		},
	}
	for name, test := range tests {
		cc.Spec.Store.StorageClassName = test.asked
		c := NewFakeDependencies(append(test.claims, StorageClass("there"))...).Observe(cc, nil)
		assert.Equal(t, test.want, c.Store.MissingClass, name)
		assert.Empty(t, c.PD.MissingClass, name)
	}
}

func TestReplicaCounts(t *testing.T) {
	cc := Cluster("demo", Bootstrapped)
	f := Settled(cc)
	f.Add(Pod(cc, naming.Store, 0, Ready, Outdated), Pod(cc, naming.Store, 1, Running),
		Pod(cc, naming.Store, 2, Ready, Terminating),
		Pod(cc, naming.Proxy, 0, Ready, Outdated, Named("demo-proxy-7d9f-0")),
		Pod(cc, naming.Proxy, 0, Failed("Evicted", "low on memory"), Named("demo-proxy-7d9f-x")))
	c := f.Observe(cc, nil)
	assert.Len(t, c.Proxy.Pods, 2, "one that was evicted has been replaced, and stays as an object")
	assert.EqualValues(t, 1, c.Store.ReadyReplicas())
	assert.EqualValues(t, 2, c.Store.UpdatedReplicas())
	assert.EqualValues(t, 2, c.Proxy.ReadyReplicas())
	assert.EqualValues(t, 1, c.Proxy.UpdatedReplicas())
	assert.EqualValues(t, 3, c.Store.Replicas())
	assert.True(t, c.Store.Member(0).IsOutdated())
	assert.EqualValues(t, 2, c.ProxyReplicas())
}

// A deleted StatefulSet gets back all members that still have a pod or a claim.
func TestKnownReplicas(t *testing.T) {
	c := Cluster("demo")
	f := NewFakeDependencies(Pod(c, naming.Store, 1), Claim(c, naming.Store, 3), Claim(c, naming.Store, 5, Retired),
		Claim(c, naming.PD, 8))
	assert.EqualValues(t, 4, new(f.Observe(c, nil).Store).KnownReplicas())
	f.Add(Pod(c, naming.Store, 5))
	assert.EqualValues(t, 6, new(f.Observe(c, nil).Store).KnownReplicas())
}

func TestWantedMembersAreBounded(t *testing.T) {
	c := Cluster("demo", Bootstrapped)
	stores := Settled(c).Observe(c, nil).Store
	stores.StatefulSet.Spec.Replicas = new(int32(100_000))
	assert.Equal(t, naming.MaxMembers, len(stores.Wanted()))
}

func TestStoresUnknown(t *testing.T) {
	cc := Cluster("demo", Bootstrapped)
	tests := map[string]struct {
		state           *pdstate.Snapshot
		silent, unknown string // substrings of the messages; "" for no message
	}{
		"never asked": {silent: "PD has not answered yet", unknown: "PD has not answered yet"},
		"never answered": {
			state: &pdstate.Snapshot{}, silent: "PD has not answered yet", unknown: "PD has not answered yet",
		},
		"answers": {state: PDState(cc, Stores(3))},
		"answers no more": {
			state: PDState(cc, Stores(3), Unreachable), silent: "connection refused", unknown: "connection refused",
		},
		"answered long ago": {state: PDState(cc, Stores(3), Stale), unknown: "PD's last answer is too old"},
		"has elected just now": {
			state: PDState(cc, Stores(3), NewlyElectedLeader), unknown: "has just become the leader",
		},
		"elected, all heard": {
			state: PDState(cc, Stores(3), func(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) { s.LeaderSince = Now() }),
		},
		"one is silent": {state: PDState(cc, Stores(3), SetStore(2, NotReporting))},
		"not loaded": {
			state: PDState(cc), silent: "has not loaded the cluster", unknown: "has not loaded the cluster",
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			c := NewFakeDependencies().Observe(cc, test.state)
			assertContainsOrEmpty(t, test.silent, errorText(c.CheckPD()))
			assertContainsOrEmpty(t, test.unknown, errorText(c.CheckStoresKnown()))
			later := *c
			later.Now = later.Now.Add(3 * time.Second)
			assert.Equal(t, c.CheckPD(), later.CheckPD(), "the text does not change by itself")
			assert.Equal(t, c.CheckStoresKnown(), later.CheckStoresKnown(), "the text does not change by itself")
		})
	}
}

func assertContainsOrEmpty(t *testing.T, part, text string) {
	t.Helper()
	if part == "" {
		assert.Empty(t, text)
	} else {
		assert.Contains(t, text, part)
	}
}

func TestHeartbeatLimit(t *testing.T) {
	c := Cluster("demo")
	assert.Equal(t, 20*time.Second, NewFakeDependencies().Observe(c, nil).HeartbeatLimit(), "three of 5 s and a bit")
	c.Spec.Store.Config.StoreHeartbeatInterval.Duration = time.Minute
	assert.Equal(t, 185*time.Second, NewFakeDependencies().Observe(c, nil).HeartbeatLimit())

	every := func(interval string) PodModifier {
		return func(p *corev1.Pod) { p.Annotations[naming.AnnotationHeartbeat] = interval }
	}
	f := NewFakeDependencies(Pod(c, naming.Store, 0, every("5s")), Pod(c, naming.Store, 1, every("5s")))
	assert.Equal(t, 20*time.Second, f.Observe(c, nil).HeartbeatLimit(),
		"no pod has been restarted with the new interval")
	f.Add(Pod(c, naming.Store, 1, every("30s")))
	assert.Equal(t, 95*time.Second, f.Observe(c, nil).HeartbeatLimit(), "the slowest decides")
}

func TestStores(t *testing.T) {
	cc := Cluster("demo", Bootstrapped)
	c := NewFakeDependencies().Observe(cc, PDState(cc, Stores(6), SetStore(2, InState(pdapi.Down)),
		SetStore(3, InState(pdapi.Tombstone)), SetStore(4, NotReporting), SetStore(5, NoHeartbeatYet)))
	assert.Equal(t, []uint64{1, 2, 4, 5, 6}, storeIDs(c.Stores()))
	assert.Equal(t, []uint64{1, 6}, storeIDs(c.UpStores()))
	require.NotNil(t, c.Store.Named("demo-store-1").Store)
	assert.EqualValues(t, 2, c.Store.Named("demo-store-1").Store.ID)
	assert.Nil(t, c.Store.Named("demo-store-2").Store, "a tombstone is in no pod")
	assert.Nil(t, c.Store.Named("demo-store-9").Store)
}

func storeIDs(stores []*observed.Member) []uint64 {
	var out []uint64
	for _, m := range stores {
		out = append(out, m.Store.ID)
	}
	return out
}

// An address identifies a pod only as long as the component matches.
func TestPodsByAddress(t *testing.T) {
	cc := Cluster("demo")
	c := NewFakeDependencies().Observe(cc, nil)
	for address, want := range map[string]string{
		Store(1, 2).Address: "demo-store-2",
		"127.1.0.0:10800":   "demo-store-0",
		"127.2.0.0:10800":   "",
		"10.0.0.1:10800":    "",
		"":                  "",
	} {
		assert.Equal(t, want, c.PodOfStore(&pdapi.Store{Address: address}), address)
	}
	for url, want := range map[string]string{
		PDMember(cc, 1).PeerURLs[0]: "demo-pd-1",
		"http://127.2.0.2:2379":     "demo-pd-2",
		"http://127.1.0.2:2380":     "",
		"http://10.0.0.1:2380":      "",
	} {
		assert.Equal(t, want, c.PDPodAtURL(url), url)
	}
	m := PDMember(cc, 1)
	m.PeerURLs = append([]string{"http://10.0.0.1:2380"}, m.PeerURLs...)
	assert.Equal(t, "demo-pd-1", c.PodOfPDMember(&m))
	assert.Empty(t, c.PodOfPDMember(&pdapi.Member{}))
}

func TestPDLeaderPod(t *testing.T) {
	c := Cluster("demo", Bootstrapped)
	f := Settled(c)
	assert.Equal(t, "demo-pd-0", f.Observe(c, PDState(c, Stores(3))).PDLeaderPod())
	assert.Empty(t, f.Observe(c, PDState(c, Unreachable)).PDLeaderPod(), "what was once is not what is")
	assert.Empty(t, f.Observe(c, nil).PDLeaderPod())
	assert.Empty(t, f.Observe(c, PDState(c)).PDLeaderPod(), "PD has not loaded the cluster")
	assert.Empty(t, NewFakeDependencies().Observe(c, PDState(c, Stores(3))).PDLeaderPod(), "no pod has the address")
	assert.Equal(t, "http://10.0.1.1:2379", observed.PDEndpoint(Pod(c, naming.PD, 0, Ready)))
}

func TestProxyProbeAddress(t *testing.T) {
	p := Pod(Cluster("demo"), naming.Proxy, 0, Ready)
	assert.Equal(t, "10.0.3.1:6379", observed.ProxyProbeAddress(p))
	p.Status.ContainerStatuses = append(p.Status.ContainerStatuses, corev1.ContainerStatus{
		Name: naming.GatewayContainer,
	})
	assert.Equal(t, "10.0.3.1:6377", observed.ProxyProbeAddress(p), "the gateway may want a password at the other port")
}

// The operator does not mistake a PD that lost its data for the old one.
func TestForeignPD(t *testing.T) {
	tests := map[string]struct {
		remembered string
		state      func(*v1alpha1.CellCluster) *pdstate.Snapshot
		foreign    bool
	}{
		"nothing remembered": {state: func(cc *v1alpha1.CellCluster) *pdstate.Snapshot { return PDState(cc) }},
		"nothing known": {
			remembered: ClusterID, state: func(*v1alpha1.CellCluster) *pdstate.Snapshot { return nil },
		},
		"the same": {
			remembered: ClusterID, state: func(cc *v1alpha1.CellCluster) *pdstate.Snapshot { return PDState(cc) },
		},
		"another": {
			remembered: "ab", state: func(cc *v1alpha1.CellCluster) *pdstate.Snapshot { return PDState(cc) },
			foreign: true,
		},
		"members without any id": {
			remembered: ClusterID,
			state:      func(cc *v1alpha1.CellCluster) *pdstate.Snapshot { return PDState(cc, dropClusterIDs) },
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			cc := Cluster("demo")
			cc.Status.ClusterID = test.remembered
			c := NewFakeDependencies().Observe(cc, test.state(cc))
			assert.Equal(t, test.foreign, c.CheckClusterID() != nil, c.CheckClusterID())
			if test.foreign {
				assert.ErrorContains(t, c.CheckClusterID(), "PD's cluster ID is c1, but was ab")
			}
		})
	}
}

func dropClusterIDs(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) {
	for i := range s.Members {
		s.Members[i].ClusterID = 0
	}
}

func objectMeta(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Name: name} }

// The message about an unavailable PD is stable: it names no endpoint, since that may differ the next time.
func TestPDUnavailableMessages(t *testing.T) {
	c := Cluster("demo", Bootstrapped)
	for cause, want := range map[error]string{
		pdapi.ErrNoLeader:        "PD has no leader",
		pdapi.ErrUnreachable:     "no PD answers; check the PD pods",
		pdapi.ErrGarbage:         "the program at PD's address is not PD",
		pdapi.ErrNotBootstrapped: "PD says that the cluster is not bootstrapped",
		pdapi.ErrUnknown:         "PD answers, but does not know the state of the cluster",
	} {
		state := PDState(c, Stores(3), Unreachable)
		state.Err = fmt.Errorf("find leader at http://10.244.3.2:2379: %w", cause)
		got := errorText(NewFakeDependencies().Observe(c, state).CheckPD())
		assert.Contains(t, got, want)
		assert.NotContains(t, got, "10.244.3.2")
	}
	c.Status.PD.Members = map[string]v1alpha1.PDMember{"demo-pd-0": {}, "demo-pd-1": {}}
	state := PDState(c, Unreachable)
	state.Err = pdapi.ErrNoLeader
	assert.ErrorContains(t, NewFakeDependencies().Observe(c, state).CheckPD(),
		"needs 2 of the 2 members with their volumes")
}

// errorText returns the message of an error, or "" for nil.
func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}
