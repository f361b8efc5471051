// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package launcher

import (
	"log/slog"
	"time"
)

// Wait is a reason not to start yet.
type Wait struct {
	// For is what is missing. It does not change as long as the reason is the same.
	For string
	// Detail is what was observed instead, or how to resolve it.
	Detail string
	// NeedsEmptyVolume is set if PD can only start as a new member on an empty volume.
	NeedsEmptyVolume bool
}

// waitLogger logs a wait when it begins and then at intervals, not at every check.
type waitLogger struct {
	logger   *slog.Logger
	interval time.Duration

	latest            Wait
	since, lastLogged time.Time
}

func (s *waitLogger) log(wait Wait, now time.Time) {
	switch {
	case s.since.IsZero() || wait.For != s.latest.For:
		s.since, s.lastLogged = now, now
		s.logger.Info("waiting", "for", wait.For, "now", wait.Detail)
	case now.Sub(s.lastLogged) >= s.interval:
		s.lastLogged = now
		s.logger.Info("still waiting", "for", wait.For, "now", wait.Detail, "waited",
			now.Sub(s.since).Round(time.Second))
	}
	s.latest = wait
}
