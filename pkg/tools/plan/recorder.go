// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"

	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// Recorder turns what an operator writes into steps. It sits between the operator and a simulated world.
type Recorder struct {
	world *sim.World
	begun time.Time
	mu    sync.Mutex
	steps []*Step
}

// NewRecorder returns a Recorder without steps.
func NewRecorder(w *sim.World) *Recorder { return &Recorder{world: w, begun: w.Now()} }

// Steps returns the steps so far.
func (r *Recorder) Steps() []*Step {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.steps {
		s.Message = s.describe()
	}
	return slices.Clone(r.steps)
}

// InterceptKubernetes carries out a request to Kubernetes and records it. It is for sim.Link.
func (r *Recorder) InterceptKubernetes(q sim.Request, do func() (runtime.Object, error)) (runtime.Object, error) {
	if !q.IsWrite() {
		return do()
	}
	steps := r.kubernetesSteps(q) // before the write changes what it is compared with
	answer, err := do()
	if err == nil {
		r.record(steps...)
	}
	return answer, err
}

// InterceptPD passes requests on to PD and records them. It is for sim.World.
func (r *Recorder) InterceptPD(next http.Handler) http.Handler {
	return http.HandlerFunc(func(out http.ResponseWriter, in *http.Request) {
		q, writes := sim.ParsePDRequest(in)
		if !writes {
			next.ServeHTTP(out, in)
			return
		}
		steps := r.pdSteps(q)
		next.ServeHTTP(out, in)
		r.record(steps...)
	})
}

// record adds steps, or merges them into the last one.
func (r *Recorder) record(steps ...*Step) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range steps {
		if n := len(r.steps); n > 0 {
			last := r.steps[n-1]
			repeated := last.Action == s.Action && slices.Equal(last.Members, s.Members) &&
				slices.Equal(last.Objects, s.Objects)
			if repeated || last.Action == s.Action && collective[s.Action] && last.detail == s.detail {
				last.Members, last.Objects = addNew(last.Members, s.Members), addNew(last.Objects, s.Objects)
				continue
			}
		}
		s.begun = r.world.Now()
		if r.world.PD != nil {
			s.replicas, s.leaders = r.world.PD.Moves()
		}
		r.steps = append(r.steps, s)
	}
}

func addNew(all, more []string) []string {
	for _, name := range more {
		if !slices.Contains(all, name) {
			all = append(all, name)
		}
	}
	return all
}

// patch is what steps need to know of the body of a patch. Pointers tell null from absent.
type patch struct {
	Metadata struct {
		Annotations, Labels map[string]*string
		OwnerReferences     *[]struct{ Kind, Name string }
	}
	Spec struct {
		Replicas *int32
		Template struct {
			Metadata struct{ Annotations map[string]string }
			Spec     struct{ Containers []struct{ Image string } }
		}
		Resources                     struct{ Requests map[string]string }
		PersistentVolumeReclaimPolicy string
	}
}

// kinds are the kinds of the objects that the operator owns as a whole.
var kinds = map[string]string{
	"services": "Service", "configmaps": "ConfigMap", "statefulsets": "StatefulSet", "deployments": "Deployment",
	"poddisruptionbudgets": "PodDisruptionBudget", "horizontalpodautoscalers": "HorizontalPodAutoscaler",
	"networkpolicies": "NetworkPolicy",
}

// kubernetesSteps returns the steps that a request to Kubernetes stands for. Bookkeeping is none.
func (r *Recorder) kubernetesSteps(q sim.Request) []*Step {
	var p patch
	if body, ok := q.Body.([]byte); ok && json.Unmarshal(body, &p) != nil {
		return nil
	}
	switch q.Verb + " " + q.Resource {
	case "patch pods":
		return r.podPatchSteps(q.Name, &p)
	case "delete pods":
		return []*Step{r.restartStep(q.Name)}
	case "patch persistentvolumeclaims", "patch persistentvolumes":
		return r.volumeSteps(q, &p)
	case "delete persistentvolumeclaims":
		return []*Step{{Action: DeleteVolumes, Members: []string{podOfClaim(q.Name)}}}
	case "patch statefulsets":
		return r.statefulSetSteps(q.Name, &p)
	case "patch deployments":
		return r.deploymentSteps(q.Name, &p)
	}
	kind := kinds[q.Resource]
	switch {
	case kind == "" || q.Name == naming.StartConfigMap(r.world.Cluster().Name):
		return nil
	case q.Verb == "delete" && kind != "StatefulSet": // a StatefulSet is recreated at once, and its pods stay
		return []*Step{{Action: DeleteObjects, Objects: []string{kind + " " + q.Name}}}
	}
	return []*Step{{Action: WriteObjects, Objects: []string{kind + " " + q.Name}}}
}

