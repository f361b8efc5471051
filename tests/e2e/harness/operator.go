// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package harness

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Names of the operator's release and objects.
const (
	OperatorRelease     = "cell-operator"
	OperatorNamespace   = "cell-admin"
	operatorDeployment  = "deployment/cell-controller-manager"
	operatorProgram     = "/cell-controller-manager"
	operatorPodSelector = "app.kubernetes.io/name=cell-operator"
	operatorLease       = "cell-controller-manager"
)

// defaultOperator records whether the operator is installed with the chart's defaults.
var defaultOperator struct {
	sync.Mutex
	installed bool
}

// EnsureOperator installs the operator with the chart's defaults, unless it is installed already. Its
// namespace enforces the restricted Pod Security level.
func (w *Environment) EnsureOperator(t *testing.T) {
	t.Helper()
	defaultOperator.Lock()
	defer defaultOperator.Unlock()
	w.EnsureNamespace(t, OperatorNamespace, "restricted")
	if defaultOperator.installed {
		return
	}
	w.Helm(t, "install", OperatorRelease, "charts/cell-operator",
		"--namespace="+OperatorNamespace, "--create-namespace")
	defaultOperator.installed = true
	w.AwaitOperatorRollout(t)
}

// InstallCustomOperator installs an operator that differs from the chart's defaults, and uninstalls it when
// the test ends. No other operator may be installed.
func (w *Environment) InstallCustomOperator(t *testing.T, args ...string) {
	t.Helper()
	w.EnsureNamespace(t, OperatorNamespace, "restricted")
	w.Helm(t, append([]string{"install", OperatorRelease, "charts/cell-operator", "--namespace=" + OperatorNamespace},
		args...)...)
	t.Cleanup(func() { w.UninstallOperator(t) })
	w.AwaitOperatorRollout(t)
}

// UninstallOperator uninstalls the operator. It first scales the operator down, while the operator can still
// release its lease. Otherwise the next operator would have to wait until the lease expires.
func (w *Environment) UninstallOperator(t *testing.T) {
	t.Helper()
	defaultOperator.Lock()
	defer defaultOperator.Unlock()
	defaultOperator.installed = false
	w.ScaleOperator(t, 0)
	w.Helm(t, "uninstall", OperatorRelease, "--namespace="+OperatorNamespace)
}

// AwaitOperatorRollout waits until the operator's Deployment is rolled out.
func (w *Environment) AwaitOperatorRollout(t *testing.T) {
	t.Helper()
	w.Kubectl(t, "--namespace="+OperatorNamespace, "rollout", "status", operatorDeployment, "--timeout=90s")
}

// ScaleOperator sets the number of the operator's pods and waits until it is reached.
func (w *Environment) ScaleOperator(t *testing.T, replicas int) {
	t.Helper()
	w.Kubectl(t, "--namespace="+OperatorNamespace, "scale", operatorDeployment, fmt.Sprintf("--replicas=%d", replicas))
	if replicas == 0 {
		w.awaitOperatorPodsGone(t)
		return
	}
	w.AwaitOperatorRollout(t)
}

func (w *Environment) awaitOperatorPodsGone(t *testing.T) {
	t.Helper()
	Eventually(t, "the operator's pods are gone", func() error {
		if pods := w.OperatorPods(t); len(pods) > 0 {
			return fmt.Errorf("%d are left", len(pods))
		}
		return nil
	})
}

// OperatorPods lists the operator's pods, including those being deleted.
func (w *Environment) OperatorPods(t *testing.T) []corev1.Pod {
	t.Helper()
	ctx := context.WithoutCancel(t.Context()) // cleanups call this, too
	pods, err := w.Kube.CoreV1().Pods(OperatorNamespace).List(ctx, metav1.ListOptions{
		LabelSelector: operatorPodSelector,
	})
	require.NoError(t, err)
	return pods.Items
}

// OperatorLeader returns the identity that holds the operator's lease, and the pod that it belongs to. It
// returns an error if the lease has no holder.
func (w *Environment) OperatorLeader(t *testing.T) (identity, pod string, err error) {
	t.Helper()
	l, err := w.Kube.CoordinationV1().Leases(OperatorNamespace).Get(t.Context(), operatorLease, metav1.GetOptions{})
	if err != nil {
		return "", "", fmt.Errorf("read the lease: %w", err)
	}
	if l.Spec.HolderIdentity == nil || *l.Spec.HolderIdentity == "" {
		return "", "", errors.New("nobody holds the lease")
	}
	pod, _, _ = strings.Cut(*l.Spec.HolderIdentity, "_")
	return *l.Spec.HolderIdentity, pod, nil
}

// AwaitOperatorLeader waits until the holder of the lease satisfies a condition, and returns its identity and
// pod.
func (w *Environment) AwaitOperatorLeader(
	t *testing.T, what string, wanted func(identity, pod string) bool,
) (identity, pod string) {
	t.Helper()
	Eventually(t, what, func() error {
		var err error
		if identity, pod, err = w.OperatorLeader(t); err == nil && !wanted(identity, pod) {
			err = fmt.Errorf("the leader is %s", identity)
		}
		return err
	})
	return identity, pod
}

// KillOperatorProcess kills the operator's process in a pod, as a crash would.
func (w *Environment) KillOperatorProcess(t *testing.T, pod string) {
	t.Helper()
	p, err := w.Kube.CoreV1().Pods(OperatorNamespace).Get(t.Context(), pod, metav1.GetOptions{})
	require.NoError(t, err)
	KillProgram(t, p, p.Spec.Containers[0].Name, operatorProgram)
}

// parseContainerID returns the ID in a reference such as containerd://ID, or an empty string.
func parseContainerID(text string) string {
	_, id, _ := strings.Cut(text, "://")
	return id
}

// findProcesses finds the processes of a program in a container, which it identifies by its control group.
func findProcesses(t *testing.T, container, program string) []int {
	t.Helper()
	files, err := filepath.Glob("/proc/[0-9]*/cgroup")
	require.NoError(t, err)
	var pids []int
	for _, file := range files {
		group, err := os.ReadFile(file)
		if err != nil || !bytes.Contains(group, []byte(container)) {
			continue // belongs to another container, or has ended
		}
		dir := filepath.Dir(file)
		command, err := os.ReadFile(filepath.Join(dir, "cmdline"))
		if err != nil || !bytes.HasPrefix(command, []byte(program+"\x00")) {
			continue
		}
		pid, err := strconv.Atoi(filepath.Base(dir))
		require.NoError(t, err)
		pids = append(pids, pid)
	}
	return pids
}
