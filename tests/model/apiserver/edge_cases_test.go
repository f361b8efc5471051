// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package apiserver

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// Edge cases, and the tests that cover them. Package model tries many more moments in memory. The tests here show
// that a real API server and its controllers make no difference.
//
//	fewer stores than replicas, no PD          api.TestEditsOfSpec
//	two edits within a second                  TestEditsInARow
//	an edit during an upgrade or scale-in      TestEditDuringOperation, and at any moment model.TestChangesOfMind
//	an edit during a failover                  model.TestChangesOfMind, and the workloads "upgrade in a failover" and
//	                                           "failover not allowed, then allowed"
//	a missing or crashing image                api.TestFailingPodsAreReported for new clusters,
//	                                           fields.TestGoodHealsBad for existing ones
//	a PD that answers with code 1 or garbage   TestPDAnswersNonsense, and at each write model.TestPDTrouble
//	a node that returns                        the failover workloads of package model, and e2e on real nodes
//	a claim stuck in Terminating               TestStuckClaim
//	a pod deleted by hand at each write        model.TestManualChanges
//	a StatefulSet deleted by hand              api.TestDriftIsReverted, and during a scale-in TestSetDeletedByHand
//	labels removed by hand                     api.TestDriftIsReverted for the operator's own objects, and
//	                                           TestLabelsRemovedByHand for pods and claims

// newReadyLab returns a lab with an operator and a ready cluster.
func newReadyLab(t *testing.T, text string, edits ...Edit) *Lab {
	t.Helper()
	t.Parallel()
	l := plane.NewLab(t)
	l.StartOperator(nil)
	l.CreateCluster(text, edits...)
	l.AwaitReady()
	return l
}

// Only the last of several edits counts. The others leave no trace.
func TestEditsInARow(t *testing.T) {
	l := newReadyLab(t, MinimalCluster)
	for i := range 5 {
		l.EditCluster(Set("spec.store.image", fmt.Sprintf(`"store:%d"`, i)),
			Set("spec.proxy.replicas", fmt.Sprint(i%3+1)), Set("spec.pd.labels", fmt.Sprintf("{l%d: x}", i)))
	}
	l.EditCluster(Set("spec.proxy.replicas", "2"), Unset("spec.pd.labels"))
	l.CheckAtRest()
	s := l.State()
	fresh := plane.NewLab(t)
	fresh.StartOperator(nil)
	fresh.CreateCluster(MinimalCluster, Set("spec.store.image", `"store:4"`), Set("spec.proxy.replicas", "2"))
	fresh.AwaitReady()
	CheckSameState(t, fresh.State(), s, "as if only the last one had been made")
}

// An edit during an operation is carried out as soon as that is safe.
func TestEditDuringOperation(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name        string
		first, then Edit
		amid        func(*v1alpha1.CellCluster) bool
	}{
		{
			name:  "an upgrade, more PDs and stores",
			first: All(Set("spec.pd.image", "pd:2"), Set("spec.store.image", "store:2")),
			then:  All(Set("spec.pd.replicas", "5"), Set("spec.store.replicas", "5")),
			amid:  hasOperation("RollingUpdate"),
		},
		{
			name: "a scale-in of stores, out again", first: Set("spec.store.replicas", "3"),
			then: Set("spec.store.replicas", "4"), amid: hasOperation("Scaling"),
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			l := newReadyLab(t, ReplicatedCluster, Set("spec.store.replicas", "4"))
			l.EditCluster(test.first)
			l.AwaitCluster("is amid the operation", test.amid)
			l.EditCluster(test.then)
			l.CheckAtRest()
			c := l.GetCluster()
			assert.Len(t, c.Status.Store.Stores, int(c.Spec.Store.Replicas))
			assert.Len(t, c.Status.PD.Members, int(c.Spec.PD.Replicas))
			for id, s := range c.Status.Store.TombstoneStores {
				assert.Equal(t, "Tombstone", string(s.State), id)
			}
		})
	}
}

func hasOperation(kind string) func(*v1alpha1.CellCluster) bool {
	return func(c *v1alpha1.CellCluster) bool {
		return c.Status.Operation != nil && c.Status.Operation.Type == kind
	}
}

// While PD answers nonsense, the operator deletes nothing and reports the problem. It still carries out
// changes that do not depend on PD, and recovers together with PD.
func TestPDAnswersNonsense(t *testing.T) {
	l := newReadyLab(t, ReplicatedCluster)
	l.WaitUntil(l.isLabelled, func() string { return "all is labelled" })
	l.AwaitQuiet()
	before, pods := l.GetCluster().Status, l.PodUIDs()
	pd := l.Nodes.PD(l.Key())
	pd.SetAllModes(pdsim.Garbage)
	l.AwaitDegraded("PDUnknown", "PD's state is unknown")
	l.EditCluster(Set("spec.store.image", "store:2"), Set("spec.store.replicas", "4"), Set("spec.proxy.replicas", "3"))
	l.WaitUntil(func() bool { return len(l.PodUIDs()["proxy"]) == 3 }, func() string {
		return "there is one more proxy"
	})
	time.Sleep(time.Second) // gives the operator time to do something wrong
	now := l.PodUIDs()
	assert.Equal(t, pods["pd"], now["pd"])
	assert.Subset(t, now["store"], pods["store"], "no store is restarted in the dark")
	assert.Equal(t, before.Store.Stores, l.GetCluster().Status.Store.Stores, "what was known stands")
	assert.Equal(t, before.ClusterID, l.GetCluster().Status.ClusterID)
	pd.SetAllModes(pdsim.Healthy)
	l.CheckAtRest()
}

