// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package observed_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// A pod restarts for the size of its volume only if nothing else helps, and only once.
func TestNeedsRemount(t *testing.T) {
	grown := func(ago time.Duration) func(*corev1.PersistentVolumeClaim) {
		return func(p *corev1.PersistentVolumeClaim) {
			p.Status.Conditions = []corev1.PersistentVolumeClaimCondition{
				{Type: corev1.PersistentVolumeClaimFileSystemResizePending,
					Status: corev1.ConditionTrue, LastTransitionTime: metav1.NewTime(Now().Add(-ago))},
			}
		}
	}
	claimWith := func(p *corev1.PersistentVolumeClaim, has string) *corev1.PersistentVolumeClaim {
		if has != "" {
			p.Status.Capacity = corev1.ResourceList{corev1.ResourceStorage: resource.MustParse(has)}
		}
		return p
	}
	tests := map[string]struct {
		has  string
		ago  time.Duration
		pod  time.Duration
		want bool
	}{
		"the file system waits":                  {"512Mi", 3 * time.Minute, time.Hour, true},
		"it may still grow in use":               {"512Mi", time.Minute, time.Hour, false},
		"it has been mounted since":              {"512Mi", 3 * time.Minute, time.Minute, false},
		"it is as large as the spec asks for":    {"1Gi", 3 * time.Minute, time.Hour, false},
		"it is larger than the spec asks for":    {"2Gi", 3 * time.Minute, time.Hour, false},
		"nothing is known of what its claim has": {"", 3 * time.Minute, time.Hour, false},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			cc := Cluster("demo", Bootstrapped)
			f := Settled(cc)
			f.Add(claimWith(Claim(cc, naming.Store, 1, grown(test.ago)), test.has),
				Pod(cc, naming.Store, 1, Ready, Age(test.pod)))
			c := f.Observe(cc, nil)
			assert.Equal(t, test.want, c.Store.Member(1).NeedsRemount)
			assert.Equal(t, test.want, c.Store.Member(1).HasOldSpec)
			assert.False(t, c.Store.Member(0).NeedsRemount)

			f.Add(claimWith(Claim(cc, naming.Store, 2, grown(time.Hour)), "512Mi"),
				Pod(cc, naming.Store, 2, Ready, Age(time.Minute)))
			c = f.Observe(cc, nil)
			assert.False(t, c.Store.Member(1).NeedsRemount, "a restart has not helped another one")
		})
	}
}
