// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// Workload is a planned change to a cluster.
type Workload struct {
	Name string
	// CreatesCluster starts the workload with an empty namespace. Otherwise the cluster is
	// ready before the workload begins.
	CreatesCluster bool
	// Spec changes the spec with which the cluster is created.
	Spec func(*v1alpha1.CellClusterSpec)
	// Cells is how many cells the first store creates. The default is 3.
	Cells int
	// Begin starts the workload.
	Begin func(*Run)
	// EachSecond is called every second. It may be nil.
	EachSecond func(*Run)
	// Done reports whether the workload is complete. By default it is complete when the cluster is ready.
	Done func(*Run) bool
	// MinSeconds is the minimum duration. ExtraSeconds extends the time limit of a long workload.
	MinSeconds, ExtraSeconds int
	// ReplacedPod is the pod whose replacement the user requests, or "".
	ReplacedPod string
	// MaxSpares is how many stores may exist in addition to those that the user requests.
	MaxSpares int32
	// MayStopLeaders allows the operator to stop stores that lead cells.
	MayStopLeaders bool
	// WipedPod is the pod of a store whose volume is erased, or "". The volume may be kept or replaced: if the
	// pod starts right after PD has released the old store's address, a new store starts on the empty volume.
	WipedPod string
	// Remediates is set if the operator must restart members even though another member is lost.
	Remediates bool
	// StopsMembers is set if the workload itself stops members, so that the operator is not to blame.
	StopsMembers bool
	// HasWindows is set if updates may begin only in the windows of everyFiveMinutes.
	HasWindows bool
	// GrowthNeedsRemount makes file systems grow only when they are mounted again.
	GrowthNeedsRemount bool
}

func (w *Workload) isDone(r *Run) bool {
	if w.Done != nil {
		return w.Done(r)
	}
	return r.IsReady()
}

type spec = v1alpha1.CellClusterSpec

// newEdit returns a workload that consists of one edit.
func newEdit(name string, before, change func(*spec)) *Workload {
	return &Workload{Name: name, Spec: before, Begin: func(r *Run) { r.EditSpec(change) }}
}

// ledByLastMember makes the last PD lead before the workload begins, as that PD is the first to be removed.
func ledByLastMember(w *Workload) *Workload {
	do := w.Begin
	w.Begin = func(r *Run) {
		members := r.World.PD.MemberInfos()
		if err := r.World.PD.Elect(members[len(members)-1].Name); err != nil {
			r.reportViolation("elect the last PD: %v", err)
		}
		do(r)
	}
	return w
}

func withCells(n int, w *Workload) *Workload {
	w.Cells = n
	return w
}

func pdReplicas(n int32) func(*spec)    { return func(s *spec) { s.PD.Replicas = n } }
func storeReplicas(n int32) func(*spec) { return func(s *spec) { s.Store.Replicas = n } }

