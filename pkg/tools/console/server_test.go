// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package console

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	clienttesting "k8s.io/client-go/testing"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned"
	cellsfake "github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned/fake"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// nextState returns the next state in a stream.
func nextState[T any](t *testing.T, stream *bufio.Scanner) T {
	t.Helper()
	var v T
	for event := ""; stream.Scan(); {
		name, isName := strings.CutPrefix(stream.Text(), "event: ")
		data, isData := strings.CutPrefix(stream.Text(), "data: ")
		switch {
		case isName:
			event = name
		case isData && event == "":
			require.NoError(t, json.Unmarshal([]byte(data), &v))
			return v
		case stream.Text() == "":
			event = ""
		}
	}
	require.Fail(t, "the stream has ended", "%v", stream.Err())
	return v
}

func follow(t *testing.T, url string) *bufio.Scanner {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	require.NoError(t, err)
	request.Header.Set("Accept", "text/event-stream")
	response, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	t.Cleanup(func() { response.Body.Close() })
	require.Equal(t, "text/event-stream", response.Header.Get("Content-Type"))
	lines := bufio.NewScanner(response.Body)
	lines.Buffer(nil, 1<<20)
	return lines
}

// A page hears of each change without asking again.
func TestStreams(t *testing.T) {
	f := newFixture(t)
	_, url := f.start(t)
	overview, cluster := follow(t, url+"/clusters"), follow(t, url+"/clusters/ns/demo")
	assert.Equal(t, Well, nextState[Overview](t, overview).Clusters[0].Health)
	state := nextState[Cluster](t, cluster)
	for state.Status == nil { // PD has not answered yet
		state = nextState[Cluster](t, cluster)
	}
	assert.Len(t, state.Status.Members, 8)
	assert.Contains(t, state.Explanation.Answer, "The operator has nothing to do")

	setConditions(f.cluster, v1alpha1.ConditionDegraded)
	f.cluster.Status.Message = "store 2 is lost"
	_, err := f.cells.DeepfabricV1alpha1().CellClusters(ct.Namespace).UpdateStatus(t.Context(), f.cluster,
		metav1.UpdateOptions{})
	require.NoError(t, err)
	changed := nextState[Overview](t, overview).Clusters[0]
	assert.Equal(t, Degraded, changed.Health)
	assert.Equal(t, "store 2 is lost", changed.Message)
	for state.Health != Degraded {
		state = nextState[Cluster](t, cluster)
	}

	require.NoError(t,
		f.cells.DeepfabricV1alpha1().CellClusters(ct.Namespace).Delete(t.Context(), "demo", metav1.DeleteOptions{}))
	assert.Equal(t, "There is no cell cluster demo in namespace ns.", nextState[failure](t, cluster).Error)
}

// Two hundred clusters cost the API server the watches of an operator, and no more.
func TestCost(t *testing.T) {
	f := newFixture(t)
	for i := range 200 {
		c := ct.Cluster(fmt.Sprintf("cluster-%d", i))
		_, err := f.cells.DeepfabricV1alpha1().CellClusters(ct.Namespace).Create(t.Context(), c, metav1.CreateOptions{})
		require.NoError(t, err)
	}
	f.cells.ClearActions()
	f.kube.ClearActions()
	_, url := f.start(t)
	assert.Len(t, nextState[Overview](t, follow(t, url+"/clusters")).Clusters, 201)
	requests := map[string]int{}
	for _, a := range append(f.kube.Actions(), f.cells.Actions()...) {
		requests[a.GetVerb()+" "+a.GetResource().Resource]++
	}
	delete(requests, "list cellclusters") // also the sign of life
	for request, n := range requests {
		verb, resource, _ := strings.Cut(request, " ")
		assert.Contains(t, []string{"list", "watch"}, verb)
		// Of clusters and pods, of clusters and the operator.
		most := map[string]int{"events": 2, "deployments": 2}[resource]
		assert.LessOrEqual(t, n, max(most, 1), request)
	}
	assert.Len(t, requests, 2*14-1, "the resources that the operator watches, and events")
}

// A feed runs once for all its followers, and ends with the last one.
func TestFeeds(t *testing.T) {
	x := feeds{all: map[string]*feed{}}
	var running atomic.Int32
	ended := make(chan struct{})
	run := func(ctx context.Context, f *feed) {
		running.Add(1)
		f.publish(func() (any, error) { return "state", nil })
		<-ctx.Done()
		close(ended)
	}
	first, leaveFirst := x.follow("a", run)
	second, leaveSecond := x.follow("a", run)
	assert.Same(t, first, second)
	leaveFirst()
	assert.NotEmpty(t, x.all)
	leaveSecond()
	<-ended
	assert.Empty(t, x.all)
	assert.EqualValues(t, 1, running.Load())
}

