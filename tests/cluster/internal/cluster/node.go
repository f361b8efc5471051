// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/host"
	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/kubeapi"
	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/layout"
	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/render"
)

const containerdTimeout = time.Minute

// startRuntime starts a node's containerd and waits until it answers.
func (c *Cluster) startRuntime(ctx context.Context, n layout.Node) error {
	containerd, err := c.startComponent(launchSpec{
		name: render.Containerd, node: n.Name, netns: layout.NodeNetNS(c.name(), n),
		args: c.setup().ContainerdArgs(n),
		env:  []string{"TMPDIR=" + c.dirs.Node(n, "tmp")}, // removes its temporary mounts together with the node
	})
	if err != nil {
		return err
	}
	return containerd.await(ctx, containerdTimeout, "wait for containerd of "+n.Name, func(ctx context.Context) error {
		conn, err := new(net.Dialer).DialContext(ctx, "unix", c.dirs.ContainerdSocket(n))
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

// startKubelet starts the kubelet and the kube-proxy of a node.
func (c *Cluster) startKubelet(n layout.Node) error {
	setup := c.setup()
	if err := c.startOnNode(n, render.Kubelet, setup.KubeletArgs(n)); err != nil {
		return err
	}
	return c.startOnNode(n, render.KubeProxy, setup.KubeProxyArgs(n.Name))
}

func (c *Cluster) startOnNode(n layout.Node, name string, args []string) error {
	_, err := c.startComponent(launchSpec{name: name, node: n.Name, netns: layout.NodeNetNS(c.name(), n), args: args})
	return err
}

// restartDeadKubelets restarts the kubelets of the named nodes that have ended, as systemd would. All kubelets of a
// machine listen on the same socket for device plugins, and one that starts just when another does may end.
func (c *Cluster) restartDeadKubelets(names []string) error {
	for _, dead := range c.State().deadComponents() {
		if dead.Name != render.Kubelet || !slices.Contains(names, dead.Node) {
			continue
		}
		n, err := c.node(dead.Node)
		if err != nil {
			return err
		}
		if err := c.startOnNode(n.Node, render.Kubelet, c.setup().KubeletArgs(n.Node)); err != nil {
			return err
		}
	}
	return nil
}

// prepareNode starts a node's containerd and loads all images, which the kubelet needs.
func (c *Cluster) prepareNode(ctx context.Context, n layout.Node) error {
	if err := c.startRuntime(ctx, n); err != nil {
		return err
	}
	archives, err := filepath.Glob(filepath.Join(c.dirs.Images(), "*.tar"))
	if err != nil {
		return fmt.Errorf("list images: %w", err)
	}
	for _, archive := range archives {
		if err := c.importImage(ctx, n, archive); err != nil {
			return err
		}
	}
	return nil
}

// AddNode adds a node and returns when it is Ready. If zone is empty, the node gets the next zone in turn.
func (c *Cluster) AddNode(ctx context.Context, zone string) (layout.Node, error) {
	if c.setup().OnHost {
		return layout.Node{}, errors.New("add node: this is a bare apiserver; " +
			"fake nodes come with `apiserver up --with kwok --kwok-nodes N`")
	}
	nodes := c.State().Nodes
	index := len(nodes) + 1
	if index > layout.MaxNodes {
		return layout.Node{}, fmt.Errorf("add node: a cluster has at most %d", layout.MaxNodes)
	}
	if zone == "" {
		zone = layout.Zone(index, c.setup().Options.ZoneCount())
	}
	n := layout.NewNode(index, zone)
	var others []layout.Node
	for _, other := range nodes {
		others = append(others, other.Node)
	}
	if err := c.update(func(s *State) { s.Nodes = append(s.Nodes, NodeState{Node: n}) }); err != nil {
		return n, err
	}
	if err := c.addNodeNetwork(ctx, n, others); err != nil {
		return n, err
	}
	if err := c.writeNode(n); err != nil {
		return n, err
	}
	api, err := c.newAPIClient()
	if err != nil {
		return n, err
	}
	if err := c.addVolumes(ctx, api, n); err != nil {
		return n, err
	}
	if err := c.prepareNode(ctx, n); err != nil {
		return n, err
	}
	if err := c.startKubelet(n); err != nil {
		return n, err
	}
	return n, c.awaitNodes(ctx, api, nodeTimeout, []string{n.Name})
}

// StopNode simulates a power cut: all programs and pods of the node end at once, and its cable is dead. With
// keepPods only kubelet, kube-proxy and containerd end, as when they are upgraded.
func (c *Cluster) StopNode(name string, keepPods bool) error {
	n, err := c.node(name)
	if err != nil {
		return err
	}
	if err := c.updateNode(name, func(n *NodeState) { n.Stopped = true }); err != nil {
		return err
	}
	if keepPods {
		return c.killNodeComponents(name)
	}
	ctx := context.Background() // short, and must not stop halfway
	if err := c.setCable(ctx, n.Node, false); err != nil {
		return err
	}
	ids := containerIDs(c.dirs, name)
	if err := killOwned(c.nodeOwnership(n.Node), ids); err != nil {
		return fmt.Errorf("stop %s: %w", name, err)
	}
	if err := c.forgetComponents(name); err != nil {
		return err
	}
	if err := host.RemoveContainerCgroups(ids); err != nil {
		return fmt.Errorf("stop %s: %w", name, err)
	}
	removeShimSockets(c.dirs, name)
	// A power cut also empties a machine's /run.
	return host.RemoveAll(c.dirs.Node(n.Node, "containerd", "state"))
}

// killNodeComponents kills the recorded programs of a node and nothing else.
func (c *Cluster) killNodeComponents(node string) error {
	var processes []host.Process
	for _, component := range c.State().Components {
		if component.Node == node {
			processes = append(processes, component.Process)
		}
	}
	if err := host.KillAll(processes, killTimeout); err != nil {
		return fmt.Errorf("stop %s: %w", node, err)
	}
	return c.forgetComponents(node)
}

// forgetComponents removes a node's components from the state, because they should no longer run.
func (c *Cluster) forgetComponents(node string) error {
	return c.update(func(s *State) {
		kept := s.Components[:0]
		for _, component := range s.Components {
			if component.Node != node {
				kept = append(kept, component)
			}
		}
		s.Components = kept
	})
}

// StartNode starts a stopped node. It returns when the node is Ready, or at once if its cable is cut.
func (c *Cluster) StartNode(ctx context.Context, name string) error {
	n, err := c.node(name)
	if err != nil {
		return err
	}
	if !n.Stopped {
		return fmt.Errorf("start %s: it is not stopped", name)
	}
	if err := c.setCable(ctx, n.Node, !n.Cut); err != nil {
		return err
	}
	if err := os.Remove(c.dirs.ContainerdSocket(n.Node)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("start %s: %w", name, err)
	}
	since := time.Now()
	if err := c.prepareNode(ctx, n.Node); err != nil {
		return err
	}
	if err := c.startKubelet(n.Node); err != nil {
		return err
	}
	if err := c.updateNode(name, func(n *NodeState) { n.Stopped = false }); err != nil {
		return err
	}
	if n.Cut {
		return nil
	}
	api, err := c.newAPIClient()
	if err != nil {
		return err
	}
	return c.awaitNodeLease(ctx, api, name, since)
}

// CutNode disconnects a node from the network. The node keeps running.
func (c *Cluster) CutNode(ctx context.Context, name string) error {
	return c.changeCable(ctx, name, true)
}

// JoinNode connects the node again.
func (c *Cluster) JoinNode(ctx context.Context, name string) error {
	return c.changeCable(ctx, name, false)
}

func (c *Cluster) changeCable(ctx context.Context, name string, cut bool) error {
	n, err := c.node(name)
	if err != nil {
		return err
	}
	if !n.Stopped {
		if err := c.setCable(ctx, n.Node, !cut); err != nil {
			return err
		}
	}
	return c.updateNode(name, func(n *NodeState) { n.Cut = cut })
}

// awaitNodeLease waits until a node has renewed its lease after the given time and is Ready. Ready alone is
// not enough, because the apiserver reports a dead node as Ready for most of a minute.
func (c *Cluster) awaitNodeLease(ctx context.Context, api *kubeapi.Client, name string, since time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, nodeTimeout)
	defer cancel()
	return poll(ctx, nil, func(ctx context.Context) error {
		var lease struct {
			Spec struct{ RenewTime time.Time }
		}
		err := api.Get(ctx, "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/"+name, &lease)
		if err != nil {
			return err
		}
		if lease.Spec.RenewTime.Before(since) {
			return fmt.Errorf("node %s gave no sign of life yet", name)
		}
		return c.awaitNodes(ctx, api, nodeTimeout, []string{name})
	})
}

// forEachRunningNode calls do for all running nodes at the same time.
func (c *Cluster) forEachRunningNode(ctx context.Context, do func(context.Context, layout.Node) error) error {
	group, ctx := errgroup.WithContext(ctx)
	for _, n := range c.State().Nodes {
		if !n.Stopped {
			group.Go(func() error { return do(ctx, n.Node) })
		}
	}
	return group.Wait()
}
