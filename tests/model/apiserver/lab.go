// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package apiserver

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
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
	// LauncherImage is the default image of the launcher.
	LauncherImage = "cell-operator:test"
	// waitTimeout is generous, for a busy machine. Most waits take seconds.
	waitTimeout  = 2 * time.Minute
	pollInterval = 20 * time.Millisecond
	// pollBusy and pollIdle are short, to keep the tests short.
	pollBusy = 250 * time.Millisecond
	pollIdle = time.Second // shorter than AwaitQuiet, so that the operator then knows PD's latest state
	// labelsAfter is short too, but long enough for tests to edit a ready cluster before it is labelled.
	labelsAfter = 300 * time.Millisecond
)

// Lab is a namespace with its own operator.
type Lab struct {
	*Plane
	T         testing.TB
	Namespace string
	// Name is the name of the cluster. It defaults to "demo".
	Name string
	// Launcher is the launcher's image for the next operator.
	Launcher string

	operator *Operator
}

// Operator simulates a process of the operator by a controller in this process.
type Operator struct {
	*Faults
	*kube.Counter
	syncs, failed atomic.Int64
	stop          func()
}

// ObserveSync implements controller.Metrics.
func (o *Operator) ObserveSync(_ time.Duration, result string) {
	o.syncs.Add(1)
	if result == "error" {
		o.failed.Add(1)
	}
}

// NewLab creates a Lab without an operator. It is removed at the end of the test.
func (p *Plane) NewLab(t testing.TB) *Lab {
	t.Helper()
	return p.newLabInNamespace(t, metav1.ObjectMeta{GenerateName: "lab-"})
}

func (p *Plane) newLabInNamespace(t testing.TB, meta metav1.ObjectMeta) *Lab {
	t.Helper()
	ns, err := p.Kube.CoreV1().Namespaces().Create(context.Background(), &corev1.Namespace{ObjectMeta: meta},
		metav1.CreateOptions{})
	require.NoError(t, err)
	l := &Lab{Plane: p, T: t, Namespace: ns.Name, Name: "demo", Launcher: LauncherImage}
	t.Cleanup(func() {
		l.CrashOperator()
		// Leftovers would take CPU from other tests.
		_ = p.Kube.CoreV1().Namespaces().Delete(context.Background(), ns.Name, metav1.DeleteOptions{})
	})
	return l
}

// StartOperator starts an operator without any memory of earlier ones. The rule applies
// to its requests and may be nil.
func (l *Lab) StartOperator(rule Rule) *Operator {
	l.T.Helper()
	require.Nil(l.T, l.operator, "one operator at a time")
	o := &Operator{Faults: &Faults{rule: rule}, Counter: &kube.Counter{}}
	config := rest.CopyConfig(l.Config)
	config.Wrap(o.Counter.Wrap)
	config.Wrap(o.Faults.Wrap)
	cells, err := versioned.NewForConfig(config)
	require.NoError(l.T, err)
	builtin := rest.CopyConfig(config)
	builtin.ContentType = runtime.ContentTypeProtobuf
	builtin.AcceptContentTypes = runtime.ContentTypeProtobuf + "," + runtime.ContentTypeJSON
	client, err := kubernetes.NewForConfig(builtin)
	require.NoError(l.T, err)
	events, stopEvents := newEventRecorder(l.T, client)
	c, err := controller.NewRunner(controller.Options{
		Kube: client, Cells: cells, Events: events,
		PD:               pdapi.NewFactory(pdapi.Options{Transport: l.Nodes}),
		LauncherImage:    l.Launcher,
		Namespaces:       []string{l.Namespace},
		ClusterResources: true,
		LabelDelay:       labelsAfter,
		Poll:             pdstate.Options{BusyInterval: pollBusy, IdleInterval: pollIdle},
		Metrics:          o,
	}, cellcluster.NewController)
	require.NoError(l.T, err)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		if c.Start(ctx) == nil {
			c.Run(ctx)
		}
	})
	o.stop = sync.OnceFunc(func() {
		cancel()
		running.Wait()
		stopEvents()
	})
	l.operator = o
	return o
}

// CrashOperator stops the operator, if one runs. None of its requests gets through any more.
func (l *Lab) CrashOperator() {
	if l.operator == nil {
		return
	}
	l.operator.mu.Lock()
	l.operator.dead = true
	l.operator.mu.Unlock()
	l.operator.stop()
	l.operator = nil
}

// Operator returns the running operator, or nil.
func (l *Lab) Operator() *Operator { return l.operator }

func newEventRecorder(t testing.TB, client kubernetes.Interface) (record.EventRecorder, func()) {
	t.Helper()
	types := runtime.NewScheme()
	require.NoError(t, scheme.AddToScheme(types))
	require.NoError(t, v1alpha1.AddToScheme(types))
	broadcaster := record.NewBroadcaster()
	broadcaster.StartRecordingToSink(&typedcorev1.EventSinkImpl{Interface: client.CoreV1().Events("")})
	return broadcaster.NewRecorder(types, corev1.EventSource{Component: naming.FieldManager}), broadcaster.Shutdown
}