// A claim that cannot be removed blocks only its own ordinal.
func TestStuckClaim(t *testing.T) {
	l := newReadyLab(t, ReplicatedCluster, Set("spec.store.replicas", "4"), Set("spec.enablePVReclaim", "true"))
	l.setFinalizers("demo-store-3", `["example.com/kept"]`)
	l.EditCluster(Set("spec.store.replicas", "3"))
	l.WaitUntil(func() bool { return l.Claim("demo-store-3").DeletionTimestamp != nil }, func() string {
		return "the claim of the removed store is deleted"
	})
	l.AwaitReady()
	l.EditCluster(Set("spec.store.replicas", "4"))
	l.AwaitCluster("waits for the volume", func(c *v1alpha1.CellCluster) bool {
		summary, message := Condition(c, v1alpha1.ConditionProgressing)
		return strings.HasPrefix(summary, "True/") && strings.Contains(message, "data-demo-store-3")
	})
	l.EditCluster(Set("spec.proxy.image", "proxy:2"))
	l.WaitUntil(func() bool {
		return l.podTemplate(naming.Proxy).Spec.Containers[0].Image == "proxy:2"
	}, func() string { return "other changes go on" })
	old := l.Claim("demo-store-3").UID
	l.setFinalizers("demo-store-3", `[]`)
	l.CheckAtRest()
	assert.NotEqual(t, old, l.Claim("demo-store-3").UID)
	assert.Len(t, l.GetCluster().Status.Store.Stores, 4)
	assert.Len(t, l.GetCluster().Status.Store.TombstoneStores, 1)
}

// setFinalizers sets the finalizers of a pod's claim.
func (l *Lab) setFinalizers(pod, list string) {
	l.T.Helper()
	body := fmt.Appendf(nil, `[{"op":"add","path":"/metadata/finalizers","value":%s}]`, list)
	_, err := l.Kube.CoreV1().PersistentVolumeClaims(l.Namespace).Patch(context.Background(),
		l.Claim(pod).Name, types.JSONPatchType, body, metav1.PatchOptions{})
	require.NoError(l.T, err)
}

// A member whose replacement was requested waits in the same way, and the status says for what.
func TestStuckClaimOfReplacement(t *testing.T) {
	t.Parallel()
	for _, pod := range []string{"demo-store-1", "demo-pd-1"} {
		t.Run(pod, func(t *testing.T) {
			l := newReadyLab(t, ReplicatedCluster, shortFailover)
			old := l.Claim(pod).UID
			l.setFinalizers(pod, `["example.com/kept"]`)
			l.RequestReplacement(pod)
			l.AwaitCluster("waits for the claim", func(c *v1alpha1.CellCluster) bool {
				return strings.Contains(c.Status.Message, "data-"+pod)
			})
			l.WaitUntil(func() bool { return l.Claim(pod).DeletionTimestamp != nil }, func() string {
				return "the claim is deleted"
			})
			l.setFinalizers(pod, `[]`)
			l.CheckAtRest()
			assert.NotEqual(t, old, l.Claim(pod).UID)
		})
	}
}

// Only claims of removed members are reclaimed, whichever field is edited first.
func TestReclaim(t *testing.T) {
	l := newReadyLab(t, ReplicatedCluster, Set("spec.store.replicas", "4"))
	l.EditCluster(Set("spec.store.replicas", "3"))
	l.CheckAtRest()
	assert.NotNil(t, l.Claim("demo-store-3"), "kept, as long as nobody says otherwise")
	l.EditCluster(Set("spec.enablePVReclaim", "true"))
	l.WaitUntil(func() bool { return l.Claim("demo-store-3") == nil }, func() string { return "the claim is gone" })
	l.CheckAtRest()
	for _, pod := range []string{"demo-store-0", "demo-store-2", "demo-pd-0"} {
		assert.NotNil(t, l.Claim(pod))
	}
}

// Somebody deletes the StatefulSet during a scale-in.
func TestSetDeletedByHand(t *testing.T) {
	t.Parallel()
	for name, way := range map[string]metav1.DeletionPropagation{
		"with its pods": metav1.DeletePropagationBackground, "alone": metav1.DeletePropagationOrphan,
	} {
		t.Run(name, func(t *testing.T) {
			l := newReadyLab(t, ReplicatedCluster, Set("spec.store.replicas", "4"))
			l.EditCluster(Set("spec.store.replicas", "3"))
			l.AwaitCluster("is amid the scale-in", hasOperation("Scaling"))
			require.NoError(t, l.Kube.AppsV1().StatefulSets(l.Namespace).Delete(context.Background(), "demo-store",
				metav1.DeleteOptions{PropagationPolicy: &way}))
			l.CheckAtRest()
			assert.Len(t, l.GetCluster().Status.Store.Stores, 3)
			assert.Len(t, l.GetCluster().Status.Store.TombstoneStores, 1)
		})
	}
}