// Workloads returns all workloads.
func Workloads() []*Workload {
	return []*Workload{
		{Name: "create", CreatesCluster: true, Begin: func(*Run) {}},
		newEdit("pd 1 to 3", pdReplicas(1), pdReplicas(3)),
		newEdit("pd 3 to 5", nil, pdReplicas(5)),
		ledByLastMember(newEdit("pd 5 to 3", pdReplicas(5), pdReplicas(3))),
		ledByLastMember(newEdit("pd 3 to 2", nil, pdReplicas(2))),
		newEdit("store 3 to 5", nil, storeReplicas(5)),
		newEdit("store 5 to 3", storeReplicas(5), storeReplicas(3)),
		newEdit("upgrade pd", nil, func(s *spec) { s.PD.Image = "pd:2" }),
		newEdit("upgrade store", nil, func(s *spec) { s.Store.Image = "store:2" }),
		newEdit("upgrade proxy", nil, func(s *spec) { s.Proxy.Image = "proxy:2" }),
		newEdit("new config", nil, func(s *spec) {
			s.PD.Config = &v1alpha1.PDConfig{LogLevel: "debug"}
			s.Store.Env, s.Proxy.PriorityClassName = []corev1.EnvVar{{Name: "A", Value: "b"}}, "high"
			s.Store.Config = &v1alpha1.StoreConfig{CellCapacity: new(int64(1 << 30))}
		}),
		withCells(1, newEdit("store 5 to 3 and upgraded, one cell", storeReplicas(5), func(s *spec) {
			s.Store.Replicas, s.Store.Image = 3, "store:2"
		})),
		newEdit("upgrade all", nil, func(s *spec) {
			s.PD.Image, s.Store.Image, s.Proxy.Image = "pd:2", "store:2", "proxy:2"
		}),
		newEdit("grow volumes", nil, growVolumes),
		withRemounts(newEdit("grow volumes by restarts", nil, growVolumes)),
		toggledAutoscaling(),
		pausedUpgrade(),
		deletedCluster(),
		badStoreImage(),
		revertedStoreImage(),
		badPDImage("bad pd image", sim.MissingImagePrefix+"pd"),
		badPDImage("pd that crashes", sim.CrashingImagePrefix+"pd"),
		badPDImage("pd that never gets ready", sim.HangingImagePrefix+"pd"),
		newEdit("upgrade all of one each", func(s *spec) {
			s.PD.Replicas, s.Store.Replicas, s.Proxy.Replicas = 1, 1, new(int32(1))
			s.PD.Config = &v1alpha1.PDConfig{MaxReplicas: new(int32(1))}
		}, func(s *spec) { s.PD.Image, s.Store.Image, s.Proxy.Image = "pd:2", "store:2", "proxy:2" }),
		newEdit("proxy 2 to 4", nil, func(s *spec) { s.Proxy.Replicas = new(int32(4)) }),
		newEdit("proxy 4 to 2", func(s *spec) { s.Proxy.Replicas = new(int32(4)) }, func(s *spec) {
			s.Proxy.Replicas = new(int32(2))
		}),
		relabelledNode(),
		wedgedPDs("pds are wedged", false),
		wedgedPDs("pds are wedged, and one is away", true),
		wipedPD(),
		wipedStore(),
		corruptedStore(),
		lostNode("lost node", 45),
		lostNode("lost node, told late", 200),
		lateNodeReturn(),
		returningNodes("two nodes away and back", 3, 1, 2),
		returningNodes("two of five pds away and back", 5, 3, 4),
		delayedFailover(),
		upgradeInFailover(),
		newEdit("store 5 to 3, volumes go", func(s *spec) { s.Store.Replicas, s.EnablePVReclaim = 5, true },
			storeReplicas(3)),
		newEdit("pd 5 to 3, volumes go", func(s *spec) { s.PD.Replicas, s.EnablePVReclaim = 5, true }, pdReplicas(3)),
		editAndRevert("store 5 to 3 to 5", storeReplicas(5), storeReplicas(3)),
		ledByLastMember(editAndRevert("pd 5 to 3 to 5", pdReplicas(5), pdReplicas(3))),
		replacedPD(),
		replacedStore(),
		drainedNode(),
	}
}

// growVolumes requests larger volumes.
func growVolumes(s *spec) {
	s.PD.Requests, s.Store.Requests = storageRequest("2Gi"), storageRequest("3Gi")
}

// withRemounts makes file systems grow only when they are mounted again.
func withRemounts(w *Workload) *Workload {
	w.GrowthNeedsRemount = true
	return w
}

func storageRequest(size string) *v1alpha1.ResourceRequirement {
	q := resource.MustParse(size)
	return &v1alpha1.ResourceRequirement{Storage: &q}
}

// toggledAutoscaling enables autoscaling of the proxies and then disables it.
func toggledAutoscaling() *Workload {
	return &Workload{
		Name: "autoscaling on and off", MinSeconds: 60,
		Begin: func(r *Run) {
			r.EditSpec(func(s *spec) {
				least := int32(3)
				s.Proxy.Autoscaling = &v1alpha1.AutoscalingSpec{MinReplicas: &least, MaxReplicas: 5}
			})
		},
		EachSecond: atSecond(30, func(r *Run) {
			r.EditSpec(func(s *spec) { s.Proxy.Autoscaling, s.Proxy.Replicas = nil, new(int32(2)) })
		}),
	}
}

// atSecond runs do in one particular second of a workload.
func atSecond(second int, do func(*Run)) func(*Run) {
	return func(r *Run) {
		if r.Seconds == second {
			do(r)
		}
	}
}

// pausedUpgrade pauses the cluster for a while at the beginning of an upgrade.
func pausedUpgrade() *Workload {
	return &Workload{
		Name: "pause and go on", MinSeconds: 90,
		Begin: func(r *Run) {
			r.EditSpec(func(s *spec) { s.PD.Image, s.Store.Image, s.Proxy.Image = "pd:2", "store:2", "proxy:2" })
		},
		EachSecond: func(r *Run) {
			atSecond(4, func(r *Run) { r.EditSpec(func(s *spec) { s.Paused = true }) })(r)
			atSecond(80, func(r *Run) { r.EditSpec(func(s *spec) { s.Paused = false }) })(r)
		},
	}
}

// deletedCluster deletes the cluster. Its claims stay.
func deletedCluster() *Workload {
	return &Workload{
		Name:  "delete",
		Begin: func(r *Run) { r.API.Delete(r.Cluster(), metav1.DeleteOptions{}) },
		Done: func(r *Run) bool {
			return r.Cluster() == nil && len(sim.ReadAll[corev1.Pod](r.API, sim.Namespace)) == 0 &&
				len(sim.ReadAll[corev1.Service](r.API, sim.Namespace)) == 0
		},
	}
}

