// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// checkWrite checks the invariants for a write against the actual state of the world, regardless
// of what the operator believes.
func (r *Run) checkWrite(w Write) {
	if w.Verb == "delete" && w.To == toKubernetes {
		if w.options == nil || w.options.Preconditions == nil || w.options.Preconditions.UID == nil {
			r.reportViolation("%s without a UID", w)
		}
	}
	if w.To == toKubernetes && !w.isOfStatus() && r.pausedFor > 10 && !r.seesOldView && r.Cluster() != nil &&
		r.Cluster().Spec.Paused {
		r.reportViolation("%s while the cluster is paused", w)
	}
	r.checkWindow(w)
	switch w.kind() {
	case "delete pods":
		r.checkPodDeletion(w)
	case "delete persistentvolumeclaims":
		r.checkClaimDeletion(w)
	case "patch statefulsets":
		r.checkResize(w)
	case "down store":
		r.checkStoreDown(w)
	case "tombstone store":
		r.checkTombstone(w)
	case "add member":
		r.checkAddMember(w)
	case "remove member":
		r.checkRemoveMember(w)
	}
}

// checkLateWrite checks the invariants for a delayed write once it is sent.
func (r *Run) checkLateWrite(w Write) {
	if preconditionsHold(r, w) {
		r.checkWrite(w)
	}
}

// preconditionsHold reports whether the preconditions of a deletion still hold. If not, the
// API server rejects the deletion.
func preconditionsHold(r *Run, w Write) bool {
	if w.Verb != "delete" || w.options == nil || w.options.Preconditions == nil {
		return true
	}
	var uid, version string
	switch w.Resource {
	case "pods":
		if p := sim.Read[corev1.Pod](r.API, sim.Namespace, w.Name); p != nil {
			uid, version = string(p.UID), p.ResourceVersion
		}
	case "persistentvolumeclaims":
		if c := sim.Read[corev1.PersistentVolumeClaim](r.API, sim.Namespace, w.Name); c != nil {
			uid, version = string(c.UID), c.ResourceVersion
		}
	}
	p := w.options.Preconditions
	return (p.UID == nil || string(*p.UID) == uid) && (p.ResourceVersion == nil || *p.ResourceVersion == version)
}

// checkPodDeletion checks that only one pod is disrupted at a time, that PD keeps its quorum, and that
// no cell needs a stopped store.
func (r *Run) checkPodDeletion(w Write) {
	p := sim.Read[corev1.Pod](r.API, sim.Namespace, w.Name)
	if p == nil || !preconditionsHold(r, w) || r.World.PD == nil {
		return
	}
	if !r.isServing(p) {
		return // nothing is lost
	}
	if other := r.otherMissingPod(w.Name); other != "" && (!r.Workload.Remediates || r.isStoppedByOperator(other)) {
		r.reportViolation("pod %s is deleted while pod %s is not ready", w.Name, other)
	}
	r.mu.Lock()
	r.stoppedByOperator[w.Name] = true
	r.mu.Unlock()
	switch naming.Component(p.Labels[naming.LabelComponent]) {
	case naming.PD:
		// A quorum without a leader is useless.
		if len(r.World.PD.MemberInfos()) > 2 && r.World.HasQuorum() && !r.World.HasQuorumWithout(w.Name) &&
			!(r.Workload.Remediates && r.World.PD.Leader() == "") {
			r.reportViolation("PD loses its quorum with pod %s", w.Name)
		}
	case naming.Store:
		r.checkStoreStop(w.Name, true)
	}
}

