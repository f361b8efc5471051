// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
	"github.com/deepfabric/elasticell-operator/tests/internal/kube"
)

// members are the stand-in's programs of one cluster: a PD, three stores and a proxy. Like pods, each
// has its own network namespace.
type members struct {
	dir string // holds the programs and all data
	// operated adds the launchers and the gateway, as in pods. Otherwise the programs use each other's real addresses.
	operated bool
	network  string // first three numbers of the members' addresses
	bridge   string
	gateway  *os.Process
	running  []*exec.Cmd
	logs     []string
}

// realPace lets the stand-in's stores look for work as often as those of Elasticell.
const realPace = "CELL_POLL_MS=10"

// buildMembers builds the launcher and the gateway, and the stand-in's programs unless the settings name others.
func buildMembers(ctx context.Context, s settings, into string) error {
	root, err := kube.RepositoryRoot()
	if err != nil {
		return err
	}
	for _, program := range []string{"pd", "cell", "proxy"} {
		if s.elasticell != "" {
			err = os.Symlink(filepath.Join(s.elasticell, program), filepath.Join(into, program))
		} else {
			err = kube.BuildProgram(ctx, filepath.Join(root, "tests", "elasticell"), "./cmd/"+program,
				filepath.Join(into, program))
		}
		if err != nil {
			return err
		}
	}
	return errors.Join(
		kube.BuildProgram(ctx, root, "./cmd/launcher", filepath.Join(into, "cell-launcher")),
		kube.BuildProgram(ctx, root, "./cmd/gateway", filepath.Join(into, "cell-gateway")),
	)
}

// start starts all programs, the proxy last, and waits until the cluster accepts writes.
func (m *members) start(ctx context.Context) error {
	if err := runIP(ctx, "link", "add", m.bridge, "type", "bridge"); err != nil {
		return err
	}
	if err := runIP(ctx, "addr", "add", m.network+".254/24", "dev", m.bridge); err != nil {
		return err
	}
	if err := runIP(ctx, "link", "set", m.bridge, "up"); err != nil {
		return err
	}
	c := &v1alpha1.CellCluster{}
	c.Namespace, c.Name = "bench", m.bridge
	c.Spec.PD.Replicas, c.Spec.Store.Replicas, c.Spec.Proxy.Replicas = 1, 3, new(int32(1))
	c.Spec.Proxy.Gateway = &v1alpha1.GatewaySpec{Enabled: &m.operated}
	// All stores report the disk of this machine.
	c.Spec.PD.Config = &v1alpha1.PDConfig{StorageThreshold: new(int32(99))}
	v1alpha1.SetDefaults(c)
	pd, err := desired.PDStatefulSet(c, 1, "launcher")
	if err != nil {
		return err
	}
	store, err := desired.StoreStatefulSet(c, 3, "launcher")
	if err != nil {
		return err
	}
	proxy, err := desired.ProxyDeployment(c, nil, "launcher")
	if err != nil {
		return err
	}
	for i, template := range []corev1.PodTemplateSpec{
		pd.Spec.Template, store.Spec.Template, store.Spec.Template, store.Spec.Template, proxy.Spec.Template,
	} {
		plan, err := sim.StartPlanOf(&corev1.Pod{Spec: template.Spec})
		if err != nil {
			return err
		}
		name := naming.Pod(c.Name, plan.Component, int32(max(i-1, 0)))
		if plan.Component == naming.Proxy {
			name = naming.Workload(c.Name, naming.Proxy) + "-x"
		}
		if err := m.startMember(ctx, name, m.address(i), plan); err != nil {
			return fmt.Errorf("start %s: %w", name, err)
		}
		// Stores that start together would each create the first cells, and a proxy exits without cells.
		if err := m.awaitReplicas(ctx, min(i, 3)); err != nil {
			return err
		}
	}
	if m.operated {
		if err := m.startGateway(ctx, proxy.Spec.Template.Spec.Containers[1]); err != nil {
			return fmt.Errorf("start the gateway: %w", err)
		}
	}
	return m.awaitWrites(ctx)
}

// startGateway starts the gateway beside the proxy, with the flags and the environment of its container.
func (m *members) startGateway(ctx context.Context, container corev1.Container) error {
	proxy := m.running[len(m.running)-1].Process
	args := []string{"--target=" + strconv.Itoa(proxy.Pid), "--net", filepath.Join(m.dir, "cell-gateway")}
	cmd := exec.CommandContext(ctx, "nsenter", append(args, container.Args...)...)
	for _, e := range container.Env {
		cmd.Env = append(cmd.Env, e.Name+"="+e.Value)
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	err := m.run(cmd, filepath.Join(m.dir, "gateway.log"))
	m.gateway = cmd.Process
	return err
}

// run starts a command that writes to a log.
func (m *members) run(cmd *exec.Cmd, logPath string) error {
	log, err := os.Create(logPath)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		return err
	}
	m.running, m.logs = append(m.running, cmd), append(m.logs, logPath)
	return nil
}

// awaitReplicas waits until PD answers and each cell has a number of complete replicas.
func (m *members) awaitReplicas(ctx context.Context, replicas int) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	pd := pdapi.NewFactory(pdapi.Options{})([]string{fmt.Sprintf("http://%s:%d", m.address(0), naming.PDClientPort)})
	defer pd.Close()
	incomplete := func(c pdapi.Cell) bool { return c.Leader == nil || len(c.Peers)-len(c.PendingPeers) < replicas }
	return poll(ctx, 200*time.Millisecond, fmt.Sprintf("the cells of cluster %s have %d replicas", m.bridge, replicas),
		func() (bool, error) {
			if _, err := pd.System(ctx); err != nil || replicas == 0 {
				return err == nil, nil
			}
			cells, err := pd.Cells(ctx)
			return err == nil && len(cells) > 0 && !slices.ContainsFunc(cells, incomplete), nil
		})
}