func (r *Recorder) podPatchSteps(pod string, p *patch) []*Step {
	switch {
	case p.Metadata.Annotations[naming.AnnotationEvicting] != nil:
		return []*Step{{Action: MoveLeaders, Members: []string{pod}}}
	case p.Metadata.Labels[naming.LabelEvictable] != nil:
		if n := r.nodeOf(pod); n != nil && n.Spec.Unschedulable { // the pods on other nodes get the label, too
			return []*Step{{Action: AllowEviction, Members: []string{pod}}}
		}
	}
	return nil
}

func (r *Recorder) nodeOf(pod string) *corev1.Node {
	if p := sim.Read[corev1.Pod](r.world.API, r.world.Cluster().Namespace, pod); p != nil {
		return sim.Read[corev1.Node](r.world.API, "", p.Spec.NodeName)
	}
	return nil
}

// restartStep returns the step of a deleted pod, which its StatefulSet creates again.
func (r *Recorder) restartStep(pod string) *Step {
	s := &Step{Action: RestartPod, Members: []string{pod}, spec: "the new spec"}
	ns := r.world.Cluster().Namespace
	p := sim.Read[corev1.Pod](r.world.API, ns, pod)
	if p == nil {
		return s
	}
	if p.Spec.NodeName != "" {
		s.detail = " on " + p.Spec.NodeName
	}
	c := sim.Read[corev1.PersistentVolumeClaim](r.world.API, ns, naming.DataVolume+"-"+pod)
	if c != nil && c.DeletionTimestamp != nil {
		s.Action = ReplacePod
	}
	set := sim.Read[appsv1.StatefulSet](r.world.API, ns, pod[:strings.LastIndexByte(pod, '-')])
	if set == nil {
		return s
	}
	if image := set.Spec.Template.Spec.Containers[0].Image; image != p.Spec.Containers[0].Image {
		s.spec = "image " + image
	} else if desired.IsUpToDate(p.Annotations, set.Spec.Template.Annotations) {
		s.spec = "the same spec"
	}
	return s
}

func podOfClaim(claim string) string { return strings.TrimPrefix(claim, naming.DataVolume+"-") }

// volumeSteps returns the step of a patched claim or volume. Labels and marks are bookkeeping, and so are the settings
// of new volumes.
func (r *Recorder) volumeSteps(q sim.Request, p *patch) []*Step {
	s := &Step{Action: KeepVolumes}
	if q.Resource == "persistentvolumes" {
		v := sim.Read[corev1.PersistentVolume](r.world.API, "", q.Name)
		if v == nil || v.Spec.ClaimRef == nil || p.Spec.PersistentVolumeReclaimPolicy == "" ||
			!v.CreationTimestamp.Time.Before(r.begun) {
			return nil
		}
		s.Members, s.detail = []string{podOfClaim(v.Spec.ClaimRef.Name)},
			"without its claim, a volume has the policy "+p.Spec.PersistentVolumeReclaimPolicy
		return []*Step{s}
	}
	c := sim.Read[corev1.PersistentVolumeClaim](r.world.API, r.world.Cluster().Namespace, q.Name)
	if c == nil || !c.CreationTimestamp.Time.Before(r.begun) {
		return nil
	}
	s.Members = []string{podOfClaim(q.Name)}
	switch owners := p.Metadata.OwnerReferences; {
	case p.Spec.Resources.Requests["storage"] != "":
		s.Action, s.detail = GrowVolumes, p.Spec.Resources.Requests["storage"]
	case owners != nil && len(*owners) > 0:
		s.detail = "the claims are deleted with the CellCluster"
	case owners != nil:
		s.detail = "the claims outlive the CellCluster"
	default:
		return nil
	}
	return []*Step{s}
}

