// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// CellClusterStatus is the last observed state of the cluster. Leader counts, heartbeats and disk usage
// change constantly and are not part of it; PD reports them.
type CellClusterStatus struct {
	// ObservedGeneration is the latest generation of the spec whose objects have all been written. The
	// conditions report on slower changes, such as restarts. While the cluster is Stalled, it is the generation
	// that cannot be carried out. It is -1 until the operator has seen the cluster.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`

	// Phase summarizes the state of the cluster in one word.
	// +optional
	Phase Phase `json:"phase,omitempty"`

	// Message says in one line what is wrong or, if nothing is, what the operator is waiting for. Otherwise it is
	// empty, unless the cluster runs the stand-in.
	// +optional
	Message string `json:"message,omitempty"`

	// Conditions are Ready, Available, Progressing, Degraded, Stalled, Spread and Paused.
	// +optional
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// ClusterID is PD's cluster ID in hexadecimal. It never changes once it is known. A different ID means
	// that PD has lost its data.
	// +optional
	ClusterID string `json:"clusterID,omitempty"`

	// Bootstrapped becomes true when the first store has created the first cells, and stays true. From then
	// on, no PD may form a new cluster.
	// +optional
	Bootstrapped bool `json:"bootstrapped,omitempty"`

	// StandIn is true if the cluster runs the stand-in from the operator's tests, and not Elasticell. The stand-in's
	// PD says so itself, whatever its image is called.
	// +optional
	StandIn bool `json:"standIn,omitempty"`

	// Operation is what the operator is currently doing to the members.
	// +optional
	Operation *Operation `json:"operation,omitempty"`

	// PendingUpdates are the updates that wait for a window or an approval by spec.updatePolicy.
	// +optional
	PendingUpdates *PendingUpdates `json:"pendingUpdates,omitempty"`

	// FinishedApproval is the last approval of updates that has ended, since the operator had nothing left to do. It is
	// the value of the annotation cell.deepfabric.com/approved.
	// +optional
	FinishedApproval string `json:"finishedApproval,omitempty"`

	// PD is the state of the PDs.
	// +optional
	PD PDStatus `json:"pd,omitempty"`

	// Store is the state of the stores.
	// +optional
	Store StoreStatus `json:"store,omitempty"`

	// Proxy is the state of the proxies.
	// +optional
	Proxy ProxyStatus `json:"proxy,omitempty"`
}

// Phase summarizes the state of a cluster or a component in one word.
type Phase string

const (
	// PhaseCreating: the cluster or component is not complete yet.
	PhaseCreating Phase = "Creating"
	// PhaseNormal: everything matches the spec.
	PhaseNormal Phase = "Normal"
	// PhaseUpgrade: pods are being replaced to apply a new pod template.
	PhaseUpgrade Phase = "Upgrade"
	// PhaseScale: members are being added or removed.
	PhaseScale Phase = "Scale"
	// PhaseWaiting: updates wait for a window or an approval by spec.updatePolicy.
	PhaseWaiting Phase = "Waiting"
	// PhaseRepair: members are being repaired or replaced.
	PhaseRepair Phase = "Repair"
	// PhaseDegraded: something is broken; status.message says what.
	PhaseDegraded Phase = "Degraded"
	// PhasePaused: spec.paused is true, and the operator changes nothing.
	PhasePaused Phase = "Paused"
	// PhaseSuspended: spec.suspend is true, and the pods have stopped or are stopping.
	PhaseSuspended Phase = "Suspended"
	// PhaseWaking: a suspended cluster is starting again.
	PhaseWaking Phase = "Waking"
	// PhaseDeleting: the cluster is being deleted.
	PhaseDeleting Phase = "Deleting"
)

// Operation is a planned change or a repair that takes several steps.
type Operation struct {
	// Type is the kind of operation, one of the condition reasons, such as Scaling.
	Type string `json:"type"`

	// Target is the pod or component that the operation changes.
	// +optional
	Target string `json:"target,omitempty"`

	// Step is the current step.
	// +optional
	Step string `json:"step,omitempty"`

	// Message says what the step is waiting for.
	// +optional
	Message string `json:"message,omitempty"`

	// Since is when the operation reached this step.
	// +optional
	Since *metav1.Time `json:"since,omitempty"`
}

