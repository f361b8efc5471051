// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/deepfabric/elasticell-operator/tests/internal/kube"
)

// Minimum throughput of the gateway in percent of twemproxy's, without and with pipelines.
const withoutPipelines, withPipelines = 75, 100

// measureGateway compares the gateway with other routes to the same Redis.
func measureGateway(ctx context.Context, _ settings) ([]figure, error) {
	for program, debianPackage := range map[string]string{
		"redis-server": "redis-server", "haproxy": "haproxy", "nutcracker": "nutcracker", "stunnel": "stunnel4",
	} {
		if _, err := exec.LookPath(program); err != nil {
			return nil, fmt.Errorf("%w; install the package %s, or run hack/install-needs.sh", err, debianPackage)
		}
	}
	dir, err := os.MkdirTemp("", "bench-gateway-")
	if err != nil {
		return nil, fmt.Errorf("make a folder: %w", err)
	}
	defer os.RemoveAll(dir)
	gateway, err := buildGateway(ctx, dir)
	if err != nil {
		return nil, err
	}
	if err := writeRouteFiles(dir); err != nil {
		return nil, err
	}
	if err := raiseFileLimit(); err != nil {
		return nil, err
	}
	var started programs
	defer started.stop()
	if err := started.start(ctx, dir, "redis-server", "--port", "7000", "--save", ""); err != nil {
		return nil, err
	}
	if err := started.start(ctx, dir, gateway, "--upstream=127.0.0.1:7000", "--upstream-is-redis", "--listen=127.0.0.1:7001",
		"--tls-listen=127.0.0.1:7004", "--tls-cert=cert.pem", "--tls-key=key.pem"); err != nil {
		return nil, err
	}
	idle, err := measureIdleConnections(ctx, "127.0.0.1:7001", started.running[1].Process.Pid)
	if err != nil {
		return nil, err
	}
	for _, words := range [][]string{
		{gateway, "--upstream=127.0.0.1:7000", "--listen=127.0.0.1:7006"},
		{"haproxy", "-db", "-f", "haproxy.cfg"}, {"nutcracker", "-c", "twemproxy.yml", "-m", "16384"}, {"stunnel", "stunnel.conf"},
	} {
		if err := started.start(ctx, dir, words[0], words[1:]...); err != nil {
			return nil, err
		}
	}
	plain := []route{
		{name: "gateway", address: "127.0.0.1:7001"}, {name: "as for Elasticell", address: "127.0.0.1:7006"}, {name: "directly", address: "127.0.0.1:7000"},
		{name: "HAProxy", address: "127.0.0.1:7002"}, {name: "twemproxy", address: "127.0.0.1:7003"},
	}
	secure := []route{
		{name: "gateway", address: "127.0.0.1:7004", secure: true}, {name: "stunnel", address: "127.0.0.1:7005", secure: true},
	}
	figures := []figure{idle}
	for _, l := range allLoads() {
		least := withoutPipelines
		if l.pipeline > 1 {
			least = withPipelines
		}
		f, err1 := compareRoutes(ctx, "gateway", plain, l, least)
		g, err2 := compareRoutes(ctx, "gateway with TLS", secure, l, 0)
		if err := errors.Join(err1, err2); err != nil {
			return nil, err
		}
		figures = append(figures, f, g)
	}
	return figures, nil
}

func buildGateway(ctx context.Context, dir string) (program string, err error) {
	root, err := kube.RepositoryRoot()
	if err != nil {
		return "", err
	}
	program = filepath.Join(dir, "cell-gateway")
	return program, kube.BuildProgram(ctx, root, "./cmd/gateway", program)
}

// writeRouteFiles writes the configuration of the other routes, and a certificate for those with TLS.
func writeRouteFiles(dir string) error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(24 * time.Hour)}
	cert, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		return err
	}
	encodedKey, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	files := map[string]string{
		"twemproxy.yml": "redis:\n  listen: 127.0.0.1:7003\n  redis: true\n  hash: fnv1a_64\n  distribution: ketama\n" +
			"  servers:\n  - 127.0.0.1:7000:1\n",
		"haproxy.cfg": "defaults\n  mode tcp\n  timeout connect 5s\n  timeout client 1m\n  timeout server 1m\n" +
			"listen redis\n  bind 127.0.0.1:7002\n  server one 127.0.0.1:7000\n",
		"stunnel.conf": "foreground = quiet\npid =\ndebug = err\nsocket = l:TCP_NODELAY=1\nsocket = r:TCP_NODELAY=1\n" +
			"[redis]\naccept = 127.0.0.1:7005\nconnect = 127.0.0.1:7000\ncert = cert.pem\nkey = key.pem\n",
		"cert.pem": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert})),
		"key.pem":  string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: encodedKey})),
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			return err
		}
	}
	return nil
}

// raiseFileLimit lets all programs that are started later open as many files as this machine permits. Some serve
// only half as many clients as they may open files.
func raiseFileLimit() error {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return fmt.Errorf("read the limit of open files: %w", err)
	}
	limit.Cur = limit.Max
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return fmt.Errorf("raise the limit of open files: %w", err)
	}
	return nil
}

// programs are the programs of a comparison.
type programs struct {
	running []*exec.Cmd
	ending  sync.WaitGroup
}

func (p *programs) start(ctx context.Context, dir, program string, args ...string) error {
	command := exec.CommandContext(ctx, program, args...)
	command.Dir = dir
	if err := command.Start(); err != nil {
		return err
	}
	p.running = append(p.running, command)
	p.ending.Go(func() { _ = command.Wait() })
	return nil
}

func (p *programs) stop() {
	for _, command := range p.running {
		_ = command.Process.Kill()
	}
	p.ending.Wait()
}

// measureIdleConnections returns how much memory the gateway needs for clients that send nothing.
func measureIdleConnections(ctx context.Context, address string, pid int) (figure, error) {
	const clients, budget = 500, 15 // MB
	first, err := dialRoute(ctx, route{address: address})
	if err != nil {
		return figure{}, err
	}
	defer first.Close()
	before, err := residentBytes(pid)
	if err != nil {
		return figure{}, err
	}
	for range clients {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return figure{}, err
		}
		defer conn.Close()
		if _, err := fmt.Fprint(conn, "PING\r\n"); err != nil {
			return figure{}, err
		}
		if _, err := conn.Read(make([]byte, len("+PONG\r\n"))); err != nil {
			return figure{}, err
		}
	}
	time.Sleep(3 * time.Second) // the gateway frees the buffers of a client after a second of silence
	after, err := residentBytes(pid)
	if err != nil {
		return figure{}, err
	}
	used := (after - before) / 1e6
	return figure{
		measure: fmt.Sprintf("gateway: memory of %d idle connections (resident)", clients),
		budget:  fmt.Sprintf("≤ %d MB", budget), value: fmt.Sprintf("%.1f MB", used), verdict: verdict(used, budget),
	}, nil
}

// residentBytes returns the resident memory of a process.
func residentBytes(pid int) (float64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, fmt.Errorf("read the memory of a process: %w", err)
	}
	var kb float64
	if _, err := fmt.Sscan(strings.TrimSuffix(procField(string(text), "VmRSS"), " kB"), &kb); err != nil {
		return 0, fmt.Errorf("read the memory of process %d: %w", pid, err)
	}
	return kb * 1024, nil
}
