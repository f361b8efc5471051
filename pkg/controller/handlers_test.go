// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"testing"

	"github.com/stretchr/testify/assert"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/cache"
)

func TestWithObject(t *testing.T) {
	pod := &corev1.Pod{}
	tests := map[string]struct {
		event any
		want  metav1.Object
	}{
		"an object":                   {event: pod, want: pod},
		"a tombstone":                 {event: cache.DeletedFinalStateUnknown{Key: "ns/x", Obj: pod}, want: pod},
		"a tombstone of nothing":      {event: cache.DeletedFinalStateUnknown{Key: "x"}},
		"something that is no object": {event: "x"},
	}
	for name, test := range tests {
		var got metav1.Object
		withObject(test.event, func(o metav1.Object) { got = o })
		assert.Equal(t, test.want, got, name)
	}
}
