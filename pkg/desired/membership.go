// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package desired

import (
	"encoding/json"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// StartConfigMap returns the ConfigMap with the membership that PD pods start with. The membership is the
// only input of a start that can change during a pod's life; the flags are part of the pod. The ConfigMap
// also records the PD that is being replaced, which only the operator reads.
func StartConfigMap(
	c *v1alpha1.CellCluster, membership startplan.Membership, replacement *PDReplacement,
) (*corev1.ConfigMap, error) {
	text, err := startplan.EncodeMembership(membership)
	if err != nil {
		return nil, fmt.Errorf("build PD's membership: %w", err)
	}
	data := map[string]string{startplan.MembershipKey: text}
	if replacement != nil {
		text, err := json.Marshal(replacement)
		if err != nil {
			return nil, fmt.Errorf("record the PD that is being replaced: %w", err)
		}
		data[replacementKey] = string(text)
	}
	return &corev1.ConfigMap{ObjectMeta: objectMeta(c, naming.StartConfigMap(c.Name), ""), Data: data}, nil
}

// PDReplacement is a PD that is being replaced together with its volume. It is recorded before anything is
// destroyed, since afterwards nothing else shows that the member's data is lost.
type PDReplacement struct {
	// Pod is the name of the pod. The new PD has the same name.
	Pod string `json:"pod"`
	// Member is the etcd member ID of the old PD.
	Member uint64 `json:"member,string"`
	// Claim is the UID of the old volume claim.
	Claim types.UID `json:"claim"`
}

const replacementKey = "replacing"

// PDReplacementFrom reads the replacement recorded in the ConfigMap of StartConfigMap. It returns nil if
// there is none.
func PDReplacementFrom(m *corev1.ConfigMap) *PDReplacement {
	if m == nil || m.Data[replacementKey] == "" {
		return nil
	}
	var r PDReplacement
	if err := json.Unmarshal([]byte(m.Data[replacementKey]), &r); err != nil {
		return nil // edited by hand; ignoring it destroys nothing
	}
	return &r
}

// PDMember returns the membership entry of the PD with this ordinal.
func PDMember(c *v1alpha1.CellCluster, ordinal int32) startplan.PDMember {
	return startplan.PDMember{
		Name:      naming.Pod(c.Name, naming.PD, ordinal),
		PeerURL:   naming.PDMemberURL(ordinal, naming.PDPeerPort),
		ClientURL: naming.PDMemberURL(ordinal, naming.PDClientPort),
	}
}

func membershipVolume(c *v1alpha1.CellCluster) corev1.Volume {
	return corev1.Volume{Name: naming.StartVolume, VolumeSource: corev1.VolumeSource{
		ConfigMap: &corev1.ConfigMapVolumeSource{
			LocalObjectReference: corev1.LocalObjectReference{Name: naming.StartConfigMap(c.Name)},
		},
	}}
}
