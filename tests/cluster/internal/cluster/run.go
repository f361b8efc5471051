// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"errors"
	"os"

	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/host"
	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/layout"
)

// Dirs returns the folders of the cluster.
func (c *Cluster) Dirs() layout.Dirs { return c.dirs }

// RunCommand returns the command line and environment that run a command in the cluster's network. There the
// command has the cluster's DNS, kubectl on the PATH, and KUBECONFIG set. If node is empty, the command runs
// in the network of the control plane.
func (c *Cluster) RunCommand(node string, command []string) (args, env []string, err error) {
	if c.setup().OnHost {
		return nil, nil, errors.New("run: a bare apiserver has no network of its own")
	}
	netns := c.hubNetNS()
	if node != "" {
		n, err := c.node(node)
		if err != nil {
			return nil, nil, err
		}
		netns = layout.NodeNetNS(c.name(), n.Node)
	}
	env = append(os.Environ(), "KUBECONFIG="+c.dirs.Kubeconfig(), "PATH="+c.setup().Bin+":"+os.Getenv("PATH"))
	// A separate mount namespace replaces resolv.conf for this command alone.
	args = []string{
		"nsenter", "--net=" + host.NetNSPath(netns), "--",
		"unshare", "--mount", "--propagation=private", "--",
		"sh", "-c", `mount --bind "$0" /etc/resolv.conf && exec "$@"`, c.dirs.Config("run-resolv.conf"),
	}
	return append(args, command...), env, nil
}
