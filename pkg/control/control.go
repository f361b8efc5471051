// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package control

import (
	"context"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/record"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// Object is a pointer to a Kubernetes object.
type Object interface {
	comparable
	metav1.Object
	runtime.Object
	Marshal() ([]byte, error) // to protobuf
}

// Applier writes objects that the operator owns as a whole.
type Applier[T Object] interface {
	// Apply makes the object in Kubernetes match want by server-side apply. It writes only if want has
	// changed since the last apply or the object has drifted. live is the cached object, or nil if the cache
	// has none. changed reports whether Apply wrote. If the object has another owner, Apply leaves it alone
	// and returns a *ConflictError.
	Apply(ctx context.Context, want, live T) (changed bool, err error)
	// Delete deletes exactly the object that was seen: its UID and resourceVersion are preconditions. A
	// missing object is not an error.
	Delete(ctx context.Context, seen T) error
}

// Patcher writes the metadata of objects that the operator does not own, and deletes them.
type Patcher[T Object] interface {
	// PatchMetadata merges labels, annotations and owner references into an object. It fails with a conflict
	// if the object no longer has the UID that was seen or, if m asks for that, the resourceVersion.
	PatchMetadata(ctx context.Context, seen T, m Metadata) error
	// Delete works as in Applier.
	Delete(ctx context.Context, seen T) error
}

// Metadata is what PatchMetadata writes. Nil fields are left alone; a nil value in a map removes the key.
type Metadata struct {
	Labels          map[string]*string
	Annotations     map[string]*string
	OwnerReferences []metav1.OwnerReference
	// IfUnchanged applies the patch only to the version that was seen. Set it for marks that lead to
	// something destructive.
	IfUnchanged bool
}

// CellClusterControl writes the status of CellClusters.
type CellClusterControl interface {
	// UpdateStatus writes the whole status of c. It fails with a conflict if c is not the latest version.
	UpdateStatus(ctx context.Context, c *v1alpha1.CellCluster) error
}

// DeploymentControl writes Deployments.
type DeploymentControl interface {
	Applier[*appsv1.Deployment]
	// KeepReplicas hands the replica count over to an autoscaler: it survives when the operator stops applying one.
	KeepReplicas(ctx context.Context, seen *appsv1.Deployment, replicas int32) error
}

// PodControl writes the metadata of pods, and deletes pods.
type PodControl = Patcher[*corev1.Pod]

// ServiceControl writes Services.
type ServiceControl = Applier[*corev1.Service]

// PVCControl writes volume claims, which StatefulSets create and the operator keeps.
type PVCControl interface {
	Patcher[*corev1.PersistentVolumeClaim]
	// Resize requests a larger volume for exactly the claim that was seen, by UID.
	Resize(ctx context.Context, seen *corev1.PersistentVolumeClaim, size resource.Quantity) error
}

// StatefulSetControl writes StatefulSets.
type StatefulSetControl interface {
	Applier[*appsv1.StatefulSet]
	// DeleteKeepingPods deletes exactly the StatefulSet that was seen and leaves its pods running.
	DeleteKeepingPods(ctx context.Context, seen *appsv1.StatefulSet) error
}

// PVControl writes the metadata and reclaim policies of volumes.
type PVControl interface {
	// PatchMetadata works as in Patcher.
	PatchMetadata(ctx context.Context, seen *corev1.PersistentVolume, m Metadata) error
	// SetReclaimPolicy sets what happens to a volume when its claim is deleted. It fails if the volume no
	// longer has the UID that was seen.
	SetReclaimPolicy(
		ctx context.Context, seen *corev1.PersistentVolume, policy corev1.PersistentVolumeReclaimPolicy,
	) error
}

// Controls holds all writers. Managers write through them only.
type Controls struct {
	ServiceControl       ServiceControl
	ConfigMapControl     Applier[*corev1.ConfigMap]
	StatefulSetControl   StatefulSetControl
	DeploymentControl    DeploymentControl
	PDBControl           Applier[*policyv1.PodDisruptionBudget]
	HPAControl           Applier[*autoscalingv2.HorizontalPodAutoscaler]
	NetworkPolicyControl Applier[*networkingv1.NetworkPolicy]
	PodControl           PodControl
	PVCControl           PVCControl
	PVControl            PVControl
	CellClusterControl   CellClusterControl
	Recorder             record.EventRecorder
	// Live reads an object directly before it is destroyed.
	Live Live
}

// New returns controls that write to a real API server. They record each write in consistency, so that a sync
// can wait until the caches show it.
func New(
	kube kubernetes.Interface, cells versioned.Interface, events record.EventRecorder, consistency *ConsistencyTracker,
) *Controls {
	configMaps := newWriter(consistency, kind("v1", "ConfigMap"),
		func(ns string) client[*corev1.ConfigMap] { return kube.CoreV1().ConfigMaps(ns) })
	configMaps.checkVersion = true
	return &Controls{
		ServiceControl: newWriter(consistency, kind("v1", "Service"),
			func(ns string) client[*corev1.Service] { return kube.CoreV1().Services(ns) }),
		ConfigMapControl:   configMaps,
		StatefulSetControl: &statefulSetWriter{newStatefulSetWriter(kube, consistency)},
		DeploymentControl: &deploymentWriter{newWriter(consistency, kind("apps/v1", "Deployment"),
			func(ns string) client[*appsv1.Deployment] { return kube.AppsV1().Deployments(ns) })},
		PDBControl: newBudgetWriter(kube, consistency),
		HPAControl: newWriter(consistency, kind("autoscaling/v2", "HorizontalPodAutoscaler"),
			func(ns string) client[*autoscalingv2.HorizontalPodAutoscaler] {
				return kube.AutoscalingV2().HorizontalPodAutoscalers(ns)
			}),
		NetworkPolicyControl: newWriter(consistency, kind("networking.k8s.io/v1", "NetworkPolicy"),
			func(ns string) client[*networkingv1.NetworkPolicy] { return kube.NetworkingV1().NetworkPolicies(ns) }),
		PodControl: newWriter(consistency, kind("v1", "Pod"),
			func(ns string) client[*corev1.Pod] { return kube.CoreV1().Pods(ns) }),
		PVCControl: &claimWriter{newWriter(consistency, kind("v1", "PersistentVolumeClaim"),
			func(ns string) client[*corev1.PersistentVolumeClaim] { return kube.CoreV1().PersistentVolumeClaims(ns) })},
		PVControl: &volumeWriter{newWriter(consistency, kind("v1", "PersistentVolume"),
			func(string) client[*corev1.PersistentVolume] { return kube.CoreV1().PersistentVolumes() })},
		CellClusterControl: &statusWriter{cells: cells, consistency: consistency},
		Recorder:           events,
		Live:               liveReader{kube},
	}
}

func kind(apiVersion, name string) metav1.TypeMeta {
	return metav1.TypeMeta{APIVersion: apiVersion, Kind: name}
}

// client is the part of the generated clients that a writer needs.
type client[T Object] interface {
	Get(ctx context.Context, name string, opts metav1.GetOptions) (T, error)
	Patch(
		ctx context.Context, name string, pt types.PatchType, data []byte, opts metav1.PatchOptions,
		subresources ...string,
	) (T, error)
	Delete(ctx context.Context, name string, opts metav1.DeleteOptions) error
}

// newStatefulSetWriter also resets an update strategy that somebody else has set. Kubernetes adds a partition
// to that strategy, which is invalid together with OnDelete.
func newStatefulSetWriter(kube kubernetes.Interface, consistency *ConsistencyTracker) *writer[*appsv1.StatefulSet] {
	w := newWriter(consistency, kind("apps/v1", "StatefulSet"), func(ns string) client[*appsv1.StatefulSet] {
		return kube.AppsV1().StatefulSets(ns)
	})
	w.checkVersion = true
	w.keep = func(want, live *appsv1.StatefulSet) *appsv1.StatefulSet {
		kept := want.DeepCopy()
		kept.Spec.Replicas = live.Spec.Replicas
		if before := live.Annotations[naming.AnnotationSuspended]; before != "" {
			metav1.SetMetaDataAnnotation(&kept.ObjectMeta, naming.AnnotationSuspended, before)
		}
		return kept
	}
	w.specReset = map[string]any{
		"updateStrategy": map[string]any{"type": appsv1.OnDeleteStatefulSetStrategyType, "rollingUpdate": nil},
	}
	return w
}

// newBudgetWriter also resets minAvailable and maxUnavailable, since a budget may have only one of them.
func newBudgetWriter(
	kube kubernetes.Interface, consistency *ConsistencyTracker,
) *writer[*policyv1.PodDisruptionBudget] {
	w := newWriter(consistency, kind("policy/v1", "PodDisruptionBudget"),
		func(ns string) client[*policyv1.PodDisruptionBudget] {
			return kube.PolicyV1().PodDisruptionBudgets(ns)
		})
	w.specReset = map[string]any{"minAvailable": nil, "maxUnavailable": nil}
	return w
}
