// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/tools/cli"
)

func (a *app) report() *cobra.Command {
	var file string
	c := &cobra.Command{
		Use:   "report [NAME]",
		Short: "Write an archive for a bug report, without secrets",
		Long: "Write an archive for a bug report: objects, events, logs and PD's answers. Secrets are removed,\n" +
			"and so are values of environment variables and arguments, and keys of the stored data.",
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: a.completeClusters,
	}
	c.Flags().StringVarP(&file, "file", "f", "", "where to write it; by default NAME-TIME.tar.gz in this folder")
	c.RunE = func(c *cobra.Command, args []string) error {
		captured, err := a.read(c.Context(), args)
		if err != nil {
			return err
		}
		logs := func(ctx context.Context, namespace, pod string, o *corev1.PodLogOptions) ([]byte, error) {
			return a.Kube.CoreV1().Pods(namespace).GetLogs(pod, o).DoRaw(ctx)
		}
		r, err := cli.ReportOf(c.Context(), captured, a.Clients, logs, version)
		if err != nil {
			return err
		}
		folder := captured.Cluster.Name + "-" + captured.At.UTC().Format("20060102-150405")
		if file == "" {
			file = folder + ".tar.gz"
		}
		out, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		if err := errors.Join(r.Write(out, folder, captured), out.Close()); err != nil {
			return err
		}
		fmt.Fprintf(a.Out, "Wrote %s. Look through it before you publish it.\n", file)
		return nil
	}
	return c
}