// checkStoreStop checks that stopping a store costs no cell its majority or, without need, its leader.
func (r *Run) checkStoreStop(pod string, leading bool) {
	s := r.storeOfPod(pod)
	if s == nil || !s.Running {
		return
	}
	running, stores := map[uint64]bool{}, 0
	for _, x := range r.World.PD.StoreInfos() {
		if x.State != pdapi.Tombstone {
			stores++
		}
		// The operator may not yet know of a store that has just been lost.
		running[x.ID] = x.ID != s.ID &&
			(x.Running || !r.mustKnowMissing(naming.PodAtAddress(sim.Cluster, naming.Store, x.Address)))
	}
	for _, c := range r.World.PD.CellInfos() {
		if !slices.Contains(c.Peers, s.ID) {
			continue
		}
		up := 0
		for _, p := range c.Peers {
			if running[p] && !slices.Contains(c.Pending, p) {
				up++
			}
		}
		// With only two stores or two replicas, no store could ever be restarted otherwise.
		if min(stores, r.World.PD.MaxReplicas()) > 2 && 2*up <= len(c.Peers) && !r.Workload.Remediates {
			r.reportViolation("cell %d loses its majority with store %d in pod %s", c.ID, s.ID, pod)
		}
		if leading && c.Leader == s.ID && up > 0 && !r.Workload.MayStopLeaders {
			r.reportViolation("store %d in pod %s is stopped while it leads cell %d", s.ID, pod, c.ID)
		}
	}
}

// checkClaimDeletion checks that no live member loses its volume.
func (r *Run) checkClaimDeletion(w Write) {
	pod := strings.TrimPrefix(w.Name, naming.DataVolume+"-")
	if r.World.PD == nil || !preconditionsHold(r, w) ||
		sim.Read[corev1.PersistentVolumeClaim](r.API, sim.Namespace, w.Name) == nil {
		return
	}
	if s := r.storeOfPod(pod); s != nil {
		r.reportViolation("claim %s is deleted while store %d is %s", w.Name, s.ID, s.State)
	}
	m := r.memberOfPod(pod)
	for _, other := range r.World.PD.MemberInfos() {
		if m != nil && other.ID != m.ID && !other.Running {
			r.reportViolation("claim %s of a PD member is deleted while member %s does not run, "+
				"so that it could not join again", w.Name, other.PeerURL)
		}
	}
	claim := sim.Read[corev1.PersistentVolumeClaim](r.API, sim.Namespace, w.Name)
	switch {
	case m == nil:
	case claim.Annotations[naming.AnnotationRetired] != "":
		r.reportViolation("claim %s is deleted, as that of a PD that was removed, while it is a member", w.Name)
	case m.Running && !r.isReplacementRequested(w.Name):
		r.reportViolation("claim %s is deleted while its PD runs and is a member", w.Name)
	case !r.World.HasQuorumWithout(pod):
		r.reportViolation("claim %s of a PD member is deleted without a quorum of the others", w.Name)
	}
}

// isReplacementRequested reports whether the user has requested the replacement of a claim's member.
func (r *Run) isReplacementRequested(claim string) bool {
	return r.Workload.ReplacedPod != "" && strings.HasSuffix(claim, r.Workload.ReplacedPod)
}

// appliedReplicas returns the replicas that a write sets on a StatefulSet. It returns false if the write sets
// none, or applies only to another version of the object.
func appliedReplicas(w Write, live *appsv1.StatefulSet) (int32, bool) {
	body, ok := w.body.([]byte)
	if !ok || live == nil {
		return 0, false
	}
	var set struct {
		Metadata struct{ ResourceVersion string }
		Spec     struct{ Replicas *int32 }
	}
	if json.Unmarshal(body, &set) != nil || set.Spec.Replicas == nil {
		return 0, false
	}
	if v := set.Metadata.ResourceVersion; v != "" && v != live.ResourceVersion {
		return 0, false // the API server will reject it
	}
	return *set.Spec.Replicas, true
}

