// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/cli-runtime/pkg/genericclioptions"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/yaml"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
	"github.com/deepfabric/elasticell-operator/pkg/tools/portforward"
)

// app is what all commands share.
type app struct {
	genericiooptions.IOStreams
	flags *genericclioptions.ConfigFlags

	// These are set by connect.
	capture.Clients
	dialer    *portforward.Dialer
	namespace string
}

// connect creates the clients. It sends no request.
func (a *app) connect() error {
	config, err := a.flags.ToRESTConfig()
	if err != nil {
		return err
	}
	if a.namespace, _, err = a.flags.ToRawKubeConfigLoader().Namespace(); err != nil {
		return err
	}
	config.QPS = -1 // a capture takes some 15 requests at once; the API server protects itself
	if a.Cells, err = versioned.NewForConfig(config); err != nil {
		return err
	}
	compact := rest.CopyConfig(config)
	compact.ContentType = runtime.ContentTypeProtobuf
	compact.AcceptContentTypes = runtime.ContentTypeProtobuf + "," + runtime.ContentTypeJSON
	if a.Kube, err = kubernetes.NewForConfig(compact); err != nil {
		return err
	}
	a.dialer = portforward.NewDialer(config, a.Kube)
	a.PD = a.dialer.PDs
	return nil
}

// clusters lists the clusters in a namespace, or in all if it is "".
func (a *app) clusters(ctx context.Context, namespace string) ([]v1alpha1.CellCluster, error) {
	found, err := a.Cells.DeepfabricV1alpha1().CellClusters(namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, capture.ExplainError(err, "list", "cellclusters", namespace)
	}
	return found.Items, nil
}

// read reads the cluster that the arguments name, or the only one in the namespace.
func (a *app) read(ctx context.Context, args []string) (*capture.Capture, error) {
	if err := a.connect(); err != nil {
		return nil, err
	}
	name, err := a.clusterName(ctx, args)
	if err != nil {
		return nil, err
	}
	return capture.Read(ctx, a.Clients, a.namespace, name)
}

func (a *app) clusterName(ctx context.Context, args []string) (string, error) {
	if len(args) > 0 {
		return args[0], nil
	}
	all, err := a.clusters(ctx, a.namespace)
	if err != nil {
		return "", err
	}
	switch len(all) {
	case 0:
		return "", a.noClusters()
	case 1:
		return all[0].Name, nil
	}
	return "", fmt.Errorf("namespace %s has several cell clusters; name one of %s", a.namespace,
		strings.Join(names(all), ", "))
}

func (a *app) noClusters() error {
	return fmt.Errorf("namespace %s has no cell cluster; choose another with -n, or see kubectl cell status -A",
		a.namespace)
}

func names(clusters []v1alpha1.CellCluster) []string {
	var out []string
	for i := range clusters {
		out = append(out, clusters[i].Name)
	}
	return out
}

// readWithMember reads the cluster of a PD or a store.
func (a *app) readWithMember(ctx context.Context, pod string) (*capture.Capture, error) {
	if err := a.connect(); err != nil {
		return nil, err
	}
	all, err := a.clusters(ctx, a.namespace)
	if err != nil {
		return nil, err
	}
	for i := range all {
		for _, component := range []naming.Component{naming.PD, naming.Store} {
			if naming.IsMember(all[i].Name, component, pod, "") {
				return capture.Read(ctx, a.Clients, a.namespace, all[i].Name)
			}
		}
	}
	return nil, fmt.Errorf("%s is not a PD or store in namespace %s; kubectl cell status lists them", pod, a.namespace)
}

// value is what a command shows.
type value interface{ WriteText(w io.Writer) error }

// print writes a value in the format of the flag -o.
func (a *app) print(format string, v value) error {
	switch format {
	case "":
		return v.WriteText(a.Out)
	case "json":
		e := json.NewEncoder(a.Out)
		e.SetIndent("", "  ")
		return e.Encode(v)
	case "yaml":
		text, err := yaml.Marshal(v)
		if err != nil {
			return err
		}
		_, err = a.Out.Write(text)
		return err
	}
	return fmt.Errorf("-o %s: the formats are json and yaml", format)
}

func addOutputFlag(c *cobra.Command, format *string) {
	c.Flags().StringVarP(format, "output", "o", "", "json or yaml; text by default")
	formats := cobra.FixedCompletions([]string{"json", "yaml"}, cobra.ShellCompDirectiveNoFileComp)
	_ = c.RegisterFlagCompletionFunc("output", formats)
}

// errRefused means that the user said no.
var errRefused = errors.New("nothing was changed")

// confirm asks whether to go on, unless yes is true.
func (a *app) confirm(yes bool) error {
	if yes {
		return nil
	}
	fmt.Fprint(a.Out, "\nContinue? [y/N] ")
	answer, err := bufio.NewReader(a.In).ReadString('\n')
	if errors.Is(err, io.EOF) && answer == "" {
		fmt.Fprintln(a.Out)
		return fmt.Errorf("%w, since nobody answered; pass --yes to skip the question", errRefused)
	}
	if answer = strings.ToLower(strings.TrimSpace(answer)); answer != "y" && answer != "yes" {
		return errRefused
	}
	return nil
}

// isTerminal reports whether a stream is a terminal.
func isTerminal(stream any) bool {
	f, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}
