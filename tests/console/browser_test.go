// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package console

import (
	"context"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned"
	"github.com/deepfabric/elasticell-operator/pkg/tools/console"
)

// browser is a page in Chromium that shows the console.
type browser struct {
	t   *testing.T
	ctx context.Context
	url string

	mu       sync.Mutex
	problems []string
}

// serve serves the console of a stage, on which no time passes meanwhile.
func (s *stage) serve(t *testing.T) *httptest.Server {
	t.Helper()
	c, err := console.New(console.Options{
		Kube: s.world.API.OtherKube, Cells: s.world.API.OtherCells, PD: s.pd, ClusterResources: true,
		OperatorNamespace: "cell-admin", Now: s.clock.Now,
		As: func(string) (versioned.Interface, error) { return s.world.API.OtherCells, nil },
	})
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		c.Run(ctx)
	}()
	server := httptest.NewServer(c.Handler(ctx))
	t.Cleanup(func() {
		cancel()
		server.Close()
		<-done
	})
	require.Eventually(t, c.Ready, 10*time.Second, time.Millisecond)
	return server
}

// newBrowser opens an empty page. When the test ends, the page must have had no errors and have asked nobody but url.
func newBrowser(t *testing.T, url string) *browser {
	t.Helper()
	program, err := exec.LookPath("chromium")
	if err != nil {
		t.Skip("there is no chromium; hack/install-needs.sh installs it")
	}
	ctx, stop := chromedp.NewExecAllocator(t.Context(), chromedp.ExecPath(program),
		chromedp.Headless, chromedp.NoSandbox)
	t.Cleanup(stop)
	b := &browser{t: t, url: url}
	ctx, cancel := chromedp.NewContext(ctx, chromedp.WithListener(b.watch))
	t.Cleanup(cancel)
	b.ctx = ctx
	require.NoError(t, chromedp.Do(ctx)) // the browser runs as long as this context, so it needs one without a timeout
	t.Cleanup(func() { assert.Empty(t, b.problems) })
	return b
}

// watch reports errors, and requests to other servers.
func (b *browser) watch(event any) {
	switch e := event.(type) {
	case *network.EventRequestWillBeSent:
		if !strings.HasPrefix(e.Request.URL, b.url+"/") {
			b.report("a request to " + e.Request.URL)
		}
	case *runtime.EventExceptionThrown:
		b.report(fmt.Sprintf("%s %+v", e.ExceptionDetails.Text, e.ExceptionDetails.Exception))
	case *log.EventEntryAdded:
		if e.Entry.Source != log.EntrySourceNetwork { // the server may be gone on purpose
			b.report(e.Entry.Text)
		}
	}
}

func (b *browser) report(problem string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.problems = append(b.problems, problem)
}

// run runs an action and returns its result.
func run[T any](b *browser, action chromedp.Action[T]) T {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, 30*time.Second)
	defer cancel()
	v, err := chromedp.Run(ctx, action)
	require.NoError(b.t, err)
	return v
}

// press presses some keys.
func (b *browser) press(keys ...string) {
	b.t.Helper()
	for _, k := range keys {
		run(b, chromedp.KeyEvent(k))
	}
}

// open opens a page of the console. cluster is namespace/name, or "" for all clusters.
func (b *browser) open(cluster string) {
	b.t.Helper()
	run(b, chromedp.Navigate(b.url+"/#"+cluster))
	b.await(`document.querySelector('main h1')`)
	if cluster != "" {
		b.await(`document.querySelector('.zones')`)
	}
}

// await waits until an expression is true. An expression that fails is not true yet.
func (b *browser) await(expression string) {
	b.t.Helper()
	run(b, chromedp.Evaluate[bool](fmt.Sprintf(`new Promise((done) => {
		const check = () => {
			try {
				if (%s) return done(true);
			} catch {}
			setTimeout(check, 50);
		};
		check();
	})`, expression), chromedp.EvalAwaitPromise))
}

// eval returns the value of an expression.
func eval[T any](b *browser, expression string) T {
	b.t.Helper()
	return run(b, chromedp.Evaluate[T](expression))
}

// look sets the width of the window in pixels and the colour scheme, checks the page, and writes a picture of all of
// it.
func (b *browser) look(name string, width int64, scheme string) {
	b.t.Helper()
	_, err := chromedp.Call(b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
		Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}},
	})
	require.NoError(b.t, err)
	run(b, chromedp.EmulateViewport(width, 800))
	assert.Empty(b.t, eval[[]string](b, unreadable), "%s: text with too little contrast", name)
	assert.Empty(b.t, eval[[]string](b, overflowing), "%s: wider than the window", name)
	picture := run(b, chromedp.FullScreenshot(100))
	directory := filepath.Join("..", "..", "_out", "console")
	require.NoError(b.t, os.MkdirAll(directory, 0o755))
	require.NoError(b.t, os.WriteFile(filepath.Join(directory, name+".png"), picture, 0o644))
}

// unreadable lists the texts whose contrast is below 4.5 to 1, which WCAG 2 asks for at level AA.
const unreadable = `(() => {
	const parse = (color) => color.match(/[\d.]+/g).map(Number);
	const luminance = (color) => parse(color).slice(0, 3)
		.map((c) => c / 255).map((c) => (c <= 0.04045 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4))
		.reduce((sum, c, i) => sum + c * [0.2126, 0.7152, 0.0722][i], 0);
	const ground = (e) => {
		for (; e; e = e.parentElement) {
			const color = getComputedStyle(e).backgroundColor;
			if (parse(color)[3] !== 0) return color;
		}
		return matchMedia('(prefers-color-scheme: dark)').matches ? 'rgb(0, 0, 0)' : 'rgb(255, 255, 255)';
	};
	const found = [];
	const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
	while (texts.nextNode()) {
		const e = texts.currentNode.parentElement;
		if (!texts.currentNode.data.trim() || !e.checkVisibility()) continue;
		const [dark, light] = [luminance(getComputedStyle(e).color), luminance(ground(e))].sort((a, b) => a - b);
		const contrast = (light + 0.05) / (dark + 0.05);
		if (contrast < 4.5) found.push(contrast.toFixed(1) + ': ' + texts.currentNode.data);
	}
	return found;
})()`

// overflowing lists the elements that reach beyond the window.
const overflowing = `[...document.querySelectorAll('body *')]
	.filter((e) => e.checkVisibility() && e.getBoundingClientRect().right > document.documentElement.clientWidth + 0.5)
	.map((e) => e.outerHTML.slice(0, 100))`
