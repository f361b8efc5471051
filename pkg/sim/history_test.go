// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"strconv"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
)

// testSight is a Sight that tests control.
type testSight struct {
	horizon, cut int
	hide         string
}

func (b *testSight) Horizon() int       { return b.horizon }
func (b *testSight) Pass(e Event) bool  { return e.Name.Name != b.hide }
func (b *testSight) Cut(began int) bool { return began < b.cut }

func labelledConfigMap(name string) *corev1.ConfigMap {
	return &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: name, Labels: map[string]string{"app": "mine"}},
	}
}

// receivedEvents returns the events that a watch has delivered so far.
func receivedEvents(w watch.Interface) (out []string) {
	for {
		synctest.Wait()
		select {
		case e, ok := <-w.ResultChan():
			if !ok {
				return append(out, "end")
			}
			name := ""
			if m, ok := e.Object.(metav1.Object); ok {
				name = m.GetName()
			}
			out = append(out, string(e.Type)+" "+name)
		default:
			return out
		}
	}
}

// A client with a horizon lists the objects as of that version, and receives later changes once the horizon
// moves.
func TestSightHorizon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api, sight := NewAPI(), &testSight{}
		api.Create(labelledConfigMap("old"))
		sight.horizon = api.LastVersion()
		api.Create(labelledConfigMap("new"))
		api.ForceDelete(Read[corev1.ConfigMap](api, "ns", "old"))

		kube, _ := api.Connect(Link{Sight: sight})
		list, err := kube.CoreV1().ConfigMaps("ns").List(t.Context(), metav1.ListOptions{})
		require.NoError(t, err)
		require.Len(t, list.Items, 1)
		assert.Equal(t, "old", list.Items[0].Name)
		assert.Equal(t, strconv.Itoa(sight.horizon), list.ResourceVersion)

		w, err := kube.CoreV1().ConfigMaps("ns").Watch(t.Context(), metav1.ListOptions{
			ResourceVersion: list.ResourceVersion,
		})
		require.NoError(t, err)
		defer w.Stop()
		assert.Empty(t, receivedEvents(w))
		sight.horizon = 0
		api.ResumeWatches()
		assert.Equal(t, []string{"ADDED new", "DELETED old"}, receivedEvents(w))
	})
}

// A hidden event is lost. A paused watch receives its events later. A cut watch ends with 410 Gone.
func TestSightHidesAndCuts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api, sight := NewAPI(), &testSight{hide: "hidden"}
		kube, _ := api.Connect(Link{Sight: sight})
		w, err := kube.CoreV1().ConfigMaps("ns").Watch(t.Context(), metav1.ListOptions{
			ResourceVersion: strconv.Itoa(api.LastVersion()),
		})
		require.NoError(t, err)
		api.PauseWatches()
		api.Create(labelledConfigMap("hidden"))
		api.Create(labelledConfigMap("seen"))
		assert.Empty(t, receivedEvents(w))
		api.ResumeWatches()
		assert.Equal(t, []string{"ADDED seen"}, receivedEvents(w))
		sight.cut = api.LastVersion() + 1
		api.ResumeWatches()
		assert.Equal(t, []string{"ERROR ", "end"}, receivedEvents(w))
	})
}

// A watch with a label selector reports an object that loses its labels as deleted.
func TestWatchReportsLostLabels(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api := NewAPI()
		w, err := api.Kube.CoreV1().ConfigMaps("ns").Watch(t.Context(), metav1.ListOptions{LabelSelector: "app=mine"})
		require.NoError(t, err)
		defer w.Stop()
		api.Create(labelledConfigMap("a"))
		for _, labels := range []map[string]string{nil, {"app": "mine"}} {
			next := Read[corev1.ConfigMap](api, "ns", "a").DeepCopy()
			next.Labels = labels
			api.Replace(next, false)
		}
		assert.Equal(t, []string{"ADDED a", "DELETED a", "ADDED a"}, receivedEvents(w))
	})
}

// Intercept sees each request except watches.
func TestLinkIntercepts(t *testing.T) {
	api := NewAPI()
	var seen []string
	kube, _ := api.Connect(Link{Intercept: func(r Request, do func() (runtime.Object, error)) (runtime.Object, error) {
		seen = append(seen, r.String())
		if r.IsWrite() && r.Verb != "create" {
			return nil, assert.AnError
		}
		return do()
	}})
	maps := kube.CoreV1().ConfigMaps("ns")
	_, err := maps.Create(t.Context(), labelledConfigMap("a"), metav1.CreateOptions{})
	require.NoError(t, err)
	require.ErrorIs(t, maps.Delete(t.Context(), "a", metav1.DeleteOptions{}), assert.AnError)
	_, err = maps.Get(t.Context(), "a", metav1.GetOptions{})
	require.NoError(t, err)
	assert.Equal(t, []string{"create configmaps a", "delete configmaps a", "get configmaps a"}, seen)
}

// With graceful deletion, a pod on a node gets time to stop.
func TestGracefulDeletion(t *testing.T) {
	api := NewAPI()
	api.EnableGracefulDeletion()
	for name, node := range map[string]string{"waiting": "", "placed": "node"} {
		api.Create(&corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: name}, Spec: corev1.PodSpec{NodeName: node},
		})
		api.Delete(Read[corev1.Pod](api, "ns", name), metav1.DeleteOptions{})
	}
	assert.Nil(t, Read[corev1.Pod](api, "ns", "waiting"))
	placed := Read[corev1.Pod](api, "ns", "placed")
	require.NotNil(t, placed)
	assert.NotNil(t, placed.DeletionTimestamp)
	api.Delete(placed, metav1.DeleteOptions{GracePeriodSeconds: new(int64(0))})
	assert.Nil(t, Read[corev1.Pod](api, "ns", "placed"), "by force")
}
