// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package charts

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"helm.sh/helm/v4/pkg/chart/common"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/dynamic/fake"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

func renderCluster(t *testing.T, values string) v1alpha1.CellCluster {
	t.Helper()
	return decode[v1alpha1.CellCluster](t, onlyOfKind(t, render(t, clusterChart, values), "CellCluster"))
}

func TestClusterDefaults(t *testing.T) {
	c := renderCluster(t, "")
	assert.Equal(t, "demo", c.Name)
	assert.Equal(t, "cell", c.Namespace)
	assert.EqualValues(t, 3, c.Spec.PD.Replicas)
	assert.EqualValues(t, 3, c.Spec.Store.Replicas)
	assert.EqualValues(t, 2, *c.Spec.Proxy.Replicas)
	assert.Nil(t, c.Spec.PD.StorageClassName, "the default class of Kubernetes")
	assert.Nil(t, c.Spec.Store.StorageClassName)
	for _, r := range []*v1alpha1.ResourceRequirement{c.Spec.PD.Requests, c.Spec.Store.Requests} {
		assert.False(t, r.CPU.IsZero() || r.Memory.IsZero(), "members with data are not the first to be evicted")
	}
	assert.Equal(t, "1Gi", c.Spec.PD.Requests.Storage.String())
	assert.Equal(t, "10Gi", c.Spec.Store.Requests.Storage.String())
	assert.True(t, *c.Spec.Store.Config.SyncLog)
}

// With a null value, the number of proxies is left to the user's own autoscaler.
func TestProxyReplicasCanBeNull(t *testing.T) {
	assert.Nil(t, renderCluster(t, "proxy: {replicas: null}").Spec.Proxy.Replicas)
}

// TestClusterDefaultsMatchOperator checks the chart's default values that the original chart did not have.
// They must equal the operator's own defaults.
func TestClusterDefaultsMatchOperator(t *testing.T) {
	got := renderCluster(t, "")
	bare := got.DeepCopy()
	bare.Spec.Timezone, bare.Spec.PVReclaimPolicy = "", ""
	bare.Spec.PD.Config, bare.Spec.Store.Config, bare.Spec.Proxy.Config = nil, nil, nil
	bare.Spec.Store.LocationLabels, bare.Spec.Store.EvictLeaderTimeout = nil, nil
	for _, s := range []*v1alpha1.ComponentSpec{
		&bare.Spec.PD.ComponentSpec, &bare.Spec.Store.ComponentSpec, &bare.Spec.Proxy.ComponentSpec,
	} {
		s.ImagePullPolicy, s.NodeSelectorRequired = "", nil
	}
	v1alpha1.SetDefaults(&got)
	v1alpha1.SetDefaults(bare)
	assert.Equal(t, *bare, got)
}

// ineffectiveFields have no effect, so the chart does not offer them. PD and stores may set limits.storage,
// as in the original chart's values.
var ineffectiveFields = []string{
	"spec.proxy.storageClassName", "spec.proxy.failover",
	"spec.proxy.requests.storage", "spec.proxy.limits.storage",
	"spec.proxy.gateway.requests.storage", "spec.proxy.gateway.limits.storage",
}

// TestEveryFieldCanBeSet renders testdata/cell-cluster.full.yaml, which sets every value. This must set every
// field of the API types. So the test fails for a new field until the chart supports it.
func TestEveryFieldCanBeSet(t *testing.T) {
	c := renderCluster(t, readTestdata(t, "cell-cluster.full.yaml"))
	requireSet(t, "spec", reflect.ValueOf(c.Spec))
}

// requireSet fails for each empty field below v. It only looks into the project's own types.
func requireSet(t *testing.T, path string, v reflect.Value) {
	t.Helper()
	for v.Kind() == reflect.Pointer && !v.IsNil() {
		v = v.Elem()
	}
	if v.Kind() != reflect.Struct || v.Type().PkgPath() != reflect.TypeFor[v1alpha1.CellCluster]().PkgPath() {
		return
	}
	for i := range v.NumField() {
		name, _, _ := strings.Cut(v.Type().Field(i).Tag.Get("json"), ",")
		field := strings.TrimSuffix(path+"."+name, ".")
		if slices.Contains(ineffectiveFields, field) {
			continue
		}
		assert.False(t, v.Field(i).IsZero(), "%s is not set by the chart", field)
		requireSet(t, field, v.Field(i))
	}
}

