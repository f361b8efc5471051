// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package startplan

import (
	"fmt"
	"strconv"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// PlanVersion is the newest plan version that this package can read.
const PlanVersion = 1

// Sources of the launcher's input.
const (
	// PlanVariable is the environment variable that holds the plan.
	PlanVariable = "CELL_PLAN"
	// MembershipPath is the file with PD's membership. It comes from a mounted ConfigMap, since the
	// membership changes while pods run, unlike the plan.
	MembershipPath = naming.StartDir + "/" + MembershipKey
	// AnnotationsPath is the file with the pod's annotations, written by the downward API.
	AnnotationsPath = naming.PodInfoDir + "/annotations"
)

// Plan describes how one pod starts. Args and the content of Files may contain placeholders.
type Plan struct {
	Version   int              `json:"version"`
	Component naming.Component `json:"component"`
	// Cluster is "namespace/name". Pods of different clusters do not talk to each other.
	Cluster string `json:"cluster"`
	// Pods lists the DNS names that resolve to the cluster's PDs and stores.
	Pods []string `json:"pods"`
	// Program is the absolute path of the program to run.
	Program string   `json:"program"`
	Args    []string `json:"args,omitempty"`
	// Files are written before the program starts, each of them atomically.
	Files []File `json:"files,omitempty"`
	// DataDir is where the program keeps its data. For PD, it is the value of -data.
	DataDir string `json:"dataDir,omitempty"`
	// StateDir holds the launcher's own files: the remembered location, and the cluster that owns the volume.
	// It is on the same volume as DataDir but outside of it, so that the data directory of a new store stays
	// empty.
	StateDir string `json:"stateDir,omitempty"`
	// TakeOver names another cluster, in the form of Cluster, whose data this cluster may take over.
	TakeOver string `json:"takeOver,omitempty"`
	// Location makes the launcher wait for the zone and rack of the pod's node.
	Location bool `json:"location,omitempty"`
}

// File is a file to write before the program starts.
type File struct {
	Path    string `json:"path"`
	Mode    Mode   `json:"mode"`
	Content string `json:"content"`
}

// Mode holds a file's permission bits, written in octal ("0644").
type Mode uint32

// MarshalText writes the mode in octal.
func (m Mode) MarshalText() ([]byte, error) {
	return fmt.Appendf(nil, "%04o", uint32(m)), nil
}

// UnmarshalText reads an octal mode.
func (m *Mode) UnmarshalText(text []byte) error {
	bits, err := strconv.ParseUint(string(text), 8, 32)
	if err != nil || bits > 0o777 {
		return fmt.Errorf("read file mode %q: want permission bits in octal, like \"0644\"", text)
	}
	*m = Mode(bits)
	return nil
}

// ClusterState says whether PD's cluster has yet to be formed.
type ClusterState string

// The states are the values of etcd's -initial-cluster-state.
const (
	// ClusterNew lets a PD without data form the cluster with the planned members.
	ClusterNew ClusterState = "new"
	// ClusterExisting lets a PD without data start only once the other members list it.
	ClusterExisting ClusterState = "existing"
)

// Membership is the membership of PD as planned by the operator.
type Membership struct {
	State ClusterState `json:"state"`
	// Members lists every member. A PD that is not listed waits until it is.
	Members []PDMember `json:"members"`
}

// Member returns the member with the given name.
func (m Membership) Member(name string) (PDMember, bool) {
	for _, member := range m.Members {
		if member.Name == name {
			return member, true
		}
	}
	return PDMember{}, false
}

// PDMember is one PD. It has the name of its pod.
type PDMember struct {
	Name      string `json:"name"`
	PeerURL   string `json:"peerURL"`
	ClientURL string `json:"clientURL"`
}
