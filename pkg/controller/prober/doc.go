// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package prober checks whether the proxies of many clusters answer requests.
//
// The readiness of a pod shows that a program runs, and PD's figures show that the stores report. Neither
// shows that a request for a key gets an answer. The prober therefore reads a few keys through a proxy every
// 5 seconds, as a client would. It writes nothing, and makes no requests to Kubernetes.
package prober
