// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Command bench measures the operator: the real program runs in its own process, on a real kube-apiserver,
// etcd and kube-controller-manager. This process simulates the pods and PDs. The command prints a table of
// figures and budgets, and with -write updates docs/performance.md.
//
// It runs in its own network namespace, which holds the addresses of the pods. That requires root
// or unprivileged user namespaces.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"k8s.io/klog/v2"

	"github.com/deepfabric/elasticell-operator/tests/internal/kube"
)

// settings are the values of the flags.
type settings struct {
	short      bool
	only       string
	write      bool
	profiles   string
	operator   string
	elasticell string
}

func main() {
	var s settings
	flag.BoolVar(&s.short, "short", false, "leave out the largest numbers of clusters")
	flag.StringVar(&s.only, "only", "",
		"scenarios to run, separated by commas; empty means all: "+strings.Join(scenarioNames(), ","))
	flag.BoolVar(&s.write, "write", false, "put the table into docs/performance.md")
	flag.StringVar(&s.profiles, "profiles", "", "folder for CPU and heap profiles of the operator")
	flag.StringVar(&s.operator, "operator", "", "the operator's program; empty builds it")
	flag.StringVar(&s.elasticell, "elasticell", "",
		"absolute path of a folder with the programs pd, cell and proxy; empty builds those of the stand-in")
	flag.Parse()
	// The signal reaches the whole process group. The inner process cleans up.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if s.write && s.only != "" {
		fmt.Fprintln(os.Stderr, "bench: -write wants the whole table: leave out -only")
		os.Exit(2)
	}
	work := runOutside
	if inNetwork() {
		work = runInside
	}
	err := work(ctx, s)
	var failed *exec.ExitError
	switch {
	case errors.As(err, &failed): // it has printed the reason
		os.Exit(1)
	case err != nil:
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// runOutside builds everything and then runs this program again in its own network namespace.
func runOutside(ctx context.Context, s settings) error {
	progress("building")
	if err := kube.Prepare(ctx); err != nil {
		return err
	}
	if s.operator == "" {
		dir, err := os.MkdirTemp("", "bench-")
		if err != nil {
			return fmt.Errorf("make a folder: %w", err)
		}
		defer os.RemoveAll(dir)
		root, err := kube.RepositoryRoot()
		if err != nil {
			return err
		}
		s.operator = filepath.Join(dir, "cell-controller-manager")
		if err := kube.BuildProgram(ctx, root, "./cmd/controller-manager", s.operator); err != nil {
			return err
		}
	}
	return enterNetwork(ctx, append(os.Args[1:], "-operator="+s.operator))
}

func runInside(ctx context.Context, s settings) error {
	klog.LogToStderr(false)
	klog.SetOutput(discard{})
	if err := setUpNetwork(ctx); err != nil {
		return err
	}
	began := time.Now()
	all, err := runScenarios(ctx, s, scenarios)
	progress("done in %v", time.Since(began).Round(time.Second))
	fmt.Print(formatTable(all))
	if err != nil || !s.write {
		return err
	}
	return writeDocument(all)
}

// runScenarios runs the selected scenarios one by one. It continues after a failure.
func runScenarios(ctx context.Context, s settings, scenarios []scenario) (all []figure, err error) {
	for _, x := range scenarios {
		if s.only != "" && !strings.Contains(","+s.only+",", ","+x.name+",") {
			continue
		}
		if ctx.Err() != nil {
			return all, errors.Join(err, ctx.Err())
		}
		progress("scenario %s", x.name)
		figures, failed := x.run(ctx, s)
		if failed != nil {
			failed = fmt.Errorf("scenario %s: %w", x.name, failed)
			progress("%v", failed)
		}
		for _, f := range figures {
			progress("%s: %s", f.measure, f.value)
		}
		all, err = append(all, figures...), errors.Join(err, failed)
	}
	return all, err
}

func progress(format string, args ...any) {
	fmt.Fprintf(os.Stderr, time.Now().Format("15:04:05 ")+format+"\n", args...)
}

type discard struct{}

func (discard) Write(p []byte) (int, error) { return len(p), nil }
