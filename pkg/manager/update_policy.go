// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package manager

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	_ "time/tzdata" // the operator's image has no time zones

	"github.com/robfig/cron/v3"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/lru"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// UpdateGate says whether voluntary operations may begin. The zero value allows them.
type UpdateGate struct {
	// Held says what they wait for, and what to do to let them begin; "" if they may begin now.
	Held string
	// Opens is when the next window opens; zero if there is none.
	Opens time.Time
	// Invalid means that the windows in the spec make no sense. Nothing voluntary begins until they are corrected.
	Invalid bool
}

// AreUpdatesHeld reports whether voluntary operations may not begin now. Until a cluster has data, nothing is held
// back.
func AreUpdatesHeld(c *observed.Cluster) bool {
	return c.IsBootstrapped() && DecideUpdates(c.Object, c.Now).Held != ""
}

// DecideUpdates decides whether spec.updatePolicy lets voluntary operations begin at a time.
func DecideUpdates(c *v1alpha1.CellCluster, now time.Time) UpdateGate {
	policy := c.Spec.UpdatePolicy
	if policy == nil || policy.Mode != v1alpha1.ManualUpdates && len(policy.Windows) == 0 {
		return UpdateGate{}
	}
	var next time.Time
	open := false
	for i := range policy.Windows {
		w, err := parseWindow(&policy.Windows[i], c.Spec.Timezone)
		if err != nil {
			return UpdateGate{Held: fmt.Sprintf("spec.updatePolicy.windows[%d].%v", i, err), Invalid: true}
		}
		open = open || !w.firstOpening(now.Add(-w.duration)).After(now)
		if opens := w.firstOpening(now); next.IsZero() || opens.Before(next) {
			next = opens
		}
	}
	approve := "kubectl cell approve " + c.Name
	switch {
	case open || isApproved(c):
		return UpdateGate{}
	case policy.Mode == v1alpha1.ManualUpdates:
		return UpdateGate{Held: "updates need your approval; run " + approve}
	}
	return UpdateGate{
		Held: fmt.Sprintf("the next window opens on %s; to begin now, run %s",
			next.Format("Monday, 2006-01-02 at 15:04 MST"), approve),
		Opens: next,
	}
}

// ApproveUpdates lets voluntary operations begin at any time until the operator has nothing left to do.
func ApproveUpdates(c *v1alpha1.CellCluster, now time.Time) {
	metav1.SetMetaDataAnnotation(&c.ObjectMeta, naming.AnnotationApproved, now.UTC().Format(time.RFC3339))
}

// isApproved reports whether a user has approved updates, and the approval has not ended.
func isApproved(c *v1alpha1.CellCluster) bool {
	approval := c.Annotations[naming.AnnotationApproved]
	return approval != "" && approval != c.Status.FinishedApproval
}

// EndsApproval reports whether the operator has nothing left to do, so that an approval of updates ends. The spec must
// have been applied before the cluster was observed.
func (r *Result) EndsApproval(c *observed.Cluster) bool {
	return isApproved(c.Object) && !AreUpdatesHeld(c) && r.Operation == nil && !r.Repairs && c.AreStoresKnown()
}

// parsedWindows holds windows that were parsed before. A sync asks for each of them many times, and time zones are read
// from files.
var parsedWindows = lru.New(1000)

// windowKey is what a parsed window depends on.
type windowKey struct {
	v1alpha1.UpdateWindow
	defaultZone string
}

// window is a parsed UpdateWindow.
type window struct {
	schedule cron.Schedule
	duration time.Duration
	zone     *time.Location
}

var scheduleParser = cron.NewParser(cron.Minute | cron.Hour | cron.Dom | cron.Month | cron.Dow)

// parseWindow parses a window. An error begins with the name of the field. defaultZone is the time zone of windows that
// name none.
func parseWindow(w *v1alpha1.UpdateWindow, defaultZone string) (*window, error) {
	key := windowKey{*w, defaultZone}
	if known, ok := parsedWindows.Get(key); ok {
		return known.(*window), nil
	}
	name := cmp.Or(w.Timezone, defaultZone)
	zone, err := time.LoadLocation(name)
	if err != nil || zone == time.Local { // Local differs between processes
		return nil, fmt.Errorf("timezone: there is no time zone %q; use a name such as Europe/Berlin", name)
	}
	schedule, err := scheduleParser.Parse(w.Schedule)
	if err != nil {
		return nil, fmt.Errorf("schedule: %q is not a cron schedule: %w; write it like 0 2 * * SAT", w.Schedule, err)
	}
	if schedule.Next(time.Time{}).IsZero() {
		return nil, fmt.Errorf("schedule: %q never matches a date", w.Schedule)
	}
	parsed := &window{schedule, w.Duration.Duration, zone}
	parsedWindows.Add(key, parsed)
	return parsed, nil
}

// maxClockChange is more than the clocks of any time zone are put back in autumn.
const maxClockChange = 3 * time.Hour

