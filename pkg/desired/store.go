// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package desired

import (
	"fmt"
	"strconv"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// StoreStatefulSet returns the StatefulSet of the stores.
func StoreStatefulSet(c *v1alpha1.CellCluster, replicas int32, launcherImage string) (*appsv1.StatefulSet, error) {
	plan, err := encodePlan(c, storePlan(c))
	if err != nil {
		return nil, err
	}
	parts := componentParts{
		name:    naming.Store,
		spec:    &c.Spec.Store.ComponentSpec,
		plan:    plan,
		ports:   []corev1.ContainerPort{containerPort(naming.PortLink, naming.LinkPort)},
		volumes: []corev1.Volume{podInfoVolume()},
		mounts: []corev1.VolumeMount{
			dataVolumeMount(),
			{Name: naming.PodInfoVolume, MountPath: naming.PodInfoDir, ReadOnly: true},
		},
		readiness:    storeReadinessProbe(),
		storageClass: c.Spec.Store.StorageClassName,
		annotations: map[string]string{
			naming.AnnotationHeartbeat: c.Spec.Store.Config.StoreHeartbeatInterval.Duration.String(),
		},
	}
	if c.Spec.Store.Config.Metrics {
		parts.ports = append(parts.ports, containerPort(naming.PortMetrics, naming.MetricsPort))
		parts.launcherArgs = []string{fmt.Sprintf("--metrics=:%d", naming.MetricsPort)}
	}
	return statefulSet(c, parts, replicas, launcherImage), nil
}

// storeReadinessProbe checks whether the client port is open, which it is once PD has accepted the store. The
// probe does not connect, since a store leaks every connection that is closed before a request. There is no
// liveness probe, since a store that is replaying its log must not be restarted.
func storeReadinessProbe() *corev1.Probe {
	return &corev1.Probe{
		ProbeHandler: corev1.ProbeHandler{Exec: &corev1.ExecAction{
			Command: []string{naming.LauncherPath, "probe", "store"},
		}},
		PeriodSeconds: 5, TimeoutSeconds: 4, SuccessThreshold: 1, FailureThreshold: 2,
	}
}

// StoreHeartbeatInterval returns how often the store in a pod reports to PD, or 0 if the pod does not say. It
// differs from the interval in the spec until the pod has been restarted.
func StoreHeartbeatInterval(p *corev1.Pod) time.Duration {
	d, err := time.ParseDuration(p.Annotations[naming.AnnotationHeartbeat])
	if err != nil {
		return 0
	}
	return d
}

func storePlan(c *v1alpha1.CellCluster) startplan.Plan {
	config := c.Spec.Store.Config
	args := []string{
		"-pd=" + naming.PDLeaderAddress,
		"-data=" + naming.DataDir,
		"-zone=${ZONE}",
		"-rack=${RACK}",
		fmt.Sprintf("-addr=${MEMBER_IP}:%d", naming.StoreRaftPort),
		fmt.Sprintf("-addr-cli=${MEMBER_IP}:%d", naming.StoreClientPort),
		"-interval-heartbeat-store=" + ceilSeconds(config.StoreHeartbeatInterval.Duration),
		"-interval-heartbeat-cell=" + ceilSeconds(config.CellHeartbeatInterval.Duration),
		fmt.Sprintf("-interval-raft-tick=%d", max(config.RaftTickInterval.Milliseconds(), 1)),
		"-limit-peer-down=" + ceilSeconds(config.PeerDownTime.Duration),
		// In MiB; the raft log is truncated at this size, too.
		"-capacity-cell=" + strconv.FormatInt(*config.CellCapacity>>20, 10),
		"-log-level=" + string(config.LogLevel),
	}
	if *config.SyncLog {
		args = append(args, "-enable-sync-raftlog")
	}
	if config.Metrics {
		// A store can only push its metrics. The launcher in its pod takes and serves them.
		args = append(args, fmt.Sprintf("-metric-address=127.0.0.1:%d", naming.MetricsPort), "-interval-metric-sync=10",
			"-metric-job="+naming.AppName, "-metric-instance=${POD_NAME}")
	}
	return startplan.Plan{
		Component: naming.Store,
		Program:   "/usr/local/bin/cell",
		Args:      append(args, c.Spec.Store.ExtraArgs...),
		Location:  true,
	}
}

func podInfoVolume() corev1.Volume {
	return corev1.Volume{Name: naming.PodInfoVolume, VolumeSource: corev1.VolumeSource{
		DownwardAPI: &corev1.DownwardAPIVolumeSource{Items: []corev1.DownwardAPIVolumeFile{{
			Path:     "annotations",
			FieldRef: &corev1.ObjectFieldSelector{APIVersion: "v1", FieldPath: "metadata.annotations"},
		}}},
	}}
}
