// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package sim simulates everything around the operator, for tests and for the plans of the tools: an API server in
// memory, the controllers of StatefulSets, Deployments and autoscalers, the garbage collector, volumes, the scheduler,
// nodes with their kubelets, and the programs in the pods, which are PDs (pdsim), stores and proxies.
//
// [API] is the API server. It adds to client-go's fake clientsets what they lack: UIDs, versions, generations,
// preconditions, conflicts and server-side apply. OtherKube and OtherCells are for changes by others.
//
// [World] is the rest. Nothing happens by itself: Step simulates one second of work. A World is for a single goroutine.
// A World from [New] uses the standard clock, so tests run it in a testing/synctest bubble. A World from [Restore] uses
// the caller's clock: kubectl cell and the console make their plans on a fake clock.
//
// The simulation keeps the properties that the operator's safety depends on. Pods take time to terminate, and
// never terminate on a dead node. A deleted claim remains while a pod uses it, and no new pod is created for
// it. A volume stays on its node. A member's data belongs to its claim and survives the pod.
package sim
