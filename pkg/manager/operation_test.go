// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package manager_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// The conditions in the table guard an operation even if its own code ignores them.
func TestConditionsAreEnforced(t *testing.T) {
	type when = manager.Conditions
	met := manager.Checks{func(*observed.Cluster, *observed.Member) error { return nil }}
	unmet := manager.Checks{func(*observed.Cluster, *observed.Member) error { return errors.New("a store is down") }}
	tests := map[string]struct {
		when                       when
		prepares, begun, immediate bool
		// want lists what happens to the step.
		want string
	}{
		"all conditions hold":      {when: when{Start: met, Always: met, Commit: met}, want: "runs"},
		"Start fails":              {when: when{Start: unmet}, want: "waits"},
		"Always fails":             {when: when{Always: unmet}, want: "waits"},
		"Commit fails":             {when: when{Commit: unmet}, want: "waits"},
		"the step's own fails":     {when: when{Steps: map[manager.Action]manager.Checks{"Go": unmet}}, want: "waits"},
		"that of another step":     {when: when{Steps: map[manager.Action]manager.Checks{"Else": unmet}}, want: "runs"},
		"immediate, Always fails":  {when: when{Always: unmet}, immediate: true, want: "waits"},
		"prepares, all hold":       {prepares: true, want: "prepares runs"},
		"prepares, Start fails":    {when: when{Start: unmet}, prepares: true, want: "waits"},
		"prepares, Commit fails":   {when: when{Commit: unmet}, prepares: true, want: "prepares"},
		"has begun, Start fails":   {when: when{Start: unmet}, prepares: true, begun: true, want: "prepares"},
		"has begun, Always fails":  {when: when{Always: unmet}, prepares: true, begun: true, want: "waits"},
		"has begun, nothing to do": {when: when{Start: unmet}, begun: true, want: "waits"},
	}
	cc := Cluster("demo", Bootstrapped)
	c, pd := Settled(cc).Observe(cc, PDState(cc)), NewPD(cc)
	deps := &manager.Deps{
		NewClient: func(*observed.Cluster) pdapi.Client { return PDFactory(pd)(pd.Endpoints()) },
		Requeue:   func(*observed.Cluster, time.Duration) {},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			var got []string
			o := manager.Operation{Conditions: test.when}
			o.Immediate = test.immediate
			o.Next = func(*observed.Cluster, *when) *manager.Step {
				return &manager.Step{Action: "Go", Message: "restarting", Begun: test.begun}
			}
			o.Run = func(context.Context, *manager.Turn) error {
				got = append(got, "runs")
				return nil
			}
			if test.prepares {
				o.Prepare = func(context.Context, *manager.Turn) (bool, error) {
					got = append(got, "prepares")
					return true, nil
				}
			}
			var r manager.Result
			require.NoError(t, manager.Advance(t.Context(), deps, c, []manager.Operation{o}, &r))
			if r.Operation.Step == "" {
				got = append(got, "waits")
				assert.Equal(t, "restarting; blocked by: a store is down", r.Operation.Message)
			}
			assert.Equal(t, test.want, strings.Join(got, " "))
		})
	}
}
