// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	kubeview "github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// Outcome is the result of a run.
type Outcome struct {
	Fault string
	// Failure describes why the run failed, or is "".
	Failure string
	// Violations are the violated invariants.
	Violations []string
	// Counts holds how often each object was created and deleted.
	Counts map[string]Count
	// FinalState describes all objects at the end, one per line, without what varies from run to run.
	FinalState []string
	// Writes are the writes of all operators.
	Writes []Write
	// Changes are all changes of objects.
	Changes []sim.Event
	// RecordedEvents are the Kubernetes Events of all operators.
	RecordedEvents []recordedEvent
	// Seconds is the duration of the run.
	Seconds int

	mayColocateMembers bool // see Fault.MayColocateMembers
}

// Count is how often an object was created and deleted.
type Count struct{ Created, Deleted int }

func (r *Run) newOutcome(failure string) *Outcome {
	r.mu.Lock()
	defer r.mu.Unlock()
	out := &Outcome{
		Failure: failure, Violations: r.violations, Writes: r.writes, RecordedEvents: r.recordedEvents,
		Seconds: r.Seconds, Counts: map[string]Count{},
	}
	out.Changes = r.API.ChangesAfter(r.startVersion)
	for _, e := range out.Changes {
		if e.Name.Namespace == "elsewhere" {
			continue
		}
		name := countingName(e)
		c := out.Counts[name]
		switch e.Type {
		case watch.Added:
			c.Created++
		case watch.Deleted:
			c.Deleted++
		default:
			continue
		}
		out.Counts[name] = c
	}
	out.FinalState = r.currentState()
	if failure != "" {
		out.Failure += "\n" + strings.Join(r.describeFailure(), "\n")
	}
	return out
}

// countingName returns the name under which an object's creations and deletions are counted. Objects
// with random names share one name.
func countingName(e sim.Event) string {
	name := e.Name.Name
	switch {
	case e.Resource.Resource == "persistentvolumes":
		name = "of " + e.Object.(*corev1.PersistentVolume).Spec.ClaimRef.Name
	case e.Resource.Resource == "pods" && strings.HasPrefix(name, naming.Workload(sim.Cluster, naming.Proxy)+"-"):
		name = naming.Workload(sim.Cluster, naming.Proxy)
	}
	return e.Resource.Resource + " " + name
}

// Diff describes all forbidden differences from the undisturbed run, or returns "". The volume of a wiped pod may be
// kept. If a store has started on that volume shortly before its removal, a spare store is added to take its data.
func (o *Outcome) Diff(undisturbed *Outcome, wiped string) string {
	var out []string
	for _, name := range slices.Sorted(maps.Keys(mergeCounts(o.Counts, undisturbed.Counts))) {
		have, want := o.Counts[name], undisturbed.Counts[name]
		if wiped != "" && strings.HasSuffix(name, wiped) && equalOrOneLess(have.Created, want.Created) &&
			equalOrOneLess(have.Deleted, want.Deleted) {
			continue
		}
		if wiped != "" && strings.HasSuffix(name, spareStore) && want == (Count{}) && have.Created == 1 {
			continue
		}
		if have != want {
			out = append(out, fmt.Sprintf("%s was created %d times and deleted %d times, undisturbed %d and %d",
				name, have.Created, have.Deleted, want.Created, want.Deleted))
		}
	}
	if end := o.DiffFinalState(undisturbed, wiped); end != "" {
		out = append(out, end)
	}
	return strings.Join(out, "\n")
}

// spareStore is the store that is added while another one is replaced.
const spareStore = "store-3"

func equalOrOneLess(have, want int) bool { return have == want || have == want-1 }

