// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package api

import (
	"context"
	"encoding/json"
	"regexp"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/kubernetes/scheme"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/record"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned"
	"github.com/deepfabric/elasticell-operator/pkg/controller"
	"github.com/deepfabric/elasticell-operator/pkg/controller/cellcluster"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
	"github.com/deepfabric/elasticell-operator/tests/internal/kube"
)

const (
	launcherImage = "cell-operator:test"
	// waitTimeout is generous, for a busy machine. Most waits take a second or two.
	waitTimeout  = 2 * time.Minute
	pollInterval = 20 * time.Millisecond
	// pollBusy and pollIdle are short, to keep the tests short.
	pollBusy = 250 * time.Millisecond
	pollIdle = 3 * time.Second
	// labelsAfter is short, so that the IDs are written before the operator counts as quiet.
	labelsAfter = time.Second
)

// operator is an operator in this process that watches a single namespace.
type operator struct {
	*kube.Counter
	syncs, failures atomic.Int64
	stop            func()
}

// ObserveSync implements controller.Metrics.
func (o *operator) ObserveSync(_ time.Duration, result string) {
	o.syncs.Add(1)
	if result == "error" {
		o.failures.Add(1)
	}
}

// startOperator starts an operator for a namespace. It stops at the end of the test, or when its stop is called.
func startOperator(t *testing.T, ns string) *operator {
	t.Helper()
	o := &operator{Counter: &kube.Counter{}}
	config := rest.CopyConfig(env.config)
	config.Wrap(o.Wrap)
	cells, err := versioned.NewForConfig(config)
	require.NoError(t, err)
	builtin := rest.CopyConfig(config)
	builtin.ContentType = runtime.ContentTypeProtobuf
	client, err := kubernetes.NewForConfig(builtin)
	require.NoError(t, err)
	events, stopEvents := newEventRecorder(t, client)
	c, err := controller.NewRunner(controller.Options{
		Kube: client, Cells: cells, Events: events,
		PD:               pdapi.NewFactory(pdapi.Options{Transport: env.nodes}),
		LauncherImage:    launcherImage,
		Namespaces:       []string{ns},
		ClusterResources: true,
		LabelDelay:       labelsAfter,
		Poll:             pdstate.Options{BusyInterval: pollBusy, IdleInterval: pollIdle},
		Metrics:          o,
	}, cellcluster.NewController)
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	require.NoError(t, c.Start(ctx))
	var running sync.WaitGroup
	running.Go(func() { c.Run(ctx) })
	o.stop = sync.OnceFunc(func() {
		cancel()
		running.Wait()
		stopEvents()
	})
	t.Cleanup(o.stop)
	return o
}

func newEventRecorder(t *testing.T, client kubernetes.Interface) (record.EventRecorder, func()) {
	t.Helper()
	types := runtime.NewScheme()
	require.NoError(t, scheme.AddToScheme(types))
	require.NoError(t, v1alpha1.AddToScheme(types))
	broadcaster := record.NewBroadcaster()
	broadcaster.StartRecordingToSink(&typedcorev1.EventSinkImpl{Interface: client.CoreV1().Events("")})
	return broadcaster.NewRecorder(types, corev1.EventSource{Component: naming.FieldManager}), broadcaster.Shutdown
}

// getCluster reads a cluster.
func getCluster(t *testing.T, ns, name string) *v1alpha1.CellCluster {
	t.Helper()
	c, err := env.cells.DeepfabricV1alpha1().CellClusters(ns).Get(context.Background(), name, metav1.GetOptions{})
	require.NoError(t, err)
	return c
}

// awaitCluster waits until the condition holds for a cluster, and returns the cluster.
func awaitCluster(
	t *testing.T, ns, name string, what string, condition func(*v1alpha1.CellCluster) bool,
) *v1alpha1.CellCluster {
	t.Helper()
	var c *v1alpha1.CellCluster
	waitUntil(t, func() bool {
		c = getCluster(t, ns, name)
		return condition(c)
	}, func() string { return "the cluster " + what + "; its status: " + toJSON(c.Status) })
	return c
}

// waitUntil waits until the condition holds. After a timeout it ends the test with the description from what.
func waitUntil(t *testing.T, condition func() bool, what func() string) {
	t.Helper()
	for began := time.Now(); !condition(); time.Sleep(pollInterval) {
		if time.Since(began) > waitTimeout {
			require.FailNow(t, "waited in vain until "+what())
		}
	}
}

// sentence returns a constant description for waitUntil.
func sentence(what string) func() string { return func() string { return what } }

// toJSON formats a value for messages.
func toJSON(v any) string {
	text, err := json.Marshal(v)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// isReady reports whether a cluster is ready with its latest spec.
func isReady(c *v1alpha1.CellCluster) bool {
	return c.Status.ObservedGeneration == c.Generation &&
		meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha1.ConditionReady)
}

func awaitReady(t *testing.T, ns, name string) *v1alpha1.CellCluster {
	t.Helper()
	return awaitCluster(t, ns, name, "is ready", isReady)
}

// awaitMessage waits for a status message, and checks that kubectl get prints it.
func awaitMessage(t *testing.T, ns, name, message string) *v1alpha1.CellCluster {
	t.Helper()
	c := awaitCluster(t, ns, name, "says: "+message, func(c *v1alpha1.CellCluster) bool {
		return c.Status.Message == message
	})
	_, cells := printedCluster(t, ns, name)
	assert.Equal(t, message, cells["Message"])
	return c
}

// awaitMessageLike waits for a status message that matches a pattern.
func awaitMessageLike(t *testing.T, ns, name, pattern string) {
	t.Helper()
	like := regexp.MustCompile(pattern)
	awaitCluster(t, ns, name, "says something like "+pattern, func(c *v1alpha1.CellCluster) bool {
		return like.MatchString(c.Status.Message)
	})
}

// awaitQuiet waits until the operator has made no request other than watches for a while.
func (o *operator) awaitQuiet(t *testing.T) {
	t.Helper()
	const long = 2 * time.Second
	last, since := -1, time.Now()
	waitUntil(t, func() bool {
		if n := o.countRequests(); n != last {
			last, since = n, time.Now()
		}
		return time.Since(since) > long
	}, func() string { return "the operator comes to rest; its requests: " + o.String() })
}

// countRequests returns the number of requests other than watches.
func (o *operator) countRequests() int {
	return kube.SumCounts(o.Counts(), func(r kube.Request) bool { return r.Verb != "watch" })
}

// String lists all requests so far.
func (o *operator) String() string { return kube.FormatCounts(o.Counts()) }
