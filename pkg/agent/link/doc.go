// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package link carries the connections between the members of a cluster.
//
// Elasticell's programs never look up the address of a member again, and their connections have no timeouts. A node
// that loses power would stall them for many minutes. Each program therefore listens on a loopback address of its own
// (see package naming), and its launcher runs a link. A link keeps a session with the link of every other pod. Inside
// its own pod, it opens the addresses of the other members while their programs listen:
//
//	pod demo-store-1                                  pod demo-store-0
//	cell -- 127.1.0.0:10800 --> link == one port ==> link -- 127.1.0.0:10800 --> cell
//
// A pod that is silent for 3 s counts as lost. The links close all connections to the pod, and refuse new ones until
// its link answers again.
//
// The link also routes a proxy's requests: router.go says what happens to a request whose store refuses it, or dies.
package link
