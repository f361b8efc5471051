// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package desired

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// Services returns the Services of a component.
func Services(c *v1alpha1.CellCluster, component naming.Component) []*corev1.Service {
	switch component {
	case naming.PD:
		return []*corev1.Service{
			peerService(c, component),
			clientService(c, component, c.Spec.PD.Service, servicePort(naming.PortClient, naming.PDClientPort)),
		}
	case naming.Store:
		return []*corev1.Service{peerService(c, component)}
	default:
		return []*corev1.Service{
			clientService(c, component, c.Spec.Proxy.Service,
				servicePort(naming.PortRedis, naming.ProxyRedisPort)),
		}
	}
}

// peerService returns the headless Service through which the pods of a cluster find each other. It publishes
// pods that are not ready, since pods need each other to become ready.
func peerService(c *v1alpha1.CellCluster, component naming.Component) *corev1.Service {
	return &corev1.Service{
		ObjectMeta: objectMeta(c, naming.PeerService(c.Name, component), component),
		Spec: corev1.ServiceSpec{
			Type:                     corev1.ServiceTypeClusterIP,
			ClusterIP:                corev1.ClusterIPNone,
			PublishNotReadyAddresses: true,
			Selector:                 naming.SelectorLabels(c.Name, component),
			Ports:                    []corev1.ServicePort{servicePort(naming.PortLink, naming.LinkPort)},
		},
	}
}

func clientService(
	c *v1alpha1.CellCluster, component naming.Component, s *v1alpha1.ServiceSpec, ports ...corev1.ServicePort,
) *corev1.Service {
	if s == nil {
		s = &v1alpha1.ServiceSpec{}
	}
	service := &corev1.Service{
		ObjectMeta: objectMeta(c, naming.Service(c.Name, component), component),
		Spec: corev1.ServiceSpec{
			Type:     serviceType(c, component, s),
			Selector: naming.SelectorLabels(c.Name, component),
			Ports:    ports,
		},
	}
	if len(s.Annotations) > 0 {
		service.Annotations = mergeMaps(s.Annotations, nil)
	}
	// Kubernetes refuses fields that do not apply to the type of the Service.
	if service.Spec.Type == corev1.ServiceTypeLoadBalancer {
		service.Spec.LoadBalancerSourceRanges = s.LoadBalancerSourceRanges
	}
	if service.Spec.Type != corev1.ServiceTypeClusterIP {
		service.Spec.ExternalTrafficPolicy = s.ExternalTrafficPolicy
		service.Spec.Ports[0].NodePort = s.NodePort
	}
	return service
}

// serviceType returns the component's own setting, or else the one in spec.services. The default is
// ClusterIP.
func serviceType(c *v1alpha1.CellCluster, component naming.Component, s *v1alpha1.ServiceSpec) corev1.ServiceType {
	if s.Type != "" {
		return corev1.ServiceType(s.Type)
	}
	for _, entry := range c.Spec.Services {
		if entry.Name == string(component) && entry.Type != "" {
			return corev1.ServiceType(entry.Type)
		}
	}
	return corev1.ServiceTypeClusterIP
}

func servicePort(name string, number int32) corev1.ServicePort {
	return corev1.ServicePort{
		Name: name, Port: number, TargetPort: intstr.FromString(name), Protocol: corev1.ProtocolTCP,
	}
}
