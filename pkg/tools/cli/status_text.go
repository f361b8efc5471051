// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/tools/plan"
)

// WriteText writes the status as one screen.
func (s *Status) WriteText(w io.Writer) error {
	b := &strings.Builder{}
	fmt.Fprintf(b, "Cell cluster %s in namespace %s: %s, %s\n", s.Name, s.Namespace, s.Phase, s.service())
	if s.StandIn {
		fmt.Fprintln(b, "This cluster runs a stand-in for tests, not Elasticell. Keep no data in it.")
	}
	if o := s.Operation; o != nil {
		since := ""
		if o.Since != nil {
			since = " for " + humanDuration(s.at.Sub(o.Since.Time))
		}
		fmt.Fprintf(b, "%s%s: %s\n", o.Type, since, o.Message)
	}
	for _, wait := range s.Waits {
		fmt.Fprintln(b, joinWait("Waiting", wait))
	}
	b.WriteByte('\n')
	s.writeMembers(b)
	if s.Cells != nil {
		fmt.Fprintf(b, "\n%s\n", s.Cells)
	}
	plan.WriteList(b, "Problems", s.Problems)
	plan.WriteList(b, "Notes", s.Notes)
	_, err := io.WriteString(w, b.String())
	return err
}

// joinWait puts a phrase that ends with "waiting" before the text of a wait, which may begin with that word, too.
func joinWait(phrase, wait string) string {
	if rest, found := strings.CutPrefix(wait, "waiting "); found {
		return phrase + " " + rest
	}
	return phrase + ": " + wait
}

// service says in a few words whether the cluster serves clients and is as the spec asks for.
func (s *Status) service() string {
	serves := map[metav1.ConditionStatus]string{
		metav1.ConditionTrue:    "serves clients",
		metav1.ConditionFalse:   "does not serve clients",
		metav1.ConditionUnknown: "unknown whether it serves clients",
	}[s.Available]
	if s.Ready == metav1.ConditionTrue {
		return "ready, " + serves
	}
	return "not ready, " + serves
}

// writeMembers writes a table of all members. A zone and a node are named once.
func (s *Status) writeMembers(w io.Writer) {
	var table strings.Builder
	t := newTable(&table)
	fmt.Fprintln(t, "ZONE\tNODE\tMEMBER\tSTATE\tSTORE\tCELLS\tLEADERS\tDISK")
	zone, node := "", ""
	for i, m := range s.Members {
		at := []string{cmp.Or(m.Zone, "-"), cmp.Or(m.Node, "-")}
		if i > 0 && m.Zone == zone {
			at[0] = ""
			if m.Node == node {
				at[1] = ""
			}
		}
		zone, node = m.Zone, m.Node
		mark := ""
		if !m.Healthy {
			mark = " !"
		}
		fmt.Fprintf(t, "%s\t%s\t%s\t%s%s\t%s\n", at[0], at[1], cmp.Or(m.Pod, "-"), m.State, mark,
			m.Store.columns(m.Component))
	}
	_ = t.Flush() // into memory
	for line := range strings.Lines(table.String()) {
		fmt.Fprintln(w, strings.TrimRight(line, " \n"))
	}
}

func (s *Store) columns(component naming.Component) string {
	switch {
	case component != naming.Store:
		return "\t\t\t"
	case s == nil:
		return "-\t-\t-\t-"
	}
	disk := "-"
	if s.Capacity > 0 {
		disk = fmt.Sprintf("%d%% of %s", s.Used*100/s.Capacity, plan.FormatBytes(s.Capacity))
	}
	return fmt.Sprintf("%d\t%d\t%d\t%s", s.ID, s.Cells, s.Leaders, disk)
}

// String summarizes the cells in a sentence.
func (c *Cells) String() string {
	if c.Incomplete == 0 && c.Leaderless == 0 {
		return fmt.Sprintf("%d cells, all complete.", c.Total)
	}
	text := fmt.Sprintf("%d cells, %d of them without all replicas", c.Total, c.Incomplete)
	if c.Leaderless > 0 {
		text += fmt.Sprintf(", %d without a known leader", c.Leaderless)
	}
	return text + "."
}

func newTable(w io.Writer) *tabwriter.Writer { return tabwriter.NewWriter(w, 0, 0, 2, ' ', 0) }
