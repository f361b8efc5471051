// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package cli holds the commands of kubectl-cell, without their flags. Each command turns a capture of a cluster into a
// value that can be printed as text, or encoded as JSON or YAML. Commands that change something turn it into a Change.
// What the operator does is never decided here: the operator's own code says it, see controller.Explain.
package cli
