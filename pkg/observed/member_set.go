// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package observed

import (
	"cmp"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// MemberSet is a component with a StatefulSet and volumes: PD or the stores.
type MemberSet struct {
	Component naming.Component
	// StatefulSet is nil if absent.
	StatefulSet *appsv1.StatefulSet
	// Members are all members of which there is a pod, a claim, or a record of PD. They are sorted by ordinal.
	Members []*Member
	// MissingClass is a storage class that does not exist but that the component's volumes need, or "".
	MissingClass string

	cluster string // name of the cluster
}

// Member returns the member with an ordinal, whether or not anything of it exists.
func (s *MemberSet) Member(ordinal int32) *Member {
	if i, found := s.find(ordinal); found {
		return s.Members[i]
	}
	return s.newMember(ordinal)
}

// Range returns the members with the ordinals from begin to end-1, whether or not anything of them exists.
func (s *MemberSet) Range(begin, end int32) []*Member {
	var out []*Member
	for i := begin; i < end; i++ {
		out = append(out, s.Member(i))
	}
	return out
}

// Wanted returns the members that the StatefulSet asks for, whether or not they exist.
func (s *MemberSet) Wanted() []*Member { return s.Range(0, s.Replicas()) }

// Last returns the member with the highest ordinal that the StatefulSet asks for. A StatefulSet removes it
// first.
func (s *MemberSet) Last() *Member { return s.Member(s.Replicas() - 1) }

// Next returns the member that the StatefulSet would add.
func (s *MemberSet) Next() *Member { return s.Member(s.Replicas()) }

// Named returns the member with a pod's name, whether or not anything of it exists.
func (s *MemberSet) Named(pod string) *Member {
	if ordinal, ok := naming.Ordinal(pod); ok {
		return s.Member(ordinal)
	}
	return &Member{Ordinal: -1}
}

func (s *MemberSet) find(ordinal int32) (int, bool) {
	return slices.BinarySearchFunc(s.Members, ordinal, func(m *Member, o int32) int {
		return cmp.Compare(m.Ordinal, o)
	})
}

func (s *MemberSet) newMember(ordinal int32) *Member {
	return &Member{Ordinal: ordinal, Name: naming.Pod(s.cluster, s.Component, ordinal)}
}

// add returns the member with an ordinal, and adds it if it is not there.
func (s *MemberSet) add(ordinal int32) *Member {
	i, found := s.find(ordinal)
	if !found {
		s.Members = slices.Insert(s.Members, i, s.newMember(ordinal))
	}
	return s.Members[i]
}

// withoutRecords returns copies of the members without what PD says of them.
func (s *MemberSet) withoutRecords() []*Member {
	var out []*Member
	for _, m := range s.Members {
		if m.Pod != nil || m.Claim != nil {
			own := *m
			own.State, own.PD, own.Store, own.NotReportingFor, own.ListedCells, own.LastTombstone = Unregistered,
				nil, nil, 0, nil, 0
			out = append(out, &own)
		}
	}
	return out
}

// WithPods returns the members that have a pod.
func (s *MemberSet) WithPods() []*Member {
	return slices.DeleteFunc(slices.Clone(s.Members), func(m *Member) bool { return m.Pod == nil })
}

// WithClaims returns the members that have a volume claim.
func (s *MemberSet) WithClaims() []*Member {
	return slices.DeleteFunc(slices.Clone(s.Members), func(m *Member) bool { return m.Claim == nil })
}

// Pods returns the pods, sorted by ordinal.
func (s *MemberSet) Pods() []*corev1.Pod {
	var out []*corev1.Pod
	for _, m := range s.WithPods() {
		out = append(out, m.Pod)
	}
	return out
}

// Missing returns the members that the StatefulSet asks for but that have no pod.
func (s *MemberSet) Missing() []*Member {
	return slices.DeleteFunc(s.Wanted(), func(m *Member) bool { return m.Pod != nil })
}

// Replicas returns the number of members that the StatefulSet asks for, or 0 if it does not exist. In a suspended
// cluster, it is the number that starts again.
func (s *MemberSet) Replicas() int32 {
	if s.StatefulSet == nil || s.StatefulSet.Spec.Replicas == nil {
		return 0
	}
	// A tenant can scale the StatefulSet to any number, and each member costs memory.
	return min(replicasOf(s.StatefulSet, *s.StatefulSet.Spec.Replicas), naming.MaxMembers)
}

// HasDesiredPodCount reports whether there are as many pods as the StatefulSet asks for, ready or not.
func (s *MemberSet) HasDesiredPodCount() bool {
	return s.StatefulSet != nil && int32(len(s.WithPods())) == s.Replicas()
}

// KnownReplicas returns the number of members that the existing pods and claims imply. A deleted StatefulSet
// must be recreated with that many replicas: fewer would stop members that have not been drained. Claims of
// removed members do not count.
func (s *MemberSet) KnownReplicas() int32 {
	n := int32(0)
	for _, m := range s.Members {
		if m.Pod != nil || m.Claim != nil && !m.IsRetired() {
			n = m.Ordinal + 1
		}
	}
	return n
}

// ReadyReplicas counts the pods that are ready and not terminating.
func (s *MemberSet) ReadyReplicas() int32 {
	return s.count(func(m *Member) bool { return IsPodReady(m.Pod) })
}

// UpdatedReplicas counts the pods that are not outdated.
func (s *MemberSet) UpdatedReplicas() int32 {
	return s.count(func(m *Member) bool { return !m.IsOutdated() })
}

// count counts the pods that meet a condition.
func (s *MemberSet) count(meets func(*Member) bool) int32 {
	n := int32(0)
	for _, m := range s.WithPods() {
		if meets(m) {
			n++
		}
	}
	return n
}

// IsRollingOut reports whether some pods still have an old spec.
func (s *MemberSet) IsRollingOut() bool {
	return slices.ContainsFunc(s.Members, func(m *Member) bool { return m.HasOldSpec })
}
