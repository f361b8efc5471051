// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// rolloutRestart does what `kubectl rollout restart` does for a component of demo.
func (s *simulation) rolloutRestart(c naming.Component) {
	s.t.Helper()
	ask := func(t *corev1.PodTemplateSpec) {
		metav1.SetMetaDataAnnotation(&t.ObjectMeta, naming.AnnotationRestartedAt, time.Now().Format(time.RFC3339))
	}
	ctx, apps, how := s.t.Context(), s.OtherKube.AppsV1(), metav1.UpdateOptions{FieldManager: "kubectl-rollout"}
	if c == naming.Proxy {
		d, err := apps.Deployments(ct.Namespace).Get(ctx, "demo-proxy", metav1.GetOptions{})
		require.NoError(s.t, err)
		ask(&d.Spec.Template)
		_, err = apps.Deployments(ct.Namespace).Update(ctx, d, how)
		require.NoError(s.t, err)
		return
	}
	set, err := apps.StatefulSets(ct.Namespace).Get(ctx, naming.Workload("demo", c), metav1.GetOptions{})
	require.NoError(s.t, err)
	ask(&set.Spec.Template)
	_, err = apps.StatefulSets(ct.Namespace).Update(ctx, set, how)
	require.NoError(s.t, err)
}

// `kubectl rollout restart` restarts every pod of that component once, even if its template changes
// meanwhile. Other components are not restarted.
func TestRolloutRestart(t *testing.T) {
	for _, c := range naming.Components() {
		t.Run(string(c), func(t *testing.T) {
			simulate(t, func(s *simulation) {
				s.createSettledCluster("demo")
				before := map[naming.Component]map[string]string{}
				for _, x := range naming.Components() {
					before[x] = s.podUIDs(x)
				}
				s.rolloutRestart(c)
				s.runFor(time.Second)
				if c != naming.Proxy { // proxies restart within a second here
					assert.False(t, s.hasCondition("demo", v1alpha1.ConditionReady), "a restart is outstanding")
				}
				s.editSpec("demo", func(spec *v1alpha1.CellClusterSpec) {
					spec.PVReclaimPolicy = corev1.PersistentVolumeReclaimDelete
				})
				s.runUntil(10*time.Minute, "all have been restarted", func() bool {
					return s.hasCondition("demo", v1alpha1.ConditionReady)
				})
				after := s.podUIDs(c)
				assert.Len(t, after, len(before[c]))
				for name, uid := range after {
					assert.NotEqual(t, before[c][name], uid, name)
				}
				s.runFor(5 * time.Minute)
				for _, x := range naming.Components() {
					if x == c {
						assert.Equal(t, after, s.podUIDs(x), "nobody is restarted twice")
					} else {
						assert.Equal(t, before[x], s.podUIDs(x))
					}
				}
			})
		})
	}
}
