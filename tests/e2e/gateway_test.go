// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/tests/e2e/harness"
)

// TestGateway creates a cluster that wants TLS and passwords before their Secrets exist. Then a client with
// default options works, without noticing that the proxy crashes.
func TestGateway(t *testing.T) {
	t.Parallel()
	w := harness.EnvironmentOrSkip(t)
	w.EnsureOperator(t)
	w.CreateTestNamespace(t, "gateway", "baseline")
	c := w.Cluster("gateway", "cell", "closed")
	c.Install(t, harness.SingleMembers, "--set=proxy.tls.secretName=certificate,proxy.auth.secretName=users")
	c.AwaitStatusLine(t, "pod closed-proxy-", "container gateway",
		"there is no Secret users with the key users.acl; create it")

	// The server's certificate is for example.com.
	server := httptest.NewUnstartedServer(nil)
	server.StartTLS()
	defer server.Close()
	pair := server.TLS.Certificates[0]
	key, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	require.NoError(t, err)
	secrets := w.Kube.CoreV1().Secrets(c.Namespace)
	users := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "users"}, StringData: map[string]string{
		"users.acl": "user default off\nuser shop on >one >two +@all\nuser reports on >three +@read\n",
	}}
	for _, s := range []*corev1.Secret{
		users, {ObjectMeta: metav1.ObjectMeta{Name: "certificate"}, Data: map[string][]byte{
			corev1.TLSCertKey:       pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: pair.Certificate[0]}),
			corev1.TLSPrivateKeyKey: pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}),
		}},
	} {
		_, err := secrets.Create(t.Context(), s, metav1.CreateOptions{})
		require.NoError(t, err)
	}
	c.AwaitReady(t)

	roots := x509.NewCertPool()
	roots.AddCert(server.Certificate())
	connect := func(user, password string) *redis.Client {
		client := redis.NewClient(&redis.Options{
			Addr: fmt.Sprintf("%s:%d", naming.ServiceHost(c.Namespace, c.Name, naming.Proxy),
				naming.ProxyRedisPort),
			Username: user, Password: password, TLSConfig: &tls.Config{RootCAs: roots, ServerName: "example.com"},
			ReadTimeout: 15 * time.Second,
		})
		t.Cleanup(func() { _ = client.Close() })
		return client
	}
	ctx := t.Context()
	shop, reports := connect("shop", "two"), connect("reports", "three")
	require.NoError(t, shop.Set(ctx, "a", "1", 0).Err())
	assert.Equal(t, "1", reports.Get(ctx, "a").Val())
	assert.ErrorContains(t, reports.Set(ctx, "a", "2", 0).Err(), "NOPERM")
	assert.ErrorContains(t, connect("", "").Get(ctx, "a").Err(), "NOAUTH")
	assert.ErrorContains(t, connect("shop", "wrong").Get(ctx, "a").Err(), "WRONGPASS")

	proxy := c.Pods(t, naming.Proxy)[0]
	for range 5 { // the launcher restarts the proxy four times, and the kubelet the fifth time
		harness.KillProgram(t, &proxy, string(naming.Proxy), "/usr/local/bin/proxy")
		for range 100 {
			require.Equal(t, "1", reports.Get(ctx, "a").Val(), "the gateway waits for the next proxy")
		}
		c.AwaitReady(t)
	}

	users.StringData = map[string]string{"users.acl": "user shop on >four +@all\n"}
	_, err = secrets.Update(ctx, users, metav1.UpdateOptions{})
	require.NoError(t, err)
	harness.Eventually(t, "the new password is in use", func() error {
		client := connect("shop", "four")
		defer client.Close()
		return client.Get(context.WithoutCancel(ctx), "a").Err()
	})
	assert.Equal(t, "1", shop.Get(ctx, "a").Val(), "a new password closes no connection")
}
