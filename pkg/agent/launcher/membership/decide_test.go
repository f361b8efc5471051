// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package membership

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
)

// parseMembers reads members written as "name=id", followed by + if the member has started. The host is the
// name, unless another one follows after @. "=4@d" is a member that was added but has not started yet.
func parseMembers(t *testing.T, text string) []Member {
	t.Helper()
	var list []Member
	for entry := range strings.FieldsSeq(text) {
		entry, started := strings.CutSuffix(entry, "+")
		entry, host, _ := strings.Cut(entry, "@")
		name, number, ok := strings.Cut(entry, "=")
		require.True(t, ok, entry)
		var id uint64
		_, err := fmt.Sscanf(number, "%d", &id)
		require.NoError(t, err)
		if host == "" {
			host = name
		}
		m := Member{ID: id, Name: name, PeerURLs: []string{"http://" + host + ":2380"}}
		if started {
			m.ClientURLs = []string{"http://" + host + ":2379"}
		}
		list = append(list, m)
	}
	return list
}

func plannedMembers(names string) []startplan.PDMember {
	var list []startplan.PDMember
	for name := range strings.FieldsSeq(names) {
		list = append(list, startplan.PDMember{
			Name: name, PeerURL: "http://" + name + ":2380", ClientURL: "http://" + name + ":2379",
		})
	}
	return list
}

// parseAnswers reads one answer per line: "from: members", "from!: members" if the member has a quorum, or
// "from" if it does not answer.
func parseAnswers(t *testing.T, planned startplan.Membership, text string) []Answer {
	t.Helper()
	var list []Answer
	for line := range strings.Lines(text) {
		from, said, answered := strings.Cut(strings.TrimSpace(line), ":")
		from, quorum := strings.CutSuffix(from, "!")
		if from == "" {
			continue
		}
		m, ok := planned.Member(from)
		require.True(t, ok, from)
		a := Answer{From: m, HasQuorum: quorum}
		if answered {
			a.Members = parseMembers(t, said)
		} else {
			a.Err = errors.New("connection refused")
		}
		list = append(list, a)
	}
	return list
}

type decideTest struct {
	name    string
	plan    string // the other members and c, which is about to start
	answers string
	start   string // the initial cluster if c starts
	wait    string // part of WaitFor
	now     string // part of Detail
}

func checkDecisions(t *testing.T, state startplan.ClusterState, data Data, tests []decideTest) {
	t.Helper()
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			planned := startplan.Membership{State: state, Members: plannedMembers(tt.plan)}
			got := Decide(Facts{Self: "c", Planned: planned, Data: data, Answers: parseAnswers(t, planned, tt.answers)})
			if tt.wait == "" {
				assert.True(t, got.MayStart, "waits for %s: %s", got.WaitFor, got.Detail)
				assert.Equal(t, tt.start, got.InitialCluster)
				assert.Empty(t, got.WaitFor+got.Detail)
				return
			}
			assert.False(t, got.MayStart)
			assert.Contains(t, got.WaitFor, tt.wait)
			assert.Contains(t, got.Detail, tt.now)
		})
	}
}

const abc = "a=http://a:2380,b=http://b:2380,c=http://c:2380"

func TestBootstrap(t *testing.T) {
	checkDecisions(t, startplan.ClusterNew, Data{}, []decideTest{
		{name: "alone", plan: "c", start: "c=http://c:2380"},
		{name: "first of three", plan: "a b c", answers: "a\nb", start: abc},
		{name: "second of three", plan: "a b c", answers: "a: a=1 b=2 c=3\nb", start: abc},
		{name: "last of three", plan: "a b c", answers: "a!: a=1+ b=2+ c=3\nb!: a=1+ b=2+ c=3", start: abc},
		{name: "lost its data meanwhile", plan: "a b c", answers: "a!: a=1+ b=2+ c=3+\nb",
			wait: "to remove this member from PD and to add it again",
			now:  "a knows it as c (3), which has started before"},
		{name: "a cluster without it", plan: "a b c", answers: "a!: a=1+ b=2+",
			wait: "a membership that matches", now: "one exists already: a, with a quorum, lists a (1), b (2)"},
		{name: "one such member is enough, even without a quorum", plan: "a b c", answers: "a: a=1 b=2 c=3\nb: b=9+",
			wait: "a membership that matches", now: "b, without a quorum, lists b (9)"},
		{name: "a smaller cluster with it", plan: "a b c", answers: "a!: a=1+ c=3",
			wait: "a membership that matches"},
		{name: "a larger cluster with it", plan: "a b c", answers: "a!: a=1+ b=2+ c=3 d=4+",
			wait: "a membership that matches"},
		{name: "a cluster of as many others", plan: "a b c", answers: "a!: a=1+ x=2+ c=3",
			wait: "a membership that matches"},
		{name: "added to a running cluster", plan: "a b c", answers: "a!: a=1+ b=2+ =3@c",
			wait: "a membership for an existing cluster", now: "a has already added this PD"},
	})
}