func (r *Recorder) statefulSetSteps(name string, p *patch) []*Step {
	ns := r.world.Cluster().Namespace
	set := sim.Read[appsv1.StatefulSet](r.world.API, ns, name)
	have, want := int32(0), ptr.Deref(p.Spec.Replicas, 0)
	if set != nil {
		have, want = ptr.Deref(set.Spec.Replicas, 0), ptr.Deref(p.Spec.Replicas, ptr.Deref(set.Spec.Replicas, 0))
	}
	added, removed := &Step{Action: AddPods}, &Step{Action: RemovePods}
	if p.Metadata.Annotations[naming.AnnotationSuspended] != nil {
		removed.Action = StopPods
	}
	for i := have; i < want; i++ {
		pod := fmt.Sprintf("%s-%d", name, i)
		if sim.Read[corev1.Pod](r.world.API, ns, pod) == nil { // otherwise a recreated StatefulSet adopts it
			added.Members = append(added.Members, pod)
		}
	}
	for i := want; i < have; i++ {
		removed.Members = append(removed.Members, fmt.Sprintf("%s-%d", name, i))
	}
	switch {
	case len(added.Members) > 0:
		return []*Step{added}
	case len(removed.Members) > 0:
		return []*Step{removed}
	}
	return []*Step{{Action: WriteObjects, Objects: []string{"StatefulSet " + name}}}
}

func (r *Recorder) deploymentSteps(name string, p *patch) []*Step {
	d := sim.Read[appsv1.Deployment](r.world.API, r.world.Cluster().Namespace, name)
	if d == nil {
		return []*Step{{Action: ScaleProxies, detail: fmt.Sprintf("from 0 to %d", ptr.Deref(p.Spec.Replicas, 1))}}
	}
	var steps []*Step
	have, want := ptr.Deref(d.Spec.Replicas, 1), ptr.Deref(p.Spec.Replicas, ptr.Deref(d.Spec.Replicas, 1))
	if have != want {
		steps = append(steps, &Step{Action: ScaleProxies, detail: fmt.Sprintf("from %d to %d", have, want)})
	}
	next := &p.Spec.Template
	if len(next.Spec.Containers) > 0 &&
		desired.RestartHash(next.Metadata.Annotations) != desired.RestartHash(d.Spec.Template.Annotations) {
		s := &Step{Action: RestartProxies, spec: "the new spec"}
		if image := next.Spec.Containers[0].Image; image != d.Spec.Template.Spec.Containers[0].Image {
			s.spec = "image " + image
		}
		steps = append(steps, s)
	}
	if steps == nil && len(next.Spec.Containers) > 0 {
		return []*Step{{Action: WriteObjects, Objects: []string{"Deployment " + name}}}
	}
	return steps
}

// pdSteps returns the steps that a request to PD stands for. Transfers of leaders belong to the step that began them.
func (r *Recorder) pdSteps(q sim.Request) []*Step {
	s := &Step{}
	switch q.Verb {
	case sim.DownStore, sim.TombstoneStore:
		if s.Action = DrainStore; q.Verb == sim.TombstoneStore {
			s.Action = RemoveStore
		}
		for _, store := range r.world.PD.StoreInfos() {
			if strconv.FormatUint(store.ID, 10) == q.Name {
				s.Members = []string{naming.PodAtAddress(r.world.Cluster().Name, naming.Store, store.Address)}
			}
		}
	case sim.AddMember:
		url, _ := q.Body.(string)
		s.Action, s.Members = AddMember, []string{naming.PodAtAddress(r.world.Cluster().Name, naming.PD, url)}
	case sim.RemoveMember:
		s.Action = RemoveMember
		for _, m := range r.world.PD.MemberInfos() {
			if strconv.FormatUint(m.ID, 16) == q.Name {
				s.Members = []string{naming.PodAtAddress(r.world.Cluster().Name, naming.PD, m.PeerURL)}
			}
		}
	default:
		return nil
	}
	return []*Step{s}
}
