// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package manager

import (
	"context"
	"strconv"

	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// FirstBlockedOrdinal returns the first ordinal, starting at have, whose claim belongs to a removed member or
// is being deleted; want if there is none. Members can be added below it.
func FirstBlockedOrdinal(s *observed.MemberSet, have, want int32) int32 {
	for _, m := range s.Range(have, want) {
		if m.HasObsoleteClaim() {
			return m.Ordinal
		}
	}
	return want
}

// MarkClaim records on a member's claim that the member leaves, and its ID. This happens before anything that
// cannot be undone, so that a crash in between cannot lose the mark. The annotation is either AnnotationRetired,
// for a removal, or AnnotationReplacing.
func MarkClaim(
	ctx context.Context, controls *control.Controls, m *observed.Member, annotation string, id uint64,
) error {
	if m.Claim == nil || m.IsRetired() {
		return nil
	}
	return annotateClaim(ctx, controls, m, annotation, new(strconv.FormatUint(id, 10)))
}

// UnmarkClaim removes the mark of a member that stays. A removal that is cancelled may leave the mark of a
// replacement.
func UnmarkClaim(ctx context.Context, controls *control.Controls, m *observed.Member) error {
	if m.IsRetired() {
		return annotateClaim(ctx, controls, m, naming.AnnotationRetired, nil)
	}
	return annotateClaim(ctx, controls, m, naming.AnnotationReplacing, nil)
}

func annotateClaim(
	ctx context.Context, controls *control.Controls, m *observed.Member, annotation string, value *string,
) error {
	return controls.PVCControl.PatchMetadata(ctx, m.Claim, control.Metadata{
		IfUnchanged: true, Annotations: map[string]*string{annotation: value},
	})
}
