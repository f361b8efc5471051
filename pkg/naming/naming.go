// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package naming defines all names, labels, annotations, addresses and ports. It contains no other logic.
package naming

import (
	"fmt"
	"strconv"
	"strings"
)

// Component is one of the three programs of a cluster.
type Component string

// The components.
const (
	PD    Component = "pd"
	Store Component = "store"
	Proxy Component = "proxy"
)

// Components returns all components, each after those that it depends on.
func Components() []Component { return []Component{PD, Store, Proxy} }

// FieldManager is the operator's name in server-side apply and in events.
const FieldManager = "cell-operator"

// Labels that Kubernetes recommends.
const (
	LabelName      = "app.kubernetes.io/name"
	LabelInstance  = "app.kubernetes.io/instance"
	LabelComponent = "app.kubernetes.io/component"
	LabelManagedBy = "app.kubernetes.io/managed-by"

	// AppName is the value of LabelName.
	AppName = "elasticell"
	// OperatorName is the value of LabelName on the operator's own pods.
	OperatorName = "cell-operator"
	// ManagedBy is the value of LabelManagedBy.
	ManagedBy = "cell-operator"
)

// The operator's own labels and annotations.
const (
	prefix = "cell.deepfabric.com/"

	// LabelMemberID is the ID of a PD member in hexadecimal.
	LabelMemberID = prefix + "member-id"
	// LabelStoreID is the ID of a store.
	LabelStoreID = prefix + "store-id"
	// LabelClusterID is the ID of PD's cluster.
	LabelClusterID = prefix + "cluster-id"

	// LabelWorkload is the name of a pod's StatefulSet or Deployment. PDBs select pods by this label alone: for each
	// change of a pod, kube-controller-manager parses the selectors of all PDBs in the namespace.
	LabelWorkload = prefix + "workload"

	// LabelEvictable is set on the store pods while one of them may be evicted from its node.
	LabelEvictable = prefix + "evictable"

	// AnnotationAppliedHash is the hash of what the operator last applied to an object.
	AnnotationAppliedHash = prefix + "applied-hash"
	// AnnotationRestartHash is the hash of those parts of a pod template whose changes require a restart.
	AnnotationRestartHash = prefix + "restart-hash"
	// AnnotationRestartedAt is what `kubectl rollout restart` sets on a pod template.
	AnnotationRestartedAt = "kubectl.kubernetes.io/restartedAt"
	// AnnotationHeartbeat is the interval at which the store in a pod reports to PD, as a Go duration.
	AnnotationHeartbeat = prefix + "heartbeat"
	// AnnotationZone is the zone of a store's pod.
	AnnotationZone = prefix + "zone"
	// AnnotationEvicting records when the leaders of a store began to move away, in RFC 3339, and for what
	// purpose.
	AnnotationEvicting = prefix + "evicting"
	// PurposeNodeDrain is the purpose in AnnotationEvicting if the node of the pod is cordoned.
	PurposeNodeDrain = "drain"
	// AnnotationInterrupted is "true" on the pod of a store whose leaders were moving away for an update when updates
	// were held back again.
	AnnotationInterrupted = prefix + "interrupted"
	// AnnotationRetired marks the volume claim of a removed member. Its value is the member's ID.
	AnnotationRetired = prefix + "retired"
	// AnnotationReplace on a volume claim requests the replacement of the member that uses the claim. Any
	// value except "" and "false" does so.
	AnnotationReplace = prefix + "replace"
	// AnnotationReplacing marks the volume claim of a member that is being replaced. Its value is the
	// member's ID.
	AnnotationReplacing = prefix + "replacing"
	// AnnotationAutoscaled marks a Deployment whose replicas an autoscaler sets.
	AnnotationAutoscaled = prefix + "autoscaled"
	// AnnotationSuspended marks a StatefulSet or Deployment that was scaled to zero to suspend its cluster. Its value
	// is the number of pods that start again when the cluster wakes up.
	AnnotationSuspended = prefix + "suspended"
	// AnnotationRack is the rack of a store's pod.
	AnnotationRack = prefix + "rack"
	// AnnotationSyncOptions controls what Argo CD does with an object. SyncOptionsKeep prevents it from
	// deleting a claim, which looks to Argo CD like a part of the application that contains the cluster.
	AnnotationSyncOptions = "argocd.argoproj.io/sync-options"
	SyncOptionsKeep       = "Prune=false,Delete=false"
	// AnnotationApproved on a CellCluster is when a user last approved its updates. They may begin at any time, until
	// the status records that the operator has nothing left to do.
	AnnotationApproved = prefix + "approved"
	// AnnotationAllowDeletion is "true" on a CellCluster that may be deleted although it holds data. A
	// ValidatingAdmissionPolicy in the operator's chart reads it.
	AnnotationAllowDeletion = prefix + "allow-deletion"
	// AnnotationTakeOver on a CellCluster names another cluster, as namespace/name, whose data the volumes
	// may hold.
	AnnotationTakeOver = prefix + "take-over"
)

// Ports of the components.
const (
	PDClientPort    = 2379
	PDPeerPort      = 2380
	PDRPCPort       = 20800
	StoreRaftPort   = 10800
	StoreClientPort = 10801
	ProxyRedisPort  = 6379
	ProxyNotifyPort = 9998
	// GatewayProbePort is the port on which the operator checks that keys can be read.
	GatewayProbePort = 6377
	// MetricsPort is the port of /metrics in the pods of proxies and stores.
	MetricsPort = 9121
	// LinkPort is the only port on which the pods of a cluster talk to each other.
	LinkPort = 10700
)

