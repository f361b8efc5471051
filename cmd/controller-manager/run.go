// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
	"k8s.io/client-go/tools/record"
	"k8s.io/klog/v2"

	"github.com/deepfabric/elasticell-operator/cmd/internal/app"
	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/controller"
	"github.com/deepfabric/elasticell-operator/pkg/controller/cellcluster"
	"github.com/deepfabric/elasticell-operator/pkg/controller/prober"
	"github.com/deepfabric/elasticell-operator/pkg/metrics"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// controllers lists the controller of each kind of resource.
var controllers = []controller.Constructor{
	cellcluster.NewController,
}

// run starts everything and returns when ctx ends or the lease is lost.
func run(ctx context.Context, o options) error {
	if err := o.validate(); err != nil {
		return err
	}
	klog.FromContext(ctx).Info("Starting", "version", version, "namespaces", app.SplitList(o.namespaces))
	registry := prometheus.NewRegistry()
	m := metrics.New(registry)
	config, err := app.RESTConfig(o.kubeconfig, naming.FieldManager+"/"+version)
	if err != nil {
		return err
	}
	config.QPS, config.Burst = float32(o.qps), o.burst
	config.Wrap(m.Wrap)
	var f fence
	config.Wrap(f.Wrap)
	kube, cells, err := app.NewClients(config)
	if err != nil {
		return err
	}
	events, stopEvents, err := newEventRecorder(kube)
	if err != nil {
		return err
	}
	defer stopEvents()
	c, err := controller.NewRunner(controller.Options{
		Kube: kube, Cells: cells, Events: events,
		PD:                  newPDFactory(m, &f),
		LauncherImage:       o.launcherImage,
		DefaultStorageClass: o.defaultStorageClass,
		OperatorNamespace:   app.OwnNamespace(),
		DrainTaints:         app.SplitList(o.drainTaints),
		Namespaces:          app.SplitList(o.namespaces),
		ClusterResources:    o.clusterResources,
		Workers:             o.workers,
		Poll:                pdstate.Options{IdleInterval: o.pollInterval, BusyInterval: o.pollBusyInterval},
		ReadKeys:            prober.ReadKeys,
		WatchFailed:         m.CountWatchFailure,
		Metrics:             m,
		Operations:          metrics.NewOperations(registry),
		Queue:               m.Queue(),
		Registry:            registry,
	}, controllers...)
	if err != nil {
		return fmt.Errorf("create the controllers: %w", err)
	}
	registry.MustRegister(metrics.NewBuildInfo(version))

	ctx, cancel := context.WithCancelCause(ctx)
	running := app.ServeAll(ctx, cancel, httpHandlers(o, registry, c.Ready))
	defer func() {
		cancel(nil) // needed after a lost lease too, or the servers would never stop
		running.Wait()
	}()
	if err := c.Start(ctx); err != nil {
		return errors.Join(err, context.Cause(ctx))
	}
	if !o.elect {
		c.Run(ctx)
		return app.StopCause(ctx)
	}
	return runWhileLeading(ctx, o, kube, &f, c.Run)
}

func newEventRecorder(kube kubernetes.Interface) (record.EventRecorder, func(), error) {
	scheme := runtime.NewScheme()
	if err := errors.Join(clientgoscheme.AddToScheme(scheme), v1alpha1.AddToScheme(scheme)); err != nil {
		return nil, nil, fmt.Errorf("register types for events: %w", err)
	}
	// By default an object may record 25 events and then one every 5 minutes. The upgrade of ten members
	// records more.
	broadcaster := record.NewBroadcaster(record.WithCorrelatorOptions(record.CorrelatorOptions{
		BurstSize: 250, QPS: 0.2, MaxEvents: 250,
	}))
	broadcaster.StartStructuredLogging(2)
	broadcaster.StartRecordingToSink(&typedcorev1.EventSinkImpl{Interface: kube.CoreV1().Events("")})
	return broadcaster.NewRecorder(scheme, corev1.EventSource{Component: naming.FieldManager}),
		broadcaster.Shutdown, nil
}