func TestClusterMapping(t *testing.T) {
	c := renderCluster(t, readTestdata(t, "cell-cluster.full.yaml"))
	s := c.Spec
	assert.Equal(t, "full", c.Name)
	assert.Equal(t, map[string]string{naming.AnnotationAllowDeletion: "true"}, c.Annotations)
	assert.Equal(t, v1alpha1.LogLevel("debug"), s.PD.Config.LogLevel)
	assert.EqualValues(t, 5, *s.PD.Config.MaxReplicas)
	assert.Equal(t, 30*time.Minute, s.PD.Config.MaxStoreDownTime.Duration)
	assert.Equal(t, 3*time.Second, s.PD.Config.LeaderLease.Duration)
	assert.Zero(t, *s.PD.Config.Limits.Cell, "0 is a value")
	assert.False(t, *s.PD.Failover.Enabled, "false is a value")
	assert.False(t, *s.PD.NodeSelectorRequired)
	assert.False(t, *s.Store.Config.SyncLog)
	assert.EqualValues(t, 1<<40, *s.Store.Config.CellCapacity, "big numbers stay whole")
	assert.Equal(t, 90*time.Second, s.Store.Config.CellHeartbeatInterval.Duration)
	assert.Equal(t, "500m", s.Store.Requests.CPU.String())
	assert.Equal(t, "2", s.PD.Limits.CPU.String())
	assert.Equal(t, "1G", s.Store.Requests.Memory.String())
	assert.Equal(t, v1alpha1.ServiceType("LoadBalancer"), s.Proxy.Service.Type)
	assert.EqualValues(t, 8, *s.Proxy.Config.WorkerCount)
}

// TestEmptyValuesLeaveFieldsOut checks that an empty value sets no field in the CellCluster, because it
// stands for the operator's default.
func TestEmptyValuesLeaveFieldsOut(t *testing.T) {
	c := renderCluster(t, `
services: []
pd: {storageClassName: "", resources: {}, service: {nodePort: null}, terminationGracePeriodSeconds: null}
store: {storageClassName: null, locationLabels: {zone: ""}, config: {}}
proxy: {config: {}, autoscaling: {}, service: {type: ""}}
`)
	assert.Nil(t, c.Spec.Services)
	assert.Nil(t, c.Spec.PD.StorageClassName)
	assert.Nil(t, c.Spec.PD.Service)
	assert.Nil(t, c.Spec.PD.TerminationGracePeriodSeconds)
	assert.Nil(t, c.Spec.PD.Affinity)
	assert.Nil(t, c.Spec.Store.StorageClassName)
	assert.Nil(t, c.Spec.Store.LocationLabels)
	assert.Nil(t, c.Spec.Proxy.Service)
	assert.Nil(t, c.Spec.Proxy.Autoscaling)
}

// TestClusterName checks that the release names the cluster, unless clusterName does.
func TestClusterName(t *testing.T) {
	for _, test := range []struct{ release, values, want string }{
		{"prod", "", "prod"},
		{"prod", "clusterName: demo", "demo"},
		{strings.Repeat("a", 40), "", strings.Repeat("a", 40)},
		{strings.Repeat("a", 41), "", "at most 40 characters"},
		{strings.Repeat("a", 41), "clusterName: demo", "demo"},
		{"1st", "", "set clusterName"},
		{"prod.eu", "", "set clusterName"},
	} {
		files, err := renderIn(environment{
			release: common.ReleaseOptions{Name: test.release, Namespace: "cell", IsInstall: true},
		}, clusterChart, test.values)
		if err != nil {
			assert.ErrorContains(t, err, test.want)
			continue
		}
		assert.Contains(t, files["cellcluster.yaml"], "  name: "+test.want+"\n")
		assert.Contains(t, files["NOTES.txt"], "describe cc "+test.want+"\n")
	}
}

// oneCluster is a Kubernetes with one CellCluster.
type oneCluster struct{ cluster *unstructured.Unstructured }

func (o oneCluster) GetClientFor(string, string) (dynamic.NamespaceableResourceInterface, bool, error) {
	scheme := runtime.NewScheme()
	if err := v1alpha1.AddToScheme(scheme); err != nil {
		return nil, false, err
	}
	client := fake.NewSimpleDynamicClient(scheme, o.cluster)
	return client.Resource(v1alpha1.SchemeGroupVersion.WithResource("cellclusters")), true, nil
}