func TestBootstrapIgnoresLeftovers(t *testing.T) {
	checkDecisions(t, startplan.ClusterNew, Data{HasLeftovers: true}, []decideTest{
		{name: "like an empty volume", plan: "a b c", answers: "a\nb", start: abc},
	})
}

func TestJoin(t *testing.T) {
	checkDecisions(t, startplan.ClusterExisting, Data{}, []decideTest{
		{name: "listed by all", plan: "a b c", answers: "a!: a=1+ b=2+ =3@c\nb!: a=1+ b=2+ =3@c", start: abc},
		{name: "listed by the one that answers", plan: "a b c", answers: "a: a=1+ b=2+ =3@c\nb", start: abc},
		{
			name: "second member: no quorum until it starts", plan: "a c", answers: "a: a=1+ =3@c",
			start: "a=http://a:2380,c=http://c:2380",
		},
		{
			name: "of the first plan, but late", plan: "a b c", answers: "a!: a=1+ b=2+ c=3\nb!: a=1+ b=2+ c=3",
			start: abc,
		},
		{name: "the cluster's list counts, not the plan's", plan: "a c", answers: "a!: a=1+ d=4+ =3@c",
			start: "a=http://a:2380,d=http://d:2380,c=http://c:2380"},
		{name: "another that has not started either", plan: "a b c", answers: "a!: a=1+ =2@b =3@c", start: abc},
		{name: "one that nobody can name", plan: "a c", answers: "a!: a=1+ =31@x =3@c",
			start: "a=http://a:2380,member-1f=http://x:2380,c=http://c:2380"},
		{name: "another under its own name", plan: "a c", answers: "a!: a=1+ c=31@x+ =3@c",
			start: "a=http://a:2380,member-1f=http://x:2380,c=http://c:2380"},
		{
			name: "a quorum overrules who is behind", plan: "a b c", answers: "a: a=1+ b=2+\nb!: a=1+ b=2+ =3@c",
			start: abc,
		},
		{name: "a quorum overrules who is ahead of nobody", plan: "a b c", answers: "a: a=1+ b=2+ =3@c\nb!: a=1+ b=2+",
			wait: "to list http://c:2380", now: "b, with a quorum, lists a (1), b (2)"},

		{name: "nobody answers", plan: "a b c", answers: "a\nb",
			wait: "a member of PD that answers", now: "a: connection refused; b: connection refused"},
		{name: "not listed", plan: "a b c", answers: "a!: a=1+ b=2+\nb",
			wait: "to list http://c:2380", now: "a, with a quorum, lists a (1), b (2)"},
		{name: "listed by one of two without a quorum", plan: "a b c", answers: "a: a=1+ b=2+\nb: a=1+ b=2+ =3@c",
			wait: "to list http://c:2380"},
		{name: "only a removed member lists it", plan: "a b c", answers: "a: b=2+ =3@c\nb",
			wait: "a member of PD that answers"},
		{name: "lost its data", plan: "a b c", answers: "a!: a=1+ b=2+ c=3+",
			wait: "to remove this member from PD and to add it again",
			now:  "its volume is empty, but a knows it as c (3)"},
		{name: "lost its data, removed and added again", plan: "a b c", answers: "a!: a=1+ b=2+ =4@c", start: abc},
		{
			name: "removed and added again, one has not seen it", plan: "a b c",
			answers: "a: a=1+ b=2+ c=3+\nb: a=1+ b=2+ =4@c",
			wait:    "to remove this member",
		},
		{name: "added twice, and they differ", plan: "a b c", answers: "a!: a=1+ b=2+ =3@c\nb!: a=1+ b=2+ =4@c",
			wait: "to agree on their membership"},
		{name: "the only member", plan: "c",
			wait: "the data of PD's only member", now: "restore the volume"},
	})
}

