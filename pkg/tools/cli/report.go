// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"archive/tar"
	"bufio"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
	"github.com/deepfabric/elasticell-operator/pkg/tools/plan"
)

// LogReader returns the log of a container.
type LogReader func(ctx context.Context, namespace, pod string, o *corev1.PodLogOptions) ([]byte, error)

// Report is an archive for a bug report, by the names of its files. It contains no secrets.
type Report map[string]string

// Files of a report.
const (
	captureFile = "capture.yaml"
	readmeFile  = "README.txt"
)

// The end of each log is enough, and keeps the report small enough to send.
const (
	maxLogLines = 5000
	maxLogBytes = 2 << 20
)

// ReportOf gathers a report from a capture, and the logs of the cluster and its operator. What cannot be read is named
// in the README of the report.
func ReportOf(
	ctx context.Context, c *capture.Capture, clients capture.Clients, logs LogReader, version string,
) (Report, error) {
	r := &redactor{}
	missing := Notes(c, version)
	for _, name := range secretNames(c) {
		secret, err := clients.Kube.CoreV1().Secrets(c.Cluster.Namespace).Get(ctx, name, metav1.GetOptions{})
		if err != nil {
			missing = append(missing,
				fmt.Sprintf("Secret %s could not be read, so its content was removed only where it "+
					"looks like a secret: %v.", name, err))
			continue
		}
		r.addSecrets(*secret)
	}
	bare, err := r.Capture(c)
	if err != nil {
		return nil, fmt.Errorf("remove secrets: %w", err)
	}
	status, err := StatusOf(ctx, bare, version)
	if err != nil {
		return nil, err
	}
	explanation, err := ExplanationOf(ctx, bare, version)
	if err != nil {
		return nil, err
	}
	var all strings.Builder
	if err := bare.Write(&all); err != nil {
		return nil, err
	}
	files := Report{
		captureFile: all.String(), "events.txt": r.Text(eventList(bare)), "status.txt": r.text(status),
		"explain.txt": r.text(explanation),
	}
	for _, p := range append(slices.Clone(c.Pods), operatorPods(ctx, c, clients)...) {
		missing = append(missing, files.addLogs(ctx, &p, logs, r)...)
	}
	files[readmeFile] = r.Text(readme(c, version, missing))
	return files, nil
}

// text returns what a command prints, without secrets.
func (r *redactor) text(x interface{ WriteText(io.Writer) error }) string {
	var b strings.Builder
	if err := x.WriteText(&b); err != nil {
		return err.Error()
	}
	return r.Text(b.String())
}

func operatorPods(ctx context.Context, c *capture.Capture, clients capture.Clients) []corev1.Pod {
	if c.Operator == nil {
		return nil
	}
	o := metav1.ListOptions{LabelSelector: labels.Set{naming.LabelName: naming.OperatorName}.String()}
	found, err := clients.Kube.CoreV1().Pods(c.Operator.Namespace).List(ctx, o)
	if err != nil {
		return nil // addLogs could not read their logs either
	}
	return found.Items
}

// addLogs adds the logs of all containers of a pod, and returns what could not be read.
func (f Report) addLogs(ctx context.Context, p *corev1.Pod, logs LogReader, r *redactor) []string {
	var missing []string
	statuses := slices.Concat(p.Status.InitContainerStatuses, p.Status.ContainerStatuses)
	for _, s := range statuses {
		for _, previous := range []bool{false, true} {
			if previous && s.RestartCount == 0 {
				continue
			}
			name := fmt.Sprintf("logs/%s/%s.log", p.Name, s.Name)
			if previous {
				name = fmt.Sprintf("logs/%s/%s.previous.log", p.Name, s.Name)
			}
			text, err := logs(ctx, p.Namespace, p.Name, &corev1.PodLogOptions{
				Container: s.Name, Previous: previous, Timestamps: true,
				TailLines: new(int64(maxLogLines)), LimitBytes: new(int64(maxLogBytes)),
			})
			if err != nil {
				missing = append(missing, fmt.Sprintf("%s is missing: %v.", name, err))
				continue
			}
			f[name] = r.Text(string(text))
		}
	}
	return missing
}

func eventList(c *capture.Capture) string {
	b := &strings.Builder{}
	t := newTable(b)
	for i := range c.Events {
		e := &c.Events[i]
		fmt.Fprintf(t, "%s\t%s\t%s\t%s/%s\tx%d\t%s\n", capture.EventTime(e).UTC().Format(time.RFC3339),
			e.Type, e.Reason,
			e.InvolvedObject.Kind, e.InvolvedObject.Name, max(e.Count, 1), strings.Join(strings.Fields(e.Message), " "))
	}
	_ = t.Flush() // into memory
	return b.String()
}

func readme(c *capture.Capture, version string, missing []string) string {
	operator := "unknown"
	if c.Operator != nil {
		operator = cmp.Or(c.Operator.Version, operator)
	}
	b := &strings.Builder{}
	fmt.Fprintf(b, "Report on cell cluster %s in namespace %s, %s\n",
		c.Cluster.Name, c.Cluster.Namespace, c.At.UTC().Format(time.RFC3339))
	fmt.Fprintf(b, "Operator %s, kubectl-cell %s\n\n", operator, version)
	fmt.Fprintf(b, "%s holds all objects and PD's answers. %s stands for secrets, values of environment\n",
		captureFile, removed)
	b.WriteString("variables and arguments, and annotations of other tools. Keys of the stored data were left out.\n")
	b.WriteString("Look through the files before you publish them.\n")
	plan.WriteList(b, "What is missing", missing)
	return b.String()
}

// LoadCapture reads the capture in an archive that Write has written, or a capture that stands alone.
func LoadCapture(r io.Reader) (*capture.Capture, error) {
	in := bufio.NewReader(r)
	if start, _ := in.Peek(len(gzipMagic)); string(start) != gzipMagic {
		return capture.Load(in)
	}
	zip, err := gzip.NewReader(in)
	if err != nil {
		return nil, fmt.Errorf("unpack the report: %w", err)
	}
	for archive := tar.NewReader(zip); ; {
		head, err := archive.Next()
		switch {
		case errors.Is(err, io.EOF):
			return nil, fmt.Errorf("this is no report of a cluster: it has no %s", captureFile)
		case err != nil:
			return nil, fmt.Errorf("unpack the report: %w", err)
		case path.Base(head.Name) == captureFile:
			return capture.Load(archive)
		}
	}
}

// gzipMagic is how each gzip file begins.
const gzipMagic = "\x1f\x8b"

// Write writes the report as a tar.gz whose files are in a folder.
func (f Report) Write(w io.Writer, folder string, c *capture.Capture) error {
	zip := gzip.NewWriter(w)
	archive := tar.NewWriter(zip)
	for _, name := range slices.Sorted(maps.Keys(f)) {
		head := &tar.Header{
			Typeflag: tar.TypeReg, Name: folder + "/" + name, Size: int64(len(f[name])), Mode: 0o644, ModTime: c.At,
		}
		if err := archive.WriteHeader(head); err != nil {
			return err
		}
		if _, err := io.WriteString(archive, f[name]); err != nil {
			return err
		}
	}
	if err := archive.Close(); err != nil {
		return err
	}
	return zip.Close()
}
