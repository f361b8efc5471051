// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package simnodes simulates what a bare control plane lacks for cell clusters: nodes, a scheduler, kubelets and the
// binding of claims. sim.Programs runs in the pods. The real kube-controller-manager runs the workload controllers and
// the garbage collector.
//
// Failures depend only on the pod's spec, and end when the spec is
// corrected: see MissingImagePrefix, CrashingImagePrefix and NodeCPU.
package simnodes