func (m *members) address(i int) string { return m.network + "." + strconv.Itoa(i+1) }

// redisAddress returns the proxy's address for clients.
func (m *members) redisAddress() string {
	return m.address(4) + ":" + strconv.Itoa(naming.ProxyRedisPort)
}

// startMember starts a member's program in its own network namespace.
func (m *members) startMember(ctx context.Context, name, address string, plan startplan.Plan) error {
	home := filepath.Join(m.dir, name)
	if err := os.MkdirAll(home, 0o755); err != nil {
		return err
	}
	plan.Pods = []string{m.address(0), m.address(1), m.address(2), m.address(3)}
	text, err := startplan.Encode(plan)
	if err != nil {
		return err
	}
	moves := []string{"/usr/local/bin", m.dir, naming.StateDir, home, naming.ConfigDir, home}
	if !m.operated {
		moves = append(moves, naming.PDLeaderAddress, m.address(0)+":"+strconv.Itoa(naming.PDRPCPort))
	}
	if plan, err = startplan.Decode([]byte(strings.NewReplacer(moves...).Replace(text))); err != nil {
		return err
	}
	command := m.directCommand
	if m.operated {
		command = m.launcherCommand
	}
	program, env, err := command(name, address, home, plan)
	if err != nil {
		return err
	}
	// The veth pair with eth0 is created below, once the network namespace exists.
	const enter = `ip link set lo up
until ip addr add "$0/24" dev eth0 2>/dev/null; do sleep 0.05; done
ip link set eth0 up && exec "$@"`
	cmd := exec.CommandContext(ctx, "sh", append([]string{"-c", enter, address}, program...)...)
	cmd.Env = slices.Concat(os.Environ(), []string{realPace}, env)
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGTERM}
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = 20 * time.Second
	if err := m.run(cmd, filepath.Join(home, "log")); err != nil {
		return err
	}
	end := m.bridge + strconv.Itoa(len(m.running))
	err = runIP(ctx, "link", "add", end, "type", "veth", "peer", "name", "eth0", "netns",
		strconv.Itoa(cmd.Process.Pid))
	if err != nil {
		return err
	}
	return runIP(ctx, "link", "set", end, "master", m.bridge, "up")
}

// launcherCommand returns the launcher's command line and environment, as in a pod.
func (m *members) launcherCommand(name, address, home string, plan startplan.Plan) (program, env []string, err error) {
	text, err := startplan.Encode(plan)
	if err != nil {
		return nil, nil, err
	}
	join, err := startplan.EncodeMembership(startplan.Membership{
		State: startplan.ClusterNew, Members: []startplan.PDMember{{
			Name: name, PeerURL: naming.PDMemberURL(0, naming.PDPeerPort),
			ClientURL: naming.PDMemberURL(0, naming.PDClientPort),
		}},
	})
	if err != nil {
		return nil, nil, err
	}
	joinPath, annotations := filepath.Join(home, "join"), filepath.Join(home, "annotations")
	location := fmt.Sprintf("%s=%q\n%s=%q\n", naming.AnnotationZone, "zone", naming.AnnotationRack, name)
	err = errors.Join(os.WriteFile(joinPath, []byte(join), 0o644), os.WriteFile(annotations, []byte(location), 0o644))
	if err != nil {
		return nil, nil, err
	}
	return []string{
			filepath.Join(m.dir, "cell-launcher"), string(plan.Component), "--join", joinPath, "--annotations",
			annotations,
		},
		[]string{
			"POD_NAME=" + name, "POD_NAMESPACE=bench", "POD_IP=" + address, "NODE_NAME=" + name,
			startplan.PlanVariable + "=" + text,
		}, nil
}

// directCommand returns the command line of the program itself, with real addresses.
func (m *members) directCommand(name, address, home string, plan startplan.Plan) (program, env []string, err error) {
	start, err := plan.Fill(startplan.Values{
		startplan.PodName: name, startplan.PodIP: address, startplan.MemberIP: address, startplan.Zone: "zone",
		startplan.Rack:                name,
		startplan.InitialCluster:      fmt.Sprintf("%s=http://%s:%d", name, address, naming.PDPeerPort),
		startplan.InitialClusterState: string(startplan.ClusterNew),
	})
	if err != nil {
		return nil, nil, err
	}
	for _, f := range start.Files {
		if err := os.WriteFile(f.Path, []byte(f.Content), 0o644); err != nil {
			return nil, nil, err
		}
	}
	return append([]string{start.Program}, start.Args...), nil, nil
}

// stop stops all programs, the proxy first.
func (m *members) stop() {
	for i := len(m.running) - 1; i >= 0; i-- {
		_ = m.running[i].Process.Signal(syscall.SIGTERM)
		_ = m.running[i].Wait() // a program that is terminated returns an error
	}
}

// logTails returns the last lines of all logs, to explain why a cluster does not serve.
func (m *members) logTails() error {
	var all []error
	for i := range m.running {
		text, err := os.ReadFile(m.logs[i])
		if err != nil {
			return err
		}
		lines := strings.Split(strings.TrimSpace(string(text)), "\n")
		all = append(all, fmt.Errorf("%s ends with:\n%s", m.logs[i], strings.Join(lines[max(len(lines)-5, 0):], "\n")))
	}
	return errors.Join(all...)
}