func TestRestart(t *testing.T) {
	tests := []decideTest{
		{name: "nobody answers", plan: "a b c", answers: "a\nb", start: abc},
		{name: "alone", plan: "c", start: "c=http://c:2380"},
		{name: "listed", plan: "a b c", answers: "a!: a=1+ b=2+ c=3+\nb!: a=1+ b=2+ c=3+", start: abc},
		{name: "listed, never quite started", plan: "a b c", answers: "a: a=1 b=2 c=3\nb", start: abc},
		{name: "listed without a quorum", plan: "a b c", answers: "a: a=1+ b=2+ c=3+\nb", start: abc},
		{
			name: "listed by one of two without a quorum", plan: "a b c", answers: "a: a=1+ b=2+\nb: a=1+ b=2+ c=3+",
			start: abc,
		},
		{name: "one that may be behind does not list it", plan: "a b c", answers: "a: a=1+ b=2+\nb", start: abc},
		{name: "two of five that may be behind do not list it", plan: "a b c d e",
			answers: "a: a=1+ b=2+\nb: a=1+ b=2+\nd\ne",
			start:   abc + ",d=http://d:2380,e=http://e:2380"},
		{name: "only a removed member does not list it", plan: "a b c", answers: "a: b=2+\nb", start: abc},

		{name: "removed, says a quorum", plan: "a b c", answers: "a!: a=1+ b=2+\nb",
			wait: "to replace this volume",
			now:  "data of a member that was removed: a, with a quorum, lists a (1), b (2)"},
		{
			name: "removed, says a quorum, one has not seen it", plan: "a b c",
			answers: "a!: a=1+ b=2+\nb: a=1+ b=2+ c=3+",
			wait:    "to replace this volume",
		},
		{
			name: "just removed, between two answers with a quorum", plan: "a b c",
			answers: "a!: a=1+ b=2+ c=3+\nb!: a=1+ b=2+",
			wait:    "to replace this volume",
		},
		{name: "removed, says a majority without a quorum", plan: "a b c", answers: "a: a=1+ b=2+\nb: a=1+ b=2+",
			wait: "to replace this volume"},
	}
	for _, state := range []startplan.ClusterState{startplan.ClusterNew, startplan.ClusterExisting} {
		t.Run(string(state), func(t *testing.T) { checkDecisions(t, state, Data{HasWAL: true, MemberID: 3}, tests) })
	}
	// If the log does not identify its owner, the address has to.
	t.Run("unknown owner", func(t *testing.T) {
		checkDecisions(t, startplan.ClusterExisting, Data{HasWAL: true}, tests)
	})
}

func TestRestartChecksDataOwner(t *testing.T) {
	checkDecisions(t, startplan.ClusterExisting, Data{HasWAL: true, MemberID: 0x1f}, []decideTest{
		{name: "its address is another member's", plan: "a b c", answers: "a!: a=1+ b=2+ =3@c\nb",
			wait: "to replace this volume",
			now:  "holds the data of member 1f, which was removed: a lists this address as unnamed (3)"},
		{name: "its address changed", plan: "a b c", answers: "a!: a=1+ b=2+ c=31@old+\nb", start: abc},
	})
}

func TestDecideWaitsToBeListed(t *testing.T) {
	got := Decide(Facts{
		Self: "c", Planned: startplan.Membership{State: startplan.ClusterNew, Members: plannedMembers("a b")},
	})
	assert.False(t, got.MayStart)
	assert.Contains(t, got.WaitFor, "the operator to list c among PD's members")
}

// The operator and etcd may write the same URL differently.
func TestFindByPeerURL(t *testing.T) {
	list := []Member{{ID: 1, PeerURLs: []string{"http://x:1", "http://A.b.svc.:2380/"}}}
	_, ok := findByPeerURL(list, "http://a.b.svc:2380")
	assert.True(t, ok)
	_, ok = findByPeerURL(list, "http://a.b.svc:2381")
	assert.False(t, ok)
}

// Whatever is known, a PD without data must not start if a member with a quorum does not list it, or lists it
// as started.
func FuzzDecideIsSafe(f *testing.F) {
	f.Add(true, uint8(0b1010), uint8(0b0111))
	f.Fuzz(func(t *testing.T, existing bool, a, b uint8) {
		planned := startplan.Membership{State: startplan.ClusterNew, Members: plannedMembers("a b c")}
		if existing {
			planned.State = startplan.ClusterExisting
		}
		facts := Facts{Self: "c", Planned: planned}
		safe := true
		for i, bits := range []uint8{a, b} {
			quorum, listed, started, answers := bits&1 != 0, bits&2 != 0, bits&4 != 0, bits&8 != 0
			answer := Answer{From: planned.Members[i], HasQuorum: quorum, Err: errors.New("no answer")}
			if answers {
				answer.Err = nil
				answer.Members = parseMembers(t, "a=1+ b=2+")
				if listed {
					self := Member{ID: 3, Name: "c", PeerURLs: []string{"http://c:2380"}}
					if started {
						self.ClientURLs = []string{"http://c:2379"}
					}
					answer.Members = append(answer.Members, self)
				}
				safe = safe && (!quorum || listed && !started)
			}
			facts.Answers = append(facts.Answers, answer)
		}
		got := Decide(facts)
		if got.MayStart {
			assert.True(t, safe, "%+v", facts.Answers)
		} else {
			assert.NotEmpty(t, got.WaitFor)
			assert.NotEmpty(t, got.Detail)
		}
	})
}
