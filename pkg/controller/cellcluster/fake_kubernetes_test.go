// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"fmt"
	"maps"
	"time"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// fakeKubernetes simulates the workload controllers, the scheduler and the kubelets.
type fakeKubernetes struct {
	*simulation
	elasticell    map[string]*fakeElasticell // by cluster
	badImages     map[string]bool            // images that cannot be pulled
	unschedulable map[string]bool            // clusters whose pods fit on no node
	podRefusal    string                     // why the API server refuses pods; "" if it accepts them
}

// fakeElasticell simulates the programs of one cluster.
type fakeElasticell struct {
	pd     *pdsim.PD
	index  int
	stores map[string]uint64 // IDs by pod name; a store's ID is kept on its volume
	halted bool              // nothing reports to PD
}

// reconcileAll lets every controller and kubelet act once.
func (k *fakeKubernetes) reconcileAll() {
	for _, s := range sim.ReadAll[appsv1.StatefulSet](k.API, ct.Namespace) {
		k.syncStatefulSet(s)
	}
	for _, d := range sim.ReadAll[appsv1.Deployment](k.API, ct.Namespace) {
		k.syncDeployment(d)
	}
	for _, p := range k.listPods(nil, nil) {
		k.advancePod(p)
	}
	k.sendHeartbeats()
}

// sendHeartbeats lets all running stores report to PD, and PD act on that.
func (k *fakeKubernetes) sendHeartbeats() {
	for _, e := range k.elasticell {
		if e.pd != nil && !e.halted {
			e.pd.Tick()
		}
	}
}

// listPods returns the pods that match a selector. They must not be modified. If owner is set, the pods get that
// owner.
func (k *fakeKubernetes) listPods(selector map[string]string, owner *metav1.OwnerReference) []*corev1.Pod {
	matches := labels.SelectorFromSet(selector).Matches
	var out []*corev1.Pod
	for _, p := range sim.ReadAll[corev1.Pod](k.API, ct.Namespace) {
		if !matches(labels.Set(p.Labels)) {
			continue
		}
		if owner != nil && p.OwnerReferences[0].UID != owner.UID {
			var err error
			p = p.DeepCopy()
			p.OwnerReferences = []metav1.OwnerReference{*owner}
			p, err = k.OtherKube.CoreV1().Pods(ct.Namespace).Update(k.t.Context(), p, metav1.UpdateOptions{})
			require.NoError(k.t, err)
		}
		out = append(out, p)
	}
	return out
}

func (k *fakeKubernetes) syncStatefulSet(s *appsv1.StatefulSet) {
	owner := metav1.NewControllerRef(s, appsv1.SchemeGroupVersion.WithKind("StatefulSet"))
	have := map[string]bool{}
	for _, p := range k.listPods(s.Spec.Selector.MatchLabels, owner) {
		ordinal, _ := naming.Ordinal(p.Name)
		if have[p.Name] = true; ordinal >= *s.Spec.Replicas {
			k.deletePod(p)
		}
	}
	for i := range *s.Spec.Replicas {
		name := fmt.Sprintf("%s-%d", s.Name, i)
		if have[name] {
			continue
		}
		claim := s.Spec.VolumeClaimTemplates[0].DeepCopy()
		claim.Namespace, claim.Name = ct.Namespace, claim.Name+"-"+name
		// May exist already.
		_, _ = k.OtherKube.CoreV1().PersistentVolumeClaims(ct.Namespace).Create(k.t.Context(), claim,
			metav1.CreateOptions{})
		if k.podRefusal != "" {
			k.recordFailedCreate(name, s)
			continue
		}
		k.createPod(name, &s.Spec.Template, *owner)
	}
}