// relabelledNode changes the zone of a node. Its store reports the zone to PD only when it starts.
func relabelledNode() *Workload {
	return &Workload{
		Name: "a node's zone changes", MinSeconds: 10,
		Begin: func(r *Run) {
			r.World.SetNodeLabel(r.World.NodeOf("demo-store-1"), corev1.LabelTopologyZone, "elsewhere")
		},
		Done: func(r *Run) bool {
			p := sim.Read[corev1.Pod](r.API, sim.Namespace, "demo-store-1")
			return p != nil && p.Annotations[naming.AnnotationZone] == "elsewhere" && r.IsReady()
		},
	}
}

// podUIDs returns the UIDs of all pods by name.
func (r *Run) podUIDs() map[string]types.UID {
	out := map[string]types.UID{}
	for _, p := range sim.ReadAll[corev1.Pod](r.API, sim.Namespace) {
		out[p.Name] = p.UID
	}
	return out
}

// shortPeriods shortens the periods in the spec, and thereby the runs.
func shortPeriods(s *spec) {
	period := func(d time.Duration) *metav1.Duration { return &metav1.Duration{Duration: d} }
	s.PD.Config = &v1alpha1.PDConfig{MaxStoreDownTime: period(2 * time.Minute)}
	s.Store.Config = &v1alpha1.StoreConfig{PeerDownTime: period(time.Minute)}
	s.PD.Failover = &v1alpha1.FailoverSpec{Period: period(time.Minute)}
	s.Store.Failover = &v1alpha1.FailoverSpec{Period: period(time.Minute)}
}

// wipedPD erases the volume of a PD.
func wipedPD() *Workload {
	return &Workload{
		Name: "wiped pd", Spec: shortPeriods, MinSeconds: 90, StopsMembers: true,
		Begin: func(r *Run) { r.World.WipeVolume(naming.PD, 1) },
	}
}

// wipedStore erases the volume of a store. The store cannot start while PD still knows its address.
func wipedStore() *Workload {
	return &Workload{
		Name: "wiped store", Spec: shortPeriods, MinSeconds: 90, StopsMembers: true, MaxSpares: 1,
		WipedPod: "demo-store-1",
		Begin:    func(r *Run) { r.World.WipeVolume(naming.Store, 1) },
	}
}

// corruptedStore corrupts the data of a store, as an untimely crash does, so that the store cannot start any more.
func corruptedStore() *Workload {
	return &Workload{
		Name: "spoiled store", Spec: shortPeriods, MinSeconds: 90, StopsMembers: true, MaxSpares: 1,
		Begin: func(r *Run) { r.World.CorruptStore(1) },
	}
}

// lostNode kills a node with a PD and a store for good. The administrator marks the node as out
// of service after some seconds.
func lostNode(name string, confirmedAt int) *Workload {
	return &Workload{
		Name: name, Spec: shortPeriods, MinSeconds: confirmedAt + 30, StopsMembers: true, MaxSpares: 1,
		Begin:      func(r *Run) { r.World.KillNode(r.World.NodeOf("demo-store-1")) },
		EachSecond: atSecond(confirmedAt, func(r *Run) { r.World.TaintOutOfService(r.World.FirstDeadNode()) }),
	}
}

// lateNodeReturn revives a node after its members have been replaced. Nothing uses the data on its volumes any more.
func lateNodeReturn() *Workload {
	w := lostNode("lost node comes back late", 45)
	w.MinSeconds = 280
	lost := ""
	w.EachSecond = func(r *Run) {
		atSecond(45, func(r *Run) {
			lost = r.World.FirstDeadNode()
			r.World.TaintOutOfService(lost)
		})(r)
		atSecond(250, func(r *Run) { r.World.ReviveNode(lost) })(r)
	}
	return w
}

// replacedPD and replacedStore request the replacement of a member.
func replacedPD() *Workload {
	return &Workload{
		Name: "replace pd", MinSeconds: 30, ReplacedPod: "demo-pd-1",
		Begin: func(r *Run) { r.requestReplacement("data-demo-pd-1") },
		Done:  func(r *Run) bool { return !r.awaitsReplacement("data-demo-pd-1") && r.IsReady() },
	}
}

func replacedStore() *Workload {
	return &Workload{
		Name: "replace store", Spec: shortPeriods, MinSeconds: 30, ReplacedPod: "demo-store-1", MaxSpares: 1,
		Begin: func(r *Run) { r.requestReplacement("data-demo-store-1") },
		Done:  func(r *Run) bool { return !r.awaitsReplacement("data-demo-store-1") && r.IsReady() },
	}
}

