// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package desired

import (
	"fmt"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// The volumes with the Secrets of the gateway, and the keys of these Secrets.
const (
	tlsVolume   = "tls"
	usersVolume = "users"
	usersKey    = "users.acl"
	clientCAKey = "ca.crt"
)

// addGateway puts a gateway between the clients and the proxy. The gateway is a container of its own, so it
// keeps the clients while the proxy restarts.
func addGateway(c *v1alpha1.CellCluster, proxy *componentParts, image string) {
	spec := &c.Spec.Proxy
	volumes, mounts := gatewaySecrets(spec)
	if len(mounts) > 0 {
		volumes = append(volumes, emptyDirVolume(naming.GatewayVolume))
		mounts = append(mounts, corev1.VolumeMount{Name: naming.GatewayVolume, MountPath: naming.GatewayDir})
	}
	proxy.volumes = append(proxy.volumes, volumes...)
	proxy.others = append(proxy.others, corev1.Container{
		Name:                     naming.GatewayContainer,
		Image:                    image,
		ImagePullPolicy:          spec.ImagePullPolicy,
		Command:                  []string{naming.GatewayPath},
		Args:                     gatewayArgs(spec),
		TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
		Ports: []corev1.ContainerPort{
			containerPort(naming.PortRedis, naming.ProxyRedisPort),
			containerPort(naming.PortProbe, naming.GatewayProbePort),
			containerPort(naming.PortMetrics, naming.MetricsPort),
		},
		// Go then frees memory before the container reaches its limit.
		Env: []corev1.EnvVar{{
			Name: "GOMEMLIMIT", Value: strconv.FormatInt(spec.Gateway.Limits.Memory.Value()/10*9, 10),
		}},
		Resources: corev1.ResourceRequirements{
			Requests: resourceList(spec.Gateway.Requests), Limits: resourceList(spec.Gateway.Limits),
		},
		VolumeMounts: mounts,
		ReadinessProbe: &corev1.Probe{
			ProbeHandler: corev1.ProbeHandler{HTTPGet: &corev1.HTTPGetAction{
				Path: "/healthz", Port: intstr.FromString(naming.PortMetrics), Scheme: corev1.URISchemeHTTP,
			}},
			PeriodSeconds: 5, TimeoutSeconds: 4, SuccessThreshold: 1, FailureThreshold: 2,
		},
		SecurityContext: containerSecurityContext(&spec.ComponentSpec),
	})
}

func gatewayArgs(s *v1alpha1.ProxySpec) []string {
	clients := fmt.Sprintf(":%d", naming.ProxyRedisPort)
	args := []string{"--listen=" + clients}
	if s.TLS != nil {
		dir := secretDir(tlsVolume, s.TLS.SecretName) + "/"
		args = []string{
			"--listen=", "--tls-listen=" + clients,
			"--tls-cert=" + dir + corev1.TLSCertKey, "--tls-key=" + dir + corev1.TLSPrivateKeyKey,
		}
		if s.TLS.RequireClientCertificate {
			args = append(args, "--tls-client-ca="+dir+clientCAKey)
		}
	}
	if s.Auth != nil {
		args = append(args, "--users="+secretDir(usersVolume, s.Auth.SecretName)+"/"+usersKey)
	}
	if s.TLS != nil || s.Auth != nil {
		args = append(args, "--last-error="+naming.GatewayDir+"/last-error")
	}
	delay, drain := gatewayDrainSeconds(s)
	args = append(args,
		"--upstream="+proxyLocalAddress,
		fmt.Sprintf("--probes=:%d", naming.GatewayProbePort),
		fmt.Sprintf("--metrics=:%d", naming.MetricsPort),
		fmt.Sprintf("--drain-delay=%ds", delay),
		fmt.Sprintf("--drain=%ds", drain),
		fmt.Sprintf("--max-memory=%d", s.Gateway.Limits.Memory.Value()/2),
	)
	return append(args, s.Gateway.ExtraArgs...)
}

// maxGatewayDrainSeconds is how long a stopping gateway waits at most for the next request of a client, after
// which it disconnects the client.
const maxGatewayDrainSeconds = 10

// gatewayDrainSeconds returns how long a stopping gateway serves clients as before, and how long it then lets
// them go. Meanwhile the proxy waits in its preStop hook. The rest of that time is for the last requests.
func gatewayDrainSeconds(s *v1alpha1.ProxySpec) (delay, drain int64) {
	longest := longestDrainSeconds(s)
	delay = min(drainGraceSeconds, longest/2)
	return delay, min(maxGatewayDrainSeconds, (longest-delay)/2)
}

// gatewaySecrets mounts the Secrets. They are optional for Kubernetes, since a pod that waits for a Secret does
// not say so in its status. The gateway waits for them, and names the one that is missing.
func gatewaySecrets(s *v1alpha1.ProxySpec) (volumes []corev1.Volume, mounts []corev1.VolumeMount) {
	optional := true
	mount := func(volume, secret string) {
		volumes = append(volumes, corev1.Volume{Name: volume, VolumeSource: corev1.VolumeSource{
			Secret: &corev1.SecretVolumeSource{SecretName: secret, Optional: &optional},
		}})
		mounts = append(mounts, corev1.VolumeMount{Name: volume, MountPath: secretDir(volume, secret), ReadOnly: true})
	}
	if s.TLS != nil {
		mount(tlsVolume, s.TLS.SecretName)
	}
	if s.Auth != nil {
		mount(usersVolume, s.Auth.SecretName)
	}
	return volumes, mounts
}

// secretDir returns the directory of a Secret in the gateway's container.
func secretDir(volume, secret string) string { return naming.SecretsDir + "/" + volume + "/" + secret }