// A cluster that makes the console panic has a page that says so, and all others go on.
func TestPanics(t *testing.T) {
	f := newFixture(t)
	f.options.PD = func([]corev1.Pod) pdapi.Factory { panic("broken") }
	_, url := f.start(t)
	cluster := follow(t, url+"/clusters/ns/demo")
	state := nextState[Cluster](t, cluster)
	for state.Explanation == nil {
		state = nextState[Cluster](t, cluster)
	}
	assert.Contains(t, fmt.Sprintf("%+v", state.Explanation),
		"report the stack trace in the console's log: panic: broken")
	code, text := post(t, url+"/clusters/ns/demo/plan", `{"set": ["spec.store.replicas=5"]}`)
	assert.Equal(t, http.StatusInternalServerError, code)
	assert.Contains(t, text, "panic: broken")

	x := &feed{changed: make(chan struct{})}
	x.publish(func() (any, error) { panic("broken") })
	shown, _ := x.latest()
	assert.Contains(t, string(shown), `{"error":"this cluster reveals a bug`)
}

// stuckClient is the connection of a client that no longer reads.
type stuckClient struct {
	http.ResponseWriter
	deadline time.Time
}

func (c *stuckClient) SetWriteDeadline(at time.Time) error {
	c.deadline = at
	return nil
}

func (c *stuckClient) FlushError() error {
	if c.deadline.IsZero() {
		return nil
	}
	return os.ErrDeadlineExceeded
}

func TestStreamToStuckClientEnds(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	s := &Server{Options: Options{Now: ct.Now}}
	s.stream(ctx, &stuckClient{ResponseWriter: httptest.NewRecorder()}, &feed{changed: make(chan struct{})})
	assert.NoError(t, ctx.Err(), "nothing limits how long a write takes")
}

func post(t *testing.T, url, body string, headers ...string) (int, string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url, strings.NewReader(body))
	require.NoError(t, err)
	for i := 0; i < len(headers); i += 2 {
		request.Header.Set(headers[i], headers[i+1])
	}
	response, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return response.StatusCode, strings.TrimSpace(string(text))
}

func TestPlan(t *testing.T) {
	_, url := newFixture(t).start(t)
	code, text := post(t, url+"/clusters/ns/demo/plan", `{"set": ["spec.store.image=store:2"]}`)
	require.Equal(t, http.StatusOK, code, text)
	var p planAnswer
	require.NoError(t, json.Unmarshal([]byte(text), &p))
	assert.Contains(t, p.Summary, "steps")
	assert.Contains(t, text, "Restart demo-store-2")
	assert.Contains(t, text, "the cluster is ready with this spec")
	assert.Contains(t, text, "which no API server has checked")

	for name, test := range map[string]struct {
		path, body string
		headers    []string
		code       int
		want       string
	}{
		"not a field": {
			path: "ns/demo", body: `{"set": ["replicas=5"]}`, code: http.StatusBadRequest,
			want: "write it like spec.store.replicas=5",
		},
		"unknown field": {
			path: "ns/demo", body: `{"set": ["spec.stores=5"]}`, code: http.StatusUnprocessableEntity, want: "stores",
		},
		"nothing": {path: "ns/demo", body: `{}`, code: http.StatusBadRequest, want: "name a field"},
		"unknown cluster": {
			path: "ns/other", body: `{"set": ["spec.store.replicas=5"]}`, code: http.StatusNotFound,
			want: "There is no cell cluster other",
		},
		"another page": {
			path: "ns/demo", body: `{"set": ["spec.store.replicas=5"]}`,
			headers: []string{"Sec-Fetch-Site", "cross-site"}, code: http.StatusForbidden, want: "cross-origin",
		},
	} {
		t.Run(name, func(t *testing.T) {
			code, text := post(t, url+"/clusters/"+test.path+"/plan", test.body, test.headers...)
			assert.Equal(t, test.code, code)
			assert.Contains(t, text, test.want)
		})
	}
}