// Names of ports.
const (
	PortClient  = "client"
	PortRedis   = "redis"
	PortLink    = "link"
	PortProbe   = "probe"
	PortMetrics = "metrics"
)

// Paths and names inside a pod.
const (
	// InitContainerName is the name of the launcher's container, GatewayContainer that of the gateway's. The
	// main container is named after its component: pd, store or proxy.
	InitContainerName = "install-launcher"
	GatewayContainer  = "gateway"
	GatewayPath       = "/cell-gateway"
	// GatewayVolume lasts as long as the pod. There a gateway keeps what it must remember after a restart.
	GatewayVolume = "gateway"
	GatewayDir    = "/gateway"
	// SecretsDir is where Secrets are mounted, each in a directory with the Secret's name.
	SecretsDir     = "/secrets"
	LauncherVolume = "launcher"
	LauncherDir    = "/launcher"
	LauncherPath   = "/launcher/cell-launcher"
	StartVolume    = "start"
	StartDir       = "/etc/cell/start"
	PodInfoVolume  = "podinfo"
	PodInfoDir     = "/etc/cell/pod"
	ConfigVolume   = "config"
	ConfigDir      = "/etc/cell/config"
	DataVolume     = "data"
	StateDir       = "/var/lib/cell"
	DataDir        = "/var/lib/cell/data"
)

// Workload returns the name of a component's StatefulSet or Deployment.
func Workload(cluster string, c Component) string { return cluster + "-" + string(c) }

// PeerService returns the name of a component's headless Service.
func PeerService(cluster string, c Component) string { return Workload(cluster, c) + "-peer" }

// Service returns the name of a component's Service for clients.
func Service(cluster string, c Component) string { return Workload(cluster, c) }

// EvictableBudget returns the name of the disruption budget that allows the eviction of one store.
func EvictableBudget(cluster string) string { return Workload(cluster, Store) + "-evictable" }

// NetworkPolicy returns the name of the cluster's NetworkPolicy.
func NetworkPolicy(cluster string) string { return cluster + "-pods" }

// StartConfigMap returns the name of the ConfigMap with the membership with which PDs start.
func StartConfigMap(cluster string) string { return cluster + "-start" }

// Pod returns the name of the pod with an ordinal.
func Pod(cluster string, c Component, ordinal int32) string {
	return fmt.Sprintf("%s-%d", Workload(cluster, c), ordinal)
}

// Claim returns the name of the volume claim with an ordinal.
func Claim(cluster string, c Component, ordinal int32) string {
	return DataVolume + "-" + Pod(cluster, c, ordinal)
}

// MaxMembers bounds the PDs or the stores of a cluster. It is enough for a thousand stores and their spares.
const MaxMembers = 2048

// Ordinal returns the ordinal at the end of the name of a pod or claim. ok is false if there is none, or if
// it is not below MaxMembers.
func Ordinal(name string) (ordinal int32, ok bool) {
	i := strings.LastIndexByte(name, '-')
	if i < 0 {
		return 0, false
	}
	n, err := strconv.ParseUint(name[i+1:], 10, 32)
	if err != nil || n >= MaxMembers || strconv.FormatUint(n, 10) != name[i+1:] {
		return 0, false
	}
	return int32(n), true
}

// IsMember reports whether a pod belongs to a component, judging by the names of the pod and of its
// controller. controller is "" if the pod has none. Labels prove nothing, since anyone can set them.
func IsMember(cluster string, c Component, pod, controller string) bool {
	owner := Workload(cluster, c)
	switch c {
	case PD, Store: // a StatefulSet adopts pods with its names that have no controller
		ordinal, ok := Ordinal(pod)
		return ok && pod == Pod(cluster, c, ordinal) && (controller == "" || controller == owner)
	case Proxy: // a ReplicaSet is named after its Deployment, with a hash at the end
		hash, found := strings.CutPrefix(controller, owner+"-")
		return controller == owner || found && !strings.Contains(hash, "-")
	}
	return false
}

// PeerHost returns the DNS name that resolves to the addresses of a component's pods.
func PeerHost(namespace, cluster string, c Component) string {
	return fmt.Sprintf("%s.%s.svc", PeerService(cluster, c), namespace)
}

// ServiceHost returns the DNS name of a component's Service for clients.
func ServiceHost(namespace, cluster string, c Component) string {
	return fmt.Sprintf("%s.%s.svc", Service(cluster, c), namespace)
}

// SelectorLabels returns the labels that select the pods of a component. They never change.
func SelectorLabels(cluster string, c Component) map[string]string {
	return map[string]string{
		LabelName:      AppName,
		LabelInstance:  cluster,
		LabelComponent: string(c),
	}
}

// Labels returns the labels of all objects of a component. c is empty for objects of the whole cluster.
func Labels(cluster string, c Component) map[string]string {
	l := map[string]string{
		LabelName:      AppName,
		LabelInstance:  cluster,
		LabelManagedBy: ManagedBy,
	}
	if c != "" {
		l[LabelComponent] = string(c)
	}
	return l
}