func (k *fakeKubernetes) syncDeployment(d *appsv1.Deployment) {
	owner := metav1.NewControllerRef(d, appsv1.SchemeGroupVersion.WithKind("Deployment"))
	hash := desired.RestartHash(d.Spec.Template.Annotations)
	have := map[string]bool{}
	for _, p := range k.listPods(d.Spec.Selector.MatchLabels, owner) {
		if n, _ := naming.Ordinal(p.Name); n >= *d.Spec.Replicas ||
			!desired.IsUpToDate(p.Annotations, d.Spec.Template.Annotations) {
			k.deletePod(p)
		}
		have[p.Name] = true
	}
	refused := false
	for i := range *d.Spec.Replicas {
		name := fmt.Sprintf("%s-%s-%d", d.Name, hash[:6], i)
		switch {
		case have[name]:
		case k.podRefusal != "":
			refused = true
		default:
			k.createPod(name, &d.Spec.Template, *owner)
		}
	}
	if refused == (len(d.Status.Conditions) > 0) {
		return
	}
	d = d.DeepCopy()
	if d.Status.Conditions = nil; refused {
		d.Status.Conditions = []appsv1.DeploymentCondition{{
			Type: appsv1.DeploymentReplicaFailure, Status: corev1.ConditionTrue, Reason: "FailedCreate",
			Message: k.podRefusal,
		}}
	}
	_, err := k.OtherKube.AppsV1().Deployments(d.Namespace).UpdateStatus(k.t.Context(), d, metav1.UpdateOptions{})
	require.NoError(k.t, err)
}

// recordFailedCreate records the event of the StatefulSet controller for a refused pod.
func (k *fakeKubernetes) recordFailedCreate(pod string, s *appsv1.StatefulSet) {
	_, _ = k.OtherKube.CoreV1().Events(s.Namespace).Create(k.t.Context(), &corev1.Event{ // may exist already
		ObjectMeta:     metav1.ObjectMeta{Namespace: s.Namespace, Name: pod},
		InvolvedObject: corev1.ObjectReference{Kind: "StatefulSet", Name: s.Name, UID: s.UID},
		Type:           corev1.EventTypeWarning, Reason: "FailedCreate", LastTimestamp: metav1.Now(),
		Message: fmt.Sprintf("create Pod %s in StatefulSet %s failed error: %s", pod, s.Name, k.podRefusal),
	}, metav1.CreateOptions{})
}

func (k *fakeKubernetes) createPod(name string, t *corev1.PodTemplateSpec, owner metav1.OwnerReference) {
	_, err := k.OtherKube.CoreV1().Pods(ct.Namespace).Create(k.t.Context(), &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: ct.Namespace, Name: name, Labels: maps.Clone(t.Labels), Annotations: maps.Clone(t.Annotations),
			OwnerReferences: []metav1.OwnerReference{owner},
		},
		Spec: t.Spec,
	}, metav1.CreateOptions{})
	require.NoError(k.t, err)
}

func (k *fakeKubernetes) deletePod(p *corev1.Pod) {
	require.NoError(k.t, k.OtherKube.CoreV1().Pods(p.Namespace).Delete(k.t.Context(), p.Name, metav1.DeleteOptions{}))
}

// advancePod moves a pod to its next stage.
func (k *fakeKubernetes) advancePod(before *corev1.Pod) {
	p := before.DeepCopy()
	component := naming.Component(p.Labels[naming.LabelComponent])
	ordinal, _ := naming.Ordinal(p.Name)
	switch {
	case k.unschedulable[p.Labels[naming.LabelInstance]] && p.Spec.NodeName == "":
		ct.Unschedulable("0/3 nodes are available: 3 Insufficient cpu.")(p)
	case p.Spec.NodeName == "":
		ct.OnNode(fmt.Sprintf("node-%d", ordinal%3))(p)
	case k.badImages[p.Spec.Containers[0].Image]:
		ct.Waiting("ErrImagePull", "no such image")(p)
		p.Status.PodIP = ""
	case p.Status.Phase != corev1.PodRunning || p.Status.PodIP == "":
		ct.Running(p)
		p.Status.PodIP = k.programsOf(p).podIP(component, ordinal)
	case k.programsOf(p).startProgram(k, p, component):
		if p.Status.ContainerStatuses[0].Ready {
			return
		}
		ip := p.Status.PodIP
		ct.Ready(p)
		p.Status.PodIP = ip
	default:
		return
	}
	pods := k.OtherKube.CoreV1().Pods(p.Namespace)
	if before.Spec.NodeName != p.Spec.NodeName {
		var err error
		status := p.Status
		p, err = pods.Update(k.t.Context(), p, metav1.UpdateOptions{})
		require.NoError(k.t, err)
		p.Status = status
	}
	_, err := pods.UpdateStatus(k.t.Context(), p, metav1.UpdateOptions{})
	require.NoError(k.t, err)
}

