// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package harness

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const (
	// DefaultTimeout limits anything that a cluster does in its own time.
	DefaultTimeout = 2 * time.Minute
	// pollInterval is the pause between two checks.
	pollInterval = 200 * time.Millisecond
)

// Eventually repeats check until it returns no error. After DefaultTimeout it fails the test with the last
// error.
func Eventually(t *testing.T, what string, check func() error) {
	t.Helper()
	EventuallyWithin(t, DefaultTimeout, what, check)
}

// EventuallyWithin is Eventually with a time limit.
func EventuallyWithin(t *testing.T, limit time.Duration, what string, check func() error) {
	t.Helper()
	var err error
	begin := time.Now()
	for time.Since(begin) < limit {
		if err = check(); err == nil {
			if took := time.Since(begin); took > time.Second {
				t.Logf("%s: after %.1f s", what, took.Seconds())
			}
			return
		}
		time.Sleep(pollInterval)
	}
	require.NoError(t, err, "%s: not within %s", what, limit)
}

// DescribeOnFailure logs the state of a namespace and the operator's log if the test fails.
func (w *Environment) DescribeOnFailure(t *testing.T, namespace string) {
	t.Helper()
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(w.describeNamespace(namespace))
		}
	})
}

// lastTerminations shows how restarted containers ended, with the end of their logs.
const lastTerminations = `{range .items[*]}{.metadata.name} ` +
	`{.status.containerStatuses[*].lastState.terminated}{"\n"}{end}`

func (w *Environment) describeNamespace(namespace string) string {
	var b strings.Builder
	show := func(args ...string) {
		out, err := w.TryRun("kubectl", args...)
		fmt.Fprintf(&b, "\n$ kubectl %s\n%s\n", strings.Join(args, " "), dropStartupNoise(out))
		if err != nil {
			fmt.Fprintln(&b, err)
		}
	}
	show("--namespace="+namespace, "get", "cc,pods", "-o", "wide")
	show("--namespace="+namespace, "get", "events", "--sort-by=.lastTimestamp")
	for _, pod := range w.unreadyPods(namespace) {
		show("--namespace="+namespace, "logs", pod, "--all-containers", "--tail=30")
	}
	show("--namespace="+namespace, "get", "pods", "--output", "jsonpath="+lastTerminations)
	if namespace == OperatorNamespace {
		return b.String()
	}
	show("--namespace="+OperatorNamespace, "logs", "--selector="+operatorPodSelector, "--tail=60", "--prefix")
	return b.String()
}

// dropStartupNoise removes the lines that client-go logs at every start.
func dropStartupNoise(text string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		if !strings.Contains(line, "Feature gate default state") && !strings.Contains(line, "Caches populated") {
			b.WriteString(line)
		}
	}
	return b.String()
}

func (w *Environment) unreadyPods(namespace string) []string {
	pods, err := w.TryRun("kubectl", "--namespace="+namespace, "get", "pods", "--output",
		`jsonpath={range .items[*]}{.metadata.name} {.status.conditions[?(@.type=="Ready")].status}{"\n"}{end}`)
	if err != nil {
		return nil
	}
	var names []string
	for line := range strings.Lines(pods) {
		name, ready, _ := strings.Cut(strings.TrimSpace(line), " ")
		if name != "" && ready != string(metav1.ConditionTrue) {
			names = append(names, name)
		}
	}
	return names
}

// IsPodReady reports whether a pod is ready and not being deleted.
func IsPodReady(p *corev1.Pod) bool {
	if p.DeletionTimestamp != nil {
		return false
	}
	for _, c := range p.Status.Conditions {
		if c.Type == corev1.PodReady {
			return c.Status == corev1.ConditionTrue
		}
	}
	return false
}
