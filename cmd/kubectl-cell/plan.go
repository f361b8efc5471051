// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"fmt"
	"os"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
	"github.com/deepfabric/elasticell-operator/pkg/tools/cli"
)

func (a *app) plan() *cobra.Command {
	var file, from, format string
	var assignments []string
	c := &cobra.Command{
		Use:   "plan [NAME]",
		Short: "Show what the operator would do after an edit, and change nothing",
		Long: "Show every step that the operator would take after an edit of the spec: which pods restart, " +
			"which data\n" +
			"moves, what each step waits for, and about how long it takes. Nothing is changed.\n" +
			"Without an edit, this shows what is left to do now.",
		Example: "  kubectl cell plan demo --set spec.store.replicas=5\n  kubectl cell plan -f demo.yaml\n" +
			"  kubectl cell plan --capture=demo-20260304-050607.tar.gz",
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: a.completeClusters,
	}
	c.Flags().StringVarP(&file, "filename", "f", "", "a manifest with the new spec; - for the standard input")
	c.Flags().StringArrayVar(&assignments, "set", nil,
		"a field of the spec and its new value, such as spec.store.replicas=5; may be repeated")
	c.Flags().StringVar(&from, "capture", "",
		"plan for the cluster in a report or its capture.yaml, without Kubernetes")
	addOutputFlag(c, &format)
	c.MarkFlagsMutuallyExclusive("filename", "set")
	c.RunE = func(c *cobra.Command, args []string) error {
		edit, err := a.readEdit(file, assignments)
		if err != nil {
			return err
		}
		captured, err := a.captureForPlan(c.Context(), from, edit, args)
		if err != nil {
			return err
		}
		p, err := cli.PlanOf(c.Context(), a.Clients, captured, edit)
		if err != nil {
			return err
		}
		p.Notes = cli.OperatorNotes(captured, version)
		if from != "" {
			p.Notes = append(p.Notes,
				"A report lacks some values, so the plan may begin by applying objects that are up to date.")
		}
		return a.print(format, p)
	}
	return c
}

// readEdit reads an edit from a file, or else from assignments.
func (a *app) readEdit(file string, assignments []string) (edit cli.SpecEdit, err error) {
	if len(assignments) > 0 {
		edit.Patch, err = cli.ParseAssignments(assignments)
		return edit, err
	}
	if file == "" {
		return edit, nil
	}
	in := a.In
	if file != "-" {
		opened, err := os.Open(file)
		if err != nil {
			return edit, err
		}
		defer opened.Close()
		in = opened
	}
	if edit.Manifest, err = cli.ReadManifest(in); err != nil {
		return edit, fmt.Errorf("%s: %w", file, err)
	}
	return edit, nil
}

// captureForPlan reads the cluster that is to be edited: from a file, or the one that the manifest or the arguments
// name.
func (a *app) captureForPlan(
	ctx context.Context, from string, edit cli.SpecEdit, args []string,
) (*capture.Capture, error) {
	if edit.Manifest != nil {
		args = append(args, edit.Manifest.Name)
	}
	if len(args) > 1 && args[0] != args[1] {
		return nil, fmt.Errorf("the manifest is for cluster %s, not %s; leave out NAME", args[1], args[0])
	}
	if from != "" {
		return loadCapture(from, args)
	}
	if edit.Manifest == nil {
		return a.read(ctx, args)
	}
	if err := a.connect(); err != nil {
		return nil, err
	}
	edit.Manifest.Namespace = cmp.Or(edit.Manifest.Namespace, a.namespace)
	c, err := capture.Read(ctx, a.Clients, edit.Manifest.Namespace, edit.Manifest.Name)
	if apierrors.IsNotFound(err) {
		return capture.ReadForNew(ctx, a.Clients, edit.Manifest), nil
	}
	return c, err
}

// loadCapture reads the cluster in a report, whose name may be given.
func loadCapture(file string, name []string) (*capture.Capture, error) {
	in, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	c, err := cli.LoadCapture(in)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if len(name) > 0 && name[0] != c.Cluster.Name {
		return nil, fmt.Errorf("%s is about cluster %s, not %s", file, c.Cluster.Name, name[0])
	}
	return c, nil
}
