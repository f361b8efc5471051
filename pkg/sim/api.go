// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"fmt"
	"slices"
	"sync"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/managedfields"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/applyconfigurations"
	kubefake "k8s.io/client-go/kubernetes/fake"
	kubescheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/testing"

	cellsfake "github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned/fake"
	cellsscheme "github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned/scheme"
)

// API is an API server in memory behind client-go's fake clientsets.
type API struct {
	// Kube and Cells are the clientsets of the code under test.
	Kube  *kubefake.Clientset
	Cells *cellsfake.Clientset
	// OtherKube and OtherCells are clientsets for everything else. Their requests are not recorded.
	OtherKube  *kubefake.Clientset
	OtherCells *cellsfake.Clientset

	history     *history
	kube, cells *tracker
}

// firstVersion is above 1, the version with which the operator expects an object to be absent.
const firstVersion = 1000

// kubeTypeConverter tells server-side apply how to merge lists. It is expensive to build.
var kubeTypeConverter = sync.OnceValue(func() managedfields.TypeConverter {
	return applyconfigurations.NewTypeConverter(kubescheme.Scheme)
})

// NewAPI returns an API server without objects.
func NewAPI() *API {
	h, mu := newHistory(), &sync.Mutex{}
	a := &API{
		history: h,
		kube:    newTracker(h, mu, kubescheme.Scheme, kubeTypeConverter),
		cells:   newTracker(h, mu, cellsscheme.Scheme, nil),
	}
	a.Kube, a.Cells = a.Connect(Link{})
	a.OtherKube, a.OtherCells = a.Connect(Link{})
	return a
}

// Link lets a test interfere between a client and the API server.
type Link struct {
	// Sight limits what the client sees; nil shows everything.
	Sight Sight
	// Intercept handles each request except watches. It calls do to carry out the request, or returns an
	// answer of its own. Nil carries out every request.
	Intercept func(r Request, do func() (runtime.Object, error)) (runtime.Object, error)
}

// Request describes a client's request.
type Request struct {
	// Verb is get, list, create, update, patch or delete.
	Verb string
	// Resource is the resource in the URL, such as pods or cellclusters/status.
	Resource, Namespace, Name string
	// Delete holds the options of a deletion.
	Delete *metav1.DeleteOptions
	// Body is the object or patch in the request, or nil.
	Body any
}

// IsWrite reports whether the request may change something.
func (r Request) IsWrite() bool { return r.Verb != "get" && r.Verb != "list" }

// String returns "verb resource name".
func (r Request) String() string { return r.Verb + " " + r.Resource + " " + r.Name }

// Connect returns clientsets whose requests pass through link.
func (a *API) Connect(link Link) (*kubefake.Clientset, *cellsfake.Clientset) {
	if link.Sight == nil {
		link.Sight = fullSight{}
	}
	if link.Intercept == nil {
		link.Intercept = func(_ Request, do func() (runtime.Object, error)) (runtime.Object, error) { return do() }
	}
	kube, cells := &kubefake.Clientset{}, &cellsfake.Clientset{}
	serveRequests(&kube.Fake, a.kube, link)
	serveRequests(&cells.Fake, a.cells, link)
	return kube, cells
}

// serveRequests answers all requests of a clientset from a tracker.
func serveRequests(client *testing.Fake, t *tracker, link Link) {
	react := testing.ObjectReaction(t)
	client.PrependReactor("*", "*", func(action testing.Action) (bool, runtime.Object, error) {
		o, err := link.Intercept(requestOf(action), func() (runtime.Object, error) {
			if list, ok := action.(testing.ListActionImpl); ok {
				return t.listFor(link.Sight, list.GetResource(), list.GetKind(), list.GetNamespace())
			}
			if update, ok := action.(testing.UpdateActionImpl); ok && update.Subresource == "status" {
				_, o, err := t.updateStatus(update)
				return o, err
			}
			_, o, err := react(action)
			if patch, ok := action.(testing.PatchActionImpl); ok && err == nil {
				o, err = t.Get(patch.Resource, patch.Namespace, patch.Name) // return the stored version
			}
			return o, err
		})
		return true, o, err
	})
	client.PrependWatchReactor("*", func(action testing.Action) (bool, watch.Interface, error) {
		var options metav1.ListOptions
		if w, ok := action.(testing.WatchActionImpl); ok {
			options = w.ListOptions
		}
		return true, t.watchFor(link.Sight, action.GetResource(), action.GetNamespace(), options), nil
	})
}

func requestOf(action testing.Action) Request {
	r := Request{
		Verb: action.GetVerb(), Resource: action.GetResource().Resource, Namespace: action.GetNamespace(),
		Name: actionName(action),
	}
	if s := action.GetSubresource(); s != "" {
		r.Resource += "/" + s
	}
	switch x := action.(type) {
	case testing.DeleteActionImpl:
		r.Delete = &x.DeleteOptions
	case testing.PatchActionImpl:
		r.Body = x.Patch
	case testing.CreateAction: // also matches updates
		r.Body = x.GetObject()
	}
	return r
}

// Requests returns the requests of Kube and then Cells, except lists and watches, as "verb
// resource[/subresource] name".
func (a *API) Requests() []string {
	return a.requestsWithVerb(func(verb string) bool { return verb != "list" && verb != "watch" })
}

// AllRequests returns Requests together with lists and watches.
func (a *API) AllRequests() []string { return a.requestsWithVerb(func(string) bool { return true }) }

func (a *API) requestsWithVerb(counts func(verb string) bool) []string {
	var out []string
	for _, action := range slices.Concat(a.Kube.Actions(), a.Cells.Actions()) {
		if !counts(action.GetVerb()) {
			continue
		}
		resource := action.GetResource().Resource
		if s := action.GetSubresource(); s != "" {
			resource += "/" + s
		}
		out = append(out, fmt.Sprintf("%s %s %s", action.GetVerb(), resource, actionName(action)))
	}
	return out
}

// ResetRequests forgets all recorded requests.
func (a *API) ResetRequests() {
	a.Kube.ClearActions()
	a.Cells.ClearActions()
}

func actionName(action testing.Action) string {
	switch x := action.(type) {
	case testing.CreateAction: // also matches updates
		return objectName(x.GetObject())
	case interface{ GetName() string }:
		return x.GetName()
	}
	return ""
}

func objectName(o runtime.Object) string {
	m, err := meta.Accessor(o)
	if err != nil {
		return ""
	}
	return m.GetName()
}

// kindsByResource maps the resources of a scheme to their kinds.
func kindsByResource(scheme *runtime.Scheme) map[schema.GroupVersionResource]schema.GroupVersionKind {
	out := map[schema.GroupVersionResource]schema.GroupVersionKind{}
	for gvk := range scheme.AllKnownTypes() {
		gvr, _ := meta.UnsafeGuessKindToResource(gvk)
		out[gvr] = gvk
	}
	return out
}
