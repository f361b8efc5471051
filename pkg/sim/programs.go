// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// startProgram starts a pod's program as its launcher would. It returns nil while the program still waits for
// something, and an error if the program has exited.
func (w *World) startProgram(p *corev1.Pod) (*process, error) {
	component := naming.Component(p.Labels[naming.LabelComponent])
	switch {
	case component == naming.PD:
		return w.startPD(p), nil
	case w.PDIsolated:
		return nil, nil
	case component == naming.Store:
		return w.startStore(p)
	}
	if w.PD == nil || w.PD.Leader() == "" || w.PD.CellCount() == 0 {
		return nil, nil
	}
	return &process{pod: p.UID, proxy: true}, nil
}

// passesProbe reports whether a pod's readiness probe succeeds.
func (w *World) passesProbe(p *corev1.Pod, x *process) bool {
	return (w.IsStarved == nil || !w.IsStarved(p)) && (x.member == 0 || w.HasQuorum())
}

// IsProgramRunning reports whether a pod's program runs, whatever its probe says.
func (w *World) IsProgramRunning(name string) bool { return w.processes[name] != nil }

// endProgram ends a pod's program, if it runs.
func (w *World) endProgram(name string) {
	x := w.processes[name]
	if x == nil {
		return
	}
	delete(w.processes, name)
	switch {
	case x.member != 0:
		w.PD.StopMember(name)
		w.releaseAddress(name)
	case x.store != 0:
		w.PD.StopStore(x.store)
	}
}

// releaseAddress removes a PD from its address.
func (w *World) releaseAddress(name string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for ip, at := range w.podsByIP {
		if at == name {
			delete(w.podsByIP, ip)
		}
	}
}

// assignAddress makes a PD reachable at its pod's address.
func (w *World) assignAddress(p *corev1.Pod) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.podsByIP[p.Status.PodIP] = p.Name
}

// readMembership returns the membership that PDs are told to start with.
func (w *World) readMembership() (startplan.Membership, bool) {
	start := Read[corev1.ConfigMap](w.API, w.namespace, naming.StartConfigMap(w.cluster))
	if start == nil {
		return startplan.Membership{}, false
	}
	j, err := startplan.DecodeMembership([]byte(start.Data[startplan.MembershipKey]))
	return j, err == nil
}

// startPD starts a PD if its launcher would let it: either its data belongs to a current member, or it has no
// data and its member has never started.
func (w *World) startPD(p *corev1.Pod) *process {
	j, ok := w.readMembership()
	claim := w.claimOf(p)
	if !ok || claim == nil || w.disks[claim.UID] == nil {
		return nil
	}
	if _, planned := j.Member(p.Name); !planned {
		return nil
	}
	d := w.disks[claim.UID]
	if w.PD == nil {
		if j.State != startplan.ClusterNew {
			return nil
		}
		w.formCluster(p, j)
	}
	member := w.memberOfPod(p.Name)
	switch {
	case member == nil && d.member == 0:
		return nil
	case member == nil, d.member != 0 && d.member != member.ID, d.member == 0 && w.startedMembers[member.ID]:
		w.PD.RequireNewVolume(p.Name) // its data is lost, or belongs to a removed member
		w.assignAddress(p)
		return nil
	case d.member == 0 && j.State == startplan.ClusterExisting && !w.hasRunningPD():
		return nil
	case d.member == 0 && j.State == startplan.ClusterNew && member.Name == "" && w.hasRunningPD():
		return nil // it was added to an existing cluster, but told to form a new one
	case d.member == 0 && j.State == startplan.ClusterNew && w.foundsSecondCluster(j):
		w.ReportViolation("PD %s, whose volume is empty, is told to found a cluster that exists", p.Name)
		return nil
	}
	if w.PD.StartMember(p.Name) != nil {
		return nil
	}
	if w.PD.Leader() == p.Name {
		_ = w.PD.Elect(p.Name) // a re-elected leader has forgotten its heartbeats
	}
	w.applyLimits(p)
	d.member = member.ID
	w.startedMembers[member.ID] = true
	return &process{pod: p.UID, claim: claim.UID, member: member.ID}
}

