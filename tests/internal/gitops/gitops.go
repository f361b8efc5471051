// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package gitops tells what the tools that install and watch clusters make of a CellCluster. Flux, helm and kpt ask
// kstatus, and Argo CD runs a script, which is in docs/samples.
package gitops

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/fluxcd/cli-utils/pkg/kstatus/status"
	lua "github.com/yuin/gopher-lua"
	"github.com/yuin/gopher-lua/parse"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/tests/internal/kube"
)

// Verdict is what tools make of a cluster.
type Verdict struct {
	// KStatus is Current, InProgress, Failed or Terminating.
	KStatus status.Status
	// Argo is Healthy, Progressing, Degraded or Suspended. It is empty for a cluster that is being deleted, since
	// Argo CD does not ask its script then.
	Argo string
	// Message is what Argo CD shows.
	Message string
}

// argoOf translates the words of kstatus into those of Argo CD.
var argoOf = map[status.Status]string{
	status.CurrentStatus: "Healthy", status.InProgressStatus: "Progressing", status.FailedStatus: "Degraded",
	status.TerminatingStatus: "",
}

// Agrees reports whether all tools see the same. kstatus has no word for a paused cluster, which it takes for busy.
func (v Verdict) Agrees() bool {
	return v.Argo == argoOf[v.KStatus] || v.Argo == "Suspended" && v.KStatus == status.InProgressStatus
}

// Judge returns what tools make of a cluster.
func Judge(c *v1alpha1.CellCluster) (Verdict, error) {
	object, err := runtime.DefaultUnstructuredConverter.ToUnstructured(c)
	if err != nil {
		return Verdict{}, fmt.Errorf("convert CellCluster %s: %w", c.Name, err)
	}
	result, err := status.Compute(&unstructured.Unstructured{Object: object})
	if err != nil {
		return Verdict{}, fmt.Errorf("ask kstatus about CellCluster %s: %w", c.Name, err)
	}
	v := Verdict{KStatus: result.Status}
	if c.DeletionTimestamp == nil {
		v.Argo, v.Message, err = runHealthScript(object)
	}
	return v, err
}

// healthScript is the compiled script from the documentation.
var healthScript = sync.OnceValues(func() (*lua.FunctionProto, error) {
	root, err := kube.RepositoryRoot()
	if err != nil {
		return nil, err
	}
	text, err := os.ReadFile(filepath.Join(root, "docs", "samples", "argo-cd-health.yaml"))
	if err != nil {
		return nil, fmt.Errorf("read the health script: %w", err)
	}
	var settings struct{ Data map[string]string }
	if err := yaml.Unmarshal(text, &settings); err != nil {
		return nil, fmt.Errorf("read the health script: %w", err)
	}
	const key = "resource.customizations.health." + v1alpha1.GroupName + "_" + v1alpha1.Kind // which Argo CD looks for
	script, err := parse.Parse(strings.NewReader(settings.Data[key]), key)
	if err != nil {
		return nil, fmt.Errorf("parse the health script: %w", err)
	}
	return lua.Compile(script, key)
})

// runHealthScript runs the script as Argo CD does: it reads the object from the variable obj, and returns a table.
func runHealthScript(object map[string]any) (health, message string, err error) {
	script, err := healthScript()
	if err != nil {
		return "", "", err
	}
	l := lua.NewState(lua.Options{SkipOpenLibs: true, CallStackSize: 16, RegistrySize: 1024})
	defer l.Close()
	lua.OpenBase(l)
	l.SetGlobal("obj", luaValue(l, object))
	l.Push(l.NewFunctionFromProto(script))
	if err := l.PCall(0, 1, nil); err != nil {
		return "", "", fmt.Errorf("run the health script: %w", err)
	}
	answer, ok := l.Get(-1).(*lua.LTable)
	if !ok {
		return "", "", fmt.Errorf("run the health script: it returned %v", l.Get(-1))
	}
	return lua.LVAsString(answer.RawGetString("status")), lua.LVAsString(answer.RawGetString("message")), nil
}

// luaValue converts a value of an unstructured object.
func luaValue(l *lua.LState, v any) lua.LValue {
	switch x := v.(type) {
	case map[string]any:
		t := l.NewTable()
		for k, e := range x {
			t.RawSetString(k, luaValue(l, e))
		}
		return t
	case []any:
		t := l.NewTable()
		for _, e := range x {
			t.Append(luaValue(l, e))
		}
		return t
	case string:
		return lua.LString(x)
	case bool:
		return lua.LBool(x)
	case int64:
		return lua.LNumber(x)
	case float64:
		return lua.LNumber(x)
	}
	return lua.LNil
}
