// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"flag"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"
)

func optionsWithElection() options {
	var o options
	o.addFlags(flag.NewFlagSet("", flag.ContinueOnError))
	o.electNamespace = "ns"
	return o
}

// startLeading acquires the lease and works until ctx ends or the lease is lost.
func startLeading(ctx context.Context, kube kubernetes.Interface, f *fence) (ended chan error) {
	working := make(chan struct{})
	ended = make(chan error, 1)
	go func() {
		ended <- runWhileLeading(ctx, optionsWithElection(), kube, f, func(ctx context.Context) {
			close(working)
			<-ctx.Done()
		})
	}()
	<-working
	return ended
}

// Once another operator holds the lease, prepared requests are not sent, even if the work has not been told
// to stop yet.
func TestFenceAfterLeaseLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		kube := fake.NewClientset()
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		var taken atomic.Bool // the fake clientset detects no conflicts
		kube.PrependReactor("update", "leases", func(a clienttesting.Action) (bool, runtime.Object, error) {
			lease := a.(clienttesting.UpdateAction).GetObject().(*coordinationv1.Lease)
			if taken.Load() && *lease.Spec.HolderIdentity != "another" {
				return true, nil, apierrors.NewConflict(coordinationv1.Resource("leases"), lease.Name,
					errors.New("it has been modified"))
			}
			return false, nil, nil
		})
		var f fence
		ended := startLeading(ctx, kube, &f)
		require.NoError(t, f.check())
		leases := kube.CoordinationV1().Leases("ns")
		lease, err := leases.Get(ctx, "cell-controller-manager", metav1.GetOptions{})
		require.NoError(t, err)
		now := metav1.NowMicro()
		lease.Spec.HolderIdentity, lease.Spec.AcquireTime, lease.Spec.RenewTime = new("another"), &now, &now
		taken.Store(true)
		_, err = leases.Update(ctx, lease, metav1.UpdateOptions{})
		require.NoError(t, err)
		time.Sleep(3 * time.Second) // it has noticed the new holder, but is told to stop only after 10 s
		synctest.Wait()
		require.Empty(t, ended)
		assert.ErrorContains(t, f.check(), "another process holds the lease")
		<-ended
	})
}

func TestRunWhileLeadingEnds(t *testing.T) {
	tests := map[string]struct {
		lose  bool // lose the lease instead of stopping the operator
		hang  bool // the work does not end
		want  string
		limit time.Duration // after the stop, or after the last renewal
	}{
		"asked to": {limit: time.Second},
		"asked to, hanging": {
			hang: true, want: "have not ended 20s after the stop", limit: shutdownTimeout + time.Second,
		},
		"lost lease": {lose: true, want: "lost the lease", limit: 12 * time.Second},
		"lost lease, hanging": {
			lose: true, hang: true, want: "the lease was lost", limit: 12*time.Second + shutdownTimeout,
		},
	}
	for name, c := range tests {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				kube := fake.NewClientset()
				var lost atomic.Bool
				kube.PrependReactor("update", "leases", func(clienttesting.Action) (bool, runtime.Object, error) {
					return lost.Load(), nil, errors.New("no way to the API server")
				})
				release := make(chan struct{})
				defer close(release)
				ctx, stop := context.WithCancel(t.Context())
				defer stop()
				ended := make(chan error, 1)
				go func() {
					ended <- runWhileLeading(ctx, optionsWithElection(), kube, &fence{}, func(ctx context.Context) {
						<-ctx.Done()
						if c.hang {
							<-release
						}
					})
				}()
				time.Sleep(5 * time.Second)
				synctest.Wait()
				require.Empty(t, ended)
				if c.lose {
					lost.Store(true)
				} else {
					stop()
				}
				time.Sleep(c.limit)
				synctest.Wait()
				require.Len(t, ended, 1, "the run must end")
				err := <-ended
				if c.want == "" {
					require.NoError(t, err)
					lease, err := kube.CoordinationV1().Leases("ns").Get(t.Context(),
						"cell-controller-manager", metav1.GetOptions{})
					require.NoError(t, err)
					assert.Empty(t, *lease.Spec.HolderIdentity, "a standby need not wait")
					return
				}
				assert.ErrorContains(t, err, c.want)
			})
		})
	}
}

// The fence counts from when a renewal was sent, like other operators, and not from when its answer arrived.
func TestFenceCountsFromRenewal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		kube := fake.NewClientset()
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		var slow, cut atomic.Bool
		kube.PrependReactor("*", "leases", func(a clienttesting.Action) (bool, runtime.Object, error) {
			if cut.Load() {
				return true, nil, errors.New("no route to host")
			}
			if a.GetVerb() == "update" && slow.Swap(false) {
				time.Sleep(8 * time.Second) // written at once but answered late
			}
			return false, nil, nil
		})
		var f fence
		ended := startLeading(ctx, kube, &f)
		slow.Store(true)
		for slow.Load() {
			time.Sleep(time.Second)
		}
		cut.Store(true)
		time.Sleep(9 * time.Second)
		require.NoError(t, f.check(), "the renewal was sent less than 10 s ago")
		time.Sleep(3 * time.Second)
		require.Empty(t, ended, "the run has not been told to end yet")
		require.ErrorContains(t, f.check(), "the last renewal was")
		<-ended
	})
}
