// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// Programs simulates the launchers, PDs and stores of one cluster, and the data on their volumes. It knows nothing of
// Kubernetes but the objects that it is given. It is not safe for concurrent use.
type Programs struct {
	// PD is nil until the first PDs have formed a cluster.
	PD *pdsim.PD
	// ReportViolation is called when something happens that must never happen inside Elasticell.
	ReportViolation func(format string, args ...any)

	cluster        string
	configure      func(*pdsim.Config)
	disks          map[types.UID]*disk // by UID of the claim
	processes      map[string]*process // by name of the pod
	startedMembers map[uint64]bool     // PD members that have run at least once
}

// disk is the content of a volume.
type disk struct {
	member uint64 // ID of the PD member, or 0
	store  uint64 // ID of the store, or 0
	// corrupted prevents a store from starting on this data.
	corrupted bool
}

// process is the program that runs in a pod.
type process struct {
	pod    types.UID
	claim  types.UID
	member uint64
	store  uint64
	proxy  bool
}

// NewPrograms returns the programs of a cluster, none of which runs yet. configure completes PD's configuration.
func NewPrograms(cluster string, configure func(*pdsim.Config)) *Programs {
	return &Programs{
		ReportViolation: func(string, ...any) {},
		cluster:         cluster,
		configure:       configure,
		disks:           map[types.UID]*disk{},
		processes:       map[string]*process{},
		startedMembers:  map[uint64]bool{},
	}
}

// Start starts the PD or the store of a pod if its launcher would. start is the cluster's ConfigMap with the
// membership, or nil. An error means that the program has exited.
func (s *Programs) Start(p *corev1.Pod, claim *corev1.PersistentVolumeClaim, start *corev1.ConfigMap) (err error) {
	if s.disks[claim.UID] == nil {
		s.disks[claim.UID] = &disk{}
	}
	var x *process
	switch {
	case p.Labels[naming.LabelComponent] == string(naming.Store):
		x, err = s.startStore(p, claim)
	case start != nil:
		if j, err := startplan.DecodeMembership([]byte(start.Data[startplan.MembershipKey])); err == nil {
			x = s.startPD(p, claim, j)
		}
	}
	if x != nil {
		s.processes[p.Name] = x
	}
	return err
}

// Stop ends a pod's program, if it runs.
func (s *Programs) Stop(pod string) {
	switch x := s.processes[pod]; {
	case x == nil:
	case x.member != 0:
		s.PD.StopMember(pod)
	case x.store != 0:
		s.PD.StopStore(x.store)
	}
	delete(s.processes, pod)
}

// Wipe erases the data on the volume of a claim.
func (s *Programs) Wipe(claim types.UID) { s.disks[claim] = &disk{} }

// ElectLeader gives PD a leader at once, if it has a quorum and no leader that runs.
func (s *Programs) ElectLeader() {
	if !s.HasQuorum() || s.hasLeader() {
		return
	}
	for _, m := range s.PD.MemberInfos() {
		if m.Running && s.PD.Elect(m.Name) == nil {
			return
		}
	}
}

// pdConfig returns the configuration of a PD without members.
func (s *Programs) pdConfig() pdsim.Config {
	url := func(port int) func(string) string {
		return func(name string) string {
			ordinal, _ := naming.Ordinal(name)
			return naming.PDMemberURL(ordinal, port)
		}
	}
	// Members that are added later have URLs of the same form.
	c := pdsim.Config{ClientURL: url(naming.PDClientPort), PeerURL: url(naming.PDPeerPort), KeepCalls: -1}
	s.configure(&c)
	return c
}

// IsProgramRunning reports whether a pod's program runs, whatever its probe says.
func (s *Programs) IsProgramRunning(name string) bool { return s.processes[name] != nil }

// startPD starts a PD if its launcher would let it: either its data belongs to a current member, or it has no
// data and its member has never started.
func (s *Programs) startPD(p *corev1.Pod, claim *corev1.PersistentVolumeClaim, j startplan.Membership) *process {
	if _, planned := j.Member(p.Name); !planned {
		return nil
	}
	d := s.disks[claim.UID]
	if s.PD == nil {
		if j.State != startplan.ClusterNew {
			return nil
		}
		s.formCluster(j)
	}
	member := s.memberOfPod(p.Name)
	switch {
	case member == nil && d.member == 0:
		return nil
	case member == nil, d.member != 0 && d.member != member.ID, d.member == 0 && s.startedMembers[member.ID]:
		s.PD.RequireNewVolume(p.Name) // its data is lost, or belongs to a removed member
		return nil
	case d.member == 0 && j.State == startplan.ClusterExisting && !s.hasRunningPD():
		return nil
	case d.member == 0 && j.State == startplan.ClusterNew && member.Name == "" && s.hasRunningPD():
		return nil // it was added to an existing cluster, but told to form a new one
	case d.member == 0 && j.State == startplan.ClusterNew && s.foundsSecondCluster(j):
		s.ReportViolation("PD %s, whose volume is empty, is told to found a cluster that exists", p.Name)
		return nil
	}
	if s.PD.StartMember(p.Name) != nil {
		return nil
	}
	if s.PD.Leader() == p.Name {
		_ = s.PD.Elect(p.Name) // a re-elected leader has forgotten its heartbeats
	}
	s.applyLimits(p)
	d.member = member.ID
	s.startedMembers[member.ID] = true
	return &process{pod: p.UID, claim: claim.UID, member: member.ID}
}

// hasRunningPD reports whether a new PD could ask a running one.
func (s *Programs) hasRunningPD() bool {
	return slices.ContainsFunc(s.PD.MemberInfos(), func(m pdsim.MemberInfo) bool { return m.Running })
}