// programsOf returns the programs of a pod's cluster.
func (k *fakeKubernetes) programsOf(p *corev1.Pod) *fakeElasticell {
	name := p.Labels[naming.LabelInstance]
	if k.elasticell[name] == nil {
		k.elasticell[name] = &fakeElasticell{index: len(k.elasticell), stores: map[string]uint64{}}
	}
	return k.elasticell[name]
}

func (e *fakeElasticell) podIP(c naming.Component, ordinal int32) string {
	return fmt.Sprintf("10.%d%s", e.index, ct.PodIP(c, ordinal)[len("10.0"):])
}

// startProgram starts a pod's program, if it does not run yet, and reports whether it serves.
func (e *fakeElasticell) startProgram(k *fakeKubernetes, p *corev1.Pod, c naming.Component) bool {
	switch c {
	case naming.PD:
		if e.pd == nil {
			e.formPD(k, p.Labels[naming.LabelInstance])
		}
		return e.pd != nil
	case naming.Store:
		return e.pd != nil && e.pd.Leader() != "" && p.Annotations[naming.AnnotationZone] != "" && e.startStore(k, p)
	default:
		return len(e.stores) > 0
	}
}

// formPD creates PD's cluster once a majority of the members in the start ConfigMap run.
func (e *fakeElasticell) formPD(k *fakeKubernetes, cluster string) {
	start, err := k.OtherKube.CoreV1().ConfigMaps(ct.Namespace).Get(k.t.Context(),
		naming.StartConfigMap(cluster), metav1.GetOptions{})
	require.NoError(k.t, err, "PDs run before they have a membership")
	join, err := startplan.DecodeMembership([]byte(start.Data[startplan.MembershipKey]))
	require.NoError(k.t, err)
	require.Equal(k.t, startplan.ClusterNew, join.State, "PDs without data must not find a cluster that exists")
	running := 0
	var names []string
	for _, m := range join.Members {
		names = append(names, m.Name)
		p, err := k.OtherKube.CoreV1().Pods(ct.Namespace).Get(k.t.Context(), m.Name, metav1.GetOptions{})
		if err == nil && p.Status.PodIP != "" {
			running++
		}
	}
	if running <= len(names)/2 {
		return
	}
	e.pd = pdsim.New(pdsim.Config{
		ClusterID: 0xc1, Members: names, Cells: k.cells, Now: time.Now,
		ClientURL: func(name string) string {
			ordinal, _ := naming.Ordinal(name)
			return fmt.Sprintf("http://%s:%d", e.podIP(naming.PD, ordinal), naming.PDClientPort)
		},
		PeerURL: func(name string) string {
			ordinal, _ := naming.Ordinal(name)
			return naming.PDMemberURL(ordinal, naming.PDPeerPort)
		},
	})
	k.farm.Add(e.pd)
}

func (e *fakeElasticell) startStore(k *fakeKubernetes, p *corev1.Pod) bool {
	if _, known := e.stores[p.Name]; known {
		return true
	}
	ordinal, _ := naming.Ordinal(p.Name)
	id, err := e.pd.AddStore(pdsim.Store{
		Address:       naming.MemberAddress(naming.Store, ordinal, naming.StoreRaftPort),
		ClientAddress: naming.MemberAddress(naming.Store, ordinal, naming.StoreClientPort),
		Zone:          p.Annotations[naming.AnnotationZone],
		Rack:          p.Annotations[naming.AnnotationRack],
	})
	require.NoError(k.t, err)
	e.stores[p.Name] = id
	return true
}
