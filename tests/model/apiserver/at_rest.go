// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package apiserver

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/tests/internal/kube"
)

func sorted(s []string) []string {
	slices.Sort(s)
	return s
}

// countRequests returns the number of requests other than watches.
func (o *Operator) countRequests() int {
	return kube.SumCounts(o.Counts(), func(r kube.Request) bool { return r.Verb != "watch" })
}

// AwaitQuiet waits until the operator has made no request other than watches for a while.
func (l *Lab) AwaitQuiet() {
	l.T.Helper()
	const long = 1500 * time.Millisecond
	last, since := -1, time.Now()
	l.WaitUntil(func() bool {
		if n := l.operator.countRequests(); n != last {
			last, since = n, time.Now()
		}
		return time.Since(since) > long
	}, func() string {
		return "the operator comes to rest; its requests: " + kube.FormatCounts(l.operator.Counts())
	})
}

// CheckAtRest waits until the cluster is ready. It then checks that the operator writes nothing, neither in many
// syncs nor after a restart. Every run ends with this check.
func (l *Lab) CheckAtRest() {
	l.T.Helper()
	for ready := false; !ready; {
		l.AwaitReady()
		l.WaitUntil(l.isLabelled, func() string { return "all pods and claims carry the ids of their members" })
		l.AwaitQuiet()
		// The cluster may have been ready by PD's answers from before the last write, and the operator may be
		// quiet in the middle of a drain.
		ready = IsReady(l.GetCluster())
	}
	before := l.operator.Counts()
	l.triggerSyncs(20)
	l.checkNoWrites(before, "twenty syncs")
	l.CrashOperator()
	l.StartOperator(nil)
	l.WaitUntil(func() bool { return l.operator.syncs.Load() > 0 }, func() string {
		return "the new operator has synced"
	})
	l.AwaitQuiet()
	l.triggerSyncs(10)
	l.checkNoWrites(nil, "a new operator")
}

// isLabelled reports whether all pods and claims carry the IDs of their members. The operator writes these last.
func (l *Lab) isLabelled() bool {
	ids := map[string]string{"pd": naming.LabelMemberID, "store": naming.LabelStoreID, "proxy": naming.LabelClusterID}
	options := metav1.ListOptions{LabelSelector: l.Selector()}
	pods, err := l.Kube.CoreV1().Pods(l.Namespace).List(context.Background(), options)
	require.NoError(l.T, err)
	claims, err := l.Kube.CoreV1().PersistentVolumeClaims(l.Namespace).List(context.Background(), options)
	require.NoError(l.T, err)
	used := map[string]bool{}
	for i := range pods.Items {
		p := &pods.Items[i]
		used[naming.DataVolume+"-"+p.Name] = true
		if p.DeletionTimestamp == nil && p.Labels[ids[p.Labels[naming.LabelComponent]]] == "" {
			return false
		}
	}
	for i := range claims.Items {
		p := &claims.Items[i]
		if used[p.Name] && p.Labels[ids[p.Labels[naming.LabelComponent]]] == "" {
			return false
		}
	}
	return true
}

// checkNoWrites checks that the operator has written nothing since the given counts.
func (l *Lab) checkNoWrites(before map[kube.Request]int, who string) {
	l.T.Helper()
	var wrote []string
	for r, n := range l.operator.Counts() {
		if n -= before[r]; n > 0 && r.Verb != "watch" && r.Verb != "list" {
			wrote = append(wrote, fmt.Sprintf("%d of %s", n, r))
		}
	}
	assert.Empty(l.T, sorted(wrote), "%s wrote: %s", who, strings.Join(l.operator.Writes(), "; "))
}

// triggerSyncs makes the operator sync the cluster a number of times by setting an irrelevant annotation.
func (l *Lab) triggerSyncs(times int64) {
	l.T.Helper()
	began := l.operator.syncs.Load()
	for i := 0; l.operator.syncs.Load() < began+times; i++ {
		require.Less(l.T, i, 100*int(times), "events cause no sync")
		body := fmt.Appendf(nil, `{"metadata":{"annotations":{"touched":"%d"}}}`, i)
		pod := []string{l.Name + "-pd-0", l.Name + "-store-0"}[i%2]
		_, err := l.Kube.CoreV1().Pods(l.Namespace).Patch(context.Background(), pod, types.MergePatchType, body,
			metav1.PatchOptions{})
		require.NoError(l.T, err)
		time.Sleep(25 * time.Millisecond) // simultaneous events would cause a single sync
	}
}
