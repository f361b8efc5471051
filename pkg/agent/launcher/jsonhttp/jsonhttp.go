// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package jsonhttp requests JSON over HTTP.
package jsonhttp

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
)

// Do sends a request and decodes the JSON answer. It reads at most limit bytes, and fails unless the status
// is 200.
func Do(client *http.Client, request *http.Request, limit int64, into any) error {
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, limit))
	if err != nil {
		return fmt.Errorf("read answer of %s: %w", request.URL, err)
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s answers %s: %.100q", request.URL, response.Status, body)
	}
	if err := json.Unmarshal(body, into); err != nil {
		return fmt.Errorf("read answer of %s: %w", request.URL, err)
	}
	return nil
}
