// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package simnodes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	corelisters "k8s.io/client-go/listers/core/v1"
	storagelisters "k8s.io/client-go/listers/storage/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/util/workqueue"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

const (
	workers = 16
	// defaultHeartbeatInterval is shorter than the 5 s that the operator expects by default.
	defaultHeartbeatInterval = 3 * time.Second
)

// Nodes simulates the surroundings of all cell clusters of one control plane.
type Nodes struct {
	// ReportError receives errors of the simulation itself, which no test should cause.
	ReportError func(error)
	// HeartbeatInterval is how often stores report to PD. It must be shorter than the operator expects.
	HeartbeatInterval time.Duration
	// ProvisionVolumes creates a volume for each claim. Otherwise claims are only marked as bound.
	ProvisionVolumes bool
	// ConfigurePD may change the configuration of the PD of a new cluster. It may be nil.
	ConfigurePD func(*pdsim.Config)

	kube       kubernetes.Interface
	pods       corelisters.PodLister
	claims     corelisters.PersistentVolumeClaimLister
	startPlans corelisters.ConfigMapLister
	classes    storagelisters.StorageClassLister
	synced     []cache.InformerSynced
	queue      workqueue.TypedRateLimitingInterface[types.NamespacedName]
	factories  []informers.SharedInformerFactory
	nodes      int

	mu        sync.Mutex
	addresses int
	endpoints map[string]endpoint // by IP of the pod
	running   map[types.NamespacedName]process
	clusters  map[types.NamespacedName]*cluster
}

// New creates nodes named node-1, node-2 and so on, each in its own zone. Errors of
// the simulation go to reportError.
func New(ctx context.Context, config *rest.Config, nodes int, reportError func(error)) (*Nodes, error) {
	config = rest.CopyConfig(config)
	config.ContentType, config.UserAgent = runtime.ContentTypeProtobuf, "simnodes"
	kube, err := kubernetes.NewForConfig(config)
	if err != nil {
		return nil, fmt.Errorf("make client of Kubernetes: %w", err)
	}
	n := &Nodes{
		ReportError: reportError, HeartbeatInterval: defaultHeartbeatInterval, kube: kube, nodes: nodes,
		queue: workqueue.NewTypedRateLimitingQueue(
			workqueue.NewTypedItemExponentialFailureRateLimiter[types.NamespacedName](20*time.Millisecond,
				time.Second)),
		endpoints: map[string]endpoint{}, running: map[types.NamespacedName]process{},
		clusters: map[types.NamespacedName]*cluster{},
	}
	for i := 1; i <= nodes; i++ {
		if err := n.addNode(ctx, i); err != nil {
			return nil, err
		}
	}
	return n, n.watchObjects()
}

func (n *Nodes) watchObjects() error {
	managed := informers.NewSharedInformerFactoryWithOptions(n.kube, 0, informers.WithTransform(stripManagedFields),
		informers.WithTweakListOptions(func(o *metav1.ListOptions) {
			o.LabelSelector = naming.LabelManagedBy + "=" + naming.ManagedBy
		}))
	// Pods run and claims are mounted even if they have lost their labels.
	all := informers.NewSharedInformerFactoryWithOptions(n.kube, 0, informers.WithTransform(stripManagedFields))
	n.factories = []informers.SharedInformerFactory{managed, all}
	n.pods = all.Core().V1().Pods().Lister()
	n.claims = all.Core().V1().PersistentVolumeClaims().Lister()
	n.startPlans = managed.Core().V1().ConfigMaps().Lister()
	n.classes = all.Storage().V1().StorageClasses().Lister()
	pods, err := all.Core().V1().Pods().Informer().AddEventHandler(cache.ResourceEventHandlerFuncs{
		AddFunc:    n.enqueue,
		UpdateFunc: func(_, o any) { n.enqueue(o) },
		DeleteFunc: n.enqueue,
	})
	if err != nil {
		return fmt.Errorf("watch pods: %w", err)
	}
	claims, err := all.Core().V1().PersistentVolumeClaims().Informer().AddEventHandler(cache.ResourceEventHandlerFuncs{
		UpdateFunc: func(_, o any) {
			claim := o.(*corev1.PersistentVolumeClaim)
			n.queue.Add(types.NamespacedName{
				Namespace: claim.Namespace, Name: strings.TrimPrefix(claim.Name, naming.DataVolume+"-"),
			})
		},
	})
	if err != nil {
		return fmt.Errorf("watch claims: %w", err)
	}
	n.synced = append(n.synced, pods.HasSynced, claims.HasSynced,
		managed.Core().V1().ConfigMaps().Informer().HasSynced,
		all.Storage().V1().StorageClasses().Informer().HasSynced)
	return nil
}

