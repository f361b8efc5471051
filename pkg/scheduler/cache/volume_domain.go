// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cache

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/topology"
)

// selectedNode is the annotation with which kube-scheduler tells a claim's provisioner which node it has
// chosen. From then on the claim is bound to that node.
const selectedNode = "volume.kubernetes.io/selected-node"

// volumeDomain returns the domain in which a claim's volume can be used.
func (c *Cache) volumeDomain(claim *corev1.PersistentVolumeClaim, t *Tree) topology.Domain {
	if name := claim.Spec.VolumeName; name != "" {
		if volume, err := c.volumes.Get(name); err == nil {
			if volume.Spec.NodeAffinity == nil {
				return topology.Domain{}
			}
			return selectorDomain(volume.Spec.NodeAffinity.Required, t)
		}
		// The volume is too new to be cached.
	}
	at, _ := t.DomainOf(claim.Annotations[selectedNode])
	return at
}

// ClaimDomain returns the domain that a pod's claim is bound to; the zero Domain if it may be anywhere.
func (c *Cache) ClaimDomain(namespace, claim string, t *Tree) topology.Domain {
	o, exists, err := c.claims.GetByKey(namespace + "/" + claim)
	if err != nil || !exists {
		return topology.Domain{}
	}
	object, ok := o.(*corev1.PersistentVolumeClaim)
	if !ok {
		return topology.Domain{}
	}
	return c.volumeDomain(object, t)
}

// selectorDomain returns the narrowest domain that is certain to hold all nodes of a selector. Terms are
// ORed, requirements within a term ANDed, values within a requirement ORed.
func selectorDomain(selector *corev1.NodeSelector, t *Tree) topology.Domain {
	var out topology.Domain
	if selector == nil {
		return out
	}
	for i, term := range selector.NodeSelectorTerms {
		var narrowest topology.Domain
		for _, requirement := range term.MatchExpressions {
			if p := requirementDomain(requirement, t); p.Level() > narrowest.Level() {
				narrowest = p
			}
		}
		for _, requirement := range term.MatchFields {
			if requirement.Key == "metadata.name" && requirement.Operator == corev1.NodeSelectorOpIn &&
				len(requirement.Values) == 1 {
				narrowest, _ = t.DomainOf(requirement.Values[0])
			}
		}
		if i == 0 {
			out = narrowest
		} else {
			out = t.CommonAncestor(out, narrowest)
		}
	}
	return out
}

func requirementDomain(requirement corev1.NodeSelectorRequirement, t *Tree) topology.Domain {
	var out topology.Domain
	if requirement.Operator != corev1.NodeSelectorOpIn {
		return out
	}
	for i, value := range requirement.Values {
		p := t.LabelDomain(requirement.Key, value)
		if i == 0 {
			out = p
		} else {
			out = t.CommonAncestor(out, p)
		}
	}
	return out
}