// requestReplacement annotates a claim, as a user does to replace the member that uses it.
func (r *Run) requestReplacement(name string) {
	c := sim.Read[corev1.PersistentVolumeClaim](r.API, sim.Namespace, name).DeepCopy()
	metav1.SetMetaDataAnnotation(&c.ObjectMeta, naming.AnnotationReplace, "true")
	r.API.Replace(c, false)
}

// awaitsReplacement reports whether a claim has not been replaced since the user requested it.
func (r *Run) awaitsReplacement(name string) bool {
	c := sim.Read[corev1.PersistentVolumeClaim](r.API, sim.Namespace, name)
	return c == nil || c.Annotations[naming.AnnotationReplace] != ""
}

// drainedNode cordons and drains a node, and uncordons it when it is empty.
func drainedNode() *Workload {
	return &Workload{
		Name: "drain a node", MinSeconds: 30, StopsMembers: true,
		Cells: 9, // so each store leads several
		Begin: func(r *Run) {
			for range 10 { // so that the store leads some cells
				r.World.PD.BalanceOneLeader()
			}
			r.drainingNode = r.World.NodeOf("demo-store-1")
			r.World.SetCordoned(r.drainingNode, true)
		},
		EachSecond: func(r *Run) {
			if r.drainingNode != "" && r.World.DrainNode(r.drainingNode) {
				r.World.SetCordoned(r.drainingNode, false)
				r.drainingNode = ""
			}
		},
		Done: func(r *Run) bool { return r.drainingNode == "" && r.IsReady() },
	}
}

// returningNodes kills the nodes of two PDs and revives them later. Of three PDs, the remaining one has no
// quorum, and the operator must not touch any member. Five PDs keep their quorum, but neither of the two can
// be replaced, as etcd adds no member while another one is down.
func returningNodes(name string, pds, one, other int32) *Workload {
	var lost []string
	return &Workload{
		Name: name, MinSeconds: 190, StopsMembers: true,
		Spec: func(s *spec) { shortPeriods(s); s.PD.Replicas = pds },
		Begin: func(r *Run) {
			lost = []string{
				r.World.NodeOf(naming.Pod(sim.Cluster, naming.PD, one)),
				r.World.NodeOf(naming.Pod(sim.Cluster, naming.PD, other)),
			}
			for _, n := range lost {
				r.World.KillNode(n)
			}
		},
		EachSecond: atSecond(180, func(r *Run) {
			for _, n := range lost {
				r.World.ReviveNode(n)
			}
		}),
	}
}

// delayedFailover erases the volume of a store while the spec forbids any failover, and allows one later.
func delayedFailover() *Workload {
	limit := func(n int32) func(*spec) { return func(s *spec) { s.Store.Failover.MaxFailoverCount = &n } }
	return &Workload{
		Name: "failover not allowed, then allowed", MinSeconds: 190, StopsMembers: true, MaxSpares: 1,
		WipedPod: "demo-store-1",
		Spec:     func(s *spec) { shortPeriods(s); limit(0)(s) },
		Begin:    func(r *Run) { r.World.WipeVolume(naming.Store, 1) },
		EachSecond: func(r *Run) {
			atSecond(180, func(r *Run) { r.EditSpec(limit(1)) })(r)
			if set := r.statefulSet(naming.Store); r.Seconds <= 180 && set != nil && *set.Spec.Replicas > 3 {
				r.reportViolation("there are %d stores and no failover is allowed", *set.Spec.Replicas)
			}
		},
	}
}

// upgradeInFailover upgrades the stores while one of them is being replaced.
func upgradeInFailover() *Workload {
	return &Workload{
		Name: "upgrade in a failover", Spec: shortPeriods, MinSeconds: 150, StopsMembers: true, MaxSpares: 1,
		WipedPod:   "demo-store-1",
		Begin:      func(r *Run) { r.World.WipeVolume(naming.Store, 1) },
		EachSecond: atSecond(132, func(r *Run) { r.EditSpec(func(s *spec) { s.Store.Image = "store:2" }) }),
	}
}

// editAndRevert edits the spec, and reverts the edit as soon as the cluster is ready.
func editAndRevert(name string, before, change func(*spec)) *Workload {
	var original spec
	reverted := false
	return &Workload{
		Name: name, Spec: before,
		Begin: func(r *Run) {
			original, reverted = *r.Cluster().Spec.DeepCopy(), false
			r.EditSpec(change)
		},
		EachSecond: func(r *Run) {
			if !reverted && r.Seconds > 5 && r.IsReady() {
				reverted = true
				r.EditSpec(func(s *spec) { *s = *original.DeepCopy() })
			}
		},
		Done: func(r *Run) bool { return reverted && r.IsReady() },
	}
}
