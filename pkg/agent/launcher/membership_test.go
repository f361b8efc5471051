// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package launcher

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher/membership"
	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// walOwner is the member that wrote the log in membership's testdata.
const walOwner = 0x0bd377aac2f8c1bc

// newEmptyPD returns a fixture for pd-1 of two PDs, without data.
func newEmptyPD(t *testing.T, state startplan.ClusterState) *fixture {
	f := newFixture(t, "pd-1")
	f.setPlan(startplan.Plan{
		Component: naming.PD,
		Program:   "/usr/local/bin/pd",
		Args:      []string{"${INITIAL_CLUSTER_STATE}", "${INITIAL_CLUSTER}"},
		DataDir:   f.path("data"),
	})
	f.writeMembership(twoPDs(state))
	return f
}

func twoPDs(state startplan.ClusterState) startplan.Membership {
	return startplan.Membership{
		State: state, Members: []startplan.PDMember{plannedMember(0, "pd-0"), plannedMember(1, "pd-1")},
	}
}

func plannedMember(ordinal int32, name string) startplan.PDMember {
	return startplan.PDMember{
		Name: name, PeerURL: naming.PDMemberURL(ordinal, naming.PDPeerPort),
		ClientURL: naming.PDMemberURL(ordinal, naming.PDClientPort),
	}
}

func listedMember(id uint64, name string, ordinal int32, started bool) membership.Member {
	m := membership.Member{ID: id, Name: name, PeerURLs: []string{naming.PDMemberURL(ordinal, naming.PDPeerPort)}}
	if started {
		m.ClientURLs = []string{naming.PDMemberURL(ordinal, naming.PDClientPort)}
	}
	return m
}

func (f *fixture) answerWithMembers(list ...membership.Member) {
	f.network.update(func(n *fakeNetwork) {
		n.memberLists["pd-0"] = append([]membership.Member{listedMember(1, "pd-0", 0, true)}, list...)
	})
}

func (f *fixture) writeWAL() {
	f.Helper()
	head, err := os.ReadFile("membership/testdata/etcd-3.7.wal")
	require.NoError(f, err)
	f.writeFile("data/member/wal/0000000000000000-0000000000000000.wal", string(head))
}

const bothPDs = "pd-0=http://127.2.0.0:2380,pd-1=http://127.2.0.1:2380"

func TestPDBootstraps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newEmptyPD(t, startplan.ClusterNew)
		f.startLauncher()
		f.requireStarted("new", bothPDs)
		assert.Equal(t, []string{"pd-0"}, f.network.asked, "all but itself")
	})
}

// A new pod waits for connections to the other PDs, since what they know of it matters. It does not wait for
// long if a pod is unreachable.
func TestPDWaitsForOtherPods(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newEmptyPD(t, startplan.ClusterNew)
		f.network.unconnected = []string{"pd-0"}
		f.startLauncher()
		f.requireWaiting("the other PDs' pods")
		f.requireWaiting("no connection to pd-0 yet")
		f.advance(connectWait)
		f.requireStarted("new", bothPDs)
	})
}

// A PD that returns while another PD is lost restores the quorum, so it starts as soon as a member knows it.
func TestKnownPDDoesNotWaitForLostPod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newEmptyPD(t, startplan.ClusterExisting)
		f.writeWAL()
		planned := twoPDs(startplan.ClusterExisting)
		planned.Members = append(planned.Members, plannedMember(2, "pd-2"))
		f.writeMembership(planned)
		f.network.unconnected = []string{"pd-2"}
		f.startLauncher()
		f.requireWaiting("no connection to pd-2 yet")
		f.answerWithMembers(listedMember(walOwner, "pd-1", 1, true))
		f.advance(time.Second)
		f.requireStarted("existing", bothPDs+",pd-2=http://127.2.0.2:2380")
	})
}

// When PD is scaled out, the operator first updates the membership and then adds the member. The PD must not
// start before both have happened.
func TestPDJoins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newEmptyPD(t, startplan.ClusterExisting)
		f.startLauncher()
		f.requireWaiting("a member of PD that answers")
		f.answerWithMembers()
		f.advance(time.Second)
		f.requireWaiting("to list http://127.2.0.1:2380")
		f.answerWithMembers(listedMember(2, "", 1, false))
		f.advance(time.Second)
		f.requireStarted("existing", bothPDs)
	})
}