// foundsSecondCluster reports whether PDs are told to form a cluster although one
// exists that none of them could find.
func (s *Programs) foundsSecondCluster(j startplan.Membership) bool {
	for _, m := range j.Members {
		if x := s.processes[m.Name]; x != nil && x.member != 0 {
			return false
		}
	}
	return len(s.startedMembers) > 0
}

// memberOfPod returns the PD member of a pod, or nil.
func (s *Programs) memberOfPod(name string) *pdsim.MemberInfo {
	for _, m := range s.PD.MemberInfos() {
		if naming.PodAtAddress(s.cluster, naming.PD, m.PeerURL) == name {
			return &m
		}
	}
	return nil
}

// formCluster creates PD's cluster from the members that the operator planned.
func (s *Programs) formCluster(j startplan.Membership) {
	urls := map[string]startplan.PDMember{}
	var names []string
	for _, m := range j.Members {
		names = append(names, m.Name)
		urls[m.Name] = m
	}
	config := s.pdConfig()
	config.Members = names
	s.PD = pdsim.New(config)
	for _, name := range names {
		if m := s.memberOfPod(name); m == nil || m.PeerURL != urls[name].PeerURL {
			s.ReportViolation("the plan's URL of PD %s is %s", name, urls[name].PeerURL)
		}
		s.PD.StopMember(name)
	}
	s.PD.ExpireLeaderLease()
}

// applyLimits applies the limits from a program's flags to PD.
func (s *Programs) applyLimits(p *corev1.Pod) {
	s.PD.SetLimits(int(s.numericFlag(p, "limit-replicas")),
		time.Duration(s.numericFlag(p, "interval-store-down"))*time.Second,
		time.Duration(s.numericFlag(p, "limit-peer-down"))*time.Second)
}

// numericFlag returns a number from a program's command line, or 0 if the flag is not set.
func (s *Programs) numericFlag(p *corev1.Pod, name string) int64 {
	plan, err := StartPlanOf(p)
	if err != nil {
		s.ReportViolation("pod %s: %v", p.Name, err)
	}
	for _, arg := range plan.Args {
		if text, ok := strings.CutPrefix(arg, "-"+name+"="); ok {
			n, _ := strconv.ParseInt(text, 10, 64)
			return n
		}
	}
	return 0
}

// StartPlanOf decodes a pod's start plan as its launcher would. The plan is empty if the pod has none.
func StartPlanOf(p *corev1.Pod) (startplan.Plan, error) {
	for _, e := range p.Spec.Containers[0].Env {
		if e.Name == startplan.PlanVariable {
			return startplan.Decode([]byte(strings.NewReplacer("$$$$", "$$", "$$(", "$(").Replace(e.Value)))
		}
	}
	return startplan.Plan{}, nil
}

// HasQuorum reports whether a majority of PD's members runs.
func (s *Programs) HasQuorum() bool { return s.HasQuorumWithout("") }

// HasQuorumWithout reports whether PD would keep a majority without the PD of a pod.
func (s *Programs) HasQuorumWithout(name string) bool {
	if s.PD == nil {
		return false
	}
	running, all := 0, 0
	for _, m := range s.PD.MemberInfos() {
		all++
		if m.Running && m.Name != name {
			running++
		}
	}
	return 2*running > all
}

// errCorrupted ends a store whose data was corrupted by a crash.
var errCorrupted = errors.New("raft log is damaged")

// hasLeader reports whether PD has a running leader and a quorum.
func (s *Programs) hasLeader() bool {
	leader := s.PD.Leader()
	return leader != "" && s.HasQuorum() &&
		slices.ContainsFunc(s.PD.MemberInfos(), func(m pdsim.MemberInfo) bool { return m.Name == leader && m.Running })
}

// startStore starts a store once its location is known and PD has a leader.
func (s *Programs) startStore(p *corev1.Pod, claim *corev1.PersistentVolumeClaim) (*process, error) {
	zone, rack := p.Annotations[naming.AnnotationZone], p.Annotations[naming.AnnotationRack]
	if zone == "" || rack == "" || s.PD == nil || s.PD.Leader() == "" || !s.HasQuorum() {
		return nil, nil
	}
	d := s.disks[claim.UID]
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
	var err error
	if d.store == 0 {
		d.store, err = s.PD.AddStore(as)
	} else if err = s.PD.StartStore(d.store, as); errors.Is(err, pdsim.ErrNoStore) {
		err = s.PD.AddStoreWithID(d.store, as)
	}
	if err != nil {
		return nil, err
	}
	s.PD.SetLimits(0, 0, time.Duration(s.numericFlag(p, "limit-peer-down"))*time.Second)
	return &process{pod: p.UID, claim: claim.UID, store: d.store}, nil
}

// ElectAnotherLeader moves PD's leadership to another running member at once, if there is one.
func (s *Programs) ElectAnotherLeader() {
	for _, m := range s.PD.MemberInfos() {
		if m.Running && m.Name != s.PD.Leader() && s.PD.Elect(m.Name) == nil {
			return
		}
	}
}

// MovableLeaders returns how many cells a store leads that another store could lead.
func (s *Programs) MovableLeaders(id uint64) int {
	running := map[uint64]bool{}
	for _, store := range s.PD.StoreInfos() {
		running[store.ID] = store.Running && store.ID != id
	}
	n := 0
	for _, c := range s.PD.CellInfos() {
		movable := slices.ContainsFunc(c.Peers, func(p uint64) bool {
			return running[p] && !slices.Contains(c.Pending, p)
		})
		if c.Leader == id && movable {
			n++
		}
	}
	return n
}
