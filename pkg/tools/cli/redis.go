// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// RedisAccess is how to speak to the proxies of a cluster.
type RedisAccess struct {
	// User and Password are empty if anybody may connect. An empty password of a user has to be asked for.
	User, Password string
	// NeedsPassword means that the cluster asks for a password and that Password does not hold one.
	NeedsPassword bool

	proxy *corev1.Pod
	tls   *tls.Config // nil without TLS
}

// usersKey is the key of the Secret with the users.
const usersKey = "users.acl"

// FindRedisAccess returns how a user speaks to the proxies of a cluster, with the password and the certificate in the
// cluster's Secrets if they may be read. An empty user stands for the first one with a password in clear text.
func FindRedisAccess(
	ctx context.Context, kube kubernetes.Interface, c *v1alpha1.CellCluster, user string,
) (*RedisAccess, error) {
	found, err := kube.CoreV1().Pods(c.Namespace).List(ctx, metav1.ListOptions{
		LabelSelector: metav1.FormatLabelSelector(
			&metav1.LabelSelector{MatchLabels: naming.SelectorLabels(c.Name, naming.Proxy)}),
	})
	if err != nil {
		return nil, fmt.Errorf("find a proxy: %w", err)
	}
	i := slices.IndexFunc(found.Items, func(p corev1.Pod) bool { return observed.IsPodReady(&p) })
	if i < 0 {
		return nil, fmt.Errorf("no proxy of cluster %s is ready; see kubectl cell explain %s", c.Name, c.Name)
	}
	a := &RedisAccess{User: user, proxy: &found.Items[i]}
	if t := c.Spec.Proxy.TLS; t != nil {
		// The API server has chosen the pod and connects to it. So the certificate need not tell who answers.
		a.tls = &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS12}
		if t.RequireClientCertificate {
			if a.tls.Certificates, err = readCertificate(ctx, kube, c.Namespace, t.SecretName); err != nil {
				return nil, err
			}
		}
	}
	if auth := c.Spec.Proxy.Auth; auth != nil {
		secret, err := kube.CoreV1().Secrets(c.Namespace).Get(ctx, auth.SecretName, metav1.GetOptions{})
		if err != nil {
			a.NeedsPassword = true // ask for it
			return a, nil
		}
		a.User, a.Password, a.NeedsPassword = chooseUser(string(secret.Data[usersKey]), user)
	}
	return a, nil
}

func readCertificate(
	ctx context.Context, kube kubernetes.Interface, namespace, name string,
) ([]tls.Certificate, error) {
	secret, err := kube.CoreV1().Secrets(namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return nil, fmt.Errorf("the cluster asks for a client certificate, and Secret %s with one cannot be read: %w",
			name, err)
	}
	certificate, err := tls.X509KeyPair(secret.Data[corev1.TLSCertKey], secret.Data[corev1.TLSPrivateKeyKey])
	if err != nil {
		return nil, fmt.Errorf("the certificate in Secret %s: %w", name, err)
	}
	return []tls.Certificate{certificate}, nil
}

// chooseUser returns a user from an ACL file, with a password. If want is empty, a user who may write comes first.
// needsPassword means that the file has only hashes of the user's passwords.
func chooseUser(file, want string) (user, password string, needsPassword bool) {
	user, needsPassword = want, true
	for line := range strings.Lines(file) {
		words := strings.Fields(line)
		if len(words) < 3 || words[0] != "user" || !slices.Contains(words, "on") || want != "" && words[1] != want {
			continue
		}
		if slices.Contains(words, "nopass") && (want != "" || words[1] == "default") {
			return words[1], "", false
		}
		for _, rule := range words[2:] {
			clear, ok := strings.CutPrefix(rule, ">")
			if ok && (needsPassword || slices.Contains(words, "+@all")) {
				user, password, needsPassword = words[1], clear, false
				if slices.Contains(words, "+@all") {
					return user, password, false
				}
			}
		}
	}
	return user, password, needsPassword
}

// DialPod connects to a port of a pod.
type DialPod func(p *corev1.Pod, port int) (net.Conn, error)

// Dial connects to a proxy. The connection has no TLS left to do.
func (a *RedisAccess) Dial(ctx context.Context, dial DialPod) (net.Conn, error) {
	c, err := dial(a.proxy, naming.ProxyRedisPort)
	if err != nil || a.tls == nil {
		return c, err
	}
	secure := tls.Client(c, a.tls)
	if err := secure.HandshakeContext(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("speak TLS to pod %s: %w", a.proxy.Name, err), c.Close())
	}
	return secure, nil
}
