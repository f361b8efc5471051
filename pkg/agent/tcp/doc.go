// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package tcp asks Linux about TCP connections, and sets options that package net lacks. Pods run on Linux. On other
// systems the questions fail and the options do nothing, so that the module and its tests still build there.
package tcp
