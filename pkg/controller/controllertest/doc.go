// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package controllertest holds the fixtures for tests of controllers and managers. Tests of managers import it with a
// dot, as the examples below do. Use the smallest fixture that shows the behaviour:
//
//   - a decision about a cluster: builders
//   - a manager, or one step of an operation: [FakeDependencies]
//   - an operation from beginning to end, or a crash in the middle: a script in tests/model
//
// # Builders
//
// [Cluster], [Pod], [Claim], [Node] and [PDState] build the parts of a cluster, and modifiers such as
// [Crashing] or [NotReporting] break them. A decision is a function of the observed cluster, so its test
// needs nothing else:
//
//	cc := Cluster("demo", Bootstrapped)
//	c := Settled(cc).Observe(cc, PDState(cc, Stores(3), SetStore(1, NotReporting)))
//	assert.Error(t, c.CheckHealth())
//
// # FakeDependencies
//
// [FakeDependencies] has the operator's own informers and controls, on fake clientsets. A fake in front of each control
// records its writes, and SetError makes it fail. [NewFakeDependencies] starts without objects, and [Settled] with a
// cluster in which nothing is left to do.
//
//	cc := Cluster("demo", Bootstrapped)
//	f := Settled(cc)
//	f.Services.Remove(f.Services.Get(Namespace, "demo-pd"))
//	_, err := pd.NewMemberManager(f.Controls).Sync(t.Context(), f.Observe(cc, PDState(cc, Stores(3))))
//	require.NoError(t, err)
//	assert.Equal(t, []string{"apply Service demo-pd"}, f.Writes())
//
// [NewPD] adds a PD that answers requests, for steps that ask PD.
package controllertest
