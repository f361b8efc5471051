// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/record"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/clock"

	"github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// Options are the clients and the settings of the controllers. Kube, Cells, Events, PD and LauncherImage are required.
type Options struct {
	Kube   kubernetes.Interface
	Cells  versioned.Interface
	Events record.EventRecorder
	// PD creates the client of a cluster's PDs from their client URLs.
	PD pdapi.Factory
	// LauncherImage is the image that contains cell-launcher, for clusters that specify none.
	LauncherImage string
	// DefaultStorageClass is the class of volumes for clusters that specify none; "" leaves the choice to
	// Kubernetes.
	DefaultStorageClass string
	// OperatorNamespace is the namespace of the operator's own pod, or "" if it runs outside of Kubernetes.
	OperatorNamespace string
	// Namespaces are the namespaces to manage; empty means all.
	Namespaces []string
	// ClusterResources lets the controller read nodes, volumes and storage classes.
	ClusterResources bool
	// LabelDelay is how long a cluster must have been ready before pods, claims and volumes are labelled with
	// IDs. This keeps the labels from delaying the start of a cluster. 10 s by default.
	LabelDelay time.Duration
	// DrainTaints are the keys of taints that count as a cordon, in addition to those of known autoscalers.
	DrainTaints []string
	// Workers is the number of objects that a controller syncs concurrently; 10 by default.
	Workers int
	// Poll configures how PDs are polled. The controller sets Factory, Notify and Clock itself.
	Poll pdstate.Options
	// ReadKeys reads keys through a proxy to check whether requests are answered; nil disables the check.
	ReadKeys func(ctx context.Context, proxy string, keys [][]byte) error
	// Clock defaults to the real clock.
	Clock clock.WithTicker
	// WatchFailed is called with the namespace ("" for all) of each list or watch that the API server
	// refuses; may be nil.
	WatchFailed func(namespace string)
	// Metrics records syncs; may be nil.
	Metrics Metrics
	// Operations records the progress of operations; may be nil.
	Operations OperationMetrics
	// Queue provides the metrics of the work queues; may be nil.
	Queue workqueue.MetricsProvider
	// Registry takes the controllers' own collectors; may be nil.
	Registry prometheus.Registerer
}

// Metrics records the duration and the result of syncs.
type Metrics interface {
	ObserveSync(took time.Duration, result string)
}

// OperationMetrics records the progress of a cluster's operation in each sync.
type OperationMetrics interface {
	// RecordRunning records that an operation is under way, and whether its current step failed.
	RecordRunning(cluster types.NamespacedName, kind string, failed bool, now time.Time)
	// RecordDone records that no operation is under way and nothing is awaited.
	RecordDone(cluster types.NamespacedName, now time.Time)
	// RecordAbandoned records that the operator no longer changes the cluster.
	RecordAbandoned(cluster types.NamespacedName)
}
