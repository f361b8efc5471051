// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package charts

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestRefusedValues checks that values that cannot work are refused before anything is installed, with a
// message that names the value.
func TestRefusedValues(t *testing.T) {
	cases := []struct {
		chart, values string
		want          []string // what the message must contain
	}{
		// Unknown values at each level, and values that only the original chart had.
		{chart: clusterChart, values: "nonsense: 1", want: []string{"'nonsense' not allowed"}},
		{
			chart: clusterChart, values: "{discovery: {image: x}, rbac: {create: true}, metaInstance: x}",
			want: []string{"'discovery'", "'rbac'", "'metaInstance'", "not allowed"},
		},
		{chart: clusterChart, values: "pd: {replica: 3}", want: []string{"/pd", "'replica' not allowed"}},
		{
			chart: clusterChart, values: "pd: {config: {logLevel: info}}",
			want: []string{"/pd/config", "'logLevel' not allowed"},
		},
		{
			chart: clusterChart, values: "pd: {config: {limits: {leaders: 1}}}",
			want: []string{"/pd/config/limits", "'leaders'"},
		},
		{chart: clusterChart, values: "pd: {resources: {storage: 1Gi}}", want: []string{"/pd/resources", "'storage'"}},
		{
			chart: clusterChart, values: "pd: {resources: {requests: {disk: 1Gi}}}",
			want: []string{"/pd/resources/requests", "'disk'"},
		},
		{chart: clusterChart, values: "pd: {failover: {enable: true}}", want: []string{"/pd/failover", "'enable'"}},
		{chart: clusterChart, values: "store: {service: {type: NodePort}}", want: []string{"/store", "'service'"}},
		{
			chart: clusterChart, values: "store: {defaultcfBlockCacheSize: 1GB}",
			want: []string{"/store", "'defaultcfBlockCacheSize'"},
		},
		{
			chart: clusterChart, values: "store: {initialCells: {count: 8}}",
			want: []string{"/store", "'initialCells' not allowed"},
		},
		{
			chart: clusterChart, values: "store: {locationLabels: {region: x}}",
			want: []string{"/store/locationLabels", "'region'"},
		},
		{chart: clusterChart, values: "proxy: {storageClassName: x}", want: []string{"/proxy", "'storageClassName'"}},
		{
			chart: clusterChart, values: "proxy: {resources: {requests: {storage: 1Gi}}}",
			want: []string{"/proxy/resources/requests", "'storage'"},
		},
		{
			chart: clusterChart, values: "proxy: {service: {exposeStatus: true}}",
			want: []string{"/proxy/service", "'exposeStatus'"},
		},
		{
			chart: clusterChart, values: "proxy: {autoscaling: {maxReplicas: 3, target: 80}}",
			want: []string{"/proxy/autoscaling", "'target'"},
		},
		{chart: clusterChart, values: "services: [{name: pd, port: 1}]", want: []string{"/services/0", "'port'"}},
		{chart: operatorChart, values: "scheduler: {image: x}", want: []string{"/scheduler", "'image' not allowed"}},
		{
			chart: operatorChart, values: "controllerManager: {replica: 1}",
			want: []string{"/controllerManager", "'replica'"},
		},
		{
			chart: operatorChart, values: "controllerManager: {leaderElection: {enable: false}}",
			want: []string{"/controllerManager/leaderElection", "'enable'"},
		},
		{
			chart: operatorChart, values: "controllerManager: {metrics: {serviceMonitor: {enable: true}}}",
			want: []string{"/metrics/serviceMonitor", "'enable'"},
		},
		{
			chart: operatorChart, values: "clusterPermissions: {secrets: true}",
			want: []string{"/clusterPermissions", "'secrets'"},
		},
		{chart: operatorChart, values: "crds: {upgrade: true}", want: []string{"/crds", "'upgrade'"}},
		{chart: operatorChart, values: "rbac: {wildcard: true}", want: []string{"/rbac", "'wildcard'"}},

		// Numbers that are out of range.
		{chart: clusterChart, values: "pd: {replicas: 0}", want: []string{"/pd/replicas", "got 0, want 1"}},
		{chart: clusterChart, values: "pd: {replicas: 2.5}", want: []string{"/pd/replicas", "want integer"}},
		{chart: clusterChart, values: "pd: {replicas: three}", want: []string{"/pd/replicas", "got string"}},
		{chart: clusterChart, values: "pd: {replicas: null}", want: []string{"/pd", "missing property 'replicas'"}},
		{chart: clusterChart, values: "pd: {maxReplicas: 0}", want: []string{"/pd/maxReplicas"}},
		{chart: clusterChart, values: "store: {replicas: 0}", want: []string{"/store/replicas", "got 0, want 1"}},
		{chart: clusterChart, values: "proxy: {replicas: -1}", want: []string{"/proxy/replicas"}},
		{chart: clusterChart, values: "proxy: {service: {nodePort: 70000}}", want: []string{"/proxy/service/nodePort"}},
		{
			chart: clusterChart, values: "proxy: {autoscaling: {minReplicas: 1}}",
			want: []string{"/proxy/autoscaling", "missing property 'maxReplicas'"},
		},
		{
			chart: clusterChart, values: "store: {terminationGracePeriodSeconds: 0}",
			want: []string{"/store/terminationGracePeriodSeconds"},
		},
		{
			chart: operatorChart, values: "controllerManager: {replicas: -1}",
			want: []string{"/controllerManager/replicas"},
		},
		{
			chart: operatorChart, values: "controllerManager: {logLevel: 11}",
			want: []string{"/controllerManager/logLevel"},
		},
		{chart: operatorChart, values: "controllerManager: {workers: 0}", want: []string{"/controllerManager/workers"}},
		{
			chart: operatorChart, values: "controllerManager: {metrics: {port: 80}}",
			want: []string{"/controllerManager/metrics/port"},
		},

		// Invalid words and names.
		{
			chart: clusterChart, values: "pd: {imagePullPolicy: Sometimes}",
			want: []string{"/pd/imagePullPolicy", "'IfNotPresent'"},
		},
		{chart: clusterChart, values: "pd: {logLevel: loud}", want: []string{"/pd/logLevel", "'debug'"}},
		{chart: clusterChart, values: "pvReclaimPolicy: Keep", want: []string{"/pvReclaimPolicy", "'Retain'"}},
		{chart: clusterChart, values: "services: [{name: tikv}]", want: []string{"/services/0/name", "'pd'"}},
		{
			chart: clusterChart, values: "services: [{name: pd, type: ExternalName}]",
			want: []string{"/services/0/type", "'ClusterIP'"},
		},
		{
			chart: clusterChart, values: "proxy: {service: {type: Nodeport}}",
			want: []string{"/proxy/service/type", "'NodePort'"},
		},
		{chart: clusterChart, values: "proxy: {config: {workerCount: 3}}", want: []string{"/proxy/config/workerCount"}},
		{chart: clusterChart, values: "clusterName: Demo_1", want: []string{"/clusterName"}},
		{chart: clusterChart, values: "clusterName: 1demo", want: []string{"/clusterName"}},
		{chart: clusterChart, values: "clusterName: " + strings.Repeat("a", 41), want: []string{"/clusterName", "40"}},
		{chart: operatorChart, values: "imagePullPolicy: ifnotpresent", want: []string{"/imagePullPolicy"}},
		{chart: operatorChart, values: "namespaces: [Team_A]", want: []string{"/namespaces/0"}},
		{chart: operatorChart, values: "namespaces: [a, a]", want: []string{"/namespaces", "equal"}},
		{
			chart: operatorChart, values: "controllerManager: {extraArgs: [workers=3]}",
			want: []string{"/controllerManager/extraArgs/0"},
		},

		// Missing images, and quantities and durations that cannot be parsed.
		{chart: clusterChart, values: "pd: {image: ''}", want: []string{"/pd/image"}},
		{
			chart: clusterChart, values: "store: {image: {name: x}}",
			want: []string{"/store/image", "'name' not allowed"},
		},
		{chart: clusterChart, values: "proxy: {image: 'a b'}", want: []string{"/proxy/image"}},
		{chart: operatorChart, values: "operatorImage: 'a b'", want: []string{"/operatorImage"}},
		{
			chart: clusterChart, values: "pd: {resources: {requests: {storage: 1GB}}}",
			want: []string{"/pd/resources/requests/storage", "'1GB'"},
		},
		{
			chart: clusterChart, values: "store: {resources: {limits: {memory: lots}}}",
			want: []string{"/store/resources/limits/memory", "'lots'"},
		},
		{
			chart: clusterChart, values: "store: {resources: {limits: {cpu: -1}}}",
			want: []string{"/store/resources/limits/cpu"},
		},
		{
			chart: clusterChart, values: "pd: {maxStoreDownTime: 1 hour}",
			want: []string{"/pd/maxStoreDownTime", "'1 hour'"},
		},
		{
			chart: clusterChart, values: "pd: {maxStoreDownTime: 60}",
			want: []string{"/pd/maxStoreDownTime", "want string"},
		},
		{chart: clusterChart, values: "store: {evictLeaderTimeout: -5m}", want: []string{"/store/evictLeaderTimeout"}},
		{
			chart: operatorChart, values: "controllerManager: {resources: {limits: {memory: 1Zi}}}",
			want: []string{"/controllerManager/resources/limits/memory"},
		},
		{
			chart: operatorChart, values: "controllerManager: {leaderElection: {leaseDuration: 15}}",
			want: []string{"/controllerManager/leaderElection/leaseDuration"},
		},

		// Invalid combinations, which the templates refuse.
		{
			chart: operatorChart, values: "controllerManager: {leaderElection: {enabled: false}}",
			want: []string{
				"controllerManager.leaderElection.enabled", "set it to true, or controllerManager.replicas to 1",
			},
		},
		{
			chart:  operatorChart,
			values: "controllerManager: {metrics: {service: {enabled: false}, serviceMonitor: {enabled: true}}}",
			want:   []string{"set controllerManager.metrics.service.enabled to true"},
		},
		{
			chart: operatorChart, values: "controllerManager: {pprof: {enabled: true, port: 8080}}",
			want: []string{"controllerManager.pprof.port"},
		},
		{
			chart: operatorChart, values: "clusterPermissions: {nodes: false}",
			want: []string{"set all three to true, or all three to false"},
		},

		// Two names of one setting that contradict each other, and labels that the charts need themselves.
		{
			chart: clusterChart, values: "pd: {podAnnotations: {a: b}, annotations: {a: c}}",
			want: []string{"pd.podAnnotations and pd.annotations mean the same but differ", "remove one"},
		},
		{
			chart: clusterChart, values: "proxy: {podLabels: {a: b}, labels: {a: c}}",
			want: []string{"proxy.podLabels and proxy.labels"},
		},
		{
			chart: clusterChart, values: "store: {image: {pullPolicy: Never}, imagePullPolicy: Always}",
			want: []string{"store.image.pullPolicy and store.imagePullPolicy"},
		},
		{
			chart: clusterChart, values: "commonLabels: {app.kubernetes.io/name: mine}",
			want: []string{"/commonLabels/app.kubernetes.io"},
		},
		{
			chart: operatorChart, values: "{image: {tag: v2}, operatorImage: mine:v1}",
			want: []string{"image and operatorImage mean the same but differ", "remove one"},
		},
		{
			chart: operatorChart, values: "{image: {pullPolicy: Never}, imagePullPolicy: Always}",
			want: []string{"image.pullPolicy and imagePullPolicy"},
		},
		{
			chart: operatorChart, values: "{serviceAccount: {name: a}, controllerManager: {serviceAccount: b}}",
			want: []string{"serviceAccount.name and controllerManager.serviceAccount"},
		},
		{
			chart:  operatorChart,
			values: "{resources: {limits: {cpu: 1}}, controllerManager: {resources: {limits: {cpu: 2}}}}",
			want:   []string{"resources and controllerManager.resources", "remove one"},
		},
		{
			chart: operatorChart, values: "monitoring: {enabled: true, stack: true}",
			want: []string{"monitoring.enabled", "monitoring.stack", "set one of them to false"},
		},
		{
			chart: operatorChart, values: "{monitoring: {stack: true}, rbac: {create: false}}",
			want: []string{"monitoring.stack needs roles", "set rbac.create to true"},
		},
		{
			chart: operatorChart, values: "monitoring: {stack: true, prometheus: {storage: {storageClassName: fast}}}",
			want: []string{"set monitoring.prometheus.storage.size"},
		},
		{
			chart: operatorChart, values: "monitoring: {stack: true, prometheus: null}",
			want: []string{"--reset-then-reuse-values"},
		},
		{
			chart: operatorChart, values: "commonLabels: {app.kubernetes.io/component: mine}",
			want: []string{"/commonLabels/app.kubernetes.io"},
		},
	}
	for _, c := range cases {
		t.Run(c.chart+"/"+c.values, func(t *testing.T) {
			_, err := renderFiles(c.chart, c.values)
			require.Error(t, err)
			for _, want := range c.want {
				assert.ErrorContains(t, err, want)
			}
		})
	}
}

