// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package controltest holds the fixtures for tests of the operator. Tests of managers import it with a dot,
// as the examples below do. Use the smallest fixture that shows the behaviour:
//
//   - a decision about a cluster: builders
//   - a manager: [Fakes]
//   - the steps of an operation that asks PD: fixture, changeFixture
//   - an operation from beginning to end, or a crash in the middle: [World]
//   - a write to Kubernetes: sim.API, writerFixture
//   - the controller with its caches, queue and status: simulation, statusFixture
//
// Names in lower case belong to the tests of the package that uses them.
//
// # Builders
//
// [Cluster], [Pod], [Claim], [Node] and [PDState] build the parts of a cluster, and modifiers such as
// [Crashing] or [NotReporting] break them. A decision is a function of the observed cluster, so its test
// needs nothing else:
//
//	c := Cluster("demo", Bootstrapped)
//	v := SettledFakes(c).Observe(c, PDState(c, Stores(3), SetStore(1, NotReporting)))
//	assert.NotEmpty(t, v.Unhealthy())
//
// # Fakes
//
// [Fakes] holds a fake of every control and the caches from which a cluster is observed. A write goes
// straight into the cache, so the next observation shows it. [NewFakes] starts with empty caches, and
// [SettledFakes] with a cluster in which nothing is left to do. SetError makes a control fail.
//
//	c := Cluster("demo", Bootstrapped)
//	f := SettledFakes(c)
//	f.Services.Remove(f.Services.Get(Namespace, "demo-pd"))
//	_, err := pd.NewManager(f.Controls()).Sync(t.Context(), f.Observe(c, PDState(c, Stores(3))))
//	require.NoError(t, err)
//	assert.Equal(t, []string{"apply Service demo-pd"}, f.Writes())
//
// # fixture
//
// fixture adds a PD that answers requests to the Fakes. There is one in pkg/manager/member/store and one in
// pkg/manager/member/pd. In pkg/manager/member/store, runStep lets an operation decide and act once, and advance lets time
// pass:
//
//	c := clusterWithStores(3)
//	f := newFixture(t, c, withOutdatedStores(c, 0))
//	f.runStep(operation("UpgradeStore"))
//	assert.Equal(t, []string{"patch Pod demo-store-0"}, f.Writes())
//
// In pkg/manager/member/pd, sync runs the manager once:
//
//	f := newFixture(NewFakes())
//	f.sync(t, Cluster("demo"), nil)
//	assert.Contains(t, f.Writes(), "apply StatefulSet demo-pd")
//
// # changeFixture
//
// changeFixture in pkg/manager/member/pd extends the fixture with the operations that add and remove PDs:
//
//	c := clusterWithPDs(3)
//	s := newChangeFixture(t, c, 3) // with 3 stores
//	c.Spec.PD.Replicas = 4
//	s.runStep(t, c)
//	assert.Equal(t, []string{"apply StatefulSet demo-pd"}, s.Writes())
//
// # World
//
// [World] also simulates the StatefulSet controller, the kubelet and the clock, so that operations run to
// their end. It fails the test as soon as a write endangers data. [World.CrashAt] makes the operator crash at
// any write. fullSync runs all managers and operations; pkg/manager/member/pd and pkg/manager/member/store each have one.
//
//	w := NewWorld(t, fullSync)
//	w.Cluster.Spec.PD.Image = "pd:2"
//	w.RunUntil("all PDs are upgraded", 300, w.IsSettled)
//
// # API and writerFixture
//
// API in pkg/sim is an API server in memory:
//
//	api := sim.NewAPI()
//	_, err := api.OtherKube.CoreV1().Services(Namespace).Create(t.Context(), service, metav1.CreateOptions{})
//
// writerFixture in pkg/control connects the real controls to an API:
//
//	w := newWriterFixture()
//	_, err := w.controls.Services.Apply(t.Context(), w.desiredService(), nil)
//	require.NoError(t, err)
//	assert.Equal(t, []string{"patch services demo-pd"}, w.Requests())
//
// # simulation
//
// simulation in pkg/controller/cellcluster runs a whole controller on an API, and simulates the rest of Kubernetes and
// Elasticell. Its time is that of a synctest bubble, so minutes pass in milliseconds.
//
//	simulate(t, func(s *simulation) {
//		s.createSettledCluster("demo")
//		s.editSpec("demo", func(c *v1alpha1.CellClusterSpec) { c.Proxy.Replicas = new(int32(5)) })
//		s.runUntil(time.Minute, "5 proxies are ready", func() bool {
//			return s.getCluster("demo").Status.Proxy.Summary == "5/5"
//		})
//	})
//
// # statusFixture
//
// statusFixture in pkg/controller/cellcluster is a status writer with a clock. write computes a status with one wait, and
// returns whether it was written:
//
//	s := newStatusFixture(Cluster("demo", Bootstrapped))
//	_, wrote := s.write(t, "2 of 3 pods are ready")
//	assert.True(t, wrote)
package controltest
