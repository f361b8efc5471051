// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"bufio"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/tests/e2e/harness"
)

// TestConsole opens the console as docs/console.md describes. The console's pod must reach Kubernetes and PD.
func TestConsole(t *testing.T) {
	w, _ := ensureDemoCluster(t)
	upgrade := []string{
		"upgrade", harness.OperatorRelease, "charts/cell-operator", "--namespace=" + harness.OperatorNamespace,
	}
	w.Helm(t, append(upgrade, "--set=console.enabled=true", "--wait")...)
	t.Cleanup(func() { w.Helm(t, append(upgrade, "--reset-values", "--wait")...) })
	url := "http://" + w.ForwardPort(t, harness.OperatorNamespace, "deployment/cell-console", 8080)
	body := func(response *http.Response, err error) string {
		require.NoError(t, err)
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		require.NoError(t, err)
		return string(text)
	}

	assert.Contains(t, body(http.Get(url)), "<title>")
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url+"/clusters/cell/demo", nil)
	require.NoError(t, err)
	request.Header.Set("Accept", "text/event-stream")
	stream, err := (&http.Client{Timeout: time.Minute}).Do(request)
	require.NoError(t, err)
	defer stream.Body.Close()
	require.True(t, regexp.MustCompile(`"leaders":[1-9]`).MatchReader(bufio.NewReader(stream.Body)),
		"the console shows the leaders that PD knows")

	edit := strings.NewReader(`{"set": ["spec.store.image=store:2"]}`)
	assert.Contains(t, body(http.Post(url+"/clusters/cell/demo/plan", "application/json", edit)),
		"Restart demo-store-0")
}
