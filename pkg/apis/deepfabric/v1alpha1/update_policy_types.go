// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// UpdatePolicy says when the operator may restart members to apply a new spec, and when it may remove members. Nothing
// else waits: repairs, the replacement of lost members, the drain of nodes, requests to replace a member, and
// additional members.
//
// +kubebuilder:validation:XValidation:rule="!(has(self.mode) && self.mode == 'Manual' && has(self.windows) && self.windows.size() > 0)",message="windows have no effect with the mode Manual; remove them, or set mode to Automatic, which also lets you approve updates outside of the windows"
type UpdatePolicy struct {
	// Mode is Automatic or Manual. With Automatic, updates begin in the windows, or at once if there are none. With
	// Manual, they begin when you approve them with `kubectl cell approve`.
	// +optional
	// +kubebuilder:default=Automatic
	Mode UpdateMode `json:"mode,omitempty"`

	// Windows are the times in which updates may begin. Outside of them, you can approve updates with
	// `kubectl cell approve`.
	// +optional
	// +kubebuilder:validation:MaxItems=16
	Windows []UpdateWindow `json:"windows,omitempty"`
}

// UpdateMode is Automatic or Manual.
//
// +kubebuilder:validation:Enum=Automatic;Manual
type UpdateMode string

const (
	// AutomaticUpdates begin in the next window, or at once if there are no windows.
	AutomaticUpdates UpdateMode = "Automatic"
	// ManualUpdates begin when a user approves them.
	ManualUpdates UpdateMode = "Manual"
)

// UpdateWindow is a recurring time in which updates may begin. A restart that begins at the end of a window is finished
// after it.
type UpdateWindow struct {
	// Schedule says when the window opens, in the format of cron: minute, hour, day of the month, month, and day of the
	// week. For example, 0 2 * * SAT is every Saturday at 2:00.
	// +kubebuilder:validation:MaxLength=128
	// +kubebuilder:validation:Pattern=`^[0-9A-Za-z*?/,-]+( +[0-9A-Za-z*?/,-]+){4}$`
	Schedule string `json:"schedule"`

	// Duration is how long the window stays open.
	// +kubebuilder:validation:XValidation:rule="duration(self) > duration('0s') && duration(self) < duration('9000h')",message="must be a duration above 0 and below 9000h, such as 5s or 1m30s"
	Duration metav1.Duration `json:"duration"`

	// Timezone is the time zone of the schedule, such as Europe/Berlin. Default: spec.timezone.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	Timezone string `json:"timezone,omitempty"`
}

// PendingUpdates are updates that spec.updatePolicy holds back.
type PendingUpdates struct {
	// Changes lists what happens to the members as soon as it may, such as "restart demo-store-0 to demo-store-2".
	Changes []string `json:"changes"`

	// WaitingFor says what lets the updates begin.
	WaitingFor string `json:"waitingFor"`

	// NextWindow is when the next window opens. It is unset if only an approval lets the updates begin.
	// +optional
	NextWindow *metav1.Time `json:"nextWindow,omitempty"`
}
