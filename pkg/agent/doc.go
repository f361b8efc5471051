// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package agent groups everything that runs in the pods of a cluster, next to Elasticell's programs. It has no code.
//
//   - startplan is the contract with the operator: which program to run, and what to wait for.
//   - launcher starts, restarts and stops the program of each PD, store and proxy.
//   - link runs in the launcher, and carries all connections between members.
//   - gateway runs in each proxy pod, and serves Redis clients.
//
// A request takes this path:
//
//	client --> gateway --> Elasticell's proxy --> link ==> link --> store
//
// A write, such as INCR, is sent again only if it has certainly not been carried out. If its store refuses the write or
// cannot be reached, the link tries the other stores until one leads the cell (link/router.go). If the store dies after
// the write was sent, the client gets an error which says that the write may have been carried out. The gateway follows
// the same rule when the proxy dies (gateway/exchange.go).
package agent
