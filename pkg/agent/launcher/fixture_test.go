// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package launcher

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher/membership"
	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// fakeNetwork answers from its fields. Tests may change them while the launcher waits.
type fakeNetwork struct {
	mu          sync.Mutex
	hasLeader   bool
	unconnected []string                       // pods that do not answer
	memberLists map[string][]membership.Member // by the member that answers, with a quorum
	asked       []string
}

func (n *fakeNetwork) HasPDLeader() (bool, string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.hasLeader {
		return true, ""
	}
	return false, "nobody leads"
}

func (n *fakeNetwork) MoveLeaders(context.Context, Pod) error { return nil }

func (n *fakeNetwork) IsConnected(pod string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return !slices.Contains(n.unconnected, pod)
}

func (n *fakeNetwork) ListMembers(_ context.Context, from startplan.PDMember) membership.Answer {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.asked = append(n.asked, from.Name)
	if list, ok := n.memberLists[from.Name]; ok {
		return membership.Answer{From: from, Members: list, HasQuorum: true}
	}
	return membership.Answer{From: from, Err: errors.New("connection refused")}
}

func (n *fakeNetwork) update(do func(*fakeNetwork)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	do(n)
}

// logBuffer is a buffer that can be read while it is written.
type logBuffer struct {
	mu     sync.Mutex
	buffer bytes.Buffer
}

func (b *logBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buffer.Write(p)
}

func (b *logBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buffer.String()
}

// fixture is a launcher with its own directory, in a synctest bubble.
type fixture struct {
	*testing.T
	dir      string
	network  *fakeNetwork
	launcher *Launcher
	log      *logBuffer
	stop     context.CancelFunc

	began        time.Time
	argv         []string // of the program
	startErr     error
	startedAfter time.Duration
	ended        chan error
	done         bool
	err          error
}

// newFixture must be called in a bubble. PD has a leader. The launcher has no plan yet and is not running.
func newFixture(t *testing.T, podName string) *fixture {
	f := &fixture{T: t, dir: t.TempDir(), log: &logBuffer{}, began: time.Now(), ended: make(chan error, 1)}
	f.network = &fakeNetwork{hasLeader: true, memberLists: map[string][]membership.Member{}}
	f.launcher = &Launcher{
		Pod:             Pod{Name: podName, Namespace: "cell", IP: "10.244.0.7", Node: "node-1"},
		MembershipPath:  f.path("join"),
		AnnotationsPath: f.path("annotations"),
		LocationWait:    10 * time.Second,
		RetryInterval:   500 * time.Millisecond,
		LogInterval:     10 * time.Second,
		Network:         f.network,
		RunProgram: func(_ context.Context, program string, argv []string) error {
			assert.Equal(t, program, argv[0])
			f.argv, f.startedAfter = argv, time.Since(f.began)
			return f.startErr
		},
		Log: slog.New(slog.NewTextHandler(f.log, &slog.HandlerOptions{
			ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
				if a.Key == slog.TimeKey {
					return slog.Attr{}
				}
				return a
			},
		})),
	}
	return f
}

func (f *fixture) path(name string) string { return filepath.Join(f.dir, name) }

func (f *fixture) writeFile(name, content string) {
	f.Helper()
	require.NoError(f, os.MkdirAll(filepath.Dir(f.path(name)), 0o755))
	require.NoError(f, os.WriteFile(f.path(name), []byte(content), 0o644))
}

func (f *fixture) setPlan(plan startplan.Plan) {
	f.Helper()
	plan.Version, plan.Cluster, plan.Pods = startplan.PlanVersion, "cell/demo", []string{
		naming.PeerHost("cell", "demo", naming.PD),
	}
	require.NoError(f, plan.Validate())
	f.launcher.Plan = plan
}

func (f *fixture) writeMembership(planned startplan.Membership) {
	f.Helper()
	text, err := startplan.EncodeMembership(planned)
	require.NoError(f, err)
	f.writeFile("join", text)
}

// startLauncher runs the launcher. advance lets it work for some of the bubble's time.
func (f *fixture) startLauncher() {
	ctx, cancel := context.WithCancel(f.Context())
	f.stop = cancel
	f.Cleanup(func() { // the launcher may be writing a file
		cancel()
		synctest.Wait()
	})
	go func() { f.ended <- f.launcher.Run(ctx) }()
	f.advance(0)
}

func (f *fixture) advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
	select {
	case f.err = <-f.ended:
		f.done = true
	default:
	}
}

func (f *fixture) logLines() []string {
	return strings.Split(strings.TrimSpace(f.log.String()), "\n")
}

// requireWaiting asserts that the launcher is still waiting and that its latest log line contains the text.
func (f *fixture) requireWaiting(part string) {
	f.Helper()
	require.False(f, f.done, "ended with %v after the start of %q", f.err, f.argv)
	lines := f.logLines()
	assert.Contains(f, lines[len(lines)-1], part)
}

// requireStarted asserts that the launcher ran the program with these arguments.
func (f *fixture) requireStarted(args ...string) {
	f.Helper()
	require.True(f, f.done, "still waiting: %s", f.log)
	require.NoError(f, f.err)
	require.NotEmpty(f, f.argv, "ended without a start: %s", f.log)
	assert.Equal(f, args, f.argv[1:])
}

func (f *fixture) requireFailed(part string) {
	f.Helper()
	require.True(f, f.done, "still waiting: %s", f.log)
	require.ErrorContains(f, f.err, part)
}
