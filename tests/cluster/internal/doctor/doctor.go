// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package doctor reports what a machine lacks to run a cluster, and how to get it.
package doctor

import (
	"fmt"
	"slices"
	"strings"
)

// Purpose is what the machine will be used for.
type Purpose string

// The purposes. Each one needs more than the one before.
const (
	ForAPIServer Purpose = "apiserver" // a bare control plane; needs no root
	ForCluster   Purpose = "cluster"   // real nodes
	ForDemo      Purpose = "demo"      // real nodes, images built on the spot, a Redis client
)

// Purposes lists all purposes.
var Purposes = []Purpose{ForAPIServer, ForCluster, ForDemo}

// Level is the severity of a finding.
type Level string

// The levels, from harmless to fatal.
const (
	OK      Level = "ok"
	Warning Level = "warning" // it may work
	Missing Level = "missing" // it cannot work
)

// Finding is the result of one check.
type Finding struct {
	Subject string `json:"subject"`
	Level   Level  `json:"level"`
	Message string `json:"message"`
	Remedy  string `json:"remedy,omitempty"`
	Package string `json:"package,omitempty"` // the Debian package to install, if that is the remedy
}

// Facts describe the machine.
type Facts struct {
	Root         bool
	Distribution string            // ID and ID_LIKE of /etc/os-release
	Programs     map[string]string // paths by name; missing programs are absent
	CNIBin       string            // folder of the CNI plugins, if found
	GoVersion    string            // such as "go1.26.8"; empty if there is no Go
	NeedsGo      bool              // some programs are not built yet
	Capabilities uint64
	Controllers  []string // of cgroups, v1 or v2
	CgroupsRW    bool
	MemoryMiB    int
	DiskMiB      int // free space for the cluster and the programs
	Overlay      bool
	Nodes        int   // planned number of nodes
	Inotify      int   // number of inotify instances that a user may have
	NFTables     error // error of listing nft's tables; also nil if nft is missing
}

// program is a program that a cluster needs.
type program struct {
	name, pkg, why string
	from           Purpose
}

// programs are those that come from the distribution and are not built.
var programs = []program{
	{"ip", "iproute2", "makes the nodes' networks", ForCluster},
	{"nsenter", "util-linux", "starts programs in a node's network", ForCluster},
	{"unshare", "util-linux", "gives `run` the cluster's DNS", ForCluster},
	{"nft", "nftables", "is what kube-proxy sets Services up with", ForCluster},
	{"containerd", "containerd", "runs the pods' containers", ForCluster},
	{"ctr", "containerd", "loads images", ForCluster},
	{"containerd-shim-runc-v2", "containerd", "holds each container", ForCluster},
	{"runc", "runc", "starts each container", ForCluster},
	{"buildah", "buildah", "builds images without a daemon", ForDemo},
	{"redis-cli", "redis-tools", "talks to the proxy", ForDemo},
}

// cniPackage contains the plugins in CNIPlugins.
const cniPackage = "containernetworking-plugins"

// CNIPlugins are the plugins that the nodes use.
var CNIPlugins = []string{"ptp", "host-local", "loopback"}

// A cluster with less than this is hard to use.
const (
	minMemoryMiB = 3 << 10
	minDiskMiB   = 6 << 10
)

// minGo is the oldest usable version. From 1.21 on, Go itself downloads the version that tools/*/go.mod
// require.
var minGo = [2]int{1, 21}

// Examine evaluates the facts. The findings come in the order in which to fix them.
func Examine(f Facts, purpose Purpose) []Finding {
	var findings []Finding
	if purpose != ForAPIServer {
		findings = append(findings, f.checkRoot(), f.checkKernel())
	}
	for _, p := range programs {
		if slices.Index(Purposes, p.from) <= slices.Index(Purposes, purpose) {
			findings = append(findings, f.checkProgram(p))
		}
	}
	if purpose != ForAPIServer {
		findings = append(findings, f.checkCNI(), f.checkNetfilter(), f.checkInotify())
	}
	return append(findings, f.checkGo(), f.checkSize("memory", f.MemoryMiB, minMemoryMiB),
		f.checkSize("disk", f.DiskMiB, minDiskMiB))
}

// Packages lists the Debian packages that would fix the findings, each once.
func Packages(findings []Finding) []string {
	var list []string
	for _, f := range findings {
		if f.Level == Missing && f.Package != "" && !slices.Contains(list, f.Package) {
			list = append(list, f.Package)
		}
	}
	return list
}

// MissingError returns an error that lists everything that is missing, or nil.
func MissingError(findings []Finding) error {
	var lines []string
	for _, f := range findings {
		if f.Level == Missing {
			lines = append(lines, fmt.Sprintf("  %s: %s: %s", f.Subject, f.Message, f.Remedy))
		}
	}
	if len(lines) == 0 {
		return nil
	}
	return fmt.Errorf("this machine lacks:\n%s", strings.Join(lines, "\n"))
}

// CanInstall reports whether this program can install packages itself.
func (f Facts) CanInstall() bool { return f.Root && f.isDebian() }

func (f Facts) isDebian() bool {
	return slices.ContainsFunc(strings.Fields(f.Distribution), func(id string) bool {
		return id == "debian" || id == "ubuntu"
	})
}

