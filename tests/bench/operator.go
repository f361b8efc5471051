// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
)

const launcherImage = "cell-operator:bench"

// operator is a process of the operator.
type operator struct {
	cmd         *exec.Cmd
	http, pprof string
	log         string
	ended       chan error
	profiles    string
}

// startOperator starts the operator with its default flags, but without leader election, and
// waits until its caches are filled.
func (r *rig) startOperator(ctx context.Context, kubeconfig string) (*operator, error) {
	o := &operator{ended: make(chan error, 1), profiles: r.settings.profiles}
	var err error
	if o.http, err = freePort(); err != nil {
		return nil, err
	}
	if o.pprof, err = freePort(); err != nil {
		return nil, err
	}
	o.log = filepath.Join(r.dir, fmt.Sprintf("operator-%d.log", time.Now().UnixNano()))
	log, err := os.Create(o.log)
	if err != nil {
		return nil, fmt.Errorf("make the operator's log: %w", err)
	}
	defer log.Close()
	o.cmd = exec.Command(r.settings.operator, "--kubeconfig="+kubeconfig, "--leader-elect=false",
		"--launcher-image="+launcherImage, "--http-addr="+o.http, "--pprof-addr="+o.pprof)
	o.cmd.Stdout, o.cmd.Stderr = log, log
	o.cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := o.cmd.Start(); err != nil {
		return nil, fmt.Errorf("start the operator: %w", err)
	}
	go func() { o.ended <- o.cmd.Wait() }()
	err = poll(ctx, 5*time.Millisecond, "the operator is ready", func() (bool, error) {
		select {
		case err := <-o.ended:
			o.ended <- err
			return false, o.errorWithLog(err)
		default:
		}
		resp, err := http.Get("http://" + o.http + "/readyz")
		if err != nil {
			return false, nil // not listening yet
		}
		defer resp.Body.Close()
		return resp.StatusCode == http.StatusOK, nil
	})
	if err != nil {
		return nil, errors.Join(err, o.stop())
	}
	return o, nil
}

// stop terminates the operator as Kubernetes would. It returns an error if the operator has exited earlier or fails.
func (o *operator) stop() error {
	if err := o.cmd.Process.Signal(syscall.SIGTERM); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("stop the operator: %w", err)
	}
	select {
	case err := <-o.ended:
		if err != nil {
			return o.errorWithLog(err)
		}
		return nil
	case <-time.After(waitTimeout):
		_ = o.cmd.Process.Kill()
		return fmt.Errorf("the operator did not stop in %v", waitTimeout)
	}
}

func (o *operator) errorWithLog(err error) error {
	text, _ := os.ReadFile(o.log)
	if len(text) > 4000 {
		text = text[len(text)-4000:]
	}
	return fmt.Errorf("the operator ended: %w:\n%s", err, text)
}

// metrics are the metrics of a process at one point in time.
type metrics map[string]*dto.MetricFamily

func (o *operator) metrics() (metrics, error) {
	resp, err := http.Get("http://" + o.http + "/metrics")
	if err != nil {
		return nil, fmt.Errorf("read the operator's metrics: %w", err)
	}
	defer resp.Body.Close()
	return parseMetrics(resp.Body)
}

// apiServerMetrics reads the metrics of kube-apiserver.
func (r *rig) apiServerMetrics(ctx context.Context) (metrics, error) {
	body, err := r.kube.CoreV1().RESTClient().Get().AbsPath("/metrics").DoRaw(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the API server's metrics: %w", err)
	}
	if r.settings.profiles != "" {
		if err := os.WriteFile(filepath.Join(r.settings.profiles, "apiserver-metrics.txt"), body, 0o644); err != nil {
			return nil, fmt.Errorf("keep the API server's metrics: %w", err)
		}
	}
	return parseMetrics(bytes.NewReader(body))
}

// profileAPIServer saves a CPU profile of kube-apiserver, if profiles are requested.
func (r *rig) profileAPIServer(ctx context.Context, name string) error {
	if r.settings.profiles == "" {
		return nil
	}
	body, err := r.kube.CoreV1().RESTClient().Get().AbsPath("/debug/pprof/profile").Param("seconds", "10").DoRaw(ctx)
	if err != nil {
		return fmt.Errorf("profile the API server: %w", err)
	}
	if err := os.WriteFile(filepath.Join(r.settings.profiles, name+".pprof"), body, 0o644); err != nil {
		return fmt.Errorf("keep profile: %w", err)
	}
	return nil
}

func parseMetrics(text io.Reader) (metrics, error) {
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(text)
	if err != nil {
		return nil, fmt.Errorf("parse metrics: %w", err)
	}
	return families, nil
}

// sum adds up all series of a metric. For histograms it adds up the counts.
func (m metrics) sum(name string) float64 {
	total := 0.0
	for _, x := range m[name].GetMetric() {
		switch {
		case x.Counter != nil:
			total += x.Counter.GetValue()
		case x.Gauge != nil:
			total += x.Gauge.GetValue()
		case x.Histogram != nil:
			total += float64(x.Histogram.GetSampleCount())
		}
	}
	return total
}

// Names of metrics.
const (
	metricSyncs    = "cell_operator_sync_duration_seconds"
	metricRequests = "cell_operator_api_requests_total"
	metricPD       = "cell_operator_pd_request_duration_seconds"
	metricCPU      = "process_cpu_seconds_total"
	metricQueue    = "workqueue_depth"
)

// collectGarbage forces a garbage collection in the operator.
func (o *operator) collectGarbage() error {
	return o.fetchProfile("heap?gc=1", io.Discard)
}

func (o *operator) fetchProfile(profile string, to io.Writer) error {
	resp, err := http.Get("http://" + o.pprof + "/debug/pprof/" + profile)
	if err != nil {
		return fmt.Errorf("fetch profile: %w", err)
	}
	defer resp.Body.Close()
	if _, err := io.Copy(to, resp.Body); err != nil {
		return fmt.Errorf("fetch profile: %w", err)
	}
	return nil
}

// saveProfile saves a profile, if profiles are requested.
func (o *operator) saveProfile(name, saveProfile string) error {
	if o.profiles == "" {
		return nil
	}
	if err := os.MkdirAll(o.profiles, 0o755); err != nil {
		return fmt.Errorf("keep profile: %w", err)
	}
	file, err := os.Create(filepath.Join(o.profiles, name+".pprof"))
	if err != nil {
		return fmt.Errorf("keep profile: %w", err)
	}
	return errors.Join(o.fetchProfile(saveProfile, file), file.Close())
}

// waitTimeout only ends what hangs. Slow machines must be able to finish, as the duration is what is measured.
const waitTimeout = 30 * time.Minute

// poll calls the condition repeatedly until it holds or fails.
func poll(ctx context.Context, every time.Duration, what string, is func() (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	ticker := time.NewTicker(every)
	defer ticker.Stop()
	for {
		ok, err := is()
		if ok || err != nil {
			return err
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return fmt.Errorf("wait until %s: %w", what, ctx.Err())
		}
	}
}
