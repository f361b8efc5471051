// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"fmt"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/manager"
)

// Action is what a step does.
type Action string

// The actions.
const (
	// WriteObjects writes objects of the cluster, which restarts nothing.
	WriteObjects Action = "WriteObjects"
	// DeleteObjects deletes objects that the spec no longer asks for.
	DeleteObjects Action = "DeleteObjects"
	// AddPods and RemovePods change the number of PDs or stores.
	AddPods    Action = "AddPods"
	RemovePods Action = "RemovePods"
	// StopPods stops all pods of a suspended cluster.
	StopPods Action = "StopPods"
	// RestartPod restarts a PD or store with its data. ReplacePod restarts it with an empty volume.
	RestartPod Action = "RestartPod"
	ReplacePod Action = "ReplacePod"
	// AddMember and RemoveMember change PD's membership.
	AddMember    Action = "AddMember"
	RemoveMember Action = "RemoveMember"
	// MoveLeaders moves the leaders of all cells away from a store.
	MoveLeaders Action = "MoveLeaders"
	// DrainStore moves all cells off a store. RemoveStore makes the empty store a tombstone.
	DrainStore  Action = "DrainStore"
	RemoveStore Action = "RemoveStore"
	// AllowEviction lets Kubernetes evict stores from cordoned nodes.
	AllowEviction Action = "AllowEviction"
	// ScaleProxies changes the number of proxies. RestartProxies replaces them one after another.
	ScaleProxies   Action = "ScaleProxies"
	RestartProxies Action = "RestartProxies"
	// GrowVolumes, DeleteVolumes and KeepVolumes change volume claims. KeepVolumes sets what happens to claims and
	// volumes when they are no longer needed.
	GrowVolumes   Action = "GrowVolumes"
	DeleteVolumes Action = "DeleteVolumes"
	KeepVolumes   Action = "KeepVolumes"
)

// Step is something that the operator does.
type Step struct {
	Action Action `json:"action"`
	// Message says in one sentence what happens.
	Message string `json:"message"`
	// Members are the pods of the PDs or stores that the step affects.
	Members []string `json:"members,omitempty"`
	// Objects are the other objects that it affects, as "Kind name".
	Objects []string `json:"objects,omitempty"`
	// Waits says what keeps the operator from taking this step earlier, as the status does.
	Waits []string `json:"waits,omitempty"`
	// Leaders is how many cells get another leader, Bytes how much data is copied between stores.
	Leaders int    `json:"leaders,omitempty"`
	Bytes   uint64 `json:"bytes,omitempty"`
	// Seconds is about how long it takes until the next step can begin.
	Seconds int64 `json:"seconds"`

	// detail is a node, a size or the like, for the message.
	detail string
	// spec says what a pod restarts with.
	spec  string
	begun time.Time
	// replicas and leaders are PD's counts of moves when the step began.
	replicas, leaders int
}

// collective are the actions that affect many things at once. Such writes in a row are a single step.
var collective = map[Action]bool{
	WriteObjects: true, DeleteObjects: true, AddPods: true, StopPods: true, AllowEviction: true, GrowVolumes: true,
	DeleteVolumes: true, KeepVolumes: true,
}

// describe returns the message of a step.
func (s *Step) describe() string {
	pods := manager.ListNames(s.Members)
	switch s.Action {
	case WriteObjects:
		return fmt.Sprintf("Apply %s, which restarts nothing", manager.ListNames(s.Objects))
	case DeleteObjects:
		return "Delete " + manager.ListNames(s.Objects)
	case AddPods:
		return "Create " + pods
	case RemovePods:
		return "Remove " + pods
	case StopPods:
		return fmt.Sprintf("Stop %s, and keep their volumes", pods)
	case RestartPod:
		return fmt.Sprintf("Restart %s%s with %s", pods, s.detail, s.spec)
	case ReplacePod:
		return fmt.Sprintf("Restart %s%s with an empty volume", pods, s.detail)
	case AddMember:
		return fmt.Sprintf("Add %s to the members of PD", pods)
	case RemoveMember:
		return fmt.Sprintf("Remove %s from the members of PD", pods)
	case MoveLeaders:
		return "Move the leaders of cells away from " + pods
	case DrainStore:
		return "Move all cells off " + pods
	case RemoveStore:
		return fmt.Sprintf("Make the empty store of %s a tombstone", pods)
	case AllowEviction:
		return "Allow the eviction of " + pods
	case ScaleProxies:
		return fmt.Sprintf("Change the number of proxies %s", s.detail)
	case RestartProxies:
		return "Restart the proxies one at a time with " + s.spec
	case GrowVolumes:
		return fmt.Sprintf("Grow the volumes of %s to %s", pods, s.detail)
	case DeleteVolumes:
		return fmt.Sprintf("Delete the volume claims of %s", pods)
	case KeepVolumes:
		return fmt.Sprintf("Change what happens to the volumes of %s: %s", pods, s.detail)
	}
	return string(s.Action)
}