// checkResize checks that members are removed one at a time, and only after they have left PD. More stores may be
// added only after the bootstrap.
func (r *Run) checkResize(w Write) {
	component := naming.Component(strings.TrimPrefix(w.Name, sim.Cluster+"-"))
	set := r.statefulSet(component)
	want, ok := appliedReplicas(w, set)
	if !ok || r.World.PD == nil {
		return
	}
	if r.checkSuspension(component, w, set, want) {
		return
	}
	have := *set.Spec.Replicas
	if want < have-1 || component == naming.PD && want > have+1 {
		r.reportViolation("the number of %ss goes from %d to %d at once", component, have, want)
	}
	if component == naming.Store && want > have && have > 0 && len(r.World.PD.CellInfos()) == 0 {
		r.reportViolation("stores are added before the first has created the first cells")
	}
	for i := want; i < have; i++ {
		r.checkScaleIn(component, naming.Pod(sim.Cluster, component, i))
	}
}

// checkSuspension checks a write that stops all pods of a StatefulSet, or starts them again. It returns false for any
// other write. When the others stop, no proxy may serve clients, and no store may be receiving a replica. As many
// members must start as have stopped.
func (r *Run) checkSuspension(component naming.Component, w Write, live *appsv1.StatefulSet, want int32) bool {
	var set metav1.PartialObjectMetadata
	_ = json.Unmarshal(w.body.([]byte), &set) // appliedReplicas has read it before
	before, stopped := live.Annotations[naming.AnnotationSuspended]
	had, _ := strconv.ParseInt(before, 10, 32)
	switch {
	case set.Annotations[naming.AnnotationSuspended] != "":
		if cell := r.cellBeingCopied(); cell != 0 && !stopped && r.World.PD.Leader() != "" && !r.World.PDFaulty {
			r.reportViolation("all %ss stop while cell %d is being filled", component, cell)
		}
		if n := r.countRunning(naming.Proxy); n > 0 {
			r.reportViolation("all %ss stop while %d proxies serve clients", component, n)
		}
		if have, noted := strconv.Itoa(int(*live.Spec.Replicas)),
			set.Annotations[naming.AnnotationSuspended]; !stopped && noted != have {
			r.reportViolation("%s %ss stop, and %s are remembered", have, component, noted)
		}
	case !stopped:
		return false
	case int64(want) < had || component == naming.PD && int64(want) > had:
		r.reportViolation("%d %ss have stopped, and %d start again", had, component, want)
	}
	return true
}

// cellBeingCopied returns a cell of which a running store is receiving a replica, or 0.
func (r *Run) cellBeingCopied() uint64 {
	running := map[uint64]bool{}
	for _, s := range r.World.PD.StoreInfos() {
		running[s.ID] = s.Running
	}
	for _, c := range r.World.PD.CellInfos() {
		if running[c.Leader] && slices.ContainsFunc(c.Pending, func(id uint64) bool { return running[id] }) {
			return c.ID
		}
	}
	return 0
}

func (r *Run) checkScaleIn(component naming.Component, pod string) {
	if component == naming.Store {
		if s := r.storeOfPod(pod); s != nil {
			r.reportViolation("pod %s goes while store %d is %s", pod, s.ID, s.State)
		}
		return
	}
	if m := r.memberOfPod(pod); m != nil && m.Running && !r.World.HasQuorumWithout(pod) {
		r.reportViolation("PD loses its quorum with pod %s", pod)
	}
	if other := r.otherMissingPod(pod); other != "" && r.memberOfPod(pod) != nil && r.memberOfPod(pod).Running {
		r.reportViolation("PD's pod %s goes while pod %s is not ready", pod, other)
	}
}

// checkStoreDown checks that only one store is drained at a time, and only if the others can take its data.
func (r *Run) checkStoreDown(w Write) {
	id, up := r.targetStore(w), 0
	if id == 0 {
		return
	}
	for _, s := range r.World.PD.StoreInfos() {
		switch {
		case s.ID != id && s.State == pdapi.Down:
			r.reportViolation("store %d is taken down while store %d is being emptied", id, s.ID)
		case s.ID != id && s.State == pdapi.Up && s.Running:
			up++
		}
	}
	if n := r.World.MovableLeaders(id); n > 0 && !r.Workload.MayStopLeaders {
		r.reportViolation("store %d is taken down while it leads %d cells", id, n)
	}
	if up < r.World.PD.MaxReplicas() {
		r.reportViolation("store %d is taken down and %d remain up", id, up)
	}
}

