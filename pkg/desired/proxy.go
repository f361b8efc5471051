// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package desired

import (
	"encoding/json"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

const (
	proxyConfigPath = naming.ConfigDir + "/proxy.json"
	// proxyLocalAddress is where a proxy listens behind a gateway.
	proxyLocalAddress = "127.0.0.1:6378"
	// drainGraceSeconds is how long a stopping proxy still accepts new connections. By then, all nodes have
	// removed it from the Service.
	drainGraceSeconds = 5
	// drainReserveSeconds is the part of the pod's grace period that is left after the drain.
	drainReserveSeconds = 5
	// watcherHeartbeatSeconds is how often a proxy polls PD. PD also pushes changes immediately.
	watcherHeartbeatSeconds = 5
)

// ProxyDeployment returns the Deployment of the proxies. If replicas is nil, something else sets their
// number, such as an autoscaler.
func ProxyDeployment(c *v1alpha1.CellCluster, replicas *int32, launcherImage string) (*appsv1.Deployment, error) {
	plan, err := proxyPlan(c)
	if err != nil {
		return nil, err
	}
	text, err := encodePlan(c, plan)
	if err != nil {
		return nil, err
	}
	hasGateway := *c.Spec.Proxy.Gateway.Enabled
	none, surge := intstr.FromInt32(0), intstr.FromInt32(1)
	history := int32(revisionHistory)
	proxy := componentParts{
		name:      naming.Proxy,
		spec:      &c.Spec.Proxy.ComponentSpec,
		plan:      text,
		ports:     []corev1.ContainerPort{containerPort(naming.PortLink, naming.LinkPort)},
		volumes:   []corev1.Volume{emptyDirVolume(naming.ConfigVolume)},
		mounts:    []corev1.VolumeMount{{Name: naming.ConfigVolume, MountPath: naming.ConfigDir}},
		readiness: proxyReadinessProbe(hasGateway),
		// A proxy may have to wait for PD before it opens its port. Only after the start is a closed port a
		// reason to restart the proxy.
		startup: &corev1.Probe{
			ProbeHandler: openPortProbe(hasGateway), PeriodSeconds: 2, TimeoutSeconds: 2, SuccessThreshold: 1,
			FailureThreshold: 1800,
		},
		liveness: &corev1.Probe{
			ProbeHandler: openPortProbe(hasGateway), PeriodSeconds: 10, TimeoutSeconds: 5, SuccessThreshold: 1,
			FailureThreshold: 6,
		},
		lifecycle: proxyLifecycle(c),
	}
	if hasGateway {
		addGateway(c, &proxy, launcherImage)
	} else {
		proxy.ports = append(proxy.ports, containerPort(naming.PortRedis, naming.ProxyRedisPort))
	}
	deployment := &appsv1.Deployment{
		ObjectMeta: objectMeta(c, naming.Workload(c.Name, naming.Proxy), naming.Proxy),
		Spec: appsv1.DeploymentSpec{
			Replicas:             replicas,
			Selector:             labelSelector(c, naming.Proxy),
			Template:             podTemplate(c, proxy, launcherImage),
			RevisionHistoryLimit: &history,
			Strategy: appsv1.DeploymentStrategy{
				Type:          appsv1.RollingUpdateDeploymentStrategyType,
				RollingUpdate: &appsv1.RollingUpdateDeployment{MaxUnavailable: &none, MaxSurge: &surge},
			},
		},
	}
	if replicas == nil {
		deployment.Annotations = map[string]string{naming.AnnotationAutoscaled: "true"}
	}
	return deployment, nil
}

// proxyReadinessProbe sends a PING, which the proxy forwards to a store. Without a route, the proxy hangs
// instead of failing, so the probe is a program with its own timeout.
func proxyReadinessProbe(hasGateway bool) *corev1.Probe {
	command := []string{naming.LauncherPath, "probe", "proxy", "--timeout", "2s"}
	if hasGateway {
		command = append(command, "--address", proxyLocalAddress)
	}
	return &corev1.Probe{
		ProbeHandler:  corev1.ProbeHandler{Exec: &corev1.ExecAction{Command: command}},
		PeriodSeconds: 5, TimeoutSeconds: 4, SuccessThreshold: 1, FailureThreshold: 2,
	}
}

// openPortProbe checks that the proxy listens. The kubelet cannot reach a proxy behind a gateway, so the
// launcher connects to it.
func openPortProbe(hasGateway bool) corev1.ProbeHandler {
	if hasGateway {
		return corev1.ProbeHandler{
			Exec: &corev1.ExecAction{Command: []string{naming.LauncherPath, "probe", "tcp", proxyLocalAddress}},
		}
	}
	return corev1.ProbeHandler{TCPSocket: &corev1.TCPSocketAction{Port: intstr.FromInt32(naming.ProxyRedisPort)}}
}

// longestDrainSeconds returns how long a stopping proxy waits for its clients to leave.
func longestDrainSeconds(s *v1alpha1.ProxySpec) int64 {
	return max(*s.TerminationGracePeriodSeconds-drainReserveSeconds, 0)
}

// proxyLifecycle keeps a stopping proxy running until no client is connected to the pod, be it to the proxy or
// to its gateway.
func proxyLifecycle(c *v1alpha1.CellCluster) *corev1.Lifecycle {
	longest := longestDrainSeconds(&c.Spec.Proxy)
	grace := min(drainGraceSeconds, longest)
	if *c.Spec.Proxy.Gateway.Enabled {
		delay, _ := gatewayDrainSeconds(&c.Spec.Proxy)
		grace = min(delay+1, longest) // by then, the gateway has closed its port
	}
	return &corev1.Lifecycle{PreStop: &corev1.LifecycleHandler{Exec: &corev1.ExecAction{Command: []string{
		naming.LauncherPath, "drain", "proxy",
		"--grace", fmt.Sprintf("%ds", grace),
		"--max", fmt.Sprintf("%ds", longest),
	}}}}
}

// proxyConfig is the proxy's configuration file.
type proxyConfig struct {
	Addr                string   `json:"addr"`
	AddrNotify          string   `json:"addrNotify"`
	WatcherHeartbeatSec int      `json:"watcherHeartbeatSec"`
	PDAddrs             []string `json:"pdAddrs"`
	MaxRetries          int32    `json:"maxRetries"`
	RetryDuration       int64    `json:"retryDuration"`
	WorkerCount         int32    `json:"workerCount"`
	SupportCMDs         []string `json:"supportCMDs"`
}

func proxyPlan(c *v1alpha1.CellCluster) (startplan.Plan, error) {
	config := c.Spec.Proxy.Config
	commands := config.SupportCMDs
	switch {
	case len(commands) == 0:
		commands = redisCommands()
	case !slices.Contains(commands, "ping"): // the readiness probe sends a PING
		commands = append([]string{"ping"}, commands...)
	}
	address := fmt.Sprintf(":%d", naming.ProxyRedisPort)
	if *c.Spec.Proxy.Gateway.Enabled {
		address = proxyLocalAddress
	}
	text, err := json.MarshalIndent(proxyConfig{
		Addr: address,
		// PD connects to this address to push route changes.
		AddrNotify:          fmt.Sprintf("${MEMBER_IP}:%d", naming.ProxyNotifyPort),
		WatcherHeartbeatSec: watcherHeartbeatSeconds,
		PDAddrs:             []string{naming.PDLeaderAddress},
		MaxRetries:          *config.MaxRetries,
		RetryDuration:       config.RetryDuration.Milliseconds(),
		WorkerCount:         *config.WorkerCount,
		SupportCMDs:         commands,
	}, "", "  ")
	if err != nil {
		return startplan.Plan{}, fmt.Errorf("encode the proxy's configuration: %w", err)
	}
	args := []string{"-cfg=" + proxyConfigPath, "-log-level=" + string(config.LogLevel)}
	return startplan.Plan{
		Component: naming.Proxy,
		Program:   "/usr/local/bin/proxy",
		Args:      append(args, c.Spec.Proxy.ExtraArgs...),
		Files:     []startplan.File{{Path: proxyConfigPath, Mode: 0o644, Content: string(text)}},
	}, nil
}

// redisCommands lists the Redis commands that Elasticell's stores support. Any other command crashes the
// store that receives it, and then the next store, since the proxy retries. The proxy refuses commands that
// are not on this list.
func redisCommands() []string {
	return []string{
		"ping", "get", "set", "setnx", "getset", "append", "strlen", "incr", "incrby", "decr", "decrby", "mget",
		"hset", "hget", "hdel", "hexists", "hkeys", "hvals", "hgetall", "hscanget", "hlen", "hmget", "hmset", "hsetnx",
		"hstrlen", "hincrby",
		"lindex", "linsert", "llen", "lpop", "lpush", "lpushx", "lrange", "lrem", "lset", "ltrim", "rpop", "rpush",
		"rpushx",
		"sadd", "scard", "srem", "smembers", "sismember",
		"zadd", "zcard", "zcount", "zincrby", "zlexcount", "zrange", "zrangebylex", "zrangebyscore", "zrank", "zrem",
		"zremrangebylex", "zremrangebyrank", "zremrangebyscore", "zscore",
	}
}
