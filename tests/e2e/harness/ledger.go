// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package harness

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/tests/e2e/ledger"
	"github.com/deepfabric/elasticell-operator/tests/e2e/proof"
)

const (
	// checkTimeout limits the final check of a ledger.
	checkTimeout = 3 * time.Minute
	// PlannedWaitLimit is the longest that a client may wait during a planned change.
	PlannedWaitLimit = time.Second
	// NodeLossWaitLimit is the longest that a client may wait after a node loses its power.
	NodeLossWaitLimit = 5 * time.Second
	// QuorumLossWaitLimit applies if a second node fails before the first node runs its pods again. No cell has a
	// quorum until the kubelet has started the pods (4 s), and PD may then need an election (7 s) to accept the store.
	QuorumLossWaitLimit = 15 * time.Second
)

// RunUnderLoad calls act while a ledger writes and reads through the proxies. It fails the test if a request
// gets the answer to another one, if an acknowledged write is lost, or if the history of a key is not
// linearizable. Stalls and failed attempts are only logged, because test machines are noisy.
func (c *Cluster) RunUnderLoad(t *testing.T, prefix string, act func()) ledger.Report {
	t.Helper()
	report, _ := c.runWithLedger(t, prefix, act)
	return report
}

// RunPlannedChange is RunUnderLoad for changes that the operator makes on purpose. With proof.FileVariable
// set it also enforces the limits for planned changes: no client waits longer than PlannedWaitLimit, and no
// attempt fails, not even on the connections of proxies that stop.
func (c *Cluster) RunPlannedChange(t *testing.T, name, prefix string, act func()) {
	t.Helper()
	began := time.Now()
	report, verdict := c.runWithLedger(t, prefix, act)
	row := proof.NewRow(name, time.Since(began), report, verdict)
	row.Planned = true
	row.Within = report.Longest <= PlannedWaitLimit && len(report.Failed) == 0
	require.NoError(t, proof.AppendRow(row))
	if proof.Enabled() {
		assert.Empty(t, report.Failed, "attempts that failed during planned work")
		assert.LessOrEqual(t, report.Longest, PlannedWaitLimit, "the longest wait during planned work; %s", report)
	}
}

// RunFailure is RunUnderLoad for unplanned failures. It enforces no limits on waits and failed attempts.
func (c *Cluster) RunFailure(t *testing.T, name, prefix string, act func()) {
	t.Helper()
	began := time.Now()
	report, verdict := c.runWithLedger(t, prefix, act)
	require.NoError(t, proof.AppendRow(proof.NewRow(name, time.Since(began), report, verdict)))
}

// RunNodeLoss is RunFailure for the loss of nodes. Kubernetes keeps sending clients to the proxies of a lost
// node for a while, so these clients connect to a proxy on another node. No client may wait longer than
// NodeLossWaitLimit, or QuorumLossWaitLimit if several nodes are lost.
func (c *Cluster) RunNodeLoss(t *testing.T, name, prefix string, nodes []string, act func()) {
	t.Helper()
	address := ""
	Eventually(t, fmt.Sprintf("a proxy is ready on another node than %s", nodes), func() error {
		for _, p := range c.Pods(t, naming.Proxy) {
			if !slices.Contains(nodes, p.Spec.NodeName) && IsPodReady(&p) {
				address = net.JoinHostPort(p.Status.PodIP, strconv.Itoa(naming.ProxyRedisPort))
				return nil
			}
		}
		return errors.New("there is none")
	})
	began := time.Now()
	report, verdict := c.runWithLedgerAt(t, address, prefix, act)
	row := proof.NewRow(name+", at a surviving proxy", time.Since(began), report, verdict)
	limit := NodeLossWaitLimit
	if len(nodes) > 1 {
		limit = QuorumLossWaitLimit
	}
	row.Within = report.Longest <= limit
	require.NoError(t, proof.AppendRow(row))
	assert.LessOrEqual(t, report.Longest, limit, "the longest wait after a node was lost; %s", report)
}

// runWithLedger calls act under the load of a ledger whose clients connect to the proxies' Service.
func (c *Cluster) runWithLedger(t *testing.T, prefix string, act func()) (ledger.Report, ledger.Verdict) {
	t.Helper()
	return c.runWithLedgerAt(t,
		fmt.Sprintf("%s:%d", naming.ServiceHost(c.Namespace, c.Name, naming.Proxy), naming.ProxyRedisPort), prefix, act)
}

// runWithLedgerAt is runWithLedger for clients that connect to a given address.
func (c *Cluster) runWithLedgerAt(t *testing.T, address, prefix string, act func()) (ledger.Report, ledger.Verdict) {
	t.Helper()
	connect := func() ledger.Client { return newLedgerClient(address) }
	l := ledger.Start(context.WithoutCancel(t.Context()), ledger.Options{Connect: connect, Prefix: prefix})
	began := time.Now()
	var report ledger.Report
	func() {
		defer func() {
			report = l.Stop()
			t.Logf("%s: %s; begun at %s; the longest waits: %s", prefix, report, began.Format(time.TimeOnly),
				strings.Join(report.Slowest, "; "))
			for _, f := range report.Failed[:min(len(report.Failed), 20)] {
				t.Logf("%s: failed attempt %s", prefix, f)
			}
		}()
		act()
	}()
	ctx, cancel := context.WithTimeout(t.Context(), checkTimeout)
	defer cancel()
	verdict, err := l.Check(ctx)
	require.NoError(t, err)
	assert.Empty(t, verdict.Swapped, "answers went to other requests")
	assert.Empty(t, verdict.Lost, "acknowledged writes were lost")
	assert.Empty(t, verdict.Inconsistent, "histories of keys are not linearizable")
	return report, verdict
}

// newLedgerClient returns a client with a connection of its own.
func newLedgerClient(address string) ledger.Client {
	return redisClient{redis.NewClient(&redis.Options{
		Addr:     address,
		Protocol: 2, DisableIdentity: true, MaxRetries: -1, DialerRetries: 1, PoolSize: 1,
		ContextTimeoutEnabled: true, DialTimeout: attemptTimeout, ReadTimeout: attemptTimeout,
		WriteTimeout: attemptTimeout,
	})}
}

// redisClient implements ledger.Client.
type redisClient struct{ client *redis.Client }

func (r redisClient) Do(ctx context.Context, pipeline []ledger.Operation) []ledger.Answer {
	requests := r.client.Pipeline()
	replies := make([]*redis.Cmd, len(pipeline))
	for i, o := range pipeline {
		if o.Value == 0 {
			replies[i] = requests.Do(ctx, "GET", o.Key)
		} else {
			replies[i] = requests.Do(ctx, "SET", o.Key, o.Value)
		}
	}
	_, _ = requests.Exec(ctx) // each reply has its own error
	answers := make([]ledger.Answer, len(pipeline))
	for i, reply := range replies {
		switch value, err := reply.Result(); {
		case errors.Is(err, redis.Nil): // the key is missing
		case err != nil:
			answers[i].Err = err
		default:
			answers[i].Text = fmt.Sprint(value)
		}
	}
	return answers
}

func (r redisClient) Close() { _ = r.client.Close() }
