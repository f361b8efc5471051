// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"fmt"
	"net/http"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// Write is a request of an operator that changes something.
type Write struct {
	// N is the number of the write since the workload began. It starts at 1 and counts the writes of all operators.
	N int
	// Second is when the write was made, in seconds since the workload began.
	Second int
	// Operator is the number of the operator among those of this run, from 1.
	Operator int
	// To is toKubernetes or toPD.
	To string
	// Verb is Kubernetes' verb, or one of those in package sim for PD.
	Verb string
	// Resource and Name identify the changed object.
	Resource, Name string
	// Version is Kubernetes' latest resource version at the time of the write.
	Version int

	options *metav1.DeleteOptions
	body    any
}

// Targets of writes.
const (
	toKubernetes = "Kubernetes"
	toPD         = "PD"
)

// String returns the verb, the resource and the name.
func (w Write) String() string {
	return strings.TrimSpace(fmt.Sprintf("%s %s %s", w.Verb, w.Resource, w.Name))
}

// isDestructive reports whether the write removes something for good.
func (w Write) isDestructive() bool {
	return w.Verb == "delete" || w.Verb == sim.RemoveMember || w.Verb == sim.TombstoneStore || w.Verb == sim.DownStore
}

func (w Write) isOfStatus() bool { return w.Resource == "cellclusters/status" }

// kind identifies similar writes in all runs.
func (w Write) kind() string { return w.Verb + " " + w.Resource }

func newKubernetesWrite(r sim.Request) Write {
	return Write{To: toKubernetes, Verb: r.Verb, Resource: r.Resource, Name: r.Name, options: r.Delete, body: r.Body}
}

// parsePDWrite interprets a request to PD. It returns false for a read.
func parsePDWrite(r *http.Request) (Write, bool) {
	q, writes := sim.ParsePDRequest(r)
	return Write{To: toPD, Verb: q.Verb, Resource: q.Resource, Name: q.Name, body: q.Body}, writes
}
