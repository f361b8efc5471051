// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/deepfabric/elasticell-operator/pkg/controller"
	"github.com/deepfabric/elasticell-operator/pkg/controller/cellcluster"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// errOperatorDead answers the requests of a dead operator.
var errOperatorDead = errors.New("the operator is dead")

// operator is a process of the real operator in the simulated world.
type operator struct {
	run    *Run
	number int
	// dead stops all requests of the operator. crashed asks for a new operator.
	dead, crashed atomic.Bool
	cancel        context.CancelFunc
	done          chan struct{}
}

// startOperator starts an operator without any memory of earlier ones.
func (r *Run) startOperator() *operator {
	r.operators++
	o := &operator{run: r, number: r.operators, done: make(chan struct{})}
	kube, cells := r.API.Connect(sim.Link{Sight: r.sight(), Intercept: o.handleRequest})
	c, err := controller.NewRunner(controller.Options{
		Kube: kube, Cells: cells, Events: eventRecorder{o},
		PD: pdapi.NewFactory(pdapi.Options{Transport: r.World.Connect(o.interceptPD)}),
		// A single worker and no jitter keep runs reproducible.
		LauncherImage: launcherImage, ClusterResources: true, Workers: 1,
		Poll: pdstate.Options{IdleInterval: 30 * time.Second, BusyInterval: time.Second, Jitter: -1},
	}, cellcluster.NewController)
	require.NoError(r.T, err)
	ctx, cancel := context.WithCancel(context.Background())
	o.cancel = cancel
	go func() {
		defer close(o.done)
		if c.Start(ctx) == nil {
			c.Run(ctx)
		}
	}()
	return o
}

// stop ends the process if it still runs.
func (o *operator) stop() {
	o.dead.Store(true)
	o.cancel()
	<-o.done
}

// handleRequest handles all requests to Kubernetes.
func (o *operator) handleRequest(q sim.Request, do func() (runtime.Object, error)) (runtime.Object, error) {
	if o.dead.Load() {
		return nil, errOperatorDead
	}
	if rec := o.run.recorder; rec != nil {
		carryOut := do
		do = func() (runtime.Object, error) { return rec.InterceptKubernetes(q, carryOut) }
	}
	if !q.IsWrite() {
		if f := o.run.activeFault().Read; f != nil {
			if err := f(q); err != nil {
				return nil, err
			}
		}
		return do()
	}
	var answer runtime.Object
	err := o.sendWrite(newKubernetesWrite(q), func() (err error) {
		answer, err = do()
		return err
	})
	if err != nil {
		return nil, err
	}
	return answer, nil
}

// sendWrite carries out a write according to the fault's verdict.
func (o *operator) sendWrite(w Write, do func() error) error {
	verdict := o.run.judgeWrite(o, &w)
	switch verdict.kind {
	case kindCrashBefore:
		o.crash()
		return errOperatorDead
	case kindFail:
		return verdict.err
	case kindPause:
		<-verdict.until
	}
	if verdict.kind == kindPause {
		o.run.checkLateWrite(w)
	}
	err := do()
	switch verdict.kind {
	case kindCrashAfter:
		o.crash()
		return errOperatorDead
	case kindFailAfter:
		return verdict.err
	}
	return err
}

func (o *operator) crash() {
	o.dead.Store(true)
	o.crashed.Store(true)
}

// interceptPD wraps the handler of requests to PD.
func (o *operator) interceptPD(next http.Handler) http.Handler {
	return http.HandlerFunc(func(out http.ResponseWriter, q *http.Request) {
		if o.dead.Load() {
			panic(http.ErrAbortHandler)
		}
		serve := next
		if rec := o.run.recorder; rec != nil {
			serve = rec.InterceptPD(next)
		}
		serve = o.run.withPDFault(serve)
		w, writes := parsePDWrite(q)
		if !writes {
			serve.ServeHTTP(out, q)
			return
		}
		// The answer is held back until the verdict lets it through.
		held := httptest.NewRecorder()
		err := o.sendWrite(w, func() error {
			serve.ServeHTTP(held, q)
			return nil
		})
		var refusal *pdRefusal
		switch {
		case errors.As(err, &refusal):
			out.WriteHeader(refusal.status)
			_, _ = out.Write([]byte(refusal.body))
			return
		case errors.Is(err, errNoAnswer):
			<-q.Context().Done()
			panic(http.ErrAbortHandler)
		case err != nil:
			panic(http.ErrAbortHandler)
		}
		replayAnswer(out, held)
	})
}

// withPDFault lets the current fault disturb the requests to PD.
func (r *Run) withPDFault(pd http.Handler) http.Handler {
	return http.HandlerFunc(func(out http.ResponseWriter, q *http.Request) {
		serve := pd
		if f := r.activeFault().PD; f != nil {
			serve = f(r, pd)
		}
		serve.ServeHTTP(out, q)
	})
}

// replayAnswer sends an answer that was held back.
func replayAnswer(out http.ResponseWriter, held *httptest.ResponseRecorder) {
	maps.Copy(out.Header(), held.Header())
	out.WriteHeader(held.Code)
	_, _ = out.Write(held.Body.Bytes())
}
