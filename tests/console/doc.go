// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package console tests the console in a real Chromium. The operator works in a simulated Kubernetes, and the page
// shows what it does. Pictures of each state are written to _out/console, to be looked at.
package console
