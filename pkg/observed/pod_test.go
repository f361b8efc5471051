// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package observed_test

import (
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

func newStorePod(modify ...PodModifier) *corev1.Pod {
	return Pod(Cluster("demo"), naming.Store, 0, modify...)
}

// withContainerStatus changes the status of the pod's container.
func withContainerStatus(change func(*corev1.ContainerStatus)) PodModifier {
	return func(p *corev1.Pod) {
		Running(p)
		change(&p.Status.ContainerStatuses[0])
	}
}

func terminatedState(code int32, message string) corev1.ContainerState {
	return corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: code, Message: message}}
}

// waitingGateway is the status of a gateway that has reported what is missing, and waits for it.
func waitingGateway(s *corev1.ContainerStatus) {
	s.Name, s.Ready = naming.GatewayContainer, false
	runAgain(s)
	s.LastTerminationState = terminatedState(1, "there is no Secret users")
}

// runAgain is the status of a container that has failed and has just been restarted.
func runAgain(s *corev1.ContainerStatus) {
	s.State = corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(Now())}}
	s.LastTerminationState = terminatedState(1, "x")
}

func TestIsPodReady(t *testing.T) {
	assert.False(t, observed.IsPodReady(newStorePod()))
	assert.False(t, observed.IsPodReady(newStorePod(Running)))
	assert.True(t, observed.IsPodReady(newStorePod(Ready)))
	assert.False(t, observed.IsPodReady(newStorePod(Ready, Terminating)), "who is on the way out is not counted on")
}

func TestDiagnosePod(t *testing.T) {
	initFails := func(p *corev1.Pod) {
		p.Status.InitContainerStatuses = []corev1.ContainerStatus{
			{Name: "install-launcher", State: corev1.ContainerState{
				Waiting: &corev1.ContainerStateWaiting{Reason: "ErrImagePull", Message: "no such\n\timage"},
			}},
		}
		Waiting("PodInitializing", "")(p)
	}
	tests := map[string]struct {
		pod     *corev1.Pod
		kind    observed.ProblemKind
		message string
	}{
		"just made":                {pod: newStorePod(), kind: observed.NoProblem},
		"starting":                 {pod: newStorePod(Waiting("ContainerCreating", "")), kind: observed.NoProblem},
		"waiting without a reason": {pod: newStorePod(Waiting("", "")), kind: observed.NoProblem},
		"running":                  {pod: newStorePod(Running), kind: observed.NoProblem},
		"ready":                    {pod: newStorePod(Ready), kind: observed.NoProblem},
		"no volume": {
			pod: newStorePod(Unschedulable("0/3 nodes are available: " +
				"pod has unbound immediate PersistentVolumeClaims.")),
			kind: observed.Unschedulable,
			message: "pod demo-store-0 cannot be scheduled: 0/3 nodes are available: " +
				"pod has unbound immediate PersistentVolumeClaims. See kubectl describe pvc; " +
				"without a storageClassName, one StorageClass must be the default",
		},
		"no node": {
			pod:     newStorePod(Unschedulable("0/3 nodes are available: 3 Insufficient memory.")),
			kind:    observed.Unschedulable,
			message: "pod demo-store-0 cannot be scheduled: 0/3 nodes are available: 3 Insufficient memory.",
		},
		"no image": {
			pod: newStorePod(Waiting("ImagePullBackOff", `Back-off pulling image "x"`)), kind: observed.Failing,
			message: `pod demo-store-0, container store: ImagePullBackOff: Back-off pulling image "x"`,
		},
		"no image for the launcher": {
			pod: newStorePod(initFails), kind: observed.Failing,
			message: "pod demo-store-0, container install-launcher: ErrImagePull: no such image",
		},
		"crashing": {
			pod: newStorePod(Crashing(255, "expected IP in URL")), kind: observed.Failing,
			message: "pod demo-store-0, container store: CrashLoopBackOff, exited with code 255: expected IP in URL",
		},
		"crashing, silently": {
			pod: newStorePod(Crashing(137, "")), kind: observed.Failing,
			message: "pod demo-store-0, container store: CrashLoopBackOff, exited with code 137",
		},
		"crashed": {
			pod: newStorePod(withContainerStatus(func(s *corev1.ContainerStatus) {
				s.State = terminatedState(2, "no such flag")
			})),
			kind: observed.Failing, message: "pod demo-store-0, container store: exited with code 2: no such flag",
		},
		"ended well": {
			pod: newStorePod(withContainerStatus(func(s *corev1.ContainerStatus) {
				s.State = terminatedState(0, "")
			})),
			kind: observed.NoProblem,
		},
		"crashed, and runs again": {
			pod: newStorePod(withContainerStatus(runAgain)), kind: observed.Failing,
			message: "pod demo-store-0, container store: exited with code 1: x",
		},
		"crashed, and ready since": {
			pod: newStorePod(withContainerStatus(func(s *corev1.ContainerStatus) {
				s.LastTerminationState = terminatedState(1, "x")
			})),
			kind: observed.NoProblem,
		},
		"gateway without a Secret": {
			pod: newStorePod(withContainerStatus(waitingGateway)), kind: observed.Failing,
			message: "pod demo-store-0, container gateway: exited with code 1: there is no Secret users",
		},
		"evicted": {
			pod: newStorePod(Failed("Evicted", "the node was low on memory")), kind: observed.Failing,
			message: "pod demo-store-0 has failed: Evicted the node was low on memory",
		},
		"on the way out": {pod: newStorePod(Crashing(1, "x"), Terminating), kind: observed.NoProblem},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			before := test.pod.DeepCopy()
			assert.Equal(t, observed.PodProblem{Kind: test.kind, Message: test.message}, observed.DiagnosePod(test.pod))
			assert.Equal(t, before, test.pod, "the pod belongs to a cache")
		})
	}
}

