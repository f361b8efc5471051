// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package pdstate keeps the latest answer of each cluster's PD. Syncs read it without I/O, as an immutable
// snapshot that knows its age.
//
// One Poller serves all clusters, with one queue ordered by time and a limited number of workers. An idle
// cluster costs a map entry and six small requests a minute, and a PD that hangs delays no other. The Poller
// calls Notify only if something changed on which a decision may depend; see Changes.
//
// A snapshot may be outdated. It is good enough to plan a step, but destructive steps must ask PD again.
package pdstate