func newPDFactory(m *metrics.Metrics, f *fence) pdapi.Factory {
	return pdapi.NewFactory(pdapi.Options{
		Transport: f.Wrap(pdapi.NewTransport()),
		UserAgent: naming.FieldManager + "/" + version,
		Observe: func(op string, took time.Duration, err error) {
			m.ObservePDRequest(op, pdapi.ErrorClass(err), took)
		},
	})
}

// runWhileLeading runs work while this process holds the lease. Losing the lease is an error: the process
// exits and is restarted as a standby.
func runWhileLeading(
	ctx context.Context, o options, kube kubernetes.Interface, f *fence, work func(context.Context),
) error {
	namespace, err := leaseNamespace(o)
	if err != nil {
		return err
	}
	name, err := os.Hostname()
	if err != nil {
		return fmt.Errorf("get a name for the lease: %w", err)
	}
	name = fmt.Sprintf("%s_%d_%d", name, os.Getpid(), time.Now().UnixNano())
	lease, err := resourcelock.New(resourcelock.LeasesResourceLock, namespace, o.electID, kube.CoreV1(),
		kube.CoordinationV1(),
		resourcelock.ResourceLockConfig{Identity: name})
	if err != nil {
		return fmt.Errorf("create the lock of the lease: %w", err)
	}
	lock := &renewalLock{Interface: lease}
	done := make(chan struct{})
	var started atomic.Bool
	elector, err := leaderelection.NewLeaderElector(leaderelection.LeaderElectionConfig{
		Lock: lock, LeaseDuration: o.leaseDuration, RenewDeadline: o.renewDeadline, RetryPeriod: o.retryPeriod,
		Name: o.electID,
		Callbacks: leaderelection.LeaderCallbacks{
			OnStartedLeading: func(ctx context.Context) {
				started.Store(true)
				defer close(done)
				klog.FromContext(ctx).Info("Leading", "identity", name)
				work(ctx)
			},
			OnStoppedLeading: func() {},
		},
	})
	if err != nil {
		return fmt.Errorf("set up the leader election: %w", err)
	}
	f.setLeaseCheck(func() error {
		if !started.Load() {
			return nil
		}
		if !elector.IsLeader() {
			return errors.New("another process holds the lease")
		}
		if age := lock.sinceRenewal(); age > o.renewDeadline {
			return fmt.Errorf("the last renewal was %v ago", age.Round(time.Second))
		}
		return nil
	})
	elector.Run(ctx)
	lost := ctx.Err() == nil
	if started.Load() {
		select {
		case <-done:
		case <-time.After(shutdownTimeout):
			return fmt.Errorf("the running syncs have not ended %v after %s; the process exits anyway, "+
				"and its log says what hangs", shutdownTimeout, stopReason(lost))
		}
	}
	if lost {
		return errors.New("lost the lease; another operator is active now")
	}
	releaseLease(lock)
	return app.StopCause(ctx)
}

// shutdownTimeout limits how long running syncs may take after they were told to stop. It is shorter than the
// 30 s after which a kubelet kills a stopping pod.
const shutdownTimeout = 20 * time.Second

// stopReason returns why the work had to stop.
func stopReason(lost bool) string {
	if lost {
		return "the lease was lost to another operator"
	}
	return "the stop"
}

// releaseTimeout limits how long the release of the lease may take.
const releaseTimeout = 2 * time.Second

// releaseLease releases the lease after all work has ended, so that a standby need not wait until the lease
// expires. client-go's own ReleaseOnCancel does not wait for the work.
func releaseLease(lock resourcelock.Interface) {
	ctx, cancel := context.WithTimeout(context.Background(), releaseTimeout)
	defer cancel()
	record, _, err := lock.Get(ctx)
	if err != nil || record.HolderIdentity != lock.Identity() {
		return
	}
	record.HolderIdentity = ""
	record.LeaseDurationSeconds = 1
	if err := lock.Update(ctx, *record); err != nil {
		klog.FromContext(ctx).Error(err, "Cannot release the lease; a standby waits until it expires")
	}
}

func leaseNamespace(o options) (string, error) {
	if namespace := cmp.Or(o.electNamespace, app.OwnNamespace()); namespace != "" {
		return namespace, nil
	}
	return "", errors.New("outside of Kubernetes, the lease needs a namespace; set --leader-election-namespace, " +
		"or --leader-elect=false")
}
