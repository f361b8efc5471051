// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/scheduler/predicates"
)

// maxRequestSize is how many bytes of a request are read. The names of 20,000 nodes and a pod take less than 3 MiB.
const maxRequestSize = 16 << 20

// errNoNodeNames is the answer to a KubeSchedulerConfiguration that is not the chart's.
var errNoNodeNames = errors.New("the request has nodes instead of their names, or no pod: " +
	"set nodeCacheCapable to true in the extender's entry of the KubeSchedulerConfiguration")

// extenderArgs is an extenderv1.ExtenderArgs.
type extenderArgs struct {
	Pod       *corev1.Pod
	NodeNames *nodeNames
}

// nodeNames are decoded as substrings of one string, since there may be thousands.
type nodeNames []string

// UnmarshalJSON implements json.Unmarshaler; text is valid JSON.
func (n *nodeNames) UnmarshalJSON(text []byte) error {
	if bytes.IndexByte(text, '\\') >= 0 || len(text) == 0 || text[0] != '[' {
		return json.Unmarshal(text, (*[]string)(n)) // rare: names of nodes have no escapes
	}
	rest := string(text)
	out := make([]string, 0, strings.Count(rest, ",")+1)
	for {
		_, after, found := strings.Cut(rest, `"`)
		if !found {
			break
		}
		name, after, _ := strings.Cut(after, `"`)
		out, rest = append(out, name), after
	}
	*n = out
	return nil
}

func readArgs(r *http.Request) (*corev1.Pod, []string, error) {
	var q extenderArgs
	if err := decodeRequest(r, &q); err != nil {
		return nil, nil, err
	}
	if q.Pod == nil || q.NodeNames == nil {
		return nil, nil, errNoNodeNames
	}
	return q.Pod, *q.NodeNames, nil
}

// bufferPool holds buffers for the bodies of requests and answers.
var bufferPool = sync.Pool{New: func() any { return new(bytes.Buffer) }}

func getBuffer() *bytes.Buffer {
	b, ok := bufferPool.Get().(*bytes.Buffer)
	if !ok {
		b = new(bytes.Buffer) // never happens: the pool holds only buffers
	}
	b.Reset()
	return b
}

func decodeRequest(r *http.Request, into any) error {
	text := getBuffer()
	defer bufferPool.Put(text)
	if _, err := text.ReadFrom(io.LimitReader(r.Body, maxRequestSize)); err != nil {
		return fmt.Errorf("read request: %w", err)
	}
	if err := json.Unmarshal(text.Bytes(), into); err != nil {
		return fmt.Errorf("decode request: %w", err)
	}
	return nil
}

// writeFilterResult writes an extenderv1.ExtenderFilterResult as JSON. It does not use the standard encoder,
// which would sort thousands of nodes and encode the reason that they share for each of them.
func writeFilterResult(into *bytes.Buffer, a predicates.Result) {
	size := 256
	for _, n := range a.Nodes {
		size += len(n) + 3
	}
	reasons := make([][]byte, len(a.Reasons))
	for i, r := range a.Reasons {
		reasons[i] = quoteJSON(r)
	}
	for _, r := range a.Refused {
		size += len(r.Node) + len(reasons[r.Reason]) + 4
	}
	into.Grow(size)
	out := append(into.AvailableBuffer(), `{"NodeNames":[`...)
	for i, n := range a.Nodes {
		if i > 0 {
			out = append(out, ',')
		}
		out = appendName(out, n)
	}
	// No eviction makes a domain less full, so kube-scheduler need not try any on these nodes.
	out = append(out, `],"FailedAndUnresolvableNodes":{`...)
	for i, r := range a.Refused {
		if i > 0 {
			out = append(out, ',')
		}
		out = append(appendName(out, r.Node), ':')
		out = append(out, reasons[r.Reason]...)
	}
	into.Write(append(out, `}}`...))
}

// appendName appends the name of a node as a JSON string. Names in Kubernetes need no escapes.
func appendName(out []byte, name string) []byte {
	for i := range len(name) {
		if c := name[i]; c < ' ' || c == '"' || c == '\\' || c >= 0x7f {
			return append(out, quoteJSON(name)...)
		}
	}
	out = append(out, '"')
	out = append(out, name...)
	return append(out, '"')
}

func quoteJSON(text string) []byte {
	out, err := json.Marshal(text)
	if err != nil {
		return []byte(`""`) // never happens: every string can be encoded
	}
	return out
}
