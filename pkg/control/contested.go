// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package control

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// An object is contested if the operator has corrected it contestThreshold times within contestWindow.
const (
	contestThreshold = 5
	contestWindow    = 10 * time.Minute
)

// ContestedObject is an object that somebody else keeps changing after the operator has corrected it.
type ContestedObject struct {
	Ref
	// ChangedBy is the field manager that changes the object; "" if unknown.
	ChangedBy string
	// Until is when the object stops being contested, unless it is changed again.
	Until time.Time
}

// corrections records when one object was corrected.
type corrections struct {
	times     []time.Time // the latest, at most contestThreshold
	changedBy string
}

// countRecent returns how many corrections were made within contestWindow.
func (c *corrections) countRecent(now time.Time) int {
	n := 0
	for _, t := range c.times {
		if now.Before(t.Add(contestWindow)) {
			n++
		}
	}
	return n
}

// ContestedObjects returns the contested objects of a cluster, sorted by kind and name.
func (p *ConsistencyTracker) ContestedObjects(cluster types.NamespacedName) []ContestedObject {
	p.mu.Lock()
	defer p.mu.Unlock()
	var out []ContestedObject
	for ref, c := range p.corrected[cluster] {
		if c.countRecent(p.now()) == contestThreshold {
			out = append(out, ContestedObject{ref, c.changedBy, c.times[0].Add(contestWindow)})
		}
	}
	slices.SortFunc(out, func(a, b ContestedObject) int {
		return cmp.Or(strings.Compare(a.Kind, b.Kind), strings.Compare(a.Name, b.Name))
	})
	return out
}

// recordCorrection records that the operator corrected an object which changedBy had modified.
func (p *ConsistencyTracker) recordCorrection(kind string, o metav1.Object, changedBy string) {
	if p == nil {
		return
	}
	cluster, ref := clusterKeyOf(o), Ref{kind, o.GetName()}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.corrected[cluster] == nil {
		p.corrected[cluster] = map[Ref]*corrections{}
	}
	c := p.corrected[cluster][ref]
	if c == nil {
		c = &corrections{}
		p.corrected[cluster][ref] = c
	}
	c.times = append(c.times, p.now())
	c.times, c.changedBy = c.times[max(len(c.times)-contestThreshold, 0):], changedBy
}

// isOftenCorrected reports whether one more correction would make the object contested. Only then is it worth
// a request to find out who changes the object.
func (p *ConsistencyTracker) isOftenCorrected(kind string, o metav1.Object) bool {
	if p == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	c := p.corrected[clusterKeyOf(o)][Ref{kind, o.GetName()}]
	return c != nil && c.countRecent(p.now()) >= contestThreshold-1
}

// lastForeignManager returns the field manager, other than the operator, that last changed an object; "" if
// unknown. Call it before correcting the object, since the correction takes the fields away from that
// manager.
func (w *writer[T]) lastForeignManager(ctx context.Context, seen T) string {
	live, err := w.client(seen.GetNamespace()).Get(ctx, seen.GetName(), metav1.GetOptions{})
	if err != nil {
		return ""
	}
	manager, last := "", time.Time{}
	for _, m := range live.GetManagedFields() {
		if strings.HasPrefix(m.Manager, naming.FieldManager) || m.Subresource == "status" || m.Time == nil ||
			m.Time.Time.Before(last) {
			continue
		}
		if manager, last = m.Manager, m.Time.Time; m.Subresource != "" {
			manager += " (" + m.Subresource + ")"
		}
	}
	return manager
}
