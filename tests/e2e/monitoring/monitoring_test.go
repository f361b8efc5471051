// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package monitoring tests the chart's monitoring.stack on real nodes, with a Prometheus that is built from its Go
// module.
package monitoring

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/tests/e2e/harness"
)

func TestMain(m *testing.M) {
	// Outside of the cluster's network, go build can download modules.
	os.Exit(harness.Main(m, harness.Options{Name: "cell-monitoring", VolumesPerNode: 10}))
}

// TestAlertsFire lets Prometheus watch two clusters of the same name. One of them has all the troubles for which there
// are alerts.
func TestAlertsFire(t *testing.T) {
	w := harness.EnvironmentOrSkip(t)
	w.EnsureOperator(t)
	chart := impatientChart(t, w)
	installPrometheus(t, w, chart)
	w.CreateTestNamespace(t, "healthy", "baseline")
	w.CreateTestNamespace(t, "sick", "baseline")
	healthy, sick := w.Cluster("healthy", "cell", "demo"), w.Cluster("sick", "cell", "demo")
	const storeMetrics = "--set=store.config.metrics=true"
	healthy.Install(t, harness.SingleMembers, storeMetrics)
	// The syncs fail, since the operator may not create the NetworkPolicy.
	w.Kubectl(t, "--namespace=sick", "create", "quota", "no-policies",
		"--hard=count/networkpolicies.networking.k8s.io=0")
	troubles := []string{
		storeMetrics, "--set=pd.replicas=1,proxy.replicas=1,proxy.image=localhost:1/proxy:none",
		// PD puts no more replicas on disks that are so full.
		`--set-string=store.env[0].name=CELL_DISK,store.env[0].value=1000000000000\,5000000000`,
	}
	sick.Install(t, troubles...)
	healthy.AwaitReady(t)
	awaitTargets(t, w, "cell-controller-manager", "healthy/demo gateway", "healthy/demo store",
		"sick/demo gateway", "sick/demo store")
	fired := map[string]bool{}
	awaitAlerts(t, w, fired, "CellClusterUnavailable sick/demo", "CellClusterDegraded sick/demo",
		"CellClusterMissingReplicas sick/demo", "CellStoreFillsUp sick/demo", "CellOperatorFails")
	sick.Upgrade(t, append(troubles, "--set=pd.replicas=3")...) // which waits until all cells have their replicas
	awaitAlerts(t, w, fired, "CellClusterOperationStuck sick/demo")
	checkDashboards(t, w)
	w.ScaleOperator(t, 0)
	awaitAlerts(t, w, fired, "CellOperatorDown")

	for alert := range fired {
		assert.NotContains(t, alert, "healthy")
	}
	text, err := os.ReadFile(filepath.Join(chart, "monitoring", "alerts.yaml"))
	require.NoError(t, err)
	for _, name := range regexp.MustCompile(`- alert: (\w+)`).FindAllStringSubmatch(string(text), -1) {
		assert.True(t, fired[name[1]] || fired[name[1]+" sick/demo"], "%s has not fired: add its trouble to this test",
			name[1])
	}
}

// checkDashboards checks that Prometheus has data for all panels, and draws the dashboards into _out/dashboards.
func checkDashboards(t *testing.T, w *harness.Environment) {
	t.Helper()
	address := w.ForwardPort(t, harness.OperatorNamespace, "deployment/cell-prometheus", 9090)
	out, err := exec.CommandContext(t.Context(), "go", "test", "-C",
		filepath.Join(w.Root, "tests", "charts"), "-vet=off",
		"-run=TestDashboardsOfRealPrometheus", "-prometheus=http://"+address).CombinedOutput()
	assert.NoError(t, err, string(out))
}