// Changes are made with the token of the user. The console's own clients write nothing.
func TestChange(t *testing.T) {
	f := newFixture(t)
	const body = `{"set": ["spec.store.replicas=5"], "generation": 1}`
	_, url := f.start(t)
	code, _ := post(t, url+"/clusters/ns/demo/change", body, "Authorization", "Bearer anna")
	assert.Equal(t, http.StatusMethodNotAllowed, code, "only with --allow-changes")

	live := f.cluster.DeepCopy()
	live.ResourceVersion = "7"
	edited := live.DeepCopy() // and the console has yet to hear of it
	edited.Generation++
	users := map[string]*cellsfake.Clientset{}
	for name, c := range map[string]*v1alpha1.CellCluster{"anna": live, "ben": live, "cleo": edited} {
		users[name] = cellsfake.NewSimpleClientset(c)
	}
	patches := func(user string) (out []string) {
		for _, a := range users[user].Actions() {
			if p, ok := a.(clienttesting.PatchAction); ok {
				out = append(out, string(p.GetPatch()))
			}
		}
		return out
	}
	users["ben"].PrependReactor("patch", "cellclusters", func(clienttesting.Action) (bool, runtime.Object, error) {
		return true, nil, apierrors.NewForbidden(schema.GroupResource{Resource: "cellclusters"}, "demo",
			errors.New("ben may not patch it"))
	})
	conflicts := 1
	users["anna"].PrependReactor("patch", "cellclusters", func(clienttesting.Action) (bool, runtime.Object, error) {
		conflicts--
		return conflicts >= 0, nil,
			apierrors.NewConflict(schema.GroupResource{Resource: "cellclusters"}, "demo", errors.New("modified"))
	})
	f.options.As = func(token string) (versioned.Interface, error) { return users[token], nil }
	_, url = f.start(t)
	url += "/clusters/ns/demo/change"
	code, text := post(t, url, body)
	assert.Equal(t, http.StatusUnauthorized, code)
	assert.Contains(t, text, "kubectl create token")
	code, text = post(t, url, body, "Authorization", "Bearer ben")
	assert.Equal(t, http.StatusForbidden, code)
	assert.Contains(t, text, "ben may not patch it")
	code, text = post(t, url, body, "Authorization", "Bearer cleo")
	assert.Equal(t, http.StatusConflict, code)
	assert.Contains(t, text, "look at a new plan")
	assert.Empty(t, patches("cleo"))
	code, _ = post(t, url, body, "Authorization", "Bearer anna", "Sec-Fetch-Site", "cross-site")
	assert.Equal(t, http.StatusForbidden, code, "a proxy may add the token to requests of other pages")
	assert.Empty(t, users["anna"].Actions())

	code, text = post(t, url, body, "Authorization", "Bearer anna")
	require.Equal(t, http.StatusNoContent, code, text)
	require.Len(t, patches("anna"), 2, "the operator has written the status meanwhile")
	assert.JSONEq(t, `{"metadata": {"resourceVersion": "7"}, "spec": {"store": {"replicas": 5}}}`, patches("anna")[1])
	for _, a := range append(f.kube.Actions(), f.cells.Actions()...) {
		assert.Contains(t, []string{"list", "watch"}, a.GetVerb())
	}
}

// The page loads nothing from elsewhere, and no other page can contain it.
func TestPage(t *testing.T) {
	_, url := newFixture(t).start(t)
	for path, kind := range map[string]string{
		"/": "text/html", "/app.js": "text/javascript", "/style.css": "text/css", "/icon.svg": "image/svg+xml",
	} {
		response, err := http.Get(url + path)
		require.NoError(t, err)
		text, err := io.ReadAll(response.Body)
		require.NoError(t, err)
		response.Body.Close()
		assert.Equal(t, http.StatusOK, response.StatusCode, path)
		assert.Contains(t, response.Header.Get("Content-Type"), kind)
		assert.Contains(t, response.Header.Get("Content-Security-Policy"), "default-src 'none'; script-src 'self'")
		assert.NotContains(t, strings.ReplaceAll(string(text), "http://www.w3.org/2000/svg", ""), "://", path)
	}
}

func TestForeignHostsAreRefused(t *testing.T) {
	for host, want := range map[string]int{
		"localhost:8080": http.StatusOK, "127.0.0.1": http.StatusOK, "[::1]:8080": http.StatusOK,
		"localhost.example.com:8080": http.StatusMisdirectedRequest,
	} {
		answer := httptest.NewRecorder()
		(&Server{}).Handler(t.Context()).ServeHTTP(answer, httptest.NewRequest(http.MethodGet, "http://"+host+"/", nil))
		assert.Equal(t, want, answer.Code, host)
	}
}