// ComponentStatus holds the fields that the statuses of PD, store and proxy share.
type ComponentStatus struct {
	// Phase summarizes the state of the component in one word.
	// +optional
	Phase Phase `json:"phase,omitempty"`

	// Replicas is the number of pods that exist.
	// +optional
	Replicas int32 `json:"replicas"`

	// ReadyReplicas is the number of pods that are ready.
	// +optional
	ReadyReplicas int32 `json:"readyReplicas"`

	// UpdatedReplicas is the number of pods that run the current spec.
	// +optional
	UpdatedReplicas int32 `json:"updatedReplicas"`

	// Summary is the number of ready pods and of desired pods, such as 2/3. kubectl get prints it.
	// +optional
	Summary string `json:"summary,omitempty"`

	// Selector is the label selector of the component's pods, for the scale subresource.
	// +optional
	Selector string `json:"selector,omitempty"`
}

// PDStatus is the state of the PDs.
type PDStatus struct {
	ComponentStatus `json:",inline"`

	// Storage is the size of the largest volume. If the volumes cannot grow as requested,
	// spec.pd.requests.storage can be lowered again to this size.
	// +optional
	// +kubebuilder:validation:MaxLength=32
	Storage string `json:"storage,omitempty"`

	// Leader is the pod of the PD leader. Empty if the leader is unknown.
	// +optional
	Leader string `json:"leader,omitempty"`

	// LeaderSince is when the operator first saw this leader.
	// +optional
	LeaderSince *metav1.Time `json:"leaderSince,omitempty"`

	// Members lists the members of PD's etcd by pod name.
	// +optional
	Members map[string]PDMember `json:"members,omitempty"`

	// FailureMembers lists the members that failed and are being replaced, by pod name.
	// +optional
	FailureMembers map[string]FailureMember `json:"failureMembers,omitempty"`
}

// PDMember is a member of PD's etcd.
type PDMember struct {
	// ID is the member's ID in hexadecimal.
	ID string `json:"id"`

	// ClientURL is the URL of the member's HTTP API.
	// +optional
	ClientURL string `json:"clientURL,omitempty"`

	// Health is true while the member's pod is ready.
	Health bool `json:"health"`
}

// StoreStatus is the state of the stores.
type StoreStatus struct {
	ComponentStatus `json:",inline"`

	// Storage is the size of the largest volume. If the volumes cannot grow as requested,
	// spec.store.requests.storage can be lowered again to this size.
	// +optional
	// +kubebuilder:validation:MaxLength=32
	Storage string `json:"storage,omitempty"`

	// Stores lists the stores that PD knows, except tombstones, by store ID.
	// +optional
	Stores map[string]Store `json:"stores,omitempty"`

	// TombstoneStores lists the removed stores with their former pods, by store ID.
	// +optional
	TombstoneStores map[string]Store `json:"tombstoneStores,omitempty"`

	// FailureStores lists the stores that failed and are being replaced, by store ID.
	// +optional
	FailureStores map[string]FailureMember `json:"failureStores,omitempty"`
}

// StoreState is the state of a store according to PD.
//
// +kubebuilder:validation:Enum=Up;Down;Tombstone
type StoreState string

const (
	// StoreUp stores take part in the cluster. A store that crashed stays Up, too.
	StoreUp StoreState = "Up"
	// StoreDown stores are being drained. They never return to Up.
	StoreDown StoreState = "Down"
	// StoreTombstone stores have been removed for good.
	StoreTombstone StoreState = "Tombstone"
)

// Store is a store that PD knows.
type Store struct {
	// PodName is the pod that runs the store.
	// +optional
	PodName string `json:"podName,omitempty"`

	// Address is where other stores reach the store.
	// +optional
	Address string `json:"address,omitempty"`

	// State is the state according to PD.
	State StoreState `json:"state"`

	// Zone is the zone that the store reported to PD.
	// +optional
	Zone string `json:"zone,omitempty"`

	// Rack is the rack that the store reported to PD.
	// +optional
	Rack string `json:"rack,omitempty"`
}

// FailureMember is a failed member that is being replaced.
type FailureMember struct {
	// PodName is the pod that ran the member.
	PodName string `json:"podName"`

	// MemberID is the member's ID in PD.
	// +optional
	MemberID string `json:"memberID,omitempty"`

	// PVCUID is the UID of the volume claim that held the member's data.
	// +optional
	PVCUID string `json:"pvcUID,omitempty"`

	// Since is when the operator gave the member up.
	// +optional
	Since *metav1.Time `json:"since,omitempty"`
}

// ProxyStatus is the state of the proxies.
type ProxyStatus struct {
	ComponentStatus `json:",inline"`
}
