// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/controller/cellcluster"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
)

// planted are secrets in all places where one may stand.
var planted = map[string]string{
	"a Secret":                        "hunter2-in-a-secret",
	"a password in a Secret":          "hunter2-in-an-acl",
	"the environment in the spec":     "hunter2-in-spec-env",
	"the environment of a sidecar":    "hunter2-in-pod-env",
	"an argument in the spec":         "hunter2-in-spec-args",
	"an argument of the gateway":      "hunter2-in-gateway-args",
	"an argument of a sidecar":        "hunter2-in-pod-args",
	"an annotation":                   "hunter2-in-annotation",
	"kubectl's copy of the manifest":  "hunter2-last-applied",
	"a log alone":                     "hunter2-only-logged",
	"a URL in a log":                  "hunter2-in-a-url",
	"a key of the stored data":        "hunter2-stored-key",
	"a short value in an environment": "pw1",
}

// plant returns a fixture with all planted secrets, and a reader of logs that quote them.
func plant(t *testing.T) (*fixture, LogReader) {
	f := newFixture()
	c := f.cluster
	c.Annotations = map[string]string{
		"example.com/token": planted["an annotation"],
		corev1.LastAppliedConfigAnnotation: `{"spec":{"store":{"env":[{"name":"X","value":"` +
			planted["kubectl's copy of the manifest"] + `"}]}}}`,
	}
	c.Spec.Store.Env = []corev1.EnvVar{
		{Name: "KEY", Value: planted["the environment in the spec"]},
		{Name: "PIN", Value: planted["a short value in an environment"]},
	}
	c.Spec.Store.ExtraArgs = []string{"-auth", planted["an argument in the spec"]}
	c.Spec.Proxy.Gateway.ExtraArgs = []string{"--key=" + planted["an argument of the gateway"]}
	c.Spec.Proxy.Auth = &v1alpha1.AuthSpec{SecretName: "demo-users"}
	f.FakeDependencies = ct.Settled(c) // with the templates of this spec
	sidecar := corev1.Container{
		Name: "sidecar", Env: []corev1.EnvVar{{Name: "A", Value: planted["the environment of a sidecar"]}},
		EnvFrom: []corev1.EnvFromSource{{
			SecretRef: &corev1.SecretEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: "other"}},
		}},
		Args: []string{"--password", planted["an argument of a sidecar"]},
	}
	pod := ct.Pod(c, naming.Store, 0, ct.Ready, ct.AtLocation("default", "node-0"))
	pod.Spec.Containers = append(pod.Spec.Containers, sidecar)
	f.Add(pod)
	f.state.Cells[0].Start = []byte(planted["a key of the stored data"])
	f.more = []runtime.Object{
		&corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: ct.Namespace, Name: "demo-users"},
			Data: map[string][]byte{
				usersKey: []byte("user default on >" + planted["a password in a Secret"] + " +@all\n"),
			}},
		&corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{Namespace: ct.Namespace, Name: "other"},
			Data:       map[string][]byte{"x": []byte(planted["a Secret"])},
		},
		&corev1.Event{
			ObjectMeta:     metav1.ObjectMeta{Namespace: ct.Namespace, Name: "e"},
			InvolvedObject: corev1.ObjectReference{Kind: "Pod", Name: pod.Name},
			Message:        "failed with " + planted["a Secret"],
		},
	}
	return f, func(_ context.Context, _, _ string, o *corev1.PodLogOptions) ([]byte, error) {
		if o.Container != string(naming.Store) {
			return nil, errors.New("no such container")
		}
		var b strings.Builder
		for where, secret := range planted {
			if where != "a log alone" && where != "a URL in a log" && len(secret) >= minSecretLength &&
				where != "kubectl's copy of the manifest" && where != "a key of the stored data" {
				b.WriteString("connecting with " + secret + "\n")
			}
		}
		b.WriteString(`config: {"password": "` + planted["a log alone"] + "\"}\nGET https://user:" +
			planted["a URL in a log"] + "@example.com/\nready\n")
		return []byte(b.String()), nil
	}
}

// No secret is in the archive, whatever place it was in.
func TestReportHasNoSecrets(t *testing.T) {
	f, logs := plant(t)
	c := f.read(t)
	r, err := ReportOf(t.Context(), c, f.clients, logs, testVersion)
	require.NoError(t, err)
	var packed bytes.Buffer
	require.NoError(t, r.Write(&packed, "demo", c))

	zip, err := gzip.NewReader(&packed)
	require.NoError(t, err)
	archive, files := tar.NewReader(zip), map[string]string{}
	for {
		head, err := archive.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		require.NoError(t, err)
		text, err := io.ReadAll(archive)
		require.NoError(t, err)
		files[head.Name] = string(text)
	}
	assert.Contains(t, files, "demo/logs/demo-store-0/store.log")
	assert.Contains(t, files["demo/logs/demo-store-0/store.log"], "ready\n")
	assert.Contains(t, files["demo/README.txt"], "logs/demo-pd-0/pd.log is missing: no such container")
	for name, text := range files {
		for where, secret := range planted {
			assert.NotContains(t, text, secret, "%s has the secret that was in %s", name, where)
		}
	}
}

// The capture in a report leads to the same decisions as the cluster itself.
func TestReportCanBeReplayed(t *testing.T) {
	f, logs := plant(t)
	r, err := ReportOf(t.Context(), f.read(t), f.clients, logs, testVersion)
	require.NoError(t, err)
	captured, err := capture.Load(strings.NewReader(r[captureFile]))
	require.NoError(t, err)
	c, err := captured.Observe()
	require.NoError(t, err)
	e, err := cellcluster.Explain(t.Context(), c)
	require.NoError(t, err)
	assert.Empty(t, e.Operations)
	assert.Empty(t, e.Waits)
}
