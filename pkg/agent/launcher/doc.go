// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package launcher turns a start plan into a running program. It waits until everything that the program needs is
// available, reports what it is waiting for, and runs the program next to the link that carries its
// connections.
//
// Callers supply the network and the function that runs the program. The package uses the standard clock, so
// its tests run in a testing/synctest bubble.
package launcher
