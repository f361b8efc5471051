// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// A store counts as drained after two observations, a heartbeat apart, under one PD leader.
func TestDrainObservations(t *testing.T) {
	const heartbeat = 5 * time.Second
	begin := time.Date(2026, time.March, 4, 5, 6, 7, 0, time.UTC)
	// An observation of a store. Its time and the time since when PD's leader leads are in seconds after begin.
	type look struct {
		cluster types.UID
		at      int
		store   uint64
		leader  string
		since   int
		drained bool
		want    bool
	}
	tests := map[string][]look{
		"once":  {{"a", 0, 4, "pd-0", -60, true, false}},
		"twice": {{"a", 0, 4, "pd-0", -60, true, false}, {"a", 5, 4, "pd-0", -60, true, true}},
		"too early, then not": {
			{cluster: "a", store: 4, leader: "pd-0", since: -60, drained: true},
			{cluster: "a", at: 4, store: 4, leader: "pd-0", since: -60, drained: true},
			{cluster: "a", at: 6, store: 4, leader: "pd-0", since: -60, drained: true, want: true},
		},
		"an early look does not start anew": {
			{cluster: "a", store: 4, leader: "pd-0", since: -60, drained: true},
			{cluster: "a", at: 3, store: 4, leader: "pd-0", since: -60, drained: true},
			{cluster: "a", at: 5, store: 4, leader: "pd-0", since: -60, drained: true, want: true},
		},
		"never": {{"a", 0, 4, "pd-0", -60, false, false}, {"a", 5, 4, "pd-0", -60, false, false}},
		"not in between": {
			{cluster: "a", store: 4, leader: "pd-0", since: -60, drained: true},
			{cluster: "a", at: 2, store: 4, leader: "pd-0", since: -60},
			{cluster: "a", at: 5, store: 4, leader: "pd-0", since: -60, drained: true},
			{cluster: "a", at: 10, store: 4, leader: "pd-0", since: -60, drained: true, want: true},
		},
		"not the second time": {{"a", 0, 4, "pd-0", -60, true, false}, {"a", 5, 4, "pd-0", -60, false, false}},
		"another leader": {
			{cluster: "a", store: 4, leader: "pd-0", since: -60, drained: true},
			{cluster: "a", at: 5, store: 4, leader: "pd-1", since: -60, drained: true},
			{cluster: "a", at: 10, store: 4, leader: "pd-1", since: -60, drained: true, want: true},
		},
		"the leader began anew": {
			{cluster: "a", store: 4, leader: "pd-0", since: -60, drained: true},
			{cluster: "a", at: 5, store: 4, leader: "pd-0", since: 3, drained: true},
			{cluster: "a", at: 10, store: 4, leader: "pd-0", since: 3, drained: true, want: true},
		},
		"leaders come and go": {
			{cluster: "a", store: 4, leader: "pd-0", since: -60, drained: true},
			{cluster: "a", at: 5, store: 4, leader: "pd-1", since: 4, drained: true},
			{cluster: "a", at: 10, store: 4, leader: "pd-0", since: 9, drained: true},
		},
		"another store": {{"a", 0, 4, "pd-0", -60, true, false}, {"a", 5, 5, "pd-0", -60, true, false}},
		"another cluster": {
			{cluster: "a", store: 4, leader: "pd-0", since: -60, drained: true},
			{cluster: "b", at: 5, store: 4, leader: "pd-0", since: -60, drained: true},
			{cluster: "a", at: 5, store: 4, leader: "pd-0", since: -60, drained: true, want: true},
		},
		"it holds only once": {
			{cluster: "a", store: 4, leader: "pd-0", since: -60, drained: true},
			{cluster: "a", at: 5, store: 4, leader: "pd-0", since: -60, drained: true, want: true},
			{cluster: "a", at: 6, store: 4, leader: "pd-0", since: -60, drained: true},
		},
		"too long ago": {
			{cluster: "a", store: 4, leader: "pd-0", since: -60, drained: true},
			{cluster: "a", at: 51, store: 4, leader: "pd-0", since: -60, drained: true},
			{cluster: "a", at: 56, store: 4, leader: "pd-0", since: -60, drained: true, want: true},
		},
		"PD's clock turned back": {{"a", 9, 4, "pd-0", -60, true, false}, {"a", 0, 4, "pd-0", -60, true, false}},
	}
	second := func(n int) time.Time { return begin.Add(time.Duration(n) * time.Second) }
	for name, looks := range tests {
		t.Run(name, func(t *testing.T) {
			w := newDrainObservations()
			for i, l := range looks {
				s := &pdstate.Snapshot{At: second(l.at), LeaderEndpoint: l.leader, LeaderSince: second(l.since)}
				assert.Equal(t, l.want, w.confirmed(l.cluster, &pdapi.Store{ID: l.store}, s, l.drained, heartbeat),
					"look %d", i)
			}
		})
	}
}

func TestEvictingLeadersSince(t *testing.T) {
	at := time.Date(2026, time.March, 4, 5, 6, 7, 0, time.UTC)
	tests := map[string]struct {
		mark string
		want time.Time
	}{
		"for this":             {"2026-03-04T05:06:07Z remove", at},
		"in another time zone": {"2026-03-04T06:06:07+01:00 remove", at},
		"for another purpose":  {"2026-03-04T05:06:07Z 0123abcd", time.Time{}},
		"for none":             {"2026-03-04T05:06:07Z", time.Time{}},
		"no mark":              {"", time.Time{}},
		"not a time":           {"yesterday remove", time.Time{}},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			p := &corev1.Pod{
				ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{naming.AnnotationEvicting: test.mark}},
			}
			assert.True(t, test.want.Equal(evictingLeadersSince(p, "remove")), "%v", evictingLeadersSince(p, "remove"))
		})
	}
	assert.True(t, evictingLeadersSince(nil, "remove").IsZero())
}
