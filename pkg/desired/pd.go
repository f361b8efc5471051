// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package desired

import (
	"fmt"
	"strconv"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// PDStatefulSet returns the StatefulSet of the PDs.
func PDStatefulSet(c *v1alpha1.CellCluster, replicas int32, launcherImage string) (*appsv1.StatefulSet, error) {
	plan, err := encodePlan(c, pdPlan(c))
	if err != nil {
		return nil, err
	}
	return statefulSet(c, componentParts{
		name: naming.PD,
		spec: &c.Spec.PD.ComponentSpec,
		plan: plan,
		ports: []corev1.ContainerPort{
			containerPort(naming.PortClient, naming.PDClientPort),
			containerPort(naming.PortLink, naming.LinkPort),
		},
		volumes: []corev1.Volume{membershipVolume(c)},
		mounts: []corev1.VolumeMount{
			dataVolumeMount(),
			{Name: naming.StartVolume, MountPath: naming.StartDir, ReadOnly: true},
		},
		readiness:    pdReadinessProbe(),
		storageClass: c.Spec.PD.StorageClassName,
	}, replicas, launcherImage), nil
}

// pdReadinessProbe asks etcd for its health. There is no liveness probe, since a PD that is catching up or
// waiting for a quorum must not be restarted.
func pdReadinessProbe() *corev1.Probe {
	return &corev1.Probe{
		ProbeHandler: corev1.ProbeHandler{HTTPGet: &corev1.HTTPGetAction{
			Path: "/health", Port: intstr.FromInt32(naming.PDClientPort), Scheme: corev1.URISchemeHTTP,
		}},
		PeriodSeconds: 3, TimeoutSeconds: 3, SuccessThreshold: 1, FailureThreshold: 3,
	}
}

func pdPlan(c *v1alpha1.CellCluster) startplan.Plan {
	config := c.Spec.PD.Config
	args := []string{
		"-name=${POD_NAME}",
		"-data=" + naming.DataDir,
		fmt.Sprintf("-addr-rpc=${MEMBER_IP}:%d", naming.PDRPCPort),
		fmt.Sprintf("-urls-client=http://${MEMBER_IP}:%d", naming.PDClientPort),
		fmt.Sprintf("-urls-peer=http://${MEMBER_IP}:%d", naming.PDPeerPort),
		fmt.Sprintf("-urls-advertise-client=http://${MEMBER_IP}:%d", naming.PDClientPort),
		fmt.Sprintf("-urls-advertise-peer=http://${MEMBER_IP}:%d", naming.PDPeerPort),
		"-initial-cluster=${INITIAL_CLUSTER}",
		"-initial-cluster-state=${INITIAL_CLUSTER_STATE}",
		fmt.Sprintf("-limit-replicas=%d", *config.MaxReplicas),
		"-interval-store-down=" + ceilSeconds(config.MaxStoreDownTime.Duration),
		"-interval-leader-lease=" + ceilSeconds(config.LeaderLease.Duration),
		fmt.Sprintf("-threshold-rate-storage=%d", *config.StorageThreshold),
		"-labels-location=zone,rack",
		"-log-level=" + string(config.LogLevel),
	}
	if l := config.Limits; l != nil {
		args = appendIntFlag(args, "-limit-schedule-leader=", l.Leader)
		args = appendIntFlag(args, "-limit-schedule-cell=", l.Cell)
		args = appendIntFlag(args, "-limit-schedule-replica=", l.Replica)
	}
	return startplan.Plan{
		Component: naming.PD,
		Program:   "/usr/local/bin/pd",
		Args:      append(args, c.Spec.PD.ExtraArgs...),
	}
}

func encodePlan(c *v1alpha1.CellCluster, p startplan.Plan) (string, error) {
	p.Version = startplan.PlanVersion
	p.Cluster = c.Namespace + "/" + c.Name
	p.Pods = []string{
		naming.PeerHost(c.Namespace, c.Name, naming.PD), naming.PeerHost(c.Namespace, c.Name, naming.Store),
	}
	if p.Component != naming.Proxy {
		p.DataDir, p.StateDir = naming.DataDir, naming.StateDir
		p.TakeOver = c.Annotations[naming.AnnotationTakeOver]
	}
	text, err := startplan.Encode(p)
	if err != nil {
		return "", fmt.Errorf("make the start plan of %s: %w", p.Component, err)
	}
	return text, nil
}

// ceilSeconds rounds up to whole seconds. Rounding down to 0 would turn off a limit.
func ceilSeconds(d time.Duration) string {
	return strconv.FormatInt(int64((d+time.Second-1)/time.Second), 10)
}

func appendIntFlag(args []string, flag string, value *int32) []string {
	if value == nil {
		return args
	}
	return append(args, flag+strconv.Itoa(int(*value)))
}
