// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package startplan defines the start plan, with which the operator tells the launcher in each pod how to run
// its program. Only the operator decides the membership.
//
// The package is pure. It encodes, validates and fills in plans, and uses no clock, network, file system or
// Kubernetes. Package launcher carries out a plan.
//
// A pod keeps the launcher that it was created with, while operators of later releases may rewrite its plan.
// Plans are therefore decoded strictly, a new field requires a new PlanVersion, and the operator writes the
// lowest version that can express the plan.
package startplan
