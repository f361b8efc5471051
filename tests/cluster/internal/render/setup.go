// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package render turns the plan of a cluster into command lines and configuration files. It is pure: the same
// setup always gives the same text, and it reads and writes no files.
package render

import (
	"fmt"
	"slices"

	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/layout"
)

// Components, with the names that logs, `status` and --arg use.
const (
	Etcd              = "etcd"
	APIServer         = "kube-apiserver"
	ControllerManager = "kube-controller-manager"
	Scheduler         = "kube-scheduler"
	CoreDNS           = "coredns"
	Kwok              = "kwok"
	KubeProxy         = "kube-proxy"
	Kubelet           = "kubelet"
	Containerd        = "containerd"
	Forward           = "forward" // our own forwarder, from the machine's loopback to the apiserver
)

// Components lists the components that accept extra arguments.
var Components = []string{
	Etcd, APIServer, ControllerManager, Scheduler, CoreDNS, Kwok, KubeProxy, Kubelet, Containerd,
}

// PauseImage is the image that holds a pod's namespaces. It is built here and never pulled.
const PauseImage = "cell-cluster.local/pause:1"

// Ports are the ports on which the parts of a control plane listen.
type Ports struct {
	API               int `json:"api"` // on the machine's loopback too
	EtcdClient        int `json:"etcdClient"`
	EtcdPeer          int `json:"etcdPeer"`
	ControllerManager int `json:"controllerManager"`
	Scheduler         int `json:"scheduler"`
}

// NetNSPorts returns the ports for a control plane in its own namespace, where all default ports are free.
// Only the apiserver has another one, because the forwarder uses the same port on the machine's loopback.
func NetNSPorts(api int) Ports {
	return Ports{API: api, EtcdClient: 2379, EtcdPeer: 2380, ControllerManager: 10257, Scheduler: 10259}
}

// Setup contains everything that affects the command lines and files.
type Setup struct {
	Options layout.Options      `json:"options"`
	Dirs    layout.Dirs         `json:"dirs"`
	Bin     string              `json:"bin"` // folder of the built programs
	Ports   Ports               `json:"ports"`
	OnHost  bool                `json:"onHost"` // a bare apiserver on the machine's loopback, without nodes
	Extra   map[string][]string `json:"extra"`  // further arguments, by component

	// Controllers are the components besides etcd and the apiserver.
	Controllers []string `json:"controllers"`

	CNIBin      string `json:"cniBin"`
	Snapshotter string `json:"snapshotter"`
}

// LocalServer returns the apiserver's URL for components beside it, and for users on the machine.
func (s Setup) LocalServer() string { return fmt.Sprintf("https://127.0.0.1:%d", s.Ports.API) }

// NodeServer returns the apiserver's URL for nodes.
func (s Setup) NodeServer() string { return fmt.Sprintf("https://%s:%d", layout.HubIP, s.Ports.API) }

// APIServerHosts returns the names and addresses under which clients reach the apiserver.
func APIServerHosts() []string {
	return []string{
		"127.0.0.1", "localhost", layout.HubIP, layout.APIServiceIP,
		"kubernetes", "kubernetes.default", "kubernetes.default.svc", "kubernetes.default.svc." + layout.DNSDomain,
	}
}

func (s Setup) programPath(name string) string { return s.Bin + "/" + name }

// args appends the user's arguments, so that they override ours.
func (s Setup) args(component string, args ...string) []string {
	return slices.Concat([]string{s.programPath(component)}, args, s.Extra[component])
}
