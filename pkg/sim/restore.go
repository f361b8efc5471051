// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// annotationDefaultClass marks the storage class of claims that name none.
const annotationDefaultClass = "storageclass.kubernetes.io/is-default-class"

// Restore creates a world in which a real cluster goes on as it was observed. objects are the objects of the cluster,
// and all nodes, volumes and storage classes. They are copied. now is the world's clock.
//
// PD moves data at once in this world. Pods that do not work go on failing until their spec or their volume changes.
func Restore(objects []runtime.Object, c *observed.Cluster, now func() time.Time) (*World, error) {
	api := NewAPI()
	api.SetClock(now)
	w := newWorld(api, types.NamespacedName{Namespace: c.Object.Namespace, Name: c.Object.Name}, now)
	w.dataMovesAtOnce, w.replicaSize, w.defaultClass = true, averageReplicaSize(c), ""
	for _, o := range objects {
		if err := api.Load(o); err != nil {
			return nil, fmt.Errorf("copy an object of the cluster: %w", err)
		}
	}
	for _, class := range ReadAll[storagev1.StorageClass](api, "") {
		if class.Annotations[annotationDefaultClass] == "true" {
			w.defaultClass = class.Name
		}
	}
	w.restoreNodes()
	w.adoptProxies()
	w.findForeignOwners()
	if c.IsPDAvailable() {
		w.restorePrograms(c)
	}
	return w, nil
}

// averageReplicaSize returns how many bytes of data a cell holds on average, as far as PD knows.
func averageReplicaSize(c *observed.Cluster) uint64 {
	bytes, replicas := uint64(0), uint64(0)
	for _, m := range c.Stores() {
		// The disk may hold other things, too.
		most := uint64(m.Store.CellCount) * uint64(*c.Object.Spec.Store.Config.CellCapacity)
		bytes, replicas = bytes+min(m.Store.UsedSize, most), replicas+uint64(m.Store.CellCount)
	}
	if replicas == 0 {
		return 0
	}
	return bytes / replicas
}

// restoreNodes adds what is known about the nodes. If nobody may read them, there is one for each node of a pod.
func (w *World) restoreNodes() {
	for _, n := range ReadAll[corev1.Node](w.API, "") {
		state := &node{}
		if i := slices.IndexFunc(n.Status.Conditions, isReadyCondition); i >= 0 &&
			n.Status.Conditions[i].Status != corev1.ConditionTrue {
			state.dead, state.diedAt = true, n.Status.Conditions[i].LastTransitionTime.Add(-nodeGrace)
		}
		w.nodes[n.Name] = state
	}
	for _, p := range ReadAll[corev1.Pod](w.API, w.namespace) {
		if name := p.Spec.NodeName; name != "" && w.nodes[name] == nil {
			w.addNode(name, "")
		}
	}
	if len(w.nodes) == 0 {
		w.addNode("node", "")
	}
}

// adoptProxies makes the Deployment the controller of its pods, as this world has no ReplicaSets.
func (w *World) adoptProxies() {
	d := Read[appsv1.Deployment](w.API, w.namespace, naming.Workload(w.cluster, naming.Proxy))
	if d == nil {
		return
	}
	owner := *metav1.NewControllerRef(d, appsv1.SchemeGroupVersion.WithKind("Deployment"))
	for _, p := range ReadAll[corev1.Pod](w.API, w.namespace) {
		controller := metav1.GetControllerOfNoCopy(p)
		if controller == nil || !naming.IsMember(w.cluster, naming.Proxy, p.Name, controller.Name) {
			continue
		}
		p = p.DeepCopy()
		p.OwnerReferences = []metav1.OwnerReference{owner}
		w.API.Replace(p, false)
	}
}

// findForeignOwners finds the owners that are not in this world, so that no object is deleted for the lack of them.
func (w *World) findForeignOwners() {
	w.foreignOwners = map[string]bool{}
	for _, o := range w.allObjects() {
		for _, owner := range o.GetOwnerReferences() {
			w.foreignOwners[string(owner.UID)] = true
		}
	}
	for _, o := range w.allObjects() {
		delete(w.foreignOwners, string(o.GetUID()))
	}
}

// restorePrograms restores PD, the data on the volumes, and the programs that run on them.
func (w *World) restorePrograms(c *observed.Cluster) {
	running := map[uint64]bool{}
	w.failing = map[string]string{}
	for _, m := range slices.Concat(c.PD.Members, c.Store.Members) {
		x, d := &process{}, &disk{store: m.LastTombstone}
		if m.PD != nil && m.PD.HasStarted() {
			x.member, d.member = m.PD.ID, m.PD.ID
			w.startedMembers[m.PD.ID] = true
		}
		if m.Store != nil {
			x.store, d.store = m.Store.ID, m.Store.ID
		}
		if m.Claim != nil {
			w.disks[m.Claim.UID], x.claim = d, m.Claim.UID
		}
		if m.Pod == nil || m.Pod.Spec.NodeName != "" && !w.isNodeAlive(m.Pod.Spec.NodeName) {
			continue
		}
		if isFailing(c, m.Pod) || m.NotReportingFor > observed.RecoveryPeriod {
			w.failing[m.Pod.Name] = w.failureKey(readPod(w, m.Pod.Name))
			continue
		}
		if x.member+x.store == 0 || observed.StartedAt(m.Pod).IsZero() {
			continue
		}
		x.pod, w.processes[m.Pod.Name] = m.Pod.UID, x
		running[x.member+x.store] = true
		if x.member != 0 {
			w.assignAddress(m.Pod)
		}
	}
	for _, p := range c.Proxy.Pods {
		if observed.IsPodReady(p) {
			w.processes[p.Name] = &process{pod: p.UID, proxy: true}
		} else if isFailing(c, p) {
			w.failing[p.Name] = w.failureKey(readPod(w, p.Name))
		}
	}
	w.PD = pdsim.Restore(w.pdConfig(), pdsim.State{
		System: c.PDState.System, Members: c.PDState.Members, Leader: c.PDLeaderPod(), Stores: c.PDState.Stores,
		Cells:   c.PDState.Cells,
		Running: func(id uint64) bool { return running[id] },
	})
	for name := range w.processes {
		if p := readPod(w, name); naming.Component(p.Labels[naming.LabelComponent]) != naming.Proxy {
			w.applyLimits(p)
		}
	}
}

// isFailing reports whether a pod does not work, and is not just starting.
func isFailing(c *observed.Cluster, p *corev1.Pod) bool {
	return observed.DiagnosePod(p) != (observed.PodProblem{}) ||
		observed.NotReadyFor(p, c.Now) > observed.RecoveryPeriod
}

// failureKey identifies what a pod runs, and on which data.
func (w *World) failureKey(p *corev1.Pod) string {
	key := desired.RestartHash(p.Annotations)
	if c := w.claimOf(p); c != nil {
		key += " " + string(c.UID)
	}
	return key
}

// isStillFailing reports whether a pod has nothing new that could help it.
func (w *World) isStillFailing(p *corev1.Pod) bool {
	key, failed := w.failing[p.Name]
	return failed && key == w.failureKey(p)
}
