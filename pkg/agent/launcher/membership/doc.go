// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package membership decides whether a PD may start. The decision depends on the planned membership, the data
// on the PD's volume and the answers of the other members. The package is pure.
//
// PD embeds etcd, and starting it at the wrong moment does lasting harm. A failed start leaves a data
// directory that breaks the next start. A PD without data may form a second cluster, or forget what it has
// acknowledged. A removed PD with its old data accepts RPCs but never answers them, so stores and proxies
// hang. A PD that may not start therefore waits and reports the reason. Nothing here deletes data; only the
// operator does that.
package membership
