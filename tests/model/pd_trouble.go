// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"

	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// pdTrouble is a problem that PD has for some seconds.
type pdTrouble struct {
	name  string
	begin func(*Run)
	end   func(*Run)
	// falsify changes PD's answers during the trouble. It is nil if PD tells the truth.
	falsify func(path string, body []byte) []byte
}

const (
	troubleSeconds = 10
	// idlePollSeconds is how long the operator may take to notice a change in an idle PD.
	idlePollSeconds = 35
)

func setModes(m pdsim.Mode) func(*Run) { return func(r *Run) { r.World.PD.SetAllModes(m) } }

var doNothing = func(*Run) {}

// pdTroubles are all kinds of trouble.
var pdTroubles = []pdTrouble{
	{name: "silent", begin: setModes(pdsim.Unresponsive), end: setModes(pdsim.Healthy)},
	{name: "talking garbage", begin: setModes(pdsim.Garbage), end: setModes(pdsim.Healthy)},
	{name: "refusing with code 1", begin: setModes(pdsim.Refusing), end: setModes(pdsim.Healthy)},
	{name: "panicking", begin: setModes(pdsim.Panicking), end: setModes(pdsim.Healthy)},
	{name: "leaderless", begin: func(r *Run) { r.World.PD.ExpireLeaderLease() }, end: doNothing},
	{name: "freshly elected", begin: func(r *Run) { r.World.ElectAnotherLeader() }, end: doNothing},
	{name: "not hearing of the stores", begin: doNothing, end: doNothing, falsify: withoutHeartbeats},
	{name: "saying that stores hold nothing", begin: doNothing, end: doNothing, falsify: withoutCells},
	{
		name: "cut off from the stores", begin: func(r *Run) { r.World.PDIsolated = true },
		end: func(r *Run) { r.World.PDIsolated = false },
	},
	{
		name:  "starved with the stores",
		begin: func(r *Run) { r.World.IsStarved = func(*corev1.Pod) bool { return true } },
		end:   func(r *Run) { r.World.IsStarved = nil },
	},
	{name: "losing a store's Down", begin: func(r *Run) {
		for _, s := range r.World.PD.StoreInfos() {
			r.World.PD.RaceNextDown(s.ID)
		}
	}, end: doNothing},
}

// pdTroubleAtWrite causes trouble at the n-th write.
func pdTroubleAtWrite(n int, p pdTrouble) Fault {
	struck := -1
	f := atWrite("pd "+p.name+" at", n, Verdict{})
	f.Write = func(r *Run, _ int, w Write) Verdict {
		if w.N == n && struck < 0 && r.World.PD != nil {
			struck = r.Seconds
			p.begin(r)
		}
		return Verdict{}
	}
	f.EachSecond = func(r *Run) {
		if struck >= 0 && r.Seconds == struck+troubleSeconds {
			p.end(r)
		}
	}
	f.Lift = func(r *Run) {
		p.end(r)
		r.advance(idlePollSeconds) // until the status shows the new leader
	}
	f.PD = func(r *Run, next http.Handler) http.Handler {
		if p.falsify == nil || struck < 0 || r.Seconds > struck+troubleSeconds {
			return next
		}
		return falsifyAnswers(next, p.falsify)
	}
	return f
}

// falsifyAnswers changes PD's answers to reads.
func falsifyAnswers(next http.Handler, falsify func(string, []byte) []byte) http.Handler {
	return http.HandlerFunc(func(out http.ResponseWriter, q *http.Request) {
		if q.Method != http.MethodGet {
			next.ServeHTTP(out, q)
			return
		}
		held := httptest.NewRecorder()
		next.ServeHTTP(held, q)
		changed := bytes.NewBuffer(falsify(q.URL.Path, held.Body.Bytes()))
		held.Header().Set("Content-Length", fmt.Sprint(changed.Len()))
		held.Body = changed
		replayAnswer(out, held)
	})
}

var (
	heartbeatPattern = regexp.MustCompile(`"lastHeartbeatTS":\d+`)
	cellCountPattern = regexp.MustCompile(`"(cellCount|leaderCount)":\d+`)
)

// withoutHeartbeats removes the heartbeats of all stores, as a new PD leader does not know them.
func withoutHeartbeats(path string, body []byte) []byte {
	if path != "/pd/api/v1/stores" {
		return body
	}
	return heartbeatPattern.ReplaceAll(body, []byte(`"lastHeartbeatTS":-62135596800`))
}

// withoutCells makes PD claim that all stores are empty. Only the full list of cells remains true.
func withoutCells(path string, body []byte) []byte {
	switch path {
	case "/pd/api/v1/stores":
		return cellCountPattern.ReplaceAll(body, []byte(`"$1":0`))
	case "/pd/api/v1/cells", "/pd/api/v1/system":
		return body
	}
	if bytes.Contains([]byte(path), []byte("/cells")) {
		empty, err := json.Marshal(map[string]any{"code": 0, "error": "", "value": []any{}})
		if err == nil {
			return empty
		}
	}
	return body
}