// DiffFinalState describes how the final state differs from that of the undisturbed run, or returns "". It ignores
// the remains of a wiped pod's volume and of a spare, and the spread of members that were scheduled together.
func (o *Outcome) DiffFinalState(undisturbed *Outcome, wiped string) string {
	spread := "condition " + v1alpha1.ConditionSpread + "="
	// isLeftover matches the remains of a replaced volume, and the volume and claim of a removed spare.
	isLeftover := func(line string) bool {
		return strings.HasPrefix(line, "volume of "+naming.DataVolume+"-"+wiped+" ") &&
			strings.Contains(line, string(corev1.VolumeReleased)) ||
			strings.HasPrefix(line, "volume of "+naming.DataVolume+"-"+sim.Cluster+"-"+spareStore+" ") ||
			strings.HasPrefix(line, "v1.PersistentVolumeClaim ") && strings.Contains(line, naming.AnnotationRetired) &&
				strings.Contains(line, sim.Cluster+"-"+spareStore+`"`)
	}
	ignored := func(line string) bool {
		return wiped != "" && isLeftover(line) || o.mayColocateMembers && strings.HasPrefix(line, spread)
	}
	var out []string
	for _, line := range o.FinalState {
		if ignored(line) {
			continue
		}
		if !slices.Contains(undisturbed.FinalState, line) {
			out = append(out, "at the end, and not undisturbed: "+line)
		}
	}
	for _, line := range undisturbed.FinalState {
		if ignored(line) {
			continue
		}
		if !slices.Contains(o.FinalState, line) {
			out = append(out, "undisturbed, and not at the end: "+line)
		}
	}
	return strings.Join(out, "\n")
}

func mergeCounts(a, b map[string]Count) map[string]Count {
	all := maps.Clone(a)
	maps.Copy(all, b)
	return all
}

// currentState describes all objects, one per line.
func (r *Run) currentState() []string {
	var out []string
	out = appendStates(out, sim.ReadAll[appsv1.StatefulSet](r.API, sim.Namespace))
	out = appendStates(out, sim.ReadAll[appsv1.Deployment](r.API, sim.Namespace))
	out = appendStates(out, sim.ReadAll[corev1.Service](r.API, sim.Namespace))
	out = appendStates(out, sim.ReadAll[corev1.ConfigMap](r.API, sim.Namespace))
	out = appendStates(out, sim.ReadAll[policyv1.PodDisruptionBudget](r.API, sim.Namespace))
	out = appendStates(out, sim.ReadAll[autoscalingv2.HorizontalPodAutoscaler](r.API, sim.Namespace))
	out = appendStates(out, sim.ReadAll[networkingv1.NetworkPolicy](r.API, sim.Namespace))
	out = appendStates(out, sim.ReadAll[corev1.PersistentVolumeClaim](r.API, sim.Namespace))
	for _, p := range sim.ReadAll[corev1.Pod](r.API, sim.Namespace) {
		name := p.Name
		if p.Labels[naming.LabelComponent] == string(naming.Proxy) {
			name = "of proxy"
		}
		out = append(out, fmt.Sprintf("pod %s image=%s ready=%v annotations=%v labels=%v", name,
			p.Spec.Containers[0].Image, kubeview.IsPodReady(p), comparableEntries(p.Annotations),
			comparableEntries(p.Labels)))
	}
	for _, v := range sim.ReadAll[corev1.PersistentVolume](r.API, "") {
		out = append(out, fmt.Sprintf("volume of %s %s %s labels=%v", v.Spec.ClaimRef.Name,
			v.Spec.PersistentVolumeReclaimPolicy, v.Status.Phase, comparableEntries(v.Labels)))
	}
	out = append(out, r.elasticellState()...)
	if c := r.Cluster(); c != nil {
		s := c.Status
		out = append(out, fmt.Sprintf("status %s bootstrapped=%v cluster=%s", s.Phase, s.Bootstrapped, s.ClusterID))
		for _, x := range s.Conditions {
			out = append(out, fmt.Sprintf("condition %s=%s %s", x.Type, x.Status, x.Reason))
		}
	}
	slices.Sort(out)
	return out
}

// elasticellState describes the members, stores and cells that PD knows.
func (r *Run) elasticellState() []string {
	if r.World.PD == nil {
		return nil
	}
	var out []string
	for _, m := range r.World.PD.MemberInfos() {
		out = append(out, fmt.Sprintf("member %s running=%v", m.PeerURL, m.Running))
	}
	for _, s := range r.World.PD.StoreInfos() {
		if s.State != pdapi.Tombstone {
			out = append(out, fmt.Sprintf("store at %s %s running=%v", s.Address, s.State, s.Running))
		}
	}
	for _, c := range r.World.PD.CellInfos() {
		out = append(out, fmt.Sprintf("a cell with %d replicas, %d of them pending", len(c.Peers), len(c.Pending)))
	}
	return out
}

// volatileKeys are labels and annotations whose values vary from run to run.
var volatileKeys = map[string]bool{
	naming.AnnotationZone: true, naming.AnnotationRack: true, naming.AnnotationEvicting: true,
	naming.AnnotationRetired:   true,
	naming.AnnotationReplacing: true, naming.LabelMemberID: true, naming.LabelStoreID: true,
}