// Objects that have lost their labels are found, and get them back.
func TestLabelsRemovedByHand(t *testing.T) {
	t.Parallel()
	tests := []struct{ kind, name, label string }{
		{"pod", "demo-pd-1", naming.LabelManagedBy},
		{"pod", "demo-store-1", naming.LabelManagedBy},
		{"pod", "demo-store-1", naming.LabelInstance},
		{"pod", "demo-store-1", naming.LabelStoreID},
		{"pod", "demo-store-2", naming.LabelWorkload},
		{"claim", "data-demo-pd-0", naming.LabelManagedBy},
		{"claim", "data-demo-store-0", naming.LabelInstance},
		{"claim", "data-demo-store-0", naming.LabelClusterID},
	}
	for _, test := range tests {
		t.Run(test.kind+" "+test.label[strings.Index(test.label, "/")+1:], func(t *testing.T) {
			l := newReadyLab(t, ReplicatedCluster)
			l.WaitUntil(l.isLabelled, func() string { return "all is labelled" })
			l.AwaitQuiet()
			stores := l.GetCluster().Status.Store.Stores
			before := l.labelsOf(test.kind, test.name)
			body := fmt.Appendf(nil, `{"metadata":{"labels":{%q:null}}}`, test.label)
			var err error
			if test.kind == "pod" {
				_, err = l.Kube.CoreV1().Pods(l.Namespace).Patch(context.Background(), test.name,
					types.MergePatchType, body, metav1.PatchOptions{})
			} else {
				_, err = l.Kube.CoreV1().PersistentVolumeClaims(l.Namespace).Patch(context.Background(), test.name,
					types.MergePatchType, body, metav1.PatchOptions{})
			}
			require.NoError(t, err)
			l.WaitUntil(func() bool { return assert.ObjectsAreEqual(before, l.labelsOf(test.kind, test.name)) },
				func() string {
					return fmt.Sprintf("%s %s has its labels back: %v", test.kind, test.name,
						l.labelsOf(test.kind, test.name))
				})
			l.CheckAtRest()
			assert.Equal(t, stores, l.GetCluster().Status.Store.Stores)
		})
	}
}

func (l *Lab) labelsOf(kind, name string) map[string]string {
	l.T.Helper()
	if kind == "claim" {
		return l.Claim(strings.TrimPrefix(name, naming.DataVolume+"-")).Labels
	}
	p, err := l.Kube.CoreV1().Pods(l.Namespace).Get(context.Background(), name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil
	}
	require.NoError(l.T, err)
	return p.Labels
}

// The status message, which kubectl get shows, reports the progress of an upgrade.
func TestUpgradeProgressInStatus(t *testing.T) {
	l := newReadyLab(t, ReplicatedCluster)
	// The status is written once a second, and simulated pods restart faster. So a finalizer holds each step.
	setFinalizers := func(pod, list string) {
		_, err := l.Kube.CoreV1().Pods(l.Namespace).Patch(t.Context(), pod, types.MergePatchType,
			fmt.Appendf(nil, `{"metadata":{"finalizers":%s}}`, list), metav1.PatchOptions{})
		require.NoError(t, err)
	}
	held := []string{"demo-store-2", "demo-store-1"} // in the order of the upgrade
	for _, pod := range held {
		setFinalizers(pod, `["example.com/hold"]`)
	}
	l.EditCluster(Set("spec.pd.image", "pd:2"), Set("spec.store.image", "store:2"))
	for upgraded, pod := range held {
		want := fmt.Sprintf("store %d/3 upgraded", upgraded)
		l.WaitUntil(func() bool { return strings.HasPrefix(l.GetCluster().Status.Message, want) }, func() string {
			return fmt.Sprintf("the message begins with %q: %s", want, l.GetCluster().Status.Message)
		})
		setFinalizers(pod, "null")
	}
	l.AwaitReady()
}

// A pod whose claim was deleted does not wait forever.
func TestPodWithoutClaim(t *testing.T) {
	l := newReadyLab(t, MinimalCluster, Set("spec.store.replicas", "1"))
	l.EditCluster(Set("spec.store.requests", "{cpu: 99}"))
	l.AwaitDegraded("Unschedulable", "demo-store-0")
	old := l.Claim("demo-store-0").UID
	require.NoError(t, l.Kube.CoreV1().PersistentVolumeClaims(l.Namespace).Delete(context.Background(),
		"data-demo-store-0", metav1.DeleteOptions{}))
	l.WaitUntil(func() bool {
		claim := l.Claim("demo-store-0")
		return claim != nil && claim.UID != old && claim.Status.Phase != corev1.ClaimLost
	}, func() string { return "there is another claim" })
}
