// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"errors"
	"maps"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// soundMachine describes a machine that lacks nothing.
func soundMachine() Facts {
	f := Facts{
		Root: true, Distribution: "debian", Programs: map[string]string{}, CNIBin: "/opt/cni/bin",
		GoVersion: "go1.26.8", NeedsGo: true,
		Capabilities: 1<<capNetAdmin | 1<<capSysAdmin, Controllers: []string{"cpu", "memory", "pids"}, CgroupsRW: true,
		MemoryMiB: 8 << 10, DiskMiB: 20 << 10, Overlay: true, Nodes: 3, Inotify: 128,
	}
	for _, p := range programs {
		f.Programs[p.name] = "/usr/bin/" + p.name
	}
	return f
}

func TestExamine(t *testing.T) {
	without := func(names ...string) func(*Facts) {
		return func(f *Facts) {
			f.Programs = maps.Clone(f.Programs)
			for _, name := range names {
				delete(f.Programs, name)
			}
		}
	}
	tests := []struct {
		name     string
		purpose  Purpose
		change   func(*Facts)
		want     string // part of the error; "": none
		packages []string
	}{
		{name: "fit", purpose: ForDemo, change: func(*Facts) {}},
		{name: "no root", purpose: ForCluster, change: func(f *Facts) { f.Root = false }, want: "run it with sudo"},
		{
			name: "no root for an apiserver", purpose: ForAPIServer,
			change: func(f *Facts) { f.Root, f.CgroupsRW = false, false },
		},
		{
			name: "root in a container", purpose: ForCluster,
			change: func(f *Facts) { f.Capabilities = 1 << capNetAdmin }, want: "CAP_SYS_ADMIN",
		},
		{
			name: "cgroups read-only", purpose: ForCluster, change: func(f *Facts) { f.CgroupsRW = false },
			want: "read-only",
		},
		{
			name: "no memory controller", purpose: ForCluster,
			change: func(f *Facts) { f.Controllers = []string{"cpu", "pids"} }, want: "cgroup_enable=memory",
		},
		{
			name: "no containerd", purpose: ForCluster, change: without("containerd", "ctr", "containerd-shim-runc-v2"),
			want: "containerd: not found", packages: []string{"containerd"},
		},
		{
			name: "no runc, no nft", purpose: ForCluster, change: without("runc", "nft"), want: "apt-get install runc",
			packages: []string{"nftables", "runc"},
		},
		{name: "no containerd for an apiserver", purpose: ForAPIServer, change: without("containerd")},
		{name: "no buildah for a cluster", purpose: ForCluster, change: without("buildah")},
		{
			name: "no buildah for the demo", purpose: ForDemo, change: without("buildah", "redis-cli"),
			want: "redis-cli", packages: []string{"buildah", "redis-tools"},
		},
		{
			name: "no CNI plugins", purpose: ForCluster, change: func(f *Facts) { f.CNIBin = "" },
			want: "ptp, host-local, loopback", packages: []string{cniPackage},
		},
		{
			name: "no nf_tables", purpose: ForCluster,
			change: func(f *Facts) { f.NFTables = errors.New("not supported") }, want: "modprobe nf_tables",
		},
		{
			name: "more nodes than inotify allows", purpose: ForCluster, change: func(f *Facts) { f.Nodes = 14 },
			want: "sysctl -w fs.inotify.max_user_instances=272",
		},
		{name: "as many nodes as inotify allows", purpose: ForCluster, change: func(f *Facts) { f.Nodes = 13 }},
		{name: "no Go", purpose: ForAPIServer, change: func(f *Facts) { f.GoVersion = "" }, want: "https://go.dev/dl/"},
		{
			name: "Debian 12's own Go", purpose: ForCluster, change: func(f *Facts) { f.GoVersion = "go1.19.8" },
			want: "Go 1.21 or newer",
		},
		{
			name: "no Go, and nothing to build", purpose: ForCluster,
			change: func(f *Facts) { f.GoVersion, f.NeedsGo = "", false },
		},
		{
			name: "little memory is only a warning", purpose: ForCluster,
			change: func(f *Facts) { f.MemoryMiB, f.DiskMiB, f.Overlay = 1024, 100, false },
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			facts := soundMachine()
			tt.change(&facts)
			findings := Examine(facts, tt.purpose)
			err := MissingError(findings)
			if tt.want == "" {
				assert.NoError(t, err)
			} else {
				assert.ErrorContains(t, err, tt.want)
			}
			assert.Equal(t, tt.packages, Packages(findings))
			for _, f := range findings {
				assert.Equal(t, f.Level == OK, f.Remedy == "", "a remedy for each fault and for nothing else: %+v", f)
			}
		})
	}
}

func TestRemedyFitsTheDistribution(t *testing.T) {
	tests := []struct {
		name, distribution string
		root, canInstall   bool
		want               string
	}{
		{"root on Debian", "debian", true, true, "apt-get install runc"},
		{"root on Ubuntu", "ubuntu debian", true, true, "apt-get install runc"},
		{"user on Mint", "linuxmint ubuntu debian", false, false, "sudo apt-get install runc"},
		{"root on Fedora", "fedora", true, false, "package manager"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			facts := soundMachine()
			facts.Distribution, facts.Root = tt.distribution, tt.root
			delete(facts.Programs, "runc")
			assert.Equal(t, tt.canInstall, facts.CanInstall())
			for _, f := range Examine(facts, ForCluster) {
				if f.Subject == "runc" {
					assert.Contains(t, f.Remedy, tt.want)
					return
				}
			}
			require.Fail(t, "runc was not examined")
		})
	}
}

func TestGatherFacts(t *testing.T) {
	facts := GatherFacts(t.Context(), t.TempDir())
	assert.NotEmpty(t, facts.GoVersion, "this test was built by it")
	assert.Positive(t, facts.MemoryMiB)
	assert.Positive(t, facts.DiskMiB)
}
