// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdstate

import (
	"encoding/json"

	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// MarshalJSON implements json.Marshaler. It records Err with its kind, and leaves out what only the next poll needs.
func (s *Snapshot) MarshalJSON() ([]byte, error) {
	type fields Snapshot
	return json.Marshal(struct {
		*fields
		Err *pdapi.RecordedError `json:",omitempty"`
	}{(*fields)(s), pdapi.RecordError(s.Err)})
}

// UnmarshalJSON implements json.Unmarshaler.
func (s *Snapshot) UnmarshalJSON(data []byte) error {
	type fields Snapshot
	in := struct {
		*fields
		Err *pdapi.RecordedError
	}{fields: (*fields)(s)}
	if err := json.Unmarshal(data, &in); err != nil {
		return err
	}
	if s.Err = nil; in.Err != nil {
		s.Err = in.Err
	}
	return nil
}