// impatientChart returns a copy of the operator's chart whose Prometheus looks every second, and whose alerts wait for
// seconds instead of minutes or hours.
func impatientChart(t *testing.T, w *harness.Environment) string {
	t.Helper()
	chart := filepath.Join(t.TempDir(), "cell-operator")
	require.NoError(t, os.CopyFS(chart, os.DirFS(filepath.Join(w.Root, "charts", "cell-operator"))))
	for _, change := range []struct{ file, long, short string }{
		{"templates/_stack-config.tpl", `_interval: 30s`, `_interval: 1s`},
		{"monitoring/alerts.yaml", `for: \d+m`, `for: 2s`},
		{"monitoring/alerts.yaml", `\[10m\]`, `[1m]`},
		{"monitoring/alerts.yaml", `> 7200`, `> 2`},
	} {
		path := filepath.Join(chart, filepath.FromSlash(change.file))
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		long := regexp.MustCompile(change.long)
		require.Regexp(t, long, string(text), change.file)
		require.NoError(t, os.WriteFile(path, long.ReplaceAll(text, []byte(change.short)), 0o644))
	}
	return chart
}

// installPrometheus has the chart run a Prometheus. Grafana cannot start, since its image is not there.
func installPrometheus(t *testing.T, w *harness.Environment, chart string) {
	t.Helper()
	program := filepath.Join(t.TempDir(), "prometheus")
	build := exec.CommandContext(t.Context(), "go", "build", "-C", "prometheus",
		"-tags=remove_all_sd,enable_kubernetes_sd", "-o", program,
		"github.com/prometheus/prometheus/cmd/prometheus")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	out, err := build.CombinedOutput()
	require.NoError(t, err, string(out))
	const image = "deepfabric/prometheus:test"
	w.LoadProgram(t, program, image)
	w.Helm(t, "upgrade", harness.OperatorRelease, chart, "--namespace="+harness.OperatorNamespace,
		"--set=monitoring.stack=true,monitoring.prometheus.image="+image)
	w.Kubectl(t, "--namespace="+harness.OperatorNamespace, "rollout", "status",
		"deployment/cell-prometheus", "--timeout=90s")
}

// report is what Prometheus tells about its targets and alerts.
type report struct {
	ActiveTargets []struct {
		Labels            map[string]string
		Health, LastError string
	}
	Alerts []struct {
		Labels map[string]string
		State  string
	}
}

// askPrometheus asks through the API server, which forwards requests to Services.
func askPrometheus(t *testing.T, w *harness.Environment, about string) (report, error) {
	t.Helper()
	var answer struct{ Data report }
	text, err := w.Kube.CoreV1().Services(harness.OperatorNamespace).ProxyGet("http", "cell-prometheus",
		"http", "api/v1/"+about, nil).DoRaw(t.Context())
	if err == nil {
		err = json.Unmarshal(text, &answer)
	}
	return answer.Data, err
}

// awaitTargets waits until Prometheus scrapes these targets without errors, and no others.
func awaitTargets(t *testing.T, w *harness.Environment, want ...string) {
	t.Helper()
	harness.Eventually(t, "Prometheus scrapes all targets", func() error {
		r, err := askPrometheus(t, w, "targets")
		if err != nil {
			return err
		}
		var scraped []string
		for _, target := range r.ActiveTargets {
			if target.Health != "up" {
				return fmt.Errorf("target %v is %s: %s", target.Labels, target.Health, target.LastError)
			}
			name := target.Labels["job"]
			if cluster := target.Labels["cluster"]; cluster != "" {
				name = target.Labels["cluster_namespace"] + "/" + cluster + " " + target.Labels["container"]
			}
			scraped = append(scraped, name)
		}
		slices.Sort(scraped)
		if scraped = slices.Compact(scraped); !slices.Equal(scraped, want) {
			return fmt.Errorf("Prometheus scrapes %q", scraped)
		}
		return nil
	})
}

// awaitAlerts records alerts with their clusters until the wanted ones have fired.
func awaitAlerts(t *testing.T, w *harness.Environment, fired map[string]bool, want ...string) {
	t.Helper()
	harness.Eventually(t, "these alerts fire: "+strings.Join(want, ", "), func() error {
		r, err := askPrometheus(t, w, "alerts")
		if err != nil {
			return err
		}
		for _, alert := range r.Alerts {
			if alert.State != "firing" {
				continue
			}
			name := alert.Labels["alertname"]
			if namespace := alert.Labels["namespace"]; namespace != "" {
				name += " " + namespace + "/" + alert.Labels["cluster"]
			}
			fired[name] = true
		}
		for _, name := range want {
			if !fired[name] {
				return fmt.Errorf("%s has not fired, but %v", name, fired)
			}
		}
		return nil
	})
}
