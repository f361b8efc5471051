// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package api

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// refusal is an edit that the API server must reject, with a message that names the field and the remedy.
type refusal struct {
	name string
	edit edit
	// field and reason are parts of the message.
	field, reason string
}

var refusedManifests = []refusal{
	{name: "no pd", edit: unset("spec.pd"), field: "spec.pd", reason: "Required value"},
	{name: "no image", edit: unset("spec.pd.image"), field: "spec.pd.image", reason: "Required value"},
	{
		name: "empty image", edit: set("spec.store.image", `""`), field: "spec.store.image",
		reason: "set it to the image that holds the component's program",
	},
	{
		name: "image is a number", edit: set("spec.proxy.image", "5"), field: "spec.proxy.image",
		reason: "must be of type string",
	},
	{name: "no replicas", edit: unset("spec.pd.replicas"), field: "spec.pd.replicas", reason: "Required value"},
	{
		name: "0 PDs", edit: set("spec.pd.replicas", "0"), field: "spec.pd.replicas",
		reason: "greater than or equal to 1",
	},
	{name: "10 PDs", edit: set("spec.pd.replicas", "10"), field: "spec.pd.replicas", reason: "less than or equal to 9"},
	{
		name: "-1 proxies", edit: set("spec.proxy.replicas", "-1"), field: "spec.proxy.replicas",
		reason: "greater than or equal to 0",
	},
	{
		name: "fewer stores than replicas", edit: set("spec.store.replicas", "2"), field: "spec.store.replicas",
		reason: "raise spec.store.replicas or lower spec.pd.config.maxReplicas",
	},
	{
		name: "more replicas than stores", edit: set("spec.pd.config", "{maxReplicas: 5}"),
		field: "spec.store.replicas", reason: "raise spec.store.replicas or lower spec.pd.config.maxReplicas",
	},
	{
		name: "0 replicas", edit: set("spec.pd.config", "{maxReplicas: 0}"), field: "spec.pd.config.maxReplicas",
		reason: "greater than or equal to 1",
	},
	{name: "bad CPU", edit: set("spec.pd.requests", "{cpu: lots}"), field: "spec.pd.requests.cpu", reason: "lots"},
	{
		name: "bad memory", edit: set("spec.store.limits", "{memory: 2 GB}"), field: "spec.store.limits.memory",
		reason: "2 GB",
	},
	{
		name: "bad storage", edit: set("spec.store.requests", "{storage: 10Gb}"), field: "spec.store.requests.storage",
		reason: "10Gb",
	},
	{
		name: "unknown service type", edit: set("spec.services", "[{name: proxy, type: Public}]"),
		field: "spec.services[0].type", reason: `supported values: "ClusterIP", "NodePort", "LoadBalancer"`,
	},
	{
		name: "unknown service", edit: set("spec.services", "[{name: redis}]"), field: "spec.services[0].name",
		reason: `supported values: "pd", "store", "proxy"`,
	},
	{
		name: "unknown type of a component's service", edit: set("spec.proxy.service", "{type: ExternalName}"),
		field: "spec.proxy.service.type", reason: "supported values",
	},
	{
		name: "service twice", edit: set("spec.services", "[{name: pd}, {name: proxy}, {name: pd}]"),
		field: "spec.services", reason: "keep one entry for each of pd, store and proxy",
	},
	{
		name: "long name", edit: set("metadata.name", strings.Repeat("a", 41)), field: "metadata.name",
		reason: "choose a shorter or simpler name",
	},
	{name: "capitals", edit: set("metadata.name", "Demo"), field: "metadata.name", reason: "lowercase"},
	{
		name: "leading digit", edit: set("metadata.name", "1demo"), field: "metadata.name",
		reason: "begins with a letter",
	},
	{name: "dots", edit: set("metadata.name", "demo.prod"), field: "metadata.name", reason: "must be a DNS label"},
	{
		name: "3 workers", edit: set("spec.proxy.config", "{workerCount: 3}"), field: "spec.proxy.config.workerCount",
		reason: `supported values: "1", "2", "4", "8", "16"`,
	},
	{
		name: "min above max", edit: set("spec.proxy.autoscaling", "{minReplicas: 3, maxReplicas: 2}"),
		field: "spec.proxy.autoscaling", reason: "lower minReplicas or raise maxReplicas",
	},
	{
		name: "autoscaling without a maximum", edit: set("spec.proxy.autoscaling", "{}"),
		field: "spec.proxy.autoscaling.maxReplicas", reason: "Required value",
	},
	{
		name:  "TLS without a gateway",
		edit:  combine(set("spec.proxy.gateway", "{enabled: false}"), set("spec.proxy.tls", "{secretName: a}")),
		field: "spec.proxy", reason: "set it to true, or omit tls and auth",
	},
	{
		name:  "passwords without a gateway",
		edit:  combine(set("spec.proxy.gateway", "{enabled: false}"), set("spec.proxy.auth", "{secretName: a}")),
		field: "spec.proxy", reason: "set it to true, or omit tls and auth",
	},
	{
		name: "a gateway without passwords", edit: set("spec.proxy.gateway", "{extraArgs: [--users=]}"),
		field: "spec.proxy.gateway.extraArgs", reason: "leave those flags to the operator",
	},
	{
		name: "unknown reclaim policy", edit: set("spec.pvReclaimPolicy", "Keep"), field: "spec.pvReclaimPolicy",
		reason: `supported values: "Retain", "Delete", "Recycle"`,
	},
	{
		name: "unknown log level", edit: set("spec.store.config", "{logLevel: loud}"),
		field: "spec.store.config.logLevel", reason: "supported values",
	},
	{
		name: "a command that ends stores", edit: set("spec.proxy.config", "{supportCMDs: [get, del]}"),
		field: "spec.proxy.config.supportCMDs", reason: "would crash the store that receives it",
	},
	{
		name: "a command in capitals", edit: set("spec.proxy.config", "{supportCMDs: [GET]}"),
		field: "spec.proxy.config.supportCMDs", reason: "all in lower case",
	},
	{
		name: "no leader transfers", edit: set("spec.pd.config", "{limits: {leader: 0}}"),
		field: "spec.pd.config.limits.leader", reason: "greater than or equal to 1",
	},
	{
		name: "bad duration", edit: set("spec.pd.config", "{leaderLease: soon}"), field: "spec.pd.config.leaderLease",
		reason: "soon",
	},
	{
		name: "negative duration", edit: set("spec.pd.config", "{leaderLease: -5s}"),
		field: "spec.pd.config.leaderLease", reason: "above 0",
	},
	{
		name: "zero heartbeat", edit: set("spec.store.config", "{storeHeartbeatInterval: 0s}"),
		field: "spec.store.config.storeHeartbeatInterval", reason: "above 0",
	},
	{
		name: "negative storage", edit: set("spec.store.requests", "{storage: -1Gi}"),
		field: "spec.store.requests.storage", reason: "above 0",
	},
	{
		name: "node port out of range", edit: set("spec.proxy.service", "{type: NodePort, nodePort: 70000}"),
		field: "spec.proxy.service.nodePort", reason: "less than or equal to 65535",
	},
	{
		name: "unknown pull policy", edit: set("spec.pd.imagePullPolicy", "Sometimes"),
		field: "spec.pd.imagePullPolicy", reason: "supported values",
	},
	{
		name: "several engines", edit: set("spec.store.extraArgs", "[-limit-nemo-instance=4]"),
		field: "spec.store.extraArgs", reason: "loses data when a cell splits",
	},
	{
		name: "data outside of the volume", edit: set("spec.pd.extraArgs", "[--data, /tmp]"),
		field: "spec.pd.extraArgs", reason: "leave those flags to the operator",
	},
	{
		name: "no time to stop", edit: set("spec.pd.terminationGracePeriodSeconds", "0"),
		field: "spec.pd.terminationGracePeriodSeconds", reason: "greater than or equal to 1",
	},
}

