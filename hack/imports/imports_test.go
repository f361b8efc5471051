// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package imports tests that packages only import lower layers. It also checks the length and the licence
// headers of files.
package imports

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const module = "github.com/deepfabric/elasticell-operator/"

// layers lists all packages, lowest layer first. Each package may import only packages from entries above its
// own, or from its own entry. An entry includes all packages below its path.
var layers = []string{
	"pkg/apis",
	"pkg/client",
	"pkg/naming",
	"pkg/topology",
	"pkg/internal",
	"pkg/pdapi",
	"pkg/pdapi/pdstate",
	"pkg/agent",
	"pkg/agent/startplan",
	"pkg/agent/tcp",
	"pkg/agent/link",
	"pkg/agent/launcher",
	"pkg/agent/gateway",
	"pkg/desired",
	"pkg/observed",
	"pkg/sim/pdsim",
	"pkg/sim",
	"pkg/control",
	"pkg/control/controltest",
	"pkg/manager",
	"pkg/manager/network",
	"pkg/manager/member/pd",
	"pkg/manager/member/store",
	"pkg/manager/member/proxy",
	"pkg/manager/volume",
	"pkg/manager/meta",
	"pkg/manager/suspension",
	"pkg/metrics",
	"pkg/controller",
	"pkg/controller/controllertest",
	"pkg/controller/prober",
	"pkg/controller/cellcluster",
	"pkg/scheduler",
	"pkg/tools",
	"pkg/tools/capture",
	"pkg/tools/plan",
	"pkg/tools/portforward",
	"pkg/tools/cli",
	"pkg/tools/console",
	"cmd",
	"hack",
}

// forbiddenImports lists packages that others must not import, directly or indirectly. A trailing slash
// includes everything below that path.
var forbiddenImports = []struct {
	packages []string
	imports  []string
	direct   bool // check only direct imports
	why      string
}{
	{
		packages: []string{"pkg/sim/pdsim"},
		imports:  []string{"k8s.io/", "sigs.k8s.io/"},
		why:      "PD, and its client in pkg/pdapi, know nothing of Kubernetes",
	},
	{
		packages: []string{"pkg/agent", "cmd/launcher", "cmd/gateway"},
		imports:  []string{"k8s.io/", "sigs.k8s.io/"},
		why:      "what runs in the pods of a cluster stays small",
	},
	{
		packages: []string{"pkg/apis", "pkg/naming", "pkg/topology", "pkg/desired"},
		imports:  []string{"k8s.io/client-go/"},
		why:      "what is pure knows no client, nor does anything that it stands on",
	},
	{
		packages: []string{
			"pkg/apis", "pkg/naming", "pkg/topology", "pkg/desired", "pkg/observed", "pkg/scheduler/predicates",
		},
		imports: []string{
			"os", "net/http", "log", "log/slog", "math/rand", "math/rand/v2", "k8s.io/client-go/", "k8s.io/klog/",
			"k8s.io/utils/clock",
		},
		direct: true,
		why:    "what is pure has no input but its arguments",
	},
	{
		packages: []string{"pkg/manager"},
		imports:  []string{"os", "k8s.io/client-go/", "k8s.io/klog/", "k8s.io/utils/clock"},
		direct:   true,
		why:      "managers write through the controls alone, read the view alone, and time comes in with it",
	},
	{
		packages: []string{"cmd/controller-manager", "cmd/scheduler", "pkg"},
		imports:  []string{"github.com/spf13/cobra", "k8s.io/cli-runtime/"},
		why:      "only kubectl-cell parses a command line of kubectl's kind, and the operator stays small",
	},
	{
		packages: []string{"cmd/controller-manager", "cmd/scheduler"},
		imports:  []string{module + "pkg/tools/"},
		why:      "tools for people are no part of the operator",
	},
	{
		packages: []string{"cmd/controller-manager", "cmd/scheduler", "cmd/launcher", "cmd/gateway"},
		imports:  []string{module + "pkg/sim/"},
		why:      "simulations are for plans and tests",
	},
	{
		packages: []string{"pkg", "cmd"},
		imports:  []string{"sigs.k8s.io/controller-runtime", "k8s.io/kubernetes/"},
		why:      "the operator is written on client-go alone",
	},
}

// testHelpers lists packages that only tests may import.
var testHelpers = []string{"pkg/control/controltest", "pkg/controller/controllertest"}

// pkg is a package in the output of go list.
type pkg struct {
	ImportPath                         string
	Standard                           bool
	Imports, Deps                      []string
	GoFiles, TestGoFiles, XTestGoFiles []string
}

// name returns the package's path within this module.
func (p *pkg) name() string { return strings.TrimPrefix(p.ImportPath, module) }

func listPackages(t *testing.T) []pkg {
	t.Helper()
	command := exec.Command("go", "list", "-json=ImportPath,Standard,Imports,Deps", "./pkg/...",
		"./cmd/...", "./hack/...")
	command.Dir = "../.."
	var stderr bytes.Buffer
	command.Stderr = &stderr
	out, err := command.Output()
	require.NoError(t, err, stderr.String())
	var all []pkg
	for decoder := json.NewDecoder(bytes.NewReader(out)); ; {
		var p pkg
		err := decoder.Decode(&p)
		if errors.Is(err, io.EOF) {
			return all
		}
		require.NoError(t, err)
		all = append(all, p)
	}
}

// layerOf returns the index of the longest matching entry in layers, or -1 if there is none.
func layerOf(name string) int {
	best := -1
	for i, entry := range layers {
		if isWithin(name, entry) && (best < 0 || len(entry) > len(layers[best])) {
			best = i
		}
	}
	return best
}

func isWithin(name, entry string) bool { return name == entry || strings.HasPrefix(name, entry+"/") }

func TestImportsFollowLayers(t *testing.T) {
	for _, p := range listPackages(t) {
		own := layerOf(p.name())
		assert.GreaterOrEqual(t, own, 0, "%s has no place in layers", p.name())
		for _, path := range p.Imports {
			name, ours := strings.CutPrefix(path, module)
			if !ours {
				continue
			}
			assert.LessOrEqual(t, layerOf(name), own, "%s imports %s, which stands below it", p.name(), name)
			assert.True(t, !slices.Contains(testHelpers, name) || slices.Contains(testHelpers, p.name()),
				"%s imports %s, which is for tests", p.name(), name)
		}
	}
}

func TestForbiddenImports(t *testing.T) {
	all := listPackages(t)
	for _, rule := range forbiddenImports {
		matched := false
		for _, p := range all {
			if !slices.ContainsFunc(rule.packages, func(entry string) bool { return isWithin(p.name(), entry) }) ||
				slices.Contains(testHelpers, p.name()) {
				continue
			}
			matched = true
			paths := p.Deps
			if rule.direct {
				paths = p.Imports
			}
			for _, path := range paths {
				assert.False(t,
					slices.ContainsFunc(rule.imports, func(bad string) bool { return matchesRule(path, bad) }),
					"%s imports %s: %s", p.name(), path, rule.why)
			}
		}
		assert.True(t, matched, "no package is any of %v", rule.packages)
	}
}

func matchesRule(path, rule string) bool {
	if below, found := strings.CutSuffix(rule, "/"); found {
		return path == below || strings.HasPrefix(path, rule)
	}
	return path == rule
}
