// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"context"
	"fmt"

	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/host"
	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/layout"
)

// bridge is the network bridge in the hub's namespace that connects all nodes.
const bridge = "br0"

// routerSysctls let a namespace forward packets. They exempt bridged frames from iptables. Otherwise a kernel
// with br_netfilter would send these frames through the hub's Service rules.
var routerSysctls = map[string]string{
	"ipv4/ip_forward":                 "1",
	"ipv4/conf/all/rp_filter":         "0",
	"ipv4/conf/default/rp_filter":     "0",
	"bridge/bridge-nf-call-iptables":  "0",
	"bridge/bridge-nf-call-ip6tables": "0",
}

// addHub creates the namespace of the control plane, with the bridge.
func (c *Cluster) addHub(ctx context.Context) error {
	hub := layout.HubNetNS(c.name())
	if err := host.AddNetNS(ctx, hub); err != nil {
		return err
	}
	if err := host.SetSysctls(hub, routerSysctls); err != nil {
		return err
	}
	return host.RunIPCommands(ctx, hub,
		"link add "+bridge+" type bridge",
		fmt.Sprintf("addr add %s/%d dev %s", layout.HubIP, layout.HubPrefixBits, bridge),
		"link set "+bridge+" up",
		// Any route will do, because kube-proxy replaces the address by that of a pod before the packet
		// leaves.
		"route add "+layout.ServicePrefix+" dev "+bridge,
	)
}

// addNodeNetwork creates a node's namespace, connects it to the bridge, and adds routes to the node's pods on
// all other nodes.
func (c *Cluster) addNodeNetwork(ctx context.Context, n layout.Node, others []layout.Node) error {
	hub, netns := layout.HubNetNS(c.name()), layout.NodeNetNS(c.name(), n)
	if err := host.AddNetNS(ctx, netns); err != nil {
		return err
	}
	if err := host.SetSysctls(netns, routerSysctls); err != nil {
		return err
	}
	err := host.RunIPCommands(ctx, hub,
		fmt.Sprintf("link add %s type veth peer name eth0 netns %s", n.HubInterface(), netns),
		fmt.Sprintf("link set %s master %s up", n.HubInterface(), bridge),
		podRoute(n),
	)
	if err != nil {
		return err
	}
	lines := []string{
		fmt.Sprintf("addr add %s/%d dev eth0", n.IP(), layout.HubPrefixBits),
		"link set eth0 up",
		"route add default via " + layout.HubIP,
	}
	for _, other := range others {
		lines = append(lines, podRoute(other))
		if err := host.RunIPCommands(ctx, layout.NodeNetNS(c.name(), other), podRoute(n)); err != nil {
			return err
		}
	}
	return host.RunIPCommands(ctx, netns, lines...)
}

func podRoute(n layout.Node) string { return fmt.Sprintf("route add %s via %s", n.PodRange(), n.IP()) }

// setCable connects a node to the bridge or disconnects it. The node keeps its own addresses and routes.
func (c *Cluster) setCable(ctx context.Context, n layout.Node, in bool) error {
	state := "down"
	if in {
		state = "up"
	}
	return host.RunIPCommands(ctx, layout.HubNetNS(c.name()), fmt.Sprintf("link set %s %s", n.HubInterface(), state))
}
