// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
)

// List is several clusters, one line each.
type List struct {
	Clusters []Summary `json:"clusters"`
	now      time.Time
}

// Summary is what the operator's status says of a cluster.
type Summary struct {
	Namespace string                 `json:"namespace"`
	Name      string                 `json:"name"`
	Ready     metav1.ConditionStatus `json:"ready"`
	PD        string                 `json:"pd"`
	Store     string                 `json:"store"`
	Proxy     string                 `json:"proxy"`
	Phase     v1alpha1.Phase         `json:"phase"`
	Created   metav1.Time            `json:"created"`
	Message   string                 `json:"message,omitempty"`
}

// ListOf returns the list of some clusters.
func ListOf(clusters []v1alpha1.CellCluster, now time.Time) *List {
	l := &List{now: now}
	for i := range clusters {
		c := &clusters[i]
		l.Clusters = append(l.Clusters, Summary{
			Namespace: c.Namespace, Name: c.Name, Ready: conditionStatus(&c.Status, v1alpha1.ConditionReady),
			PD: c.Status.PD.Summary, Store: c.Status.Store.Summary, Proxy: c.Status.Proxy.Summary,
			Phase: c.Status.Phase, Created: c.CreationTimestamp, Message: c.Status.Message,
		})
	}
	return l
}

// WriteText writes a table.
func (l *List) WriteText(w io.Writer) error {
	t := newTable(w)
	fmt.Fprintln(t, "NAMESPACE\tNAME\tREADY\tPD\tSTORE\tPROXY\tPHASE\tAGE\tMESSAGE")
	for _, c := range l.Clusters {
		columns := []string{
			c.Namespace, c.Name, string(c.Ready), cmp.Or(c.PD, "-"), cmp.Or(c.Store, "-"), cmp.Or(c.Proxy, "-"),
			cmp.Or(string(c.Phase), "-"), humanDuration(l.now.Sub(c.Created.Time)), c.Message,
		}
		fmt.Fprintln(t, strings.Join(columns, "\t"))
	}
	return t.Flush()
}