// An upgrade must neither replace the release's cluster by another one nor change its storage class.
func TestUpgradeKeepsCluster(t *testing.T) {
	for _, test := range []struct{ name, release, class, values, refused string }{
		{name: "same", release: "demo"},
		{
			name: "release before the cluster had its name", release: "cell",
			refused: "this release has the cluster demo, and the upgrade would delete it and create a cluster cell; " +
				"set clusterName to demo",
		},
		{name: "name kept", release: "cell", values: "clusterName: demo"},
		{
			name: "class by default", release: "demo", class: "local-storage",
			refused: `set pd.storageClassName to "local-storage"`,
		},
		{
			name: "class kept", release: "demo", class: "local-storage",
			values: "{pd: {storageClassName: local-storage}, store: {storageClassName: local-storage}}",
		},
		{
			name: "another class", release: "demo", values: "store: {storageClassName: fast}",
			refused: `set store.storageClassName to ""`,
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			spec := map[string]any{"pd": map[string]any{}, "store": map[string]any{}}
			if test.class != "" {
				spec = map[string]any{
					"pd":    map[string]any{"storageClassName": test.class},
					"store": map[string]any{"storageClassName": test.class},
				}
			}
			cluster := &unstructured.Unstructured{
				Object: map[string]any{"apiVersion": "deepfabric.com/v1alpha1", "kind": "CellCluster", "spec": spec},
			}
			cluster.SetName("demo")
			cluster.SetNamespace("cell")
			cluster.SetAnnotations(map[string]string{"meta.helm.sh/release-name": test.release})
			for _, release := range []string{test.release, "another"} {
				upgrade := environment{
					release: common.ReleaseOptions{Name: release, Namespace: "cell", IsUpgrade: true},
					lookup:  oneCluster{cluster},
				}
				_, err := renderIn(upgrade, clusterChart, test.values)
				if test.refused == "" || release == "another" {
					require.NoError(t, err, release)
				} else {
					require.ErrorContains(t, err, test.refused)
				}
			}
		})
	}
}

// TestUsualNames sets values under the names that most charts use.
func TestUsualNames(t *testing.T) {
	c := renderCluster(t, `
global: {imageRegistry: registry.example.com/mirror/}
podAnnotations: {of: all}
nodeSelector: {disk: ssd}
imagePullSecrets: [registry]
commonLabels: {team: storage}
pd: {image: {repository: mine/pd, pullPolicy: Always}, podAnnotations: {of: pd}}
store: {image: {tag: v2}, podLabels: {of: store}, labels: {of: store}, nodeSelector: {disk: nvme}}
proxy: {image: "localhost:5000/proxy:v3", imagePullSecrets: [{name: other}]}
`)
	s := c.Spec
	assert.Equal(t, "storage", c.Labels["team"])
	assert.Equal(t, "registry.example.com/mirror/mine/pd:latest", s.PD.Image)
	assert.Equal(t, "registry.example.com/mirror/deepfabric/cell:v2", s.Store.Image)
	assert.Equal(t, "registry.example.com/mirror/proxy:v3", s.Proxy.Image, "another registry is replaced")
	assert.EqualValues(t, "Always", s.PD.ImagePullPolicy)
	assert.Equal(t, map[string]string{"of": "pd"}, s.PD.Annotations)
	assert.Equal(t, map[string]string{"of": "all"}, s.Store.Annotations)
	assert.Equal(t, map[string]string{"of": "store"}, s.Store.Labels)
	assert.Equal(t, map[string]string{"disk": "ssd"}, s.PD.NodeSelector)
	assert.Equal(t, map[string]string{"disk": "nvme"}, s.Store.NodeSelector)
	assert.Equal(t, "registry", s.PD.ImagePullSecrets[0].Name)
	assert.Equal(t, "other", s.Proxy.ImagePullSecrets[0].Name)
}

func TestExtraObjects(t *testing.T) {
	for _, chart := range []string{clusterChart, operatorChart} {
		found := ofKind(render(t, chart, `
extraObjects:
- {apiVersion: v1, kind: ConfigMap, metadata: {name: "{{ .Release.Name }}-a"}}
- |
  apiVersion: v1
  kind: ConfigMap
  metadata:
    name: b
`), "ConfigMap")
		require.Len(t, found, 2)
		assert.Equal(t, releases[chart].Name+"-a", found[0].Name)
		assert.Equal(t, "b", found[1].Name)
	}
}

func TestClusterNotes(t *testing.T) {
	cases := []struct {
		name, values, want string
	}{
		{name: "default", want: "port-forward service/demo-proxy 6379:6379"},
		{name: "node port", values: "proxy: {service: {type: NodePort}}", want: ".nodePort}"},
		{
			name: "load balancer by services", values: "services: [{name: proxy, type: LoadBalancer}]",
			want: "status.loadBalancer.ingress",
		},
		{
			name:   "own type wins",
			values: "{services: [{name: proxy, type: LoadBalancer}], proxy: {service: {type: ClusterIP}}}",
			want:   "port-forward",
		},
		{name: "type left out", values: "services: [{name: proxy}]", want: "port-forward"},
		{
			name: "TLS and users", values: "proxy: {tls: {secretName: a}, auth: {secretName: b}}",
			want: "redis-cli --tls --cacert ca.crt --user NAME --askpass -p 6379",
		},
		{name: "paused", values: "paused: true", want: "is paused"},
		{name: "suspended", values: "suspend: true", want: "is suspended"},
		{name: "name", values: "clusterName: other", want: "kubectl --namespace=cell wait cc/other"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			files, err := renderFiles(clusterChart, c.values)
			require.NoError(t, err)
			assert.Contains(t, files["NOTES.txt"], c.want)
		})
	}
}