func (f Facts) installHint(pkg string) string {
	switch {
	case !f.isDebian():
		return "install it with your package manager (Debian calls the package " + pkg + ")"
	case !f.Root:
		return "sudo apt-get install " + pkg
	}
	return "apt-get install " + pkg
}

const (
	capNetAdmin = 12
	capSysAdmin = 21
)

func (f Facts) checkRoot() Finding {
	finding := Finding{Subject: "root", Level: OK, Message: "may make namespaces and mounts"}
	const needed = 1<<capNetAdmin | 1<<capSysAdmin
	switch {
	case !f.Root:
		finding.Level, finding.Message = Missing, "nodes are network namespaces with mounts, which only root may make"
		finding.Remedy = "run it with sudo, or use kind: make demo CLUSTER=kind"
	case f.Capabilities&needed != needed:
		finding.Level, finding.Message = Missing,
			"root here lacks CAP_NET_ADMIN or CAP_SYS_ADMIN, as in an unprivileged container"
		finding.Remedy = "run it on the machine itself or in a privileged container"
	}
	return finding
}

func (f Facts) checkKernel() Finding {
	finding := Finding{Subject: "cgroups", Level: OK, Message: "writable"}
	for _, controller := range []string{"cpu", "memory", "pids"} {
		if !slices.Contains(f.Controllers, controller) {
			finding.Level, finding.Message = Missing, "the kernel offers no "+controller+" controller"
			finding.Remedy = "enable it at boot (cgroup_enable=" + controller + ")"
		}
	}
	if f.Root && !f.CgroupsRW {
		finding.Level, finding.Message = Missing, "/sys/fs/cgroup is read-only, as in a container"
		finding.Remedy = "run it on the machine itself or in a privileged container with its own cgroup namespace"
	}
	if finding.Level == OK && !f.Overlay {
		finding.Subject, finding.Level = "overlayfs", Warning
		finding.Message, finding.Remedy = "not offered by the kernel: images are copied whole for each container",
			"modprobe overlay"
	}
	return finding
}

func (f Facts) checkProgram(p program) Finding {
	finding := Finding{Subject: p.name, Level: OK, Message: f.Programs[p.name]}
	if finding.Message == "" {
		finding.Level, finding.Message = Missing, "not found; it "+p.why
		finding.Remedy, finding.Package = f.installHint(p.pkg), p.pkg
	}
	return finding
}

func (f Facts) checkCNI() Finding {
	finding := Finding{Subject: "CNI plugins", Level: OK, Message: f.CNIBin}
	if f.CNIBin == "" {
		finding.Level, finding.Message = Missing,
			"no folder with "+strings.Join(CNIPlugins, ", ")+" found; they connect pods"
		finding.Remedy, finding.Package = f.installHint(cniPackage), cniPackage
	}
	return finding
}

func (f Facts) checkNetfilter() Finding {
	if f.NFTables != nil && f.Programs["nft"] != "" && f.Root {
		return Finding{
			Subject: "nf_tables", Level: Missing, Message: f.NFTables.Error(),
			Remedy: "use a kernel with nf_tables (modprobe nf_tables)",
		}
	}
	return Finding{Subject: "nf_tables", Level: OK, Message: "offered by the kernel"}
}

// The numbers of inotify instances that the programs use, measured with Kubernetes 1.36.
const (
	inotifyPerNode = 8
	inotifyElse    = 24
)

func (f Facts) checkInotify() Finding {
	finding := Finding{Subject: "inotify", Level: OK, Message: fmt.Sprintf("%d instances", f.Inotify)}
	if need := f.Nodes*inotifyPerNode + inotifyElse; f.Inotify < need {
		finding.Level = Missing
		finding.Message += fmt.Sprintf(", and %d nodes need %d", f.Nodes, need)
		finding.Remedy = fmt.Sprintf("sysctl -w fs.inotify.max_user_instances=%d", 2*need)
	}
	return finding
}

func (f Facts) checkGo() Finding {
	finding := Finding{Subject: "go", Level: OK, Message: f.GoVersion}
	var major, minor int
	if _, err := fmt.Sscanf(f.GoVersion, "go%d.%d", &major, &minor); err != nil {
		finding.Message = "not found"
	}
	if major > minGo[0] || major == minGo[0] && minor >= minGo[1] {
		return finding
	}
	if !f.NeedsGo {
		finding.Message += ", and not needed: all programs are built"
		return finding
	}
	finding.Level = Missing
	finding.Message += fmt.Sprintf("; Go %d.%d or newer builds Kubernetes' programs", minGo[0], minGo[1])
	finding.Remedy = "get it from https://go.dev/dl/ and put it on the PATH"
	return finding
}

func (f Facts) checkSize(subject string, have, want int) Finding {
	finding := Finding{Subject: subject, Level: OK, Message: fmt.Sprintf("%d MiB", have)}
	if have < want {
		finding.Level = Warning
		finding.Message += fmt.Sprintf(", and three nodes and the programs want %d", want)
		finding.Remedy = "take a larger machine if pods or builds fail"
	}
	return finding
}
