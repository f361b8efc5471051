// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package harness

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// ChangeNode runs one of the `cell-cluster node` commands on a node: stop, start, cut or join.
func (w *Environment) ChangeNode(t *testing.T, verb, name string) {
	t.Helper()
	require.NoError(t, w.TryChangeNode(verb, name))
}

// TryChangeNode is ChangeNode for cleanups, when the node may already be back to normal.
func (w *Environment) TryChangeNode(verb, name string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	if out, err := w.clusterCommand(ctx, "node", verb, name).CombinedOutput(); err != nil {
		return fmt.Errorf("node %s %s: %w: %s", verb, name, err, out)
	}
	return nil
}

// NodeOfPod returns the name of the node that a pod runs on.
func (c *Cluster) NodeOfPod(t *testing.T, pod string) string {
	t.Helper()
	p, err := c.w.Kube.CoreV1().Pods(c.Namespace).Get(t.Context(), pod, metav1.GetOptions{})
	require.NoError(t, err)
	require.NotEmpty(t, p.Spec.NodeName, "pod %s has a node", pod)
	return p.Spec.NodeName
}

// componentPrograms are the programs that run in the containers of each component.
var componentPrograms = map[naming.Component]string{
	naming.PD: "/usr/local/bin/pd", naming.Store: "/usr/local/bin/cell", naming.Proxy: "/usr/local/bin/proxy",
}

// KillProcesses kills the component's programs with SIGKILL, as a crash would, and returns their number. If pods
// are named, it kills only the programs in these.
func (c *Cluster) KillProcesses(t *testing.T, component naming.Component, names ...string) int {
	t.Helper()
	killed := 0
	for _, p := range selectPods(c.Pods(t, component), names) {
		for _, id := range startedContainerIDs(&p) {
			for _, pid := range findProcesses(t, id, componentPrograms[component]) {
				require.NoError(t, syscall.Kill(pid, syscall.SIGKILL))
				killed++
			}
		}
	}
	return killed
}

// selectPods returns the pods with some names, or all pods if there are no names.
func selectPods(pods []corev1.Pod, names []string) []corev1.Pod {
	return slices.DeleteFunc(pods, func(p corev1.Pod) bool { return len(names) > 0 && !slices.Contains(names, p.Name) })
}

// KeepKilling kills the component's programs whenever they start, for the given time.
func (c *Cluster) KeepKilling(t *testing.T, component naming.Component, d time.Duration) {
	t.Helper()
	for begin := time.Now(); time.Since(begin) < d; time.Sleep(pollInterval) {
		c.KillProcesses(t, component)
	}
}

// WipeVolume deletes the data on a pod's volume and kills the pod's program, so that the next start finds an
// empty volume.
func (c *Cluster) WipeVolume(t *testing.T, component naming.Component, pod string) {
	t.Helper()
	claim, err := c.w.Kube.CoreV1().PersistentVolumeClaims(c.Namespace).Get(t.Context(),
		"data-"+pod, metav1.GetOptions{})
	require.NoError(t, err)
	volume, err := c.w.Kube.CoreV1().PersistentVolumes().Get(t.Context(), claim.Spec.VolumeName, metav1.GetOptions{})
	require.NoError(t, err)
	require.NotNil(t, volume.Spec.Local, "volume %s is a folder of a node", volume.Name)
	entries, err := os.ReadDir(volume.Spec.Local.Path)
	require.NoError(t, err)
	require.NotEmpty(t, entries, "there is something to wipe")
	for _, e := range entries {
		require.NoError(t, os.RemoveAll(filepath.Join(volume.Spec.Local.Path, e.Name())))
	}
	require.Positive(t, c.KillProcesses(t, component, pod), "pod %s ran", pod)
}

// startedContainerIDs returns the IDs of the pod's containers that have been started.
func startedContainerIDs(p *corev1.Pod) []string {
	var ids []string
	for _, s := range p.Status.ContainerStatuses {
		if id := parseContainerID(s.ContainerID); id != "" {
			ids = append(ids, id)
		}
	}
	return ids
}

// CrashOperator kills the operator's processes and deletes its pods immediately. The new pods start at once,
// whereas the kubelet would delay the restart of a crashed container.
func (w *Environment) CrashOperator(t *testing.T) {
	t.Helper()
	for _, p := range w.OperatorPods(t) {
		for _, id := range startedContainerIDs(&p) {
			for _, pid := range findProcesses(t, id, operatorProgram) {
				require.NoError(t, syscall.Kill(pid, syscall.SIGKILL))
			}
		}
		now := int64(0)
		err := w.Kube.CoreV1().Pods(OperatorNamespace).Delete(t.Context(), p.Name, metav1.DeleteOptions{
			GracePeriodSeconds: &now,
		})
		if !apierrors.IsNotFound(err) {
			require.NoError(t, err)
		}
	}
}
