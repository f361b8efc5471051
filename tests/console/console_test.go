// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package console

import (
	"fmt"
	"net/http/httptest"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
	"github.com/deepfabric/elasticell-operator/pkg/tools/console"
)

// sixStores is a cluster with two nodes in each of three zones.
func sixStores(t *testing.T) *stage {
	return newStage(t, 6, 48, func(s *v1alpha1.CellClusterSpec) { s.Store.Replicas = 6 })
}

// The page is readable in each state, in light and dark, and on a phone.
func TestPictures(t *testing.T) {
	s := sixStores(t)
	take := func(t *testing.T, name string) {
		b := newBrowser(t, s.serve(t).URL)
		b.open("shop/orders")
		if !isReady(s.cluster()) {
			b.await(`document.querySelector('.steps')`)
		}
		b.look(name, 1280, "light")
		b.look(name+"-dark", 1280, "dark")
		b.look(name+"-phone", 360, "light")
	}
	t.Run("healthy", func(t *testing.T) { take(t, "healthy") })

	s.edit(func(spec *v1alpha1.CellClusterSpec) { spec.Store.Image = "store:2" })
	s.advanceUntil(func(c *v1alpha1.CellCluster) bool {
		return c.Status.Operation != nil && c.Status.Operation.Target == "orders-store-3"
	})
	t.Run("upgrading", func(t *testing.T) { take(t, "upgrading") })

	s.world.KillNode("node-2")
	s.advanceUntil(func(c *v1alpha1.CellCluster) bool {
		return c.Status.Phase == v1alpha1.PhaseDegraded && c.Status.Store.ReadyReplicas < 6
	})
	t.Run("degraded", func(t *testing.T) { take(t, "degraded") })

	t.Run("many clusters", func(t *testing.T) {
		s.addClusters(40)
		b := newBrowser(t, s.serve(t).URL)
		b.open("")
		b.look("clusters", 1280, "light")
		b.look("clusters-dark", 1280, "dark")
		b.look("clusters-phone", 360, "light")
	})
}

// addClusters adds clusters of which some need somebody.
func (s *stage) addClusters(n int) {
	for i := range n {
		c := newCluster([]string{"shop", "web", "analytics"}[i%3],
			fmt.Sprintf("%s-%d", []string{"sessions", "carts", "search", "mail"}[i%4], i))
		set := func(kind string, status metav1.ConditionStatus) {
			c.Status.Conditions = append(c.Status.Conditions, metav1.Condition{
				Type: kind, Status: status, Reason: v1alpha1.ReasonAsExpected,
			})
		}
		c.Status.Phase, c.Status.PD.Summary, c.Status.Store.Summary, c.Status.Proxy.Summary = v1alpha1.PhaseNormal,
			"3/3", "3/3", "2/2"
		set(v1alpha1.ConditionAvailable, metav1.ConditionTrue)
		switch i {
		case 7:
			c.Status.Conditions, c.Status.Proxy.Summary = nil, "0/2"
			set(v1alpha1.ConditionAvailable, metav1.ConditionFalse)
			c.Status.Message = "pod search-7-proxy-6c9d-x2k4p is failing: the Secret search-users does not exist; " +
				"create it, or correct spec.proxy.gateway.usersSecret"
		case 12:
			set(v1alpha1.ConditionProgressing, metav1.ConditionTrue)
			c.Status.Message = "store 2/3 upgraded; moving the leaders away from pod sessions-12-store-0"
		case 20:
			c.Spec.Paused = true
		default:
			set(v1alpha1.ConditionReady, metav1.ConditionTrue)
		}
		s.world.API.Create(c)
	}
}