// schema is the part of JSON Schema that the charts use.
type schema struct {
	Ref                  string            `json:"$ref"`
	Properties           map[string]schema `json:"properties"`
	AdditionalProperties json.RawMessage   `json:"additionalProperties"`
	Items                *schema           `json:"items"`
	Definitions          map[string]schema `json:"definitions"`
}

func readSchema(t *testing.T, chart string) schema {
	t.Helper()
	var s schema
	text := readFile(t, filepath.Join("..", "..", "charts", chart, "values.schema.json"))
	require.NoError(t, json.Unmarshal([]byte(text), &s))
	return s
}

// walkSchema calls visit for each schema in s, with its path.
func walkSchema(path string, s schema, visit func(path string, s schema)) {
	visit(path, s)
	for name, p := range s.Properties {
		walkSchema(path+"/"+name, p, visit)
	}
	for name, d := range s.Definitions {
		walkSchema(path+"#"+name, d, visit)
	}
	if s.Items != nil {
		walkSchema(path+"/*", *s.Items, visit)
	}
}

// TestSchemaIsStrict checks that an object that lists its properties accepts no others. Only global does, since
// other charts share it.
func TestSchemaIsStrict(t *testing.T) {
	for _, chart := range []string{operatorChart, clusterChart} {
		walkSchema("", readSchema(t, chart), func(path string, s schema) {
			if len(s.Properties) > 0 && path != "/global" {
				assert.JSONEq(t, "false", string(s.AdditionalProperties), "%s: %s takes unknown values", chart, path)
			}
		})
	}
}

// TestSchemaMatchesValues checks that values.yaml, where users look, contains everything that the schema
// allows.
func TestSchemaMatchesValues(t *testing.T) {
	hidden := []string{"ephemeral-storage"}
	for _, chart := range []string{operatorChart, clusterChart} {
		values := readFile(t, filepath.Join("..", "..", "charts", chart, "values.yaml"))
		walkSchema("", readSchema(t, chart), func(path string, s schema) {
			for name := range s.Properties {
				if !slices.Contains(hidden, name) {
					assert.Contains(t, values, name+":", "%s%s/%s", chart, path, name)
				}
			}
		})
	}
}