// scheduleHorizon is how many years cron looks ahead. Only schedules for 29 February may take longer.
const scheduleHorizon = 5

// firstOpening returns when the window first opens after a time. Schedules follow the clock on the wall, and also work
// on days on which that clock is changed: the window then opens once, and at the change if the clock skips its time.
func (w *window) firstOpening(after time.Time) time.Time {
	for wall := w.schedule.Next(onWall(after.In(w.zone)).Add(
		-maxClockChange)); !wall.IsZero(); wall = w.schedule.Next(wall) {
		if opens := firstShown(wall, w.zone); opens.After(after) {
			return opens
		}
	}
	return after.AddDate(scheduleHorizon, 0, 0)
}

// onWall returns what the clock on the wall shows at a time, as a time in UTC, where clocks are never changed.
func onWall(t time.Time) time.Time {
	return time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), t.Nanosecond(), time.UTC)
}

// firstShown returns when the clock on the wall of a time zone shows a time. If the clock skips that time, this is when
// it does so.
func firstShown(wall time.Time, zone *time.Location) time.Time {
	t := time.Date(wall.Year(), wall.Month(), wall.Day(), wall.Hour(), wall.Minute(), wall.Second(),
		wall.Nanosecond(), zone)
	begin, end := t.ZoneBounds()
	switch shown := onWall(t); {
	case shown.After(wall):
		return begin
	case shown.Before(wall):
		return end
	}
	return t
}

// AddHeldUpdates adds what waits in a set of members while spec.updatePolicy holds updates back: the restart of pods
// with an old spec, and the removal of excess members.
func (r *Result) AddHeldUpdates(c *observed.Cluster, s *observed.MemberSet, excess []*observed.Member) {
	if !AreUpdatesHeld(c) {
		return
	}
	outdated := OutdatedPods(s)
	slices.Reverse(outdated)
	if names := stayingPods(outdated); len(names) > 0 {
		r.Held = append(r.Held, "restart "+ListNames(names))
	}
	if names := stayingPods(excess); len(names) > 0 {
		r.Held = append(r.Held, "remove "+ListNames(names))
	}
	for _, m := range slices.Concat(outdated, excess) {
		if m.Pod != nil && m.Pod.Annotations[naming.AnnotationInterrupted] != "" {
			r.Interrupted = m.Name
		}
	}
}

// stayingPods returns the pods of members whose removal has not begun.
func stayingPods(members []*observed.Member) []string {
	var out []string
	for _, m := range members {
		if m.State != observed.Draining && !m.IsRetired() {
			out = append(out, m.Name)
		}
	}
	return out
}

// approvalCheckInterval is the longest time between two syncs of a cluster whose updates are approved. Nothing else may
// trigger the sync that ends the approval.
const approvalCheckInterval = 5 * time.Second

// maxWindowWait is the longest time until a cluster that waits for a window is synced again. The clock may be set
// meanwhile.
const maxWindowWait = time.Hour

// ReportHeldUpdates reports what all managers together have held back, and windows that make no sense. It comes before
// other waits, which may be consequences.
func (r *Result) ReportHeldUpdates(c *observed.Cluster) {
	gate := DecideUpdates(c.Object, c.Now)
	if gate.Invalid {
		r.AddProblem(v1alpha1.ReasonInvalidSpec, "%s", gate.Held)
	}
	if gate.Held == "" && isApproved(c.Object) {
		r.Requeue(approvalCheckInterval)
	}
	if len(r.Held) == 0 {
		return
	}
	wait := Cause{
		Reason:  v1alpha1.ReasonUpdatesHeld,
		Message: fmt.Sprintf("waiting to %s: %s", strings.Join(r.Held, ", and to "), r.whyHeld(gate)),
	}
	r.Waits, r.Phase = slices.Insert(r.Waits, 0, wait), v1alpha1.PhaseWaiting
	if !gate.Opens.IsZero() {
		r.Requeue(min(gate.Opens.Sub(c.Now), maxWindowWait))
	}
}

// whyHeld returns what held updates wait for, and whether the last window was too short for one of them.
func (r *Result) whyHeld(gate UpdateGate) string {
	if r.Interrupted == "" || gate.Opens.IsZero() {
		return gate.Held
	}
	return fmt.Sprintf("%s; the last window closed before all leaders had moved away from %s, "+
		"so make the windows longer if this happens again", gate.Held, r.Interrupted)
}

// PendingUpdates returns what has been held back, for the cluster's status; nil if nothing has.
func (r *Result) PendingUpdates(c *observed.Cluster) *v1alpha1.PendingUpdates {
	if len(r.Held) == 0 {
		return nil
	}
	gate := DecideUpdates(c.Object, c.Now)
	p := &v1alpha1.PendingUpdates{Changes: r.Held, WaitingFor: r.whyHeld(gate)}
	if !gate.Opens.IsZero() {
		p.NextWindow = &metav1.Time{Time: gate.Opens}
	}
	return p
}