// targetStore returns the ID of the store that a write to PD affects, or 0 if the write has no effect.
func (r *Run) targetStore(w Write) uint64 {
	id, _ := strconv.ParseUint(w.Name, 10, 64)
	for _, s := range r.World.PD.StoreInfos() {
		if s.ID == id && s.State != pdapi.Tombstone && (s.State == pdapi.Up || w.Verb == sim.TombstoneStore) {
			return id
		}
	}
	return 0
}

// checkTombstone checks that no cell has a replica on the store, and that no replica is still being filled.
func (r *Run) checkTombstone(w Write) {
	id := r.targetStore(w)
	if id == 0 {
		return
	}
	for _, c := range r.World.PD.CellInfos() {
		if slices.Contains(c.Peers, id) {
			r.reportViolation("store %d becomes a tombstone with a replica of cell %d", id, c.ID)
		}
		if len(c.Pending) > 0 {
			r.reportViolation("store %d becomes a tombstone while cell %d is being filled", id, c.ID)
		}
	}
}

// checkAddMember checks that all other members run, and that a pod is waiting to become one. PD refuses to add a
// member again.
func (r *Run) checkAddMember(w Write) {
	if slices.ContainsFunc(r.World.PD.MemberInfos(), func(m pdsim.MemberInfo) bool { return m.PeerURL == w.body }) {
		return
	}
	if !slices.ContainsFunc(r.podsOf(naming.PD), func(p *corev1.Pod) bool {
		return r.memberOfPod(p.Name) == nil && p.Status.Phase == corev1.PodRunning
	}) {
		r.reportViolation("PD is to depend on a member whose pod does not run")
	}
	for _, m := range r.World.PD.MemberInfos() {
		if !m.Running && r.mustKnowMissing(naming.PodAtAddress(sim.Cluster, naming.PD, m.PeerURL)) {
			r.reportViolation("a member is added while member %s does not run", m.PeerURL)
		}
	}
}

// checkRemoveMember checks that a removed member has stopped, and that the last one stays.
func (r *Run) checkRemoveMember(w Write) {
	members := r.World.PD.MemberInfos()
	for _, m := range members {
		switch {
		case strconv.FormatUint(m.ID, 16) != w.Name:
		case len(members) == 1:
			r.reportViolation("PD's last member is removed")
		case m.Running:
			r.reportViolation("member %s is removed while it runs", m.Name)
		}
	}
}

// checkWorld checks the invariants that must hold at any time.
func (r *Run) checkWorld() {
	pd := r.World.PD
	if pd == nil || !r.armed || r.Cluster() == nil || r.Cluster().DeletionTimestamp != nil {
		return
	}
	if set := r.statefulSet(naming.PD); set != nil && set.Annotations[naming.AnnotationSuspended] != "" {
		r.suspended = true
	} else if r.World.HasQuorum() {
		r.suspended = false
	}
	if !r.World.HasQuorum() && len(pd.MemberInfos()) > 2 && !r.membersStopped && !r.fault.StopsMembers && !r.suspended {
		r.reportViolation("PD has lost its quorum")
	}
	if r.pausedFor++; !r.Cluster().Spec.Paused {
		r.pausedFor = 0
	}
	if set := r.statefulSet(naming.Store); set != nil {
		most := r.maxStores()
		if *set.Spec.Replicas > most {
			r.reportViolation("there are %d stores, and at most %d may be", *set.Spec.Replicas, most)
		}
	}
	r.trackMissingPods()
	if n := len(pd.CellInfos()); n != 0 && n != r.World.Cells {
		r.reportViolation("there are %d cells, so that stores have created them twice", n)
	}
}

// maxStores returns how many stores may exist at once.
func (r *Run) maxStores() int32 {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.maxRequestedStores = max(r.maxRequestedStores, r.Cluster().Spec.Store.Replicas)
	return r.maxRequestedStores + r.Workload.MaxSpares
}
