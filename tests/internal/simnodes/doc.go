// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package simnodes simulates what a bare control plane lacks for cell clusters: nodes, a scheduler, kubelets, the
// binding of claims, and the programs in the pods, which are PDs (pdsim), stores and proxies. The real
// kube-controller-manager runs the workload controllers and the garbage collector.
//
// Pods start as their launcher would start them: a PD from the membership in the start plan, a store once its
// zone and rack are known and PD accepts it. Failures depend only on the pod's spec, and end when the spec is
// corrected: see MissingImagePrefix, CrashingImagePrefix and NodeCPU.
package simnodes
