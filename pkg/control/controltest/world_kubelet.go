// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package controltest

import (
	"errors"
	"maps"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// process is the program that runs in a pod.
type process struct {
	podUID  types.UID
	storeID uint64 // 0 for a PD
}

// stepKubernetes simulates one second of the StatefulSet controller and the kubelets.
func (w *World) stepKubernetes() {
	for _, component := range []naming.Component{naming.PD, naming.Store} {
		set := w.StatefulSets.Get(Namespace, naming.Workload(w.Cluster.Name, component))
		w.stopProcessesWithoutPod(component)
		for _, p := range w.podsOf(component) {
			w.advancePod(component, set, p)
		}
		if set == nil {
			continue
		}
		for i := range *set.Spec.Replicas {
			if w.Pods.Get(Namespace, naming.Pod(w.Cluster.Name, component, i)) == nil {
				w.createPod(component, set, i)
			}
		}
	}
	w.electPDLeader()
}

func (w *World) podsOf(component naming.Component) []*corev1.Pod {
	return slices.DeleteFunc(w.Pods.List(Namespace, w.Cluster.Name), func(p *corev1.Pod) bool {
		return p.Labels[naming.LabelComponent] != string(component)
	})
}

// stopProcessesWithoutPod stops the processes of deleted or replaced pods.
func (w *World) stopProcessesWithoutPod(component naming.Component) {
	for name, x := range w.processes {
		if (x.storeID == 0) != (component == naming.PD) {
			continue
		}
		if p := w.Pods.Get(Namespace, name); p != nil && p.UID == x.podUID {
			continue
		}
		w.stopProcess(name, x)
	}
}

func (w *World) stopProcess(name string, x *process) {
	if x.storeID != 0 {
		w.PD.StopStore(x.storeID)
	} else {
		w.PD.StopMember(name)
	}
	delete(w.processes, name)
}

// KillPod removes a pod at once, as if its node had failed.
func (w *World) KillPod(pod string) {
	if x := w.processes[pod]; x != nil {
		w.stopProcess(pod, x)
	}
	w.Pods.Remove(w.Pods.Get(Namespace, pod))
}

// WipeVolume removes a pod and empties its volume, as if the disk had failed. A new store or PD starts in the
// pod only after the old one has been removed from the cluster.
func (w *World) WipeVolume(pod string) {
	claim := w.Claims.Get(Namespace, naming.DataVolume+"-"+pod)
	delete(w.disks, string(claim.UID))
	w.Wiped[pod] = true
	w.KillPod(pod)
}

// DeleteStatefulSet deletes a StatefulSet, as a user might. With cascade it also deletes the pods.
func (w *World) DeleteStatefulSet(component naming.Component, cascade bool) {
	w.StatefulSets.Remove(w.StatefulSets.Get(Namespace, naming.Workload(w.Cluster.Name, component)))
	if cascade {
		for _, p := range w.podsOf(component) {
			w.KillPod(p.Name)
		}
	}
}

func (w *World) createPod(component naming.Component, set *appsv1.StatefulSet, ordinal int32) {
	if claim := w.Claim(component, ordinal); claim != nil && claim.DeletionTimestamp != nil {
		w.Claims.Remove(claim) // no longer in use; the next step creates the pod
		return
	}
	if w.Claim(component, ordinal) == nil {
		t := set.Spec.VolumeClaimTemplates[0]
		w.Claims.Add(&corev1.PersistentVolumeClaim{
			ObjectMeta: metav1.ObjectMeta{Namespace: Namespace, Name: naming.Claim(w.Cluster.Name, component, ordinal), Labels: t.Labels, Annotations: maps.Clone(t.Annotations)},
			Spec:       *t.Spec.DeepCopy(),
			Status:     corev1.PersistentVolumeClaimStatus{Phase: corev1.ClaimBound},
		})
	}
	p := Pod(w.Cluster, component, ordinal, OnNode("node"))
	p.Annotations[naming.AnnotationRestartHash] = set.Spec.Template.Annotations[naming.AnnotationRestartHash]
	p.CreationTimestamp = metav1.NewTime(w.Now())
	w.Pods.Add(p)
}

// podStopTime is how long a pod takes to stop after its deletion.
const podStopTime = 3 * time.Second

// advancePod moves a pod to its next stage: running, ready or, if the StatefulSet no longer wants it,
// deleted.
func (w *World) advancePod(component naming.Component, set *appsv1.StatefulSet, p *corev1.Pod) {
	ordinal, _ := naming.Ordinal(p.Name)
	next, now := p.DeepCopy(), metav1.NewTime(w.Now())
	switch {
	case p.DeletionTimestamp != nil && now.Sub(p.DeletionTimestamp.Time) < podStopTime:
		return
	case p.DeletionTimestamp != nil:
		if x := w.processes[p.Name]; x != nil {
			w.stopProcess(p.Name, x)
		}
		w.Pods.Remove(p)
		return
	case set != nil && ordinal >= *set.Spec.Replicas:
		next.DeletionTimestamp = &now
	case observed.IsPodReady(p) || w.NeverStarts[p.Name] || w.NeverReady[p.Name] && w.processes[p.Name] != nil:
		return
	case w.processes[p.Name] != nil:
		started := p.Status.ContainerStatuses[0].State.Running.StartedAt
		Ready(next)
		next.Status.ContainerStatuses[0].State.Running.StartedAt = started
		next.Status.Conditions[len(next.Status.Conditions)-1].LastTransitionTime = now
	default:
		started := w.startProcess(component, p)
		if waits := component == naming.PD && !w.NeverStarts[p.Name]; !started && (!waits || len(p.Status.ContainerStatuses) > 0) {
			return
		}
		if len(p.Status.ContainerStatuses) == 0 { // a PD's launcher runs and waits for its membership
			Running(next)
			next.Status.ContainerStatuses[0].State.Running.StartedAt = now
		}
	}
	w.Pods.Add(next)
}

// startProcess starts a pod's process and reports whether it keeps running.
func (w *World) startProcess(component naming.Component, p *corev1.Pod) bool {
	ordinal, _ := naming.Ordinal(p.Name)
	if component == naming.PD {
		if !w.mayStartPD(p.Name) {
			return false
		}
		if w.PD.StartMember(p.Name) != nil {
			return false
		}
		w.farm.Add(w.PD)
		w.processes[p.Name] = &process{podUID: p.UID}
		if w.PD.Leader() == p.Name {
			_ = w.PD.Elect(p.Name) // it becomes leader again, without knowledge of the stores
		}
		return true
	}
	if w.PD.Leader() == "" {
		return false
	}
	claim := w.Claim(naming.Store, ordinal)
	if claim == nil {
		return false // its volume is being deleted
	}
	s := Store(0, ordinal)
	as := pdsim.Store{Address: s.Address, ClientAddress: s.ClientAddress, Zone: "zone-1", Rack: p.Name}
	id, err := w.disks[string(claim.UID)], error(nil)
	if id != 0 {
		err = w.PD.StartStore(id, as)
	} else {
		id, err = w.PD.AddStore(as)
	}
	if err != nil {
		if !errors.Is(err, pdsim.ErrTombstone) && !w.Wiped[p.Name] {
			w.T.Errorf("store in pod %s dies: %v", p.Name, err)
		}
		return false
	}
	w.disks[string(claim.UID)] = id
	w.processes[p.Name] = &process{podUID: p.UID, storeID: id}
	return true
}

// mayStartPD simulates the launcher. A PD without data starts only as a member that has never run. A PD with
// data starts only as the member that it was.
func (w *World) mayStartPD(pod string) bool {
	claim := w.Claims.Get(Namespace, naming.DataVolume+"-"+pod)
	if claim == nil {
		return false
	}
	disk, m := string(claim.UID), w.memberInPod(pod)
	if !w.formed || m != nil && !m.HasStarted() && w.disks[disk] == 0 {
		w.disks[disk] = pdDisk
		return true
	}
	hasData := w.disks[disk] == pdDisk
	if hasData != (m != nil) && len(w.pdMembers()) > 0 {
		w.PD.RequireNewVolume(pod) // the data is lost or belongs to a removed member
	}
	return hasData && (m != nil || len(w.pdMembers()) == 0)
}

// pdDisk marks the disk of a PD.
const pdDisk = 1 << 62

// electionSteps is how many steps PD has no leader after the last one has stopped.
const electionSteps = 7

// electPDLeader gives PD a new leader some time after the last one has stopped, if there is a quorum.
func (w *World) electPDLeader() {
	quorum := w.hasQuorumWithout("")
	if leader := w.PD.Leader(); leader != "" && w.processes[leader] != nil && quorum {
		w.stepsWithoutLeader = 0
		return
	}
	w.stepsWithoutLeader++
	if w.stepsWithoutLeader < electionSteps {
		return
	}
	if !quorum {
		w.PD.ExpireLeaderLease()
		return
	}
	for _, name := range w.runningMemberPods() {
		if w.PD.Elect(name) == nil {
			return
		}
	}
}

// runningMemberPods returns the pods whose PDs run and are members.
func (w *World) runningMemberPods() []string {
	var out []string
	for _, m := range w.pdMembers() {
		if pod := w.podOfMember(&m); w.processes[pod] != nil && m.HasStarted() {
			out = append(out, pod)
		}
	}
	return out
}

func (w *World) podOfMember(m *pdapi.Member) string {
	return naming.PodAtAddress(w.Cluster.Name, naming.PD, m.PeerURLs[0])
}