// The membership may change while the pod runs, so the launcher reads it again for each check.
func TestPDRereadsMembership(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newEmptyPD(t, startplan.ClusterNew)
		require.NoError(t, os.Remove(f.path("join")))
		f.startLauncher()
		f.requireWaiting("the operator to write the membership of PD, " + f.path("join"))

		f.writeMembership(startplan.Membership{
			State: startplan.ClusterNew, Members: []startplan.PDMember{plannedMember(0, "pd-0")},
		})
		f.advance(time.Second)
		f.requireWaiting("the operator to list pd-1 among PD's members")

		f.answerWithMembers(listedMember(2, "", 1, false))
		f.writeMembership(twoPDs(startplan.ClusterNew))
		f.advance(time.Second)
		f.requireWaiting("the operator to write a membership")

		f.writeMembership(twoPDs(startplan.ClusterExisting))
		f.advance(time.Second)
		f.requireStarted("existing", bothPDs)
	})
}

func TestPDMembershipFails(t *testing.T) {
	tests := []struct {
		name    string
		prepare func(*fixture)
		want    string
	}{
		{
			name:    "one that is none",
			prepare: func(f *fixture) { f.writeFile("join", `{"version":1,"state":"new","members":[]}`) },
			want:    "join: decode PD's membership: join.members: empty",
		},
		{
			name: "one that cannot be read",
			prepare: func(f *fixture) {
				require.NoError(f, os.Remove(f.path("join")))
				require.NoError(f, os.Mkdir(f.path("join"), 0o755))
			},
			want: "read the membership of PD",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newEmptyPD(t, startplan.ClusterNew)
				tt.prepare(f)
				f.startLauncher()
				f.requireFailed(tt.want)
			})
		})
	}
}

func TestPDRestarts(t *testing.T) {
	tests := []struct {
		name    string
		prepare func(*fixture)
		wait    string
	}{
		{"alone", (*fixture).writeWAL, ""},
		{"listed", func(f *fixture) {
			f.writeWAL()
			f.answerWithMembers(listedMember(walOwner, "pd-1", 1, true))
		}, ""},
		{"removed", func(f *fixture) {
			f.writeWAL()
			f.answerWithMembers()
		}, "the operator to replace this volume"},
		{"removed and its address added again", func(f *fixture) {
			f.writeWAL()
			f.answerWithMembers(listedMember(2, "", 1, false))
		}, "holds the data of member bd377aac2f8c1bc, which was removed"},
		{"a log that does not tell its owner", func(f *fixture) {
			f.writeFile("data/member/wal/0.wal", "not a log")
			f.answerWithMembers(listedMember(2, "pd-1", 1, true))
		}, ""},
		{"a damaged segment before a good one", func(f *fixture) {
			f.writeWAL()
			f.writeFile("data/member/wal/0.wal", "not a log")
			f.writeFile("data/member/wal/a.tmp", "not a segment")
			f.answerWithMembers(listedMember(2, "pd-1", 1, true))
		}, "the operator to replace this volume"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newEmptyPD(t, startplan.ClusterExisting)
				tt.prepare(f)
				f.startLauncher()
				if tt.wait != "" {
					f.requireWaiting(tt.wait)
				} else {
					f.requireStarted("existing", bothPDs)
				}
			})
		})
	}
}

// Leftovers of a failed start are not data: PD starts only once it is listed. The launcher logs what it found
// and deletes nothing.
func TestPDStartsOverLeftovers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newEmptyPD(t, startplan.ClusterExisting)
		f.writeFile("data/member/snap/db", "")
		f.startLauncher()
		f.requireWaiting("a member of PD that answers")
		f.answerWithMembers(listedMember(2, "", 1, false))
		f.advance(time.Second)
		f.requireStarted("existing", bothPDs)
		assert.Contains(t, f.log.String(), "the remains of a failed start")
		assert.FileExists(t, filepath.Join(f.dir, "data/member/snap/db"))
	})
}

func TestPDDataUnreadable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newEmptyPD(t, startplan.ClusterExisting)
		f.writeFile("data/member/wal", "a file, not a directory")
		f.startLauncher()
		f.requireFailed("check for PD's data")
	})
}
