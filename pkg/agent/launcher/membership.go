// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package launcher

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher/membership"
	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// checkMembership lets a PD start only if package membership permits it.
func (l *Launcher) checkMembership(ctx context.Context, values startplan.Values, waited time.Duration) (*Wait, error) {
	if l.Plan.Component != naming.PD {
		return nil, nil
	}
	planned, wait, err := l.readMembership()
	if wait != nil || err != nil {
		return wait, err
	}
	data, err := readPDData(l.Plan.DataDir)
	if err != nil {
		return nil, err
	}
	missing := l.unconnectedPDs(planned)
	facts := membership.Facts{Self: l.Pod.Name, Planned: planned, Data: data, Answers: l.askOtherPDs(ctx, planned)}
	if len(missing) > 0 && waited < connectWait && !membership.IsKnownMember(facts) {
		return &Wait{For: "the other PDs' pods", Detail: "no connection to " + strings.Join(missing, ", ") + " yet"},
			nil
	}
	verdict := membership.Decide(facts)
	if !verdict.MayStart {
		return &Wait{For: verdict.WaitFor, Detail: verdict.Detail, NeedsEmptyVolume: verdict.NeedsEmptyVolume}, nil
	}
	if data.HasLeftovers {
		l.Log.Warn("the data directory holds the remains of a failed start; PD starts as if it were empty",
			"dir", l.Plan.DataDir)
	}
	values[startplan.InitialCluster] = verdict.InitialCluster
	values[startplan.InitialClusterState] = string(planned.State)
	return nil, nil
}

func (l *Launcher) readMembership() (startplan.Membership, *Wait, error) {
	data, wait, err := readMounted(l.MembershipPath, "the membership of PD")
	if wait != nil || err != nil {
		return startplan.Membership{}, wait, err
	}
	planned, err := startplan.DecodeMembership(data)
	if err != nil {
		return startplan.Membership{}, nil, fmt.Errorf("%s: %w", l.MembershipPath, err)
	}
	return planned, nil, nil
}

// connectWait is how long a PD waits for connections to the pods of the other PDs. A new pod has none yet,
// and what the other PDs know of it matters. A known member does not wait, since the quorum may depend on it.
const connectWait = 5 * time.Second

// unconnectedPDs returns the other PDs whose pods do not answer.
func (l *Launcher) unconnectedPDs(planned startplan.Membership) []string {
	var missing []string
	for _, m := range planned.Members {
		if m.Name != l.Pod.Name && !l.Network.IsConnected(m.Name) {
			missing = append(missing, m.Name)
		}
	}
	return missing
}

// askOtherPDs asks all other PDs at the same time.
func (l *Launcher) askOtherPDs(ctx context.Context, planned startplan.Membership) []membership.Answer {
	var others []startplan.PDMember
	for _, m := range planned.Members {
		if m.Name != l.Pod.Name {
			others = append(others, m)
		}
	}
	answers := make([]membership.Answer, len(others))
	var asked sync.WaitGroup
	for i, m := range others {
		asked.Go(func() { answers[i] = l.Network.ListMembers(ctx, m) })
	}
	asked.Wait()
	return answers
}

// readPDData inspects what etcd left in PD's -data. The log is in member/wal, in segments named *.wal. etcd
// renames that directory into place once it is complete.
func readPDData(dir string) (membership.Data, error) {
	member := filepath.Join(dir, "member")
	if _, err := os.Stat(member); err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			return membership.Data{}, nil
		}
		return membership.Data{}, fmt.Errorf("check for PD's data: %w", err)
	}
	entries, err := os.ReadDir(filepath.Join(member, "wal"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return membership.Data{}, fmt.Errorf("check for PD's data: %w", err)
	}
	if len(entries) == 0 {
		return membership.Data{HasLeftovers: true}, nil
	}
	data := membership.Data{HasWAL: true}
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), ".wal") {
			continue
		}
		// Any readable segment will do, since each names the member. If none is readable, the peer URL has to
		// identify the owner of the data.
		if id, err := readWALMemberID(filepath.Join(member, "wal", entry.Name())); err == nil {
			data.MemberID = id
			break
		}
	}
	return data, nil
}

func readWALMemberID(path string) (uint64, error) {
	file, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	head, err := io.ReadAll(io.LimitReader(file, membership.WALHeadSize))
	if err != nil {
		return 0, err
	}
	return membership.WALMemberID(head)
}