// hasRunningPD reports whether a new PD could ask a running one.
func (w *World) hasRunningPD() bool {
	return slices.ContainsFunc(w.PD.MemberInfos(), func(m pdsim.MemberInfo) bool { return m.Running })
}

// foundsSecondCluster reports whether PDs are told to form a cluster although one
// exists that none of them could find.
func (w *World) foundsSecondCluster(j startplan.Membership) bool {
	for _, m := range j.Members {
		if x := w.processes[m.Name]; x != nil && x.member != 0 {
			return false
		}
	}
	return len(w.startedMembers) > 0
}

// memberOfPod returns the PD member of a pod, or nil.
func (w *World) memberOfPod(name string) *pdsim.MemberInfo {
	for _, m := range w.PD.MemberInfos() {
		if naming.PodAtAddress(w.cluster, naming.PD, m.PeerURL) == name {
			return &m
		}
	}
	return nil
}

// fillSeconds is how long a new replica takes to receive its data. It exceeds a store's heartbeat interval.
const fillSeconds = 8

// pdConfig returns the configuration of a PD without members.
func (w *World) pdConfig() pdsim.Config {
	url := func(port int) func(string) string {
		return func(name string) string {
			ordinal, _ := naming.Ordinal(name)
			return naming.PDMemberURL(ordinal, port)
		}
	}
	c := pdsim.Config{
		// Members that are added later have URLs of the same form.
		ClientURL: url(naming.PDClientPort), PeerURL: url(naming.PDPeerPort),
		Cells: w.Cells, ReplicaSize: w.replicaSize,
		ClusterID: 0xc1, Now: w.now, KeepCalls: -1, RequireQuorum: true, PendingSteps: fillSeconds,
	}
	if w.dataMovesAtOnce {
		c.PendingSteps, c.TransferLimit, c.MovesPerStep = 1, math.MaxInt, math.MaxInt
	}
	return c
}

// formCluster creates PD's cluster from the members that the operator planned.
func (w *World) formCluster(p *corev1.Pod, j startplan.Membership) {
	urls := map[string]startplan.PDMember{}
	var names []string
	for _, m := range j.Members {
		names = append(names, m.Name)
		urls[m.Name] = m
	}
	config := w.pdConfig()
	config.Members = names
	w.PD = pdsim.New(config)
	for _, name := range names {
		if m := w.memberOfPod(name); m == nil || m.PeerURL != urls[name].PeerURL {
			w.ReportViolation("the plan's URL of PD %s is %s", name, urls[name].PeerURL)
		}
		w.PD.StopMember(name)
	}
	w.PD.ExpireLeaderLease()
}

// applyLimits applies the limits from a program's flags to PD.
func (w *World) applyLimits(p *corev1.Pod) {
	w.PD.SetLimits(int(w.numericFlag(p, "limit-replicas")), time.Duration(w.numericFlag(p, "interval-store-down"))*time.Second, time.Duration(w.numericFlag(p, "limit-peer-down"))*time.Second)
}

// numericFlag returns a number from a program's command line, or 0 if the flag is not set.
func (w *World) numericFlag(p *corev1.Pod, name string) int64 {
	for _, e := range p.Spec.Containers[0].Env {
		if e.Name != startplan.PlanVariable {
			continue
		}
		plan, err := startplan.Decode([]byte(strings.NewReplacer("$$$$", "$$", "$$(", "$(").Replace(e.Value)))
		if err != nil {
			w.ReportViolation("the plan of pod %s cannot be read: %v", p.Name, err)
			return 0
		}
		for _, arg := range plan.Args {
			if text, ok := strings.CutPrefix(arg, "-"+name+"="); ok {
				n, _ := strconv.ParseInt(text, 10, 64)
				return n
			}
		}
	}
	return 0
}

// HasQuorum reports whether a majority of PD's members runs.
func (w *World) HasQuorum() bool { return w.HasQuorumWithout("") }

// HasQuorumWithout reports whether PD would keep a majority without the PD of a pod.
func (w *World) HasQuorumWithout(name string) bool {
	if w.PD == nil {
		return false
	}
	running, all := 0, 0
	for _, m := range w.PD.MemberInfos() {
		all++
		if m.Running && m.Name != name {
			running++
		}
	}
	return 2*running > all
}

