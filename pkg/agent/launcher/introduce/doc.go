// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package introduce makes the replicas of a cell known to each other.
//
// A store learns of a replica only from that replica's messages, and followers talk only to the leader. Two
// followers that were both copied from the leader therefore do not know each other. If the leader is lost,
// they campaign forever, since neither can send its vote to the other. A store also asks PD for the address
// of another store when it first sends something there, which fails while PD has no leader.
//
// The launcher of a store therefore sends it an empty append entries message of term 1 on behalf of each
// other replica. By raft's rules, a message of an old term changes nothing and is answered with the current
// term. From the message the store learns of the replica, and its answer opens the connection to the
// replica's store.
package introduce
