// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package startplan

import (
	"bytes"
	"encoding/json"
	"fmt"
)

// MembershipKey is the key of PD's membership in the cluster's start ConfigMap.
const MembershipKey = "pd"

// membershipFile is a membership in a file of its own. It carries a plan version, since launchers of earlier
// releases read it too.
type membershipFile struct {
	Version int `json:"version"`
	Membership
}

// EncodeMembership writes a valid membership as indented JSON. Equal memberships give equal bytes.
func EncodeMembership(membership Membership) (string, error) {
	if err := validateMembership(membership); err != nil {
		return "", fmt.Errorf("encode PD's membership: %w", err)
	}
	text, err := json.MarshalIndent(membershipFile{Version: PlanVersion, Membership: membership}, "", "  ")
	if err != nil {
		return "", fmt.Errorf("encode PD's membership: %w", err)
	}
	return string(text) + "\n", nil
}

// DecodeMembership reads what EncodeMembership wrote, as strictly as Decode.
func DecodeMembership(data []byte) (Membership, error) {
	if err := checkVersion(data); err != nil {
		return Membership{}, fmt.Errorf("decode PD's membership: %w", err)
	}
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()
	var file membershipFile
	if err := decoder.Decode(&file); err != nil {
		return Membership{}, fmt.Errorf("decode PD's membership: %w", err)
	}
	if err := validateMembership(file.Membership); err != nil {
		return Membership{}, fmt.Errorf("decode PD's membership: %w", err)
	}
	return file.Membership, nil
}