// errCorrupted ends a store whose data was corrupted by a crash.
var errCorrupted = errors.New("raft log is damaged")

// electionTime is how long PD has no leader after one has stopped.
const electionTime = 7 * time.Second

// electLeader elects a new PD leader some time after the last one stopped, if there is a quorum.
func (w *World) electLeader() {
	if w.PD == nil {
		return
	}
	if w.hasLeader() {
		w.leaderlessSince = time.Time{}
		return
	}
	first := w.PD.CellCount() == 0 && w.PD.Leader() == ""
	if w.leaderlessSince.IsZero() {
		w.leaderlessSince = w.now()
	}
	switch {
	case !first && w.since(w.leaderlessSince) < electionTime:
	case !w.HasQuorum():
		w.PD.ExpireLeaderLease()
	default:
		for _, m := range w.PD.MemberInfos() {
			if m.Running && w.PD.Elect(m.Name) == nil {
				w.leaderlessSince = time.Time{}
				return
			}
		}
	}
}

// hasLeader reports whether PD has a running leader and a quorum.
func (w *World) hasLeader() bool {
	leader := w.PD.Leader()
	return leader != "" && w.HasQuorum() && slices.ContainsFunc(w.PD.MemberInfos(), func(m pdsim.MemberInfo) bool { return m.Name == leader && m.Running })
}

// startStore starts a store once its location is known and PD has a leader.
func (w *World) startStore(p *corev1.Pod) (*process, error) {
	zone, rack := p.Annotations[naming.AnnotationZone], p.Annotations[naming.AnnotationRack]
	claim := w.claimOf(p)
	if zone == "" || rack == "" || claim == nil || w.disks[claim.UID] == nil || w.PD == nil || w.PD.Leader() == "" || !w.HasQuorum() {
		return nil, nil
	}
	d := w.disks[claim.UID]
	if d.corrupted {
		return nil, errCorrupted
	}
	ordinal, _ := naming.Ordinal(p.Name)
	as := pdsim.Store{
		Address:       naming.MemberAddress(naming.Store, ordinal, naming.StoreRaftPort),
		ClientAddress: naming.MemberAddress(naming.Store, ordinal, naming.StoreClientPort),
		Zone:          zone, Rack: rack,
		Capacity: uint64(claim.Status.Capacity.Storage().Value()),
	}
	first := w.PD.CellCount() == 0
	var err error
	if d.store == 0 {
		d.store, err = w.PD.AddStore(as)
	} else if err = w.PD.StartStore(d.store, as); errors.Is(err, pdsim.ErrNoStore) {
		err = w.PD.AddStoreWithID(d.store, as)
	}
	if err != nil {
		return nil, err
	}
	if first {
		w.checkNoOtherStore(p.Name)
	}
	w.PD.SetLimits(0, 0, time.Duration(w.numericFlag(p, "limit-peer-down"))*time.Second)
	return &process{pod: p.UID, claim: claim.UID, store: d.store}, nil
}

// checkNoOtherStore reports a violation if another store could have bootstrapped the cluster at the same time.
func (w *World) checkNoOtherStore(name string) {
	for _, p := range ReadAll[corev1.Pod](w.API, w.namespace) {
		if p.Name != name && p.Labels[naming.LabelComponent] == string(naming.Store) {
			w.ReportViolation("pod %s exists while store %s creates the first cells", p.Name, name)
		}
	}
}

// ElectAnotherLeader moves PD's leadership to another running member at once, if there is one.
func (w *World) ElectAnotherLeader() {
	for _, m := range w.PD.MemberInfos() {
		if m.Running && m.Name != w.PD.Leader() && w.PD.Elect(m.Name) == nil {
			return
		}
	}
}

// MovableLeaders returns how many cells a store leads that another store could lead.
func (w *World) MovableLeaders(id uint64) int {
	running := map[uint64]bool{}
	for _, s := range w.PD.StoreInfos() {
		running[s.ID] = s.Running && s.ID != id
	}
	n := 0
	for _, c := range w.PD.CellInfos() {
		movable := slices.ContainsFunc(c.Peers, func(p uint64) bool { return running[p] && !slices.Contains(c.Pending, p) })
		if c.Leader == id && movable {
			n++
		}
	}
	return n
}