// The page changes by itself, and keeps the focus and what was typed.
func TestPageStaysCurrent(t *testing.T) {
	s := sixStores(t)
	server := s.serve(t)
	b := newBrowser(t, server.URL)
	b.open("")
	assert.Equal(t, "The cluster needs no attention", eval[string](b, `document.querySelector('h1').textContent`))
	run(b, chromedp.Focus(`.clusters a`))
	eval[bool](b, `window.loadedOnce = true`)
	s.addClusters(8)
	b.await(`document.querySelector('h1').textContent === '1 of 9 clusters needs attention'`)
	assert.Equal(t, "orders", eval[string](b, `document.activeElement.textContent`))
	assert.True(t, eval[bool](b, `window.loadedOnce`))
	assert.Contains(t, eval[string](b, `document.title`), "(1)")

	// A hidden page leaves all six connections of the browser to others.
	eval[bool](b, `window.hide = (hidden) => {
			Object.defineProperty(document, 'hidden', { value: hidden, configurable: true });
			return document.dispatchEvent(new Event('visibilitychange'));
		};
		hide(true)`)
	eval[bool](b, `window.others = Array.from({ length: 6 }, () => new EventSource('clusters')); true`)
	b.await(`others.every((other) => other.readyState === EventSource.OPEN)`)
	eval[bool](b, `others.forEach((other) => other.close()); hide(false)`)
	s.world.API.Create(newCluster("web", "late"))
	b.await(`document.querySelector('h1').textContent === '2 of 10 clusters need attention'`)

	server.CloseClientConnections()
	server.Close()
	b.await(`document.querySelector('#connection').textContent.startsWith('No connection to the console')`)
	assert.Equal(t, "orders", eval[string](b, `document.activeElement.textContent`), "what was there stays")
	assert.Equal(t, "off", eval[string](b, `document.querySelector('#connection time').ariaLive`),
		"a screen reader does not count the seconds")
}

// The page says why the server refuses to answer.
func TestRefusal(t *testing.T) {
	api := sim.NewAPI()
	c, err := console.New(console.Options{Kube: api.Kube, Cells: api.Cells})
	require.NoError(t, err)
	server := httptest.NewServer(c.Handler(t.Context())) // which has read nothing yet
	t.Cleanup(server.Close)
	b := newBrowser(t, server.URL)
	run(b, chromedp.Navigate(b.url))
	b.await(`document.querySelector('#connection').textContent.startsWith('The console is still reading from ` +
		`Kubernetes')`)
}

// While no operator works, no page says that all is well. An address that names no cluster shows all of them.
func TestOperatorIsAway(t *testing.T) {
	s := sixStores(t)
	operator := sim.Read[appsv1.Deployment](s.world.API, "cell-admin", "cell-controller-manager").DeepCopy()
	operator.Status.ReadyReplicas = 0
	s.world.API.Replace(operator, false)
	b := newBrowser(t, s.serve(t).URL)
	run(b, chromedp.Navigate(b.url+"/#orders"))
	b.await(`document.querySelector('h1').textContent === 'The operator needs attention'`)
	b.look("operator-away", 1280, "light")
	b.open("shop/orders")
	b.await(`document.querySelector('.answer + .answer').textContent.startsWith('The operator has no ready pod')`)
	b.look("operator-away-cluster", 1280, "light")
}

// Everything is reached by the keyboard, from all clusters to a change that is made.
func TestKeyboard(t *testing.T) {
	s := sixStores(t)
	b := newBrowser(t, s.serve(t).URL)
	b.open("")
	b.press(kb.Tab, kb.Tab)
	assert.NotEqual(t, "none", eval[string](b, `getComputedStyle(document.activeElement).outlineStyle`),
		"one sees where the focus is")
	b.press(kb.Enter)
	b.await(`document.querySelector('.zones')`)
	assert.Equal(t, "main", eval[string](b, `document.activeElement.id`), "a reader begins with the new page")

	b.press(kb.Tab, "spec.store.replicas=7", kb.Enter)
	b.await(`document.querySelector('.steps')`)
	b.look("plan", 1280, "light")
	b.look("plan-phone", 360, "dark")
	assert.Equal(t, "change", eval[string](b, `document.activeElement.id`))
	assert.Contains(t, eval[string](b, `document.querySelector('.steps').textContent`), "Create orders-store-6")
	assert.EqualValues(t, 6, s.cluster().Spec.Store.Replicas, "a plan changes nothing")

	reached := []string{}
	for range 4 {
		b.press(kb.Tab)
		reached = append(reached, eval[string](b, `document.activeElement.textContent || document.activeElement.id`))
	}
	assert.Equal(t, []string{"Show the plan", "Based on", "token", "Set spec.store.replicas=7"}, reached)
	run(b, chromedp.Focus(`#token`))
	b.press("anna", kb.Enter)
	b.await(`document.querySelector('.message').textContent.startsWith('The change is made')`)
	assert.EqualValues(t, 7, s.cluster().Spec.Store.Replicas)
}
