// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package capture

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/kubernetes"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned"
	"github.com/deepfabric/elasticell-operator/pkg/controller/cellcluster"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// Clients are what a capture is read with. Kube and Cells are required.
type Clients struct {
	Kube  kubernetes.Interface
	Cells versioned.Interface
	// PD returns a factory of clients that reach the given PD pods at their own addresses. If it is nil, PD is not
	// asked.
	PD func(pods []corev1.Pod) pdapi.Factory
	// Now defaults to time.Now.
	Now func() time.Time
}

func (c *Clients) now() time.Time {
	if c.Now == nil {
		return time.Now()
	}
	return c.Now()
}

// ErrNoCRD means that Kubernetes does not know CellClusters.
var ErrNoCRD = errors.New("this Kubernetes has no CellClusters: install the operator first")

// pdTimeout limits how long PD is asked.
const pdTimeout = 10 * time.Second

// Names in Unread. All others are resources in a namespace.
const (
	// PD stands for PD's answers.
	PD = "PD"
	// OperatorDeployment stands for the Deployment of the operator.
	OperatorDeployment = "the operator's Deployment"

	nodes          = "nodes"
	volumes        = "persistentvolumes"
	storageClasses = "storageclasses"
)

var clusterResources = []string{nodes, volumes, storageClasses}

// Read reads everything about a cluster. It fails only if the CellCluster itself cannot be read. Capture.Unread lists
// what else could not be read.
func Read(ctx context.Context, clients Clients, namespace, name string) (*Capture, error) {
	c := &Capture{}
	r := &reader{ctx: ctx, capture: c}
	var clusterErr error
	r.running.Go(func() {
		c.Cluster, clusterErr = clients.Cells.DeepfabricV1alpha1().CellClusters(namespace).Get(ctx,
			name, metav1.GetOptions{})
	})
	r.readObjects(clients.Kube, namespace, name)
	r.running.Wait()
	if clusterErr != nil {
		return nil, ExplainError(clusterErr, "get", "cellclusters", namespace)
	}
	c.Cluster.APIVersion, c.Cluster.Kind = v1alpha1.SchemeGroupVersion.String(), v1alpha1.Kind
	c.DropUnrelated()
	c.At = clients.now()
	if clients.PD != nil {
		if err := c.AskPD(ctx, clients.PD); err != nil {
			return nil, err
		}
	}
	c.Cluster.ManagedFields = nil
	slices.SortFunc(c.Unread, func(a, b Unread) int { return strings.Compare(a.What, b.What) })
	return c, nil
}

// ExplainError turns an error of the API server into a sentence that says what to do. verb and resource say what was
// tried, as in the rules of a Role. namespace is "" for resources outside of namespaces.
func ExplainError(err error, verb, resource, namespace string) error {
	switch {
	case apierrors.IsNotFound(err) && apierrors.HasStatusCause(err, metav1.CauseTypeUnexpectedServerResponse):
		return ErrNoCRD
	case apierrors.IsForbidden(err) && namespace != "":
		return fmt.Errorf("you may not %s %s in namespace %s; ask for a Role that allows it: %w", verb,
			resource, namespace, err)
	case apierrors.IsForbidden(err):
		return fmt.Errorf("you may not %s %s; ask for a ClusterRole that allows it: %w", verb, resource, err)
	}
	return fmt.Errorf("%s %s: %w", verb, resource, err)
}

// reader reads several lists at once.
type reader struct {
	ctx     context.Context
	capture *Capture
	running sync.WaitGroup
	mu      sync.Mutex // of capture.Unread
}

func (r *reader) addUnread(what string, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.capture.Unread = append(r.capture.Unread, Unread{what, err.Error()})
}

func (r *reader) readObjects(kube kubernetes.Interface, ns, name string) {
	c, own := r.capture, labels.Set{naming.LabelInstance: name, naming.LabelManagedBy: naming.ManagedBy}
	core, apps := kube.CoreV1(), kube.AppsV1()
	list(r, "statefulsets", ns, own, apps.StatefulSets(ns).List, func(l *appsv1.StatefulSetList) {
		c.StatefulSets = l.Items
	})
	list(r, "deployments", ns, own, apps.Deployments(ns).List, func(l *appsv1.DeploymentList) {
		c.Deployments = l.Items
	})
	list(r, "horizontalpodautoscalers", ns, own, kube.AutoscalingV2().HorizontalPodAutoscalers(ns).List,
		func(l *autoscalingv2.HorizontalPodAutoscalerList) { c.Autoscalers = l.Items })
	list(r, "networkpolicies", ns, own, kube.NetworkingV1().NetworkPolicies(ns).List,
		func(l *networkingv1.NetworkPolicyList) { c.NetworkPolicies = l.Items })
	list(r, "services", ns, own, core.Services(ns).List, func(l *corev1.ServiceList) { c.Services = l.Items })
	list(r, "configmaps", ns, own, core.ConfigMaps(ns).List, func(l *corev1.ConfigMapList) { c.ConfigMaps = l.Items })
	list(r, "pods", ns, own, core.Pods(ns).List, func(l *corev1.PodList) { c.Pods = l.Items })
	list(r, "persistentvolumeclaims", ns, own, core.PersistentVolumeClaims(ns).List,
		func(l *corev1.PersistentVolumeClaimList) { c.Claims = l.Items })
	list(r, "poddisruptionbudgets", ns, nil, kube.PolicyV1().PodDisruptionBudgets(ns).List,
		func(l *policyv1.PodDisruptionBudgetList) { c.Budgets = l.Items })
	list(r, "events", ns, nil, core.Events(ns).List, func(l *corev1.EventList) { c.Events = l.Items })
	list(r, nodes, "", nil, core.Nodes().List, func(l *corev1.NodeList) { c.Nodes = l.Items })
	list(r, volumes, "", nil, core.PersistentVolumes().List, func(l *corev1.PersistentVolumeList) {
		c.Volumes = l.Items
	})
	list(r, storageClasses, "", nil, kube.StorageV1().StorageClasses().List,
		func(l *storagev1.StorageClassList) { c.StorageClasses = l.Items })
	r.running.Go(func() {
		operator, err := FindOperator(r.ctx, kube, ns)
		if err != nil {
			r.addUnread(OperatorDeployment, err)
		}
		c.Operator = operator
	})
}

