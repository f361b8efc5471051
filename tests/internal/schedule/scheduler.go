// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package schedule runs the real kube-scheduler with the chart's configuration, and the real extender beside it.
package schedule

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/deepfabric/elasticell-operator/pkg/scheduler/server"
	"github.com/deepfabric/elasticell-operator/tests/internal/kube"
)

// Name is the schedulerName from the chart.
const Name = "cell-scheduler"

// Options configure a Scheduler.
type Options struct {
	// Plane is the control plane whose pods are scheduled.
	Plane *kube.ControlPlane
	// ExtenderProgram is the path of the extender's program.
	ExtenderProgram string
	// ExtenderKubeconfig is the extender's kubeconfig. It defaults to that of the control plane.
	ExtenderKubeconfig string
	// ExtenderOnly starts no kube-scheduler.
	ExtenderOnly bool
	// WithoutExtender runs kube-scheduler without the extender, for comparison.
	WithoutExtender bool
	// ExtenderIgnorable is the chart's value scheduler.extender.ignorable.
	ExtenderIgnorable bool
}

// Scheduler is a running kube-scheduler with its extender.
type Scheduler struct {
	// URL is the extender's address for kube-scheduler, HealthURL that of its metrics.
	URL, HealthURL string

	options                 Options
	dir                     string
	ports                   [3]int // of the extender, its metrics and kube-scheduler
	kubeScheduler, extender *process
}

type process struct {
	cmd  *exec.Cmd
	done chan struct{}
	log  string
}

// BuildExtender builds the extender's program and returns its path.
func BuildExtender(ctx context.Context, dir string) (string, error) {
	root, err := kube.RepositoryRoot()
	if err != nil {
		return "", err
	}
	out := filepath.Join(dir, "cell-scheduler")
	return out, kube.BuildProgram(ctx, root, "./cmd/scheduler", out)
}

// Start starts both programs and waits until they are ready. The caller must call Stop.
func Start(ctx context.Context, o Options) (_ *Scheduler, err error) {
	s := &Scheduler{options: o}
	if s.dir, err = os.MkdirTemp("", "schedule-"); err != nil {
		return nil, fmt.Errorf("make a folder: %w", err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.Stop())
		}
	}()
	for i := range s.ports {
		if s.ports[i], err = freePort(); err != nil {
			return nil, err
		}
	}
	s.URL, s.HealthURL = fmt.Sprintf("http://127.0.0.1:%d%s", s.ports[0], server.Prefix),
		fmt.Sprintf("http://127.0.0.1:%d", s.ports[1])
	if !o.WithoutExtender {
		if err := s.StartExtender(ctx); err != nil {
			return nil, err
		}
	}
	if o.ExtenderOnly {
		return s, nil
	}
	return s, s.StartKubeScheduler(ctx)
}

// StartExtender starts the extender's program and waits until it is ready.
func (s *Scheduler) StartExtender(ctx context.Context) (err error) {
	kubeconfig := s.options.ExtenderKubeconfig
	if kubeconfig == "" {
		kubeconfig = s.options.Plane.Kubeconfig
	}
	s.extender, err = s.startProcess("extender", s.options.ExtenderProgram, "--kubeconfig="+kubeconfig, "-v=2",
		fmt.Sprintf("--extender-addr=127.0.0.1:%d", s.ports[0]),
		"--http-addr="+strings.TrimPrefix(s.HealthURL, "http://"))
	if err != nil {
		return err
	}
	return s.extender.awaitHealthy(ctx, s.HealthURL+"/readyz")
}

// StopExtender kills the extender, as a crash would.
func (s *Scheduler) StopExtender() { s.extender.kill(); s.extender = nil }

// StartKubeScheduler starts kube-scheduler and waits until it is healthy.
func (s *Scheduler) StartKubeScheduler(ctx context.Context) error {
	config, args, err := s.renderConfiguration(ctx)
	if err != nil {
		return err
	}
	path := filepath.Join(s.dir, "config.yaml")
	if err := os.WriteFile(path, config, 0o600); err != nil {
		return fmt.Errorf("write configuration: %w", err)
	}
	// If a flag is given twice, the last one counts.
	args = append(args, "--config="+path, "--bind-address=127.0.0.1", fmt.Sprintf("--secure-port=%d", s.ports[2]))
	s.kubeScheduler, err = s.startProcess("kube-scheduler", filepath.Join(s.options.Plane.Bin, "kube-scheduler"),
		args...)
	if err != nil {
		return err
	}
	return s.kubeScheduler.awaitHealthy(ctx, fmt.Sprintf("https://127.0.0.1:%d/healthz", s.ports[2]))
}

// StopKubeScheduler kills kube-scheduler, as a crash would.
func (s *Scheduler) StopKubeScheduler() { s.kubeScheduler.kill(); s.kubeScheduler = nil }