// ignoredKeys are annotations that may outlive the operation that set them.
var ignoredKeys = map[string]bool{naming.AnnotationEvicting: true, naming.AnnotationInterrupted: true}

func comparableEntries(m map[string]string) []string {
	var out []string
	for _, k := range slices.Sorted(maps.Keys(m)) {
		switch {
		case ignoredKeys[k]:
		case volatileKeys[k]:
			out = append(out, k)
		default:
			out = append(out, k+"="+m[k])
		}
	}
	return out
}

// appendStates appends descriptions of objects, without their status and without fields that the API server assigns.
func appendStates[T any, P interface {
	*T
	metav1.Object
}](out []string, all []P) []string {
	for _, o := range all {
		u, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
		if err != nil {
			panic(err) // impossible for Kubernetes' own types
		}
		delete(u, "status")
		m := map[string]any{
			"name": o.GetName(), "labels": comparableEntries(o.GetLabels()),
			"annotations": comparableEntries(o.GetAnnotations()), "deleting": o.GetDeletionTimestamp() != nil,
		}
		for _, ref := range o.GetOwnerReferences() {
			m["owner"] = ref.Kind + " " + ref.Name
		}
		u["metadata"] = m
		if s, ok := u["spec"].(map[string]any); ok {
			delete(s, "volumeName")
		}
		text, err := json.Marshal(u)
		if err != nil {
			panic(err)
		}
		out = append(out, fmt.Sprintf("%T %s", *o, text))
	}
	return out
}

// countObjectWrites returns the number of writes to Kubernetes other than to the status.
func (o *Outcome) countObjectWrites() int {
	n := 0
	for _, w := range o.Writes {
		if w.To == toKubernetes && !w.isOfStatus() {
			n++
		}
	}
	return n
}

// Log describes all writes of the operators, one per line. It includes the phase and message of each status.
func (o *Outcome) Log() []string {
	var out []string
	for _, w := range o.Writes {
		line := fmt.Sprintf("write %d by operator %d in second %d: %s", w.N, w.Operator, w.Second, w)
		if c, ok := w.body.(*v1alpha1.CellCluster); ok {
			line += fmt.Sprintf(": %s %s", c.Status.Phase, c.Status.Message)
			for _, x := range c.Status.Conditions {
				line += fmt.Sprintf(" %s=%s/%s", x.Type, x.Status, x.Reason)
			}
		}
		out = append(out, line)
	}
	return out
}

// describeFailure describes the current state and the last writes of a failed run.
func (r *Run) describeFailure() []string {
	var out []string
	if c := r.Cluster(); c != nil {
		out = append(out, fmt.Sprintf("phase %s: %s", c.Status.Phase, c.Status.Message))
		if o := c.Status.Operation; o != nil {
			out = append(out, fmt.Sprintf("operation %s %s %s: %s", o.Type, o.Target, o.Step, o.Message))
		}
		for _, x := range c.Status.Conditions {
			out = append(out, fmt.Sprintf("%s=%s %s generation %d of %d: %s", x.Type, x.Status, x.Reason,
				x.ObservedGeneration, c.Generation, x.Message))
		}
	}
	for _, p := range sim.ReadAll[corev1.Pod](r.API, sim.Namespace) {
		why := ""
		for _, s := range p.Status.ContainerStatuses {
			if s.State.Waiting != nil {
				why = s.State.Waiting.Reason + ": " + s.State.Waiting.Message
			}
		}
		out = append(out, fmt.Sprintf("pod %s on %q ready=%v ending=%v %s", p.Name, p.Spec.NodeName,
			kubeview.IsPodReady(p), p.DeletionTimestamp != nil, why))
	}
	for _, c := range sim.ReadAll[corev1.PersistentVolumeClaim](r.API, sim.Namespace) {
		out = append(out,
			fmt.Sprintf("claim %s %v ending=%v", c.Name, comparableEntries(c.Annotations), c.DeletionTimestamp != nil))
	}
	if pd := r.World.PD; pd != nil {
		out = append(out, "PD's leader "+pd.Leader())
	}
	out = append(out, r.elasticellState()...)
	for _, w := range r.writes[max(0, len(r.writes)-30):] {
		out = append(out, fmt.Sprintf("write %d by operator %d in second %d: %s", w.N, w.Operator, w.Second, w))
	}
	return out
}