// list reads the objects of a resource in the background and passes them to keep.
func list[L any](
	r *reader, resource, namespace string, selector labels.Set,
	read func(context.Context, metav1.ListOptions) (L, error), keep func(L),
) {
	r.running.Go(func() {
		found, err := read(r.ctx, metav1.ListOptions{LabelSelector: selector.String()})
		if err != nil {
			r.addUnread(resource, ExplainError(err, "list", resource, namespace))
			return
		}
		keep(found)
	})
}

// DropUnrelated drops events about other things, volumes of other claims, and the managed fields of all objects but the
// cluster. It sorts the events by time.
func (c *Capture) DropUnrelated() {
	related := map[string]bool{c.Cluster.Name: true}
	claims := map[string]bool{}
	for i := range c.Claims {
		claims[c.Claims[i].Name] = true
	}
	for _, o := range c.Objects() {
		// Budgets may belong to other clusters, whose StatefulSets have the same names.
		if m, err := meta.Accessor(o); err == nil && m.GetLabels()[naming.LabelInstance] == c.Cluster.Name {
			related[m.GetName()] = true
		}
	}
	c.Events = slices.DeleteFunc(c.Events, func(e corev1.Event) bool {
		return !related[e.InvolvedObject.Name] && !isNameOfPod(c.Cluster.Name, e.InvolvedObject.Name)
	})
	slices.SortStableFunc(c.Events, func(a, b corev1.Event) int { return EventTime(&a).Compare(EventTime(&b)) })
	c.Volumes = slices.DeleteFunc(c.Volumes, func(v corev1.PersistentVolume) bool {
		ref := v.Spec.ClaimRef
		return ref != nil && (ref.Namespace != c.Cluster.Namespace || !claims[ref.Name])
	})
	for _, o := range c.Objects() {
		if m, err := meta.Accessor(o); err == nil {
			m.SetManagedFields(nil)
		}
	}
}

// isNameOfPod reports whether a cluster has, or once had, a pod with a name.
func isNameOfPod(cluster, name string) bool {
	controller := name[:max(strings.LastIndexByte(name, '-'), 0)]
	return slices.ContainsFunc(naming.Components(), func(c naming.Component) bool {
		return naming.IsMember(cluster, c, name, controller)
	})
}

// EventTime returns when an event last occurred. Each client of the API sets other fields.
func EventTime(e *corev1.Event) time.Time {
	if e.Series != nil {
		return e.Series.LastObservedTime.Time
	}
	return cmp.Or(e.LastTimestamp.Time, e.EventTime.Time, e.CreationTimestamp.Time)
}

// AskPD asks PD as the operator does, and sets c.PD. An answer that is there already counts as the last one. Without
// one, the status of the cluster does, if the cluster has its managed fields. The only error is that of Observe.
func (c *Capture) AskPD(ctx context.Context, connect func(pods []corev1.Pod) pdapi.Factory) error {
	v, err := c.Observe()
	if err != nil {
		return err
	}
	if v.IsSuspended() {
		return nil // there is nobody to ask
	}
	var pods []corev1.Pod
	for _, p := range v.PD.Pods() {
		pods = append(pods, *p)
	}
	client := cellcluster.NewPDClient(leaderFirst(connect(pods), v), v)
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, pdTimeout)
	defer cancel()
	last := c.PD
	if last == nil {
		last = LastAnswer(v, statusWrittenAt(c.Cluster))
	}
	c.PD = pdstate.Fetch(ctx, client, last, v.HeartbeatLimit(), c.At)
	if c.PD.Err != nil {
		v.SetPDState(c.PD)
		c.Unread = append(c.Unread, Unread{PD, explainPDError(v)})
	}
	return nil
}

// explainPDError says why PD could not be asked.
func explainPDError(c *observed.Cluster) string {
	cause := c.PDState.Err
	if all := (*pdapi.AttemptsError)(nil); errors.As(cause, &all) {
		cause = errors.Join(all.Attempts...)
	}
	if refused := (*apierrors.StatusError)(nil); errors.As(cause, &refused) {
		return ExplainError(refused, "create", "pods/portforward", c.Object.Namespace).Error()
	}
	return cmp.Or(c.CheckPD(), c.PDState.Err).Error()
}

// leaderFirst lets clients begin with the PD that led when the status was written. That saves a connection to each
// other PD.
func leaderFirst(factory pdapi.Factory, c *observed.Cluster) pdapi.Factory {
	leader := c.PD.Named(c.Object.Status.PD.Leader).Pod
	return func(endpoints []string) pdapi.Client {
		if leader != nil {
			if i := slices.Index(endpoints, observed.PDEndpoint(leader)); i > 0 {
				endpoints[0], endpoints[i] = endpoints[i], endpoints[0]
			}
		}
		return factory(endpoints)
	}
}
