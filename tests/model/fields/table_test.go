// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package fields

import (
	"strings"
)

// field is a part of the spec that is tested as a whole.
type field struct {
	// path may contain a star that stands for pd, store and proxy.
	path string
	// a and b are two values in YAML. Together they contain every leaf below the path.
	a, b string
	// bad is a value of the right type that must be rejected, or "". refusal is a part of the error.
	bad, refusal string
	// at is where the value shows, as "Kind/name:path". There {c} stands for the component, and {set} for
	// its StatefulSet or Deployment.
	at string
	// render converts the value to the form that shows there. Nil keeps the value as it is.
	render func(v any) any
	// batch names the group of fields that are tested together.
	batch string
	// elsewhere says which other test covers the field. It is set for fields that do not show in
	// objects or cannot be changed freely.
	elsewhere string
}

// pathIn returns the path in a component.
func (f *field) pathIn(component string) string { return strings.Replace(f.path, "*", component, 1) }

// paths returns all paths that the field stands for.
func (f *field) paths() []string {
	if !strings.Contains(f.path, "*") {
		return []string{f.path}
	}
	var out []string
	for _, c := range components {
		out = append(out, f.pathIn(c))
	}
	return out
}

const (
	template  = "{set}:spec.template.spec."
	container = template + "containers[0]."
	gateway   = template + "containers[1]."
	// planArgs shows the arguments of the start plan, planFile its first file.
	planArgs = "plan {set}:args"
	planFile = "plan {set}:files"
)

// flagWithValue renders a value as a flag in the start plan.
func flagWithValue(name string, text func(v any) string) func(any) any {
	return func(v any) any { return []any{name + text(v)} }
}

