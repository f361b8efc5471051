// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package layout

import (
	"fmt"
	"path/filepath"
	"strings"
)

// maxSocketPath is the maximum length of a Unix socket's path in Linux (sun_path without the final zero).
const maxSocketPath = 107

// Dirs is the state folder of a cluster. It contains all files of the cluster, and `down` removes it.
type Dirs string

// Validate refuses a folder in which the paths of sockets would be too long.
func (d Dirs) Validate() error {
	if !filepath.IsAbs(string(d)) || filepath.Clean(string(d)) != string(d) {
		return fmt.Errorf("--state-dir %q: use a clean absolute path", string(d))
	}
	longest := d.ContainerdSocket(NewNode(MaxNodes, "")) + ".ttrpc"
	if over := len(longest) - maxSocketPath; over > 0 {
		return fmt.Errorf("--state-dir %q is %d bytes too long for the sockets below it: use a shorter one",
			string(d), over)
	}
	return nil
}

func (d Dirs) join(elem ...string) string {
	return filepath.Join(append([]string{string(d)}, elem...)...)
}

// StateFile returns the file in which `up` records the state for other commands.
func (d Dirs) StateFile() string { return d.join("cluster.json") }

// Kubeconfig returns the administrator's kubeconfig.
func (d Dirs) Kubeconfig() string { return d.join("kubeconfig") }

// PKI returns the folder of certificates and keys.
func (d Dirs) PKI() string { return d.join("pki") }

// Cert returns the file of a certificate.
func (d Dirs) Cert(name string) string { return d.join("pki", name+".crt") }

// Key returns the file of the private key that belongs to [Dirs.Cert].
func (d Dirs) Key(name string) string { return d.join("pki", name+".key") }

// Etcd returns etcd's data folder.
func (d Dirs) Etcd() string { return d.join("etcd") }

// Config returns the configuration file of a control plane component.
func (d Dirs) Config(file string) string { return d.join("config", file) }

// Logs returns the folder of all logs.
func (d Dirs) Logs() string { return d.join("logs") }

// Log returns the log of a component. node is empty for the control plane.
func (d Dirs) Log(component, node string) string {
	if node == "" {
		return d.join("logs", component+".log")
	}
	return d.join("logs", node+"."+component+".log")
}

// Images returns the folder of the loaded image archives, which are kept for later nodes.
func (d Dirs) Images() string { return d.join("images") }

// Nodes returns the folder of all nodes.
func (d Dirs) Nodes() string { return d.join("nodes") }

// Node returns a file or folder of a node.
func (d Dirs) Node(n Node, elem ...string) string {
	return d.join(append([]string{"nodes", n.Name}, elem...)...)
}

// ContainerdSocket returns the socket of a node's containerd.
func (d Dirs) ContainerdSocket(n Node) string { return d.Node(n, "containerd.sock") }

// Volume returns the folder of a node's local volume.
func (d Dirs) Volume(node, volume string) string { return d.join("volumes", node, volume) }

// Contains reports whether a path is below the state folder.
func (d Dirs) Contains(path string) bool {
	return strings.HasPrefix(path, string(d)+"/")
}

// LockFile returns the file that is locked while a command changes the cluster. It is beside the state
// folder, because `down` removes the folder but must keep the lock.
func (d Dirs) LockFile() string { return string(d) + ".lock" }