func TestRefusedManifests(t *testing.T) {
	ns := newNamespace(t)
	for _, test := range refusedManifests {
		t.Run(test.name, func(t *testing.T) {
			o := parseManifest(t, minimalManifest)
			test.edit(t, o)
			_, err := cellClusters(ns).Create(t.Context(), o, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
			test.checkRefused(t, err)
		})
	}
}

func (r *refusal) checkRefused(t *testing.T, err error) {
	t.Helper()
	require.Error(t, err)
	assert.True(t, apierrors.IsInvalid(err), "%v", err)
	assert.ErrorContains(t, err, r.field)
	assert.ErrorContains(t, err, r.reason)
}

func TestUnknownFieldsAreNamed(t *testing.T) {
	ns := newNamespace(t)
	o := parseManifest(t, minimalManifest)
	set("spec.pd.replica", "3")(t, o)
	_, err := cellClusters(ns).Create(t.Context(), o, metav1.CreateOptions{
		FieldValidation: metav1.FieldValidationStrict,
	})
	assert.ErrorContains(t, err, `unknown field "spec.pd.replica"`)
}

var refusedEdits = []refusal{
	{
		name: "shrinking PD's volume", edit: set("spec.pd.requests.storage", "1Gi"), field: "spec.pd.requests.storage",
		reason: "set it to the size of the volumes or more",
	},
	{
		name: "shrinking the stores' volume", edit: set("spec.store.requests.storage", "10G"),
		field: "spec.store.requests.storage", reason: "set it to the size of the volumes or more",
	},
	{
		name: "no size any more", edit: unset("spec.store.requests"), field: "spec.store.requests.storage",
		reason: "set it to the size of the volumes or more",
	},
	{
		name: "another class", edit: set("spec.store.storageClassName", "slow"), field: "spec.store.storageClassName",
		reason: "create a new cluster with the other class",
	},
	{
		name: "no class any more", edit: unset("spec.pd.storageClassName"), field: "spec.pd.storageClassName",
		reason: "create a new cluster with the other class",
	},
	{
		name: "fewer stores than replicas", edit: set("spec.store.replicas", "2"), field: "spec.store.replicas",
		reason: "raise spec.store.replicas",
	},
	{
		name: "no PD", edit: set("spec.pd.replicas", "0"), field: "spec.pd.replicas",
		reason: "greater than or equal to 1",
	},
}

var allowedEdits = []struct {
	name string
	edit edit
}{
	{"image", set("spec.store.image", "store:2")},
	{"more stores", set("spec.store.replicas", "5")},
	{"more PDs", set("spec.pd.replicas", "5")},
	{"fewer PDs", set("spec.pd.replicas", "1")},
	{"an even number of PDs", set("spec.pd.replicas", "4")},
	{"no proxies", set("spec.proxy.replicas", "0")},
	{"larger volumes", combine(set("spec.pd.requests.storage", "3Gi"), set("spec.store.requests.storage", "1Ti"))},
	{"the same size in other words", set("spec.store.requests.storage", "10240Mi")},
	{"resources", combine(set("spec.pd.requests.cpu", "2"), set("spec.pd.limits", `{cpu: "1.5", memory: 1e9}`))},
	{"fewer replicas", combine(set("spec.pd.config", "{maxReplicas: 1}"), set("spec.store.replicas", "1"))},
	{"paused", set("spec.paused", "true")},
	{"service", set("spec.proxy.service", "{type: NodePort, nodePort: 30001, annotations: {a: b}}")},
	{"reclaim policy", set("spec.pvReclaimPolicy", "Delete")},
	{"scheduler", set("spec.schedulerName", "other")},
	{"durations", set("spec.store.config", "{storeHeartbeatInterval: 1m30s, raftTickInterval: 50ms}")},
	{"autoscaling", set("spec.proxy.autoscaling", "{minReplicas: 2, maxReplicas: 2}")},
	{"no gateway", set("spec.proxy.gateway", "{enabled: false}")},
	{"a label on the cluster itself", set("metadata.labels", "{a: b}")},
}

func TestEditsOfSpec(t *testing.T) {
	ns := newNamespace(t)
	live := createCluster(t, ns, typicalManifest)
	dry := metav1.UpdateOptions{DryRun: []string{metav1.DryRunAll}}
	for _, test := range refusedEdits {
		t.Run("refused: "+test.name, func(t *testing.T) {
			o := live.DeepCopy()
			test.edit(t, o)
			_, err := cellClusters(ns).Update(t.Context(), o, dry)
			test.checkRefused(t, err)
		})
	}
	for _, test := range allowedEdits {
		t.Run("allowed: "+test.name, func(t *testing.T) {
			o := live.DeepCopy()
			test.edit(t, o)
			_, err := cellClusters(ns).Update(t.Context(), o, dry)
			assert.NoError(t, err)
		})
	}
}
