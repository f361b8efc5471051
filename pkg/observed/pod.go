// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package observed

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// IsPodReady reports whether a pod is ready and not terminating.
func IsPodReady(p *corev1.Pod) bool {
	if p.DeletionTimestamp != nil {
		return false
	}
	c := podCondition(p, corev1.PodReady)
	return c != nil && c.Status == corev1.ConditionTrue
}

func podCondition(p *corev1.Pod, t corev1.PodConditionType) *corev1.PodCondition {
	for i := range p.Status.Conditions {
		if p.Status.Conditions[i].Type == t {
			return &p.Status.Conditions[i]
		}
	}
	return nil
}

// PodProblem is the reason why a pod does not run. The zero value means that no problem is known.
type PodProblem struct {
	Kind ProblemKind
	// Message describes the problem in one sentence.
	Message string
}

// ProblemKind is a kind of PodProblem.
type ProblemKind string

// The kinds of problems.
const (
	// NoProblem means that no problem is known.
	NoProblem ProblemKind = ""
	// Failing means that a container cannot start, or keeps exiting.
	Failing ProblemKind = "Failing"
	// Unschedulable means that no node accepts the pod.
	Unschedulable ProblemKind = "Unschedulable"
)

// IsPodBroken reports whether a pod has a problem, or has not been ready for longer than its RecoveryPeriod.
// A pod that is starting or missed a probe is not broken.
func IsPodBroken(p *corev1.Pod, now time.Time) bool {
	if p.DeletionTimestamp != nil || IsPodReady(p) {
		return false
	}
	return DiagnosePod(p).Kind != NoProblem || NotReadyFor(p, now) > RecoveryPeriod
}

// HasLostReadiness reports whether a pod was ready once and no longer is. A kubelet reports a new pod as not
// ready right away, and then only reports changes.
func HasLostReadiness(p *corev1.Pod) bool {
	c := podCondition(p, corev1.PodReady)
	return c != nil && c.Status != corev1.ConditionTrue && p.Status.StartTime != nil &&
		c.LastTransitionTime.Sub(p.Status.StartTime.Time) > firstStatusDelay
}

// RestartCount returns how often the kubelet has restarted the component's program in a pod.
func RestartCount(p *corev1.Pod) int32 {
	if s := mainContainerStatus(p); s != nil {
		return s.RestartCount
	}
	return 0
}

// firstStatusDelay is the longest time from a pod's start to the kubelet's first report on it.
const firstStatusDelay = 3 * time.Second

// HasEvictableLabel reports whether the disruption budget that allows evictions counts a pod. It allows one
// eviction if it counts all store pods.
func HasEvictableLabel(p *corev1.Pod) bool { return p.Labels[naming.LabelEvictable] != "" }

// IsLauncherFailing reports whether a pod cannot install its launcher, for example because the image does not
// exist.
func IsLauncherFailing(p *corev1.Pod) bool {
	return p.DeletionTimestamp == nil &&
		slices.ContainsFunc(p.Status.InitContainerStatuses, func(s corev1.ContainerStatus) bool {
			return s.Name == naming.InitContainerName && containerProblem(p, s) != ""
		})
}

// transientWaitingReasons are the reasons for waiting that resolve themselves.
var transientWaitingReasons = map[string]bool{"": true, "PodInitializing": true, "ContainerCreating": true}

// DiagnosePod derives from a pod's status why the pod does not run.
func DiagnosePod(p *corev1.Pod) PodProblem {
	if p.DeletionTimestamp != nil {
		return PodProblem{}
	}
	if c := podCondition(p, corev1.PodScheduled); c != nil && c.Status == corev1.ConditionFalse &&
		c.Reason == corev1.PodReasonUnschedulable && !isWaitingForClaim(c.Message) {
		return PodProblem{
			Unschedulable,
			fmt.Sprintf("pod %s cannot be scheduled: %s%s", p.Name, oneLine(c.Message), unboundClaimRemedy(c.Message)),
		}
	}
	for _, s := range append(p.Status.InitContainerStatuses[:len(
		p.Status.InitContainerStatuses):len(p.Status.InitContainerStatuses)], p.Status.ContainerStatuses...) {
		if message := containerProblem(p, s); message != "" {
			return PodProblem{Failing, fmt.Sprintf("pod %s, container %s: %s", p.Name, s.Name, message)}
		}
	}
	if p.Status.Phase == corev1.PodFailed {
		return PodProblem{
			Failing, fmt.Sprintf("pod %s has failed: %s", p.Name, oneLine(p.Status.Reason+" "+p.Status.Message)),
		}
	}
	return PodProblem{}
}

// isWaitingForClaim reports whether a pod waits only for its claim, which the StatefulSet is about to create.
func isWaitingForClaim(message string) bool {
	return strings.Contains(message, "persistentvolumeclaim") && strings.Contains(message, "not found")
}

// unboundClaimRemedy returns what to do about a pod that waits for a claim without a volume, or "".
func unboundClaimRemedy(message string) string {
	if !strings.Contains(message, "unbound immediate PersistentVolumeClaims") {
		return ""
	}
	return " See kubectl describe pvc; without a storageClassName, one StorageClass must be the default"
}

// containerProblem returns why a container does not run or serve, or "" if it is running or starting. After a failure,
// it has a problem until its pod is ready again: a program that keeps crashing runs in between, too.
func containerProblem(p *corev1.Pod, s corev1.ContainerStatus) string {
	w, last := s.State.Waiting, s.LastTerminationState.Terminated
	if w != nil && !transientWaitingReasons[w.Reason] {
		message := w.Reason
		if last != nil {
			return fmt.Sprintf("%s, exited with code %d%s", message, last.ExitCode,
				reasonSuffix(lastErrorLine(last.Message)))
		}
		return message + reasonSuffix(w.Message)
	}
	t := s.State.Terminated
	if t == nil && !hasBeenReady(p, s) {
		t = last
	}
	if t != nil && t.ExitCode != 0 {
		return fmt.Sprintf("exited with code %d%s", t.ExitCode, reasonSuffix(lastErrorLine(t.Message)))
	}
	return ""
}

// hasBeenReady reports whether a container has been ready since it was last started.
func hasBeenReady(p *corev1.Pod, s corev1.ContainerStatus) bool {
	c := podCondition(p, corev1.PodReady)
	return s.Ready || s.State.Running != nil && c != nil && c.LastTransitionTime.After(s.State.Running.StartedAt.Time)
}

// errorPattern matches the words with which programs mark the reason of their exit.
var errorPattern = regexp.MustCompile(`(?i)\b(fatal|panic|error)\b`)

// lastErrorLine returns the last line that mentions an error, or the last line if none does.
func lastErrorLine(message string) string {
	lines := strings.Split(strings.TrimSpace(message), "\n")
	for _, line := range slices.Backward(lines) {
		if errorPattern.MatchString(line) {
			return line
		}
	}
	return lines[len(lines)-1]
}

func reasonSuffix(message string) string {
	if message = oneLine(message); message == "" {
		return ""
	}
	return ": " + message
}

// maxReasonLength limits a quoted message, in bytes.
const maxReasonLength = 300

// localPortPattern matches the local end of a connection in an error message. The local port differs in each
// attempt, and would change the status each time.
var localPortPattern = regexp.MustCompile(`\S+:\d+->`)

func oneLine(s string) string {
	s = localPortPattern.ReplaceAllString(strings.Join(strings.Fields(strings.ToValidUTF8(s, "?")), " "), "")
	if len(s) > maxReasonLength {
		s = strings.ToValidUTF8(s[:maxReasonLength], "") + "…" // removes a character that was cut in half
	}
	return s
}
