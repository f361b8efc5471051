// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package launcher

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// Pod is what a pod knows about itself from the downward API.
type Pod struct {
	Name, Namespace, IP, Node string
}

// PodFromEnv reads POD_NAME, POD_NAMESPACE, POD_IP and NODE_NAME. The pod's name and IP are required. The
// others are needed only if the plan uses them.
func PodFromEnv(getenv func(string) string) (Pod, error) {
	pod := Pod{
		Name:      getenv(startplan.PodName),
		Namespace: getenv(startplan.PodNamespace),
		IP:        getenv(startplan.PodIP),
		Node:      getenv(startplan.NodeName),
	}
	if pod.Name == "" {
		return Pod{}, errors.New("POD_NAME is empty: the container's environment must set it from metadata.name")
	}
	if _, err := netip.ParseAddr(pod.IP); err != nil {
		return Pod{}, fmt.Errorf("POD_IP %q is not an IP address: the container's environment must set it from "+
			"status.podIP", pod.IP)
	}
	return pod, nil
}

func (p Pod) placeholderValues(component naming.Component) (startplan.Values, error) {
	member, err := p.MemberIP(component)
	if err != nil {
		return nil, err
	}
	ip := p.IP
	if strings.Contains(ip, ":") {
		ip = "[" + ip + "]" // plans put a port after it
	}
	return startplan.Values{
		startplan.PodName:      p.Name,
		startplan.PodNamespace: p.Namespace,
		startplan.PodIP:        ip,
		startplan.NodeName:     p.Node,
		startplan.MemberIP:     member,
	}, nil
}

// MemberIP returns the loopback address at which other members reach the member in this pod.
func (p Pod) MemberIP(component naming.Component) (string, error) {
	if component == naming.Proxy {
		ip, err := netip.ParseAddr(p.IP)
		if err != nil {
			return "", fmt.Errorf("POD_IP %q is not an IP address", p.IP)
		}
		return naming.ProxyIP(ip), nil
	}
	ordinal, ok := naming.Ordinal(p.Name)
	if !ok {
		return "", fmt.Errorf("POD_NAME %q does not end in an ordinal, as the names of a StatefulSet's pods do", p.Name)
	}
	return naming.MemberIP(component, ordinal), nil
}
