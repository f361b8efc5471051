// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package tools groups everything that people run. It has no code.
//
//   - cli holds the commands of kubectl cell, and console the web page.
//   - capture reads a cluster with the user's rights, through the connections of portforward.
//   - plan runs the operator on a simulated copy of a capture, and reports what the operator would do.
package tools