// A quoted message is valid UTF-8, on one line and of limited length. The API server would store invalid text
// differently, and every sync would write the status again.
func TestDiagnosePodQuotesMessages(t *testing.T) {
	for name, message := range map[string]string{
		"long":           strings.Repeat("x", 1000),
		"long and wide":  strings.Repeat("ü", 1000),
		"wide and shift": "x" + strings.Repeat("ü", 1000),
		"lines":          strings.Repeat("a b\r\n", 1000),
		"not text":       "bad \xff\xfe bytes",
	} {
		t.Run(name, func(t *testing.T) {
			got := observed.DiagnosePod(newStorePod(Crashing(1, message))).Message
			assert.True(t, utf8.ValidString(got), "%q", got)
			assert.Less(t, len(got), 500)
			assert.NotContains(t, got, "\n")
		})
	}
}

func TestIsPodBroken(t *testing.T) {
	tests := map[string]struct {
		pod  *corev1.Pod
		want bool
	}{
		"ready":                        {newStorePod(Age(time.Hour), Ready), false},
		"in trouble":                   {newStorePod(Crashing(1, "x")), true},
		"in trouble on the way out":    {newStorePod(Crashing(1, "x"), Terminating), false},
		"young":                        {newStorePod(Age(20*time.Second), Running), false},
		"not ready for long":           {newStorePod(Age(time.Hour), Running), true},
		"never scheduled for long":     {newStorePod(Age(time.Hour)), true},
		"old, and not ready since now": {newStorePod(Age(time.Hour), Ready, notReadySince(time.Second)), false},
		"old, not ready for long":      {newStorePod(Age(time.Hour), Ready, notReadySince(2*time.Minute)), true},
	}
	for name, test := range tests {
		assert.Equal(t, test.want, observed.IsPodBroken(test.pod, Now()), name)
	}
}

func notReadySince(before time.Duration) PodModifier {
	return func(p *corev1.Pod) {
		for i := range p.Status.Conditions {
			if c := &p.Status.Conditions[i]; c.Type == corev1.PodReady {
				c.Status, c.LastTransitionTime.Time = corev1.ConditionFalse, Now().Add(-before)
			}
		}
	}
}
