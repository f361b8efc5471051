// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package proof

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/tests/e2e/ledger"
)

func TestAppendRow(t *testing.T) {
	file := filepath.Join(t.TempDir(), "rows")
	t.Setenv(FileVariable, file)
	planned := NewRow("upgrade", 62*time.Second,
		ledger.Report{Writes: 100, Reads: 30, Longest: 480 * time.Millisecond}, ledger.Verdict{Keys: 7})
	planned.Planned, planned.Within, planned.Load = true, true, 1.5
	killed := NewRow("node killed", 90*time.Second,
		ledger.Report{Writes: 50, Failed: make([]ledger.Failure, 3), Longest: 4 * time.Second}, ledger.Verdict{
			Lost: []string{"k"},
		})
	killed.Load = 2
	require.NoError(t, AppendRow(planned))
	require.NoError(t, AppendRow(killed))
	rows, err := ReadRows(file)
	require.NoError(t, err)
	assert.Equal(t, []Row{planned, killed}, rows)
	text := Tables(rows)
	assert.Contains(t, text, "| upgrade | 62 s | 100, 30 | 0 | 0 | 0 | 0.48 s | 0 | 1.5 | met |\n")
	assert.Contains(t, text, "| node killed | 90 s | 50, 0 | 1 | 0 | 0 | 4.00 s | 3 | 2.0 | **missed** |\n")
}

func TestAppendRowWhenDisabled(t *testing.T) {
	t.Setenv(FileVariable, "")
	require.NoError(t, AppendRow(Row{}))
	rows, err := ReadRows(filepath.Join(t.TempDir(), "none"))
	require.NoError(t, err)
	assert.Empty(t, rows)
}

func TestVerdict(t *testing.T) {
	assert.Equal(t, "**missed**", Row{Planned: true}.verdict())
	assert.Equal(t, "**missed**", Row{}.verdict(), "a node loss with a long wait")
	assert.Equal(t, "met", Row{Planned: true, Within: true}.verdict())
	assert.Equal(t, "met", Row{Within: true, Failed: 100}.verdict())
	assert.Equal(t, "**missed**", Row{Within: true, Inconsistent: 1}.verdict())
	assert.Equal(t, "**missed**", Row{Within: true, Swapped: 1}.verdict())
}

func TestReplaceMarkedText(t *testing.T) {
	got, err := ReplaceMarkedText([]byte("a\n"+BeginMarker+"old\n"+EndMarker+"b\n"), "new\n\n")
	require.NoError(t, err)
	assert.Equal(t, "a\n"+BeginMarker+"\nnew\n\n"+EndMarker+"b\n", string(got))
	_, err = ReplaceMarkedText([]byte(EndMarker+BeginMarker), "new")
	require.ErrorContains(t, err, "not there")
}

func TestParseModelLog(t *testing.T) {
	log := `=== RUN   TestCrash
    campaign.go:90: create, crash after each write: 40 of 40 schedules tried, 0 failed
    campaign.go:90: PD 1->3, crash after each write: 60 of 120 schedules tried, 1 failed
    campaign.go:90: create, stale view: 7 of 7 schedules tried, 0 failed
107 schedules were tried
`
	m := ParseModelLog(log + "\nDONE 13 tests, 1 failure in 5.123s\n")
	assert.Equal(t, []FaultResults{{"crash after each write", 2, 100, 160, 1}, {"stale view", 1, 7, 7, 0}}, m.Faults)
	assert.Contains(t, m.String(), "107 schedules were tried by 13 tests, 1 failure.\n")
	assert.Contains(t, m.String(), "| crash after each write | 2 | 100 | 160 | 1 |\n")
	assert.Equal(t, "Not run.\n", ParseModelLog("ok").String())
}