func stripManagedFields(o any) (any, error) {
	if m, err := meta.Accessor(o); err == nil {
		m.SetManagedFields(nil)
	}
	return o, nil
}

func (n *Nodes) enqueue(o any) {
	if key, err := cache.DeletionHandlingObjectToName(o); err == nil {
		n.queue.Add(types.NamespacedName{Namespace: key.Namespace, Name: key.Name})
	}
}

// Run runs the simulation until ctx ends.
func (n *Nodes) Run(ctx context.Context) error {
	for _, f := range n.factories {
		f.Start(ctx.Done())
	}
	if !cache.WaitForCacheSync(ctx.Done(), n.synced...) {
		return errors.New("simnodes: caches were not filled before the stop")
	}
	var running sync.WaitGroup
	for range workers {
		running.Go(func() {
			for n.processNextPod(ctx) {
			}
		})
	}
	running.Go(func() { n.runHeartbeats(ctx) })
	<-ctx.Done()
	n.queue.ShutDown()
	running.Wait()
	for _, f := range n.factories {
		f.Shutdown()
	}
	return nil
}

func (n *Nodes) processNextPod(ctx context.Context) bool {
	key, down := n.queue.Get()
	if down {
		return false
	}
	defer n.queue.Done(key)
	requeueAfter, err := n.advancePod(ctx, key)
	switch {
	case err != nil:
		if ctx.Err() == nil && n.queue.NumRequeues(key) > 5 {
			n.ReportError(fmt.Errorf("simulate pod %s: %w", key, err))
		}
		n.queue.AddRateLimited(key)
	case requeueAfter > 0:
		n.queue.AddAfter(key, requeueAfter)
	default:
		n.queue.Forget(key)
	}
	return true
}

// runHeartbeats sends the heartbeats of all stores at regular intervals.
func (n *Nodes) runHeartbeats(ctx context.Context) {
	ticker := time.NewTicker(n.HeartbeatInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			for _, c := range n.allClusters() {
				c.sendHeartbeats()
			}
		}
	}
}

func (n *Nodes) addNode(ctx context.Context, i int) error {
	node := &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: nodeName(i), Labels: map[string]string{
			corev1.LabelHostname: nodeName(i), corev1.LabelTopologyZone: fmt.Sprintf("zone-%d", i),
		}},
		Status: corev1.NodeStatus{
			Conditions: []corev1.NodeCondition{{
				Type: corev1.NodeReady, Status: corev1.ConditionTrue, Reason: "KubeletReady",
			}},
		},
	}
	if _, err := n.kube.CoreV1().Nodes().Create(ctx, node, metav1.CreateOptions{}); err != nil {
		return fmt.Errorf("create node: %w", err)
	}
	return nil
}

func nodeName(i int) string { return fmt.Sprintf("node-%d", i) }

// CountReadyPods returns how many pods Kubernetes shows as ready.
func (n *Nodes) CountReadyPods() int {
	pods, _ := n.pods.List(labels.Everything()) // listers of a cache do not fail
	return len(slices.DeleteFunc(pods, func(p *corev1.Pod) bool { return !observed.IsPodReady(p) }))
}
