// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package console serves a web page that shows cell clusters: all of them, or one with its members, what the operator
// does and waits for, and what it would do after a change.
//
// A [Cache] keeps what the operator reads, by the same watches. Package cli, which also serves kubectl cell, turns that
// into what the page shows. PD is asked only while somebody looks at its cluster.
package console