// Log returns the last output of both programs.
func (s *Scheduler) Log() string {
	var out string
	for _, name := range []string{"kube-scheduler", "extender"} {
		out += name + ":\n" + readTail(filepath.Join(s.dir, name+".log")) + "\n"
	}
	return out
}

// Stop ends both programs and removes their files.
func (s *Scheduler) Stop() error {
	s.kubeScheduler.kill()
	s.extender.kill()
	return os.RemoveAll(s.dir)
}

// renderConfiguration renders the chart's configuration and flags of kube-scheduler. It adapts the
// configuration to run outside the cluster, without leader election and client-side rate limits.
func (s *Scheduler) renderConfiguration(ctx context.Context) (text []byte, args []string, err error) {
	root, err := kube.RepositoryRoot()
	if err != nil {
		return nil, nil, err
	}
	cmd := exec.CommandContext(ctx, filepath.Join(s.options.Plane.Bin, "helm"), "template", "x",
		filepath.Join(root, "charts", "cell-operator"),
		"--show-only=templates/scheduler.yaml", "--set=scheduler.create=true",
		fmt.Sprintf("--set=scheduler.extender.port=%d,scheduler.extender.ignorable=%t", s.ports[0],
			s.options.ExtenderIgnorable))
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	rendered, err := cmd.Output()
	if err != nil {
		return nil, nil, fmt.Errorf("render the chart: %w: %s", err, stderr.String())
	}
	for document := range strings.SplitSeq(string(rendered), "\n---\n") {
		var o struct {
			Kind string
			Data map[string]string
			Spec struct{ Template corev1.PodTemplateSpec }
		}
		if err := yaml.Unmarshal([]byte(document), &o); err != nil {
			return nil, nil, fmt.Errorf("read the chart's objects: %w", err)
		}
		for _, c := range o.Spec.Template.Spec.Containers {
			if c.Name == "kube-scheduler" {
				args = c.Args
			}
		}
		if o.Kind == "ConfigMap" {
			if text, err = s.adaptConfiguration(o.Data["config.yaml"]); err != nil {
				return nil, nil, err
			}
		}
	}
	if text == nil || args == nil {
		return nil, nil, errors.New("the chart has no configuration or no container of kube-scheduler")
	}
	return text, args, nil
}

func (s *Scheduler) adaptConfiguration(text string) ([]byte, error) {
	config := map[string]any{}
	if err := yaml.Unmarshal([]byte(text), &config); err != nil {
		return nil, fmt.Errorf("read the chart's configuration: %w", err)
	}
	config["clientConnection"] = map[string]any{"kubeconfig": s.options.Plane.Kubeconfig, "qps": 1000, "burst": 2000}
	config["leaderElection"] = map[string]any{"leaderElect": false}
	if s.options.WithoutExtender {
		delete(config, "extenders")
	}
	return yaml.Marshal(config)
}

// startProcess starts a program in its own process group, so that an interrupt from the terminal does not reach it.
func (s *Scheduler) startProcess(name, program string, args ...string) (*process, error) {
	p := &process{
		cmd: exec.Command(program, args...), done: make(chan struct{}), log: filepath.Join(s.dir, name+".log"),
	}
	log, err := os.OpenFile(p.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, fmt.Errorf("open log: %w", err)
	}
	defer log.Close()
	p.cmd.Stdout, p.cmd.Stderr = log, log
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if err := p.cmd.Start(); err != nil {
		return nil, fmt.Errorf("start %s: %w", name, err)
	}
	go func() {
		_ = p.cmd.Wait()
		close(p.done)
	}()
	return p, nil
}

func (p *process) kill() {
	if p == nil {
		return
	}
	_ = p.cmd.Process.Kill()
	<-p.done
}

// startTimeout is generous, for a busy machine.
const startTimeout = 2 * time.Minute

func (p *process) awaitHealthy(ctx context.Context, url string) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	for {
		if isHealthy(ctx, url) {
			return nil
		}
		select {
		case <-p.done:
			return fmt.Errorf("%s ended: %s", p.cmd.Path, p.logTail())
		case <-ctx.Done():
			return fmt.Errorf("wait for %s: %w: %s", url, ctx.Err(), p.logTail())
		case <-time.After(50 * time.Millisecond):
		}
	}
}

func (p *process) logTail() string { return readTail(p.log) }

func readTail(path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	return string(text[max(len(text)-2000, 0):])
}

func isHealthy(ctx context.Context, url string) bool {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return false
	}
	response, err := insecureClient.Do(request)
	if err != nil {
		return false
	}
	response.Body.Close()
	return response.StatusCode == http.StatusOK
}

func freePort() (int, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return 0, fmt.Errorf("find a free port: %w", err)
	}
	defer l.Close()
	address, ok := l.Addr().(*net.TCPAddr)
	if !ok {
		return 0, fmt.Errorf("find a free port: %v is none", l.Addr())
	}
	return address.Port, nil
}