// table holds all fields of the CRD.
var table = []field{
	// Fields that other tests cover.
	{path: "spec.paused", elsewhere: "apiserver.TestWorkloads, api.TestPaused"},
	{path: "spec.suspend", elsewhere: "model.TestSuspension"},
	{path: "spec.updatePolicy", elsewhere: "the field bounds decisions: model.TestUpdateWindows",
		bad: "{mode: Manual, windows: [{schedule: 0 2 * * SAT, duration: 1h}]}", refusal: "windows have no effect"},
	{path: "spec.launcherImage", elsewhere: "TestLauncherImage"},
	{path: "spec.*.replicas", elsewhere: "apiserver.TestWorkloads"},
	{path: "spec.*.storageClassName", elsewhere: "TestFixedFields; a proxy has no volume"},
	{path: "spec.*.requests.storage", elsewhere: "TestVolumeFields; a proxy has no volume"},
	{path: "spec.*.limits.storage", elsewhere: "the field is accepted for older manifests, and has no effect"},
	{path: "spec.proxy.gateway.enabled", elsewhere: "desired.TestProxyWithoutGateway"},
	{path: "spec.proxy.gateway.requests.storage", elsewhere: "the field has no effect"},
	{path: "spec.proxy.gateway.limits.storage", elsewhere: "the field has no effect"},
	{path: "spec.networkPolicy.enabled", elsewhere: "network.TestSync"},
	{path: "spec.enablePVReclaim", elsewhere: "apiserver.TestReclaim"},
	{path: "spec.pvReclaimPolicy", elsewhere: "TestVolumeFields"},
	{path: "spec.persistentVolumeClaimRetentionPolicy.whenDeleted", elsewhere: "TestVolumeFields"},
	{path: "spec.*.failover", elsewhere: "the field bounds decisions: model.TestFieldsThatBound; a proxy has none"},
	{path: "spec.store.evictLeaderTimeout", elsewhere: "the field bounds decisions: model.TestFieldsThatBound"},
	{path: "spec.store.evictLeaderTimeoutPolicy", elsewhere: "the field bounds decisions: model.TestFieldsThatBound"},
	{path: "spec.store.locationLabels", elsewhere: "TestLocationLabels"},

	// The cluster as a whole.
	{path: "spec.schedulerName", a: "one", b: "two", at: template + "schedulerName", batch: "cluster"},
	{
		path: "spec.timezone", a: "Asia/Shanghai", b: "Europe/Rome", at: container + "env", render: envVariable("TZ"),
		batch: "cluster",
	},
	{
		path: "spec.services", a: "[{name: pd, type: NodePort}]",
		b:   "[{name: pd, type: ClusterIP}, {name: proxy, type: LoadBalancer}]",
		bad: "[{name: pd}, {name: pd}]", refusal: "keep one entry for each", at: "Service/demo-pd:spec.type",
		render: pdServiceType, batch: "cluster",
	},

	{
		path: "spec.networkPolicy.clients", a: "[{podSelector: {matchLabels: {app: shop}}}]", b: networkPeers,
		at: "NetworkPolicy/demo-pods:spec.ingress[1].from", batch: "cluster",
	},
	{
		path: "spec.networkPolicy.ingress", a: "[{ports: [{port: 1000}]}]",
		b:   "[{ports: [{port: 2000, endPort: 3000, protocol: TCP}], from: " + networkPeers + "}]",
		bad: "[{ports: [{port: 3000000000}]}]", refusal: "less than or equal to",
		at: "NetworkPolicy/demo-pods:spec.ingress", batch: "cluster",
	},

	// Fields of all components.
	{
		path: "spec.*.image", a: "image:a", b: "image:b", bad: `""`, refusal: "image is empty", at: container + "image",
		batch: "program",
	},
	{
		path: "spec.*.imagePullPolicy", a: "Always", b: "IfNotPresent", bad: "Sometimes", refusal: "Unsupported value",
		at: container + "imagePullPolicy", batch: "program",
	},
	{
		path: "spec.*.imagePullSecrets", a: "[{name: one}]", b: "[{name: one}, {name: two}]",
		at: template + "imagePullSecrets", batch: "program",
	},
	{
		path: "spec.*.extraArgs", a: "[-a=1]", b: "[-b=2, -c]", bad: "[-data=/tmp]",
		refusal: "leave those flags to the operator", at: planArgs, batch: "program",
	},
	{
		path: "spec.*.terminationGracePeriodSeconds", a: "33", b: "44", bad: "0", refusal: "greater than or equal to 1",
		at: template + "terminationGracePeriodSeconds", batch: "program",
	},
	{
		path: "spec.*.env", a: "[{name: A, value: a}, {name: TZ, value: UTC}]", b: manyEnv, at: container + "env",
		batch: "program",
	},
	{
		path: "spec.*.requests.cpu", a: "100m", b: "1", bad: `"-1"`, refusal: "above 0",
		at: container + "resources.requests.cpu", render: quantity, batch: "resources",
	},
	{
		path: "spec.*.requests.memory", a: "100Mi", b: "1G", bad: `"1e9999999999999"`, refusal: "quantity",
		at: container + "resources.requests.memory", render: quantity, batch: "resources",
	},
	{
		path: "spec.*.limits.cpu", a: "2", b: "3500m", bad: "much", refusal: "limits.cpu",
		at: container + "resources.limits.cpu", render: quantity, batch: "resources",
	},
	{
		path: "spec.*.limits.memory", a: "2Gi", b: "3Gi", bad: "0", refusal: "above 0",
		at: container + "resources.limits.memory", render: quantity, batch: "resources",
	},
	{
		path: "spec.*.annotations", a: "{one: a}", b: "{one: b, two: c}",
		at: "{set}:spec.template.metadata.annotations", batch: "metadata",
	},
	{
		path: "spec.*.labels", a: "{one: a}", b: "{one: b, two: c}", at: "{set}:spec.template.metadata.labels",
		batch: "metadata",
	},
	{
		path: "spec.*.priorityClassName", a: "system-cluster-critical", b: "system-node-critical",
		at: template + "priorityClassName", batch: "metadata",
	},
	{
		path: "spec.*.nodeSelector", a: "{disk: ssd}", b: `{disk: "ssd, nvme", room: "1"}`, at: nodeTerms,
		render: nodeSelectorTerms, batch: "placement",
	},
	{path: "spec.*.nodeSelectorRequired", elsewhere: "TestPreferredNodes"},
	{path: "spec.*.tolerations", a: "[{key: a, operator: Equal, value: x, effect: NoSchedule}]",
		b: "[{key: b, operator: Exists, effect: NoExecute, tolerationSeconds: 30}]", at: template + "tolerations",
		batch: "placement"},
	{
		path: "spec.*.topologySpreadConstraints", a: spreadA, b: spreadB, at: template + "topologySpreadConstraints",
		batch: "placement",
	},
	{path: "spec.*.affinity", a: affinityA, b: affinityB, at: template + "affinity", batch: "affinity"},
	{path: "spec.*.securityContext", a: securityA, b: securityB, at: container + "securityContext", batch: "security"},
	{
		path: "spec.*.podSecurityContext", a: podSecurityA, b: podSecurityB, at: template + "securityContext",
		batch: "security",
	},
	{
		path: "spec.pd.topologyKeys", a: "[example.com/room]", b: "[example.com/room, kubernetes.io/hostname]",
		bad: "[a, a]", refusal: "Duplicate value",
		at: template + "topologySpreadConstraints", render: spreadConstraints, batch: "topology",
	},
	{
		path: "spec.store.topologyKeys", a: "[example.com/room]", b: "[example.com/room, kubernetes.io/hostname]",
		bad: "[a, a]", refusal: "Duplicate value",
		at: template + "topologySpreadConstraints", render: spreadConstraints, batch: "topology",
	},

	// Services.
	{
		path: "spec.pd.service",
		a:    "{type: NodePort, nodePort: 30011, annotations: {lb: a}, externalTrafficPolicy: Local}",
		b: "{type: LoadBalancer, nodePort: 30012, annotations: {lb: b, more: c}, externalTrafficPolicy: Cluster, " +
			"loadBalancerSourceRanges: [10.0.0.0/8]}",
		bad: "{type: ExternalName}", refusal: "Unsupported value", at: "Service/demo-pd:",
		render: serviceWithPort("client"), batch: "services",
	},
	{
		path: "spec.proxy.service",
		a:    "{type: NodePort, nodePort: 30021, annotations: {lb: a}, externalTrafficPolicy: Local}",
		b: "{type: LoadBalancer, nodePort: 30022, annotations: {lb: b, more: c}, externalTrafficPolicy: Cluster, " +
			"loadBalancerSourceRanges: [10.0.0.0/8, 192.0.2.0/24]}",
		bad: "{nodePort: 70000}", refusal: "less than or equal to 65535", at: "Service/demo-proxy:",
		render: serviceWithPort("redis"), batch: "services",
	},

	// PD.
	{
		path: "spec.pd.config.maxReplicas", a: "1", b: "2", bad: "0", refusal: "maxReplicas", at: planArgs,
		render: flagWithValue("-limit-replicas=", number), batch: "replicas",
	},
	{
		path: "spec.pd.config.maxStoreDownTime", a: "30m", b: "1h30m", bad: "-5s", refusal: "above 0", at: planArgs,
		render: flagWithValue("-interval-store-down=", seconds), batch: "pd",
	},
	{
		path: "spec.pd.config.leaderLease", a: "7s", b: "8s", bad: "soon", refusal: "soon", at: planArgs,
		render: flagWithValue("-interval-leader-lease=", seconds), batch: "pd",
	},
	{
		path: "spec.pd.config.storageThreshold", a: "70", b: "90", bad: "101", refusal: "less than or equal to",
		at: planArgs, render: flagWithValue("-threshold-rate-storage=", number), batch: "pd",
	},
	{
		path: "spec.pd.config.logLevel", a: "debug", b: "warn", bad: "loud", refusal: "Unsupported value", at: planArgs,
		render: flagWithValue("-log-level=", text), batch: "pd",
	},
	{
		path: "spec.pd.config.limits.leader", a: "1", b: "2", bad: "-1", refusal: "greater than or equal to",
		at: planArgs, render: flagWithValue("-limit-schedule-leader=", number), batch: "pd",
	},
	{
		path: "spec.pd.config.limits.cell", a: "3", b: "4", bad: "-1", refusal: "greater than or equal to",
		at: planArgs, render: flagWithValue("-limit-schedule-cell=", number), batch: "pd",
	},
	{
		path: "spec.pd.config.limits.replica", a: "5", b: "6", bad: "-1", refusal: "greater than or equal to",
		at: planArgs, render: flagWithValue("-limit-schedule-replica=", number), batch: "pd",
	},

	// Stores.
	{
		path: "spec.store.config.syncLog", a: "false", b: "true", at: planArgs,
		render: flagIfTrue("-enable-sync-raftlog"), batch: "store",
	},
	{
		path: "spec.store.config.logLevel", a: "debug", b: "warn", bad: "loud", refusal: "Unsupported value",
		at: planArgs, render: flagWithValue("-log-level=", text), batch: "store",
	},
	{
		path: "spec.store.config.cellCapacity", a: "134217728", b: "33554432", bad: "1",
		refusal: "greater than or equal to", at: planArgs, render: flagWithValue("-capacity-cell=", mebibytes),
		batch: "store",
	},
	{
		path: "spec.store.config.storeHeartbeatInterval", a: "6s", b: "7s", bad: "0s", refusal: "above 0", at: planArgs,
		render: flagWithValue("-interval-heartbeat-store=", seconds), batch: "store",
	},
	{
		path: "spec.store.config.cellHeartbeatInterval", a: "3s", b: "4s", bad: "0s", refusal: "above 0", at: planArgs,
		render: flagWithValue("-interval-heartbeat-cell=", seconds), batch: "store",
	},
	{
		path: "spec.store.config.raftTickInterval", a: "200ms", b: "300ms", bad: "0s", refusal: "above 0", at: planArgs,
		render: flagWithValue("-interval-raft-tick=", milliseconds), batch: "store",
	},
	{
		path: "spec.store.config.peerDownTime", a: "6m", b: "7m", bad: "9001h", refusal: "9000h", at: planArgs,
		render: flagWithValue("-limit-peer-down=", seconds), batch: "store",
	},
	{
		path: "spec.store.config.metrics", a: "true", b: "false", at: planArgs,
		render: flagIfTrue("-interval-metric-sync=10"), batch: "store",
	},

	// Proxies.
	{
		path: "spec.proxy.config.logLevel", a: "debug", b: "warn", bad: "loud", refusal: "Unsupported value",
		at: planArgs, render: flagWithValue("-log-level=", text), batch: "proxy",
	},
	{
		path: "spec.proxy.config.maxRetries", a: "5", b: "6", bad: "-1", refusal: "greater than or equal to",
		at: planFile, render: configSetting("maxRetries"), batch: "proxy",
	},
	{
		path: "spec.proxy.config.retryDuration", a: "1s", b: "1500ms", bad: "0s", refusal: "above 0", at: planFile,
		render: retryDuration, batch: "proxy",
	},
	{
		path: "spec.proxy.config.workerCount", a: "4", b: "8", bad: "3", refusal: "Unsupported value", at: planFile,
		render: configSetting("workerCount"), batch: "proxy",
	},
	{
		path: "spec.proxy.config.supportCMDs", a: "[ping, lock]", b: "[ping, lock, unlock]", at: planFile,
		render: configSetting("supportCMDs"), batch: "proxy",
	},
	{
		path: "spec.proxy.gateway.requests.cpu", a: "200m", b: "1", bad: `"-1"`, refusal: "above 0",
		at: gateway + "resources.requests.cpu", render: quantity, batch: "gateway",
	},
	{
		path: "spec.proxy.gateway.requests.memory", a: "100Mi", b: "1G", bad: "0", refusal: "above 0",
		at: gateway + "resources.requests.memory", render: quantity, batch: "gateway",
	},
	{
		path: "spec.proxy.gateway.limits.cpu", a: "2", b: "3500m", bad: "much", refusal: "limits.cpu",
		at: gateway + "resources.limits.cpu", render: quantity, batch: "gateway",
	},
	{
		path: "spec.proxy.gateway.limits.memory", a: "2Gi", b: "3Gi", bad: "0", refusal: "above 0",
		at: gateway + "resources.limits.memory", render: quantity, batch: "gateway",
	},
	{
		path: "spec.proxy.gateway.extraArgs", a: "[--timeout=5s]", b: "[--timeout=6s, --max-clients=9]",
		bad: "['--listen=:1']", refusal: "leave those flags to the operator", at: gateway + "args", batch: "gateway",
	},
	{
		path: "spec.proxy.tls", a: "{secretName: one}", b: "{secretName: two, requireClientCertificate: true}",
		bad: "{secretName: One}", refusal: "secretName", at: template + "volumes", render: secretVolume,
		batch: "gateway",
	},
	{
		path: "spec.proxy.auth", a: "{secretName: three}", b: "{secretName: four}", bad: "{}", refusal: "secretName",
		at: template + "volumes", render: secretVolume, batch: "gateway",
	},
	{
		path: "spec.proxy.autoscaling", a: "{minReplicas: 1, maxReplicas: 2}", b: autoscaling,
		bad: "{minReplicas: 3, maxReplicas: 2}", refusal: "lower minReplicas or raise maxReplicas",
		at: "HorizontalPodAutoscaler/demo-proxy:spec", batch: "autoscaling",
	},
}
