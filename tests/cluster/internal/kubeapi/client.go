// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package kubeapi sends the few requests to an apiserver that bringing up a cluster needs. client-go could do
// this, too, but would take longer to compile than everything else here together.
package kubeapi

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"time"
)

// fieldManager owns the fields that this client sets.
const fieldManager = "cell-cluster"

// Object is a Kubernetes object in its JSON form.
type Object = map[string]any

// Client connects to an apiserver as an administrator.
type Client struct {
	server string
	http   *http.Client
}

// New returns a client with the credentials in PEM files.
func New(server, caFile, certFile, keyFile string) (*Client, error) {
	ca, err := os.ReadFile(caFile)
	if err != nil {
		return nil, fmt.Errorf("read CA: %w", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(ca) {
		return nil, fmt.Errorf("read CA: %s has no certificate", caFile)
	}
	cert, err := tls.LoadX509KeyPair(certFile, keyFile)
	if err != nil {
		return nil, fmt.Errorf("read client certificate: %w", err)
	}
	transport := &http.Transport{
		TLSClientConfig: &tls.Config{
			RootCAs: pool, Certificates: []tls.Certificate{cert}, MinVersion: tls.VersionTLS12,
		},
	}
	return &Client{server: server, http: &http.Client{Transport: transport, Timeout: 30 * time.Second}}, nil
}

// StatusError is an answer with a status other than 2xx.
type StatusError struct {
	Code int
	Text string
}

func (e *StatusError) Error() string { return fmt.Sprintf("apiserver answered %d: %s", e.Code, e.Text) }

// IsNotFound reports whether the apiserver does not know the object.
func IsNotFound(err error) bool {
	var status *StatusError
	return errors.As(err, &status) && status.Code == http.StatusNotFound
}

// Healthy returns an error unless the apiserver accepts requests.
func (c *Client) Healthy(ctx context.Context) error {
	_, err := c.request(ctx, http.MethodGet, "/readyz", nil, "")
	return err
}

// Get reads the object or list at a path into out.
func (c *Client) Get(ctx context.Context, path string, out any) error {
	data, err := c.request(ctx, http.MethodGet, path, nil, "")
	if err != nil {
		return fmt.Errorf("get %s: %w", path, err)
	}
	if err := json.Unmarshal(data, out); err != nil {
		return fmt.Errorf("get %s: parse answer: %w", path, err)
	}
	return nil
}

// Apply creates or changes the object at a path with server-side apply.
func (c *Client) Apply(ctx context.Context, path string, object Object) error {
	body, err := json.Marshal(object)
	if err != nil {
		return fmt.Errorf("apply %s: %w", path, err)
	}
	path += "?fieldManager=" + fieldManager + "&force=true"
	if _, err := c.request(ctx, http.MethodPatch, path, body, "application/apply-patch+yaml"); err != nil {
		return fmt.Errorf("apply %s: %w", path, err)
	}
	return nil
}

// Delete deletes the object at a path. It returns no error if the object is already gone.
func (c *Client) Delete(ctx context.Context, path string) error {
	if _, err := c.request(ctx, http.MethodDelete, path, nil, ""); err != nil && !IsNotFound(err) {
		return fmt.Errorf("delete %s: %w", path, err)
	}
	return nil
}

func (c *Client) request(ctx context.Context, method, path string, body []byte, contentType string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, method, c.server+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	if contentType != "" {
		req.Header.Set("Content-Type", contentType)
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	data, err := io.ReadAll(resp.Body)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode/100 != 2 {
		return nil, &StatusError{Code: resp.StatusCode, Text: errorMessage(data)}
	}
	return data, nil
}

// errorMessage returns the message of a Kubernetes Status. Any other answer is returned whole.
func errorMessage(data []byte) string {
	var status struct {
		Message string `json:"message"`
	}
	if err := json.Unmarshal(data, &status); err == nil && status.Message != "" {
		return status.Message
	}
	return strings.TrimSpace(string(data))
}
