// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package gateway makes Elasticell's proxy behave like Redis. Each request gets its own answer, in order,
// however the client pipelines. The gateway itself handles greetings, passwords and TLS.
//
// One goroutine serves each client. It takes all requests that have arrived, runs requests with different
// keys in parallel, and writes all answers at once. The table in commands.go defines how each command is
// answered.
//
// A write is never repeated once the proxy may have received it; see exchange.go. What happens when a store dies is
// decided behind the proxy, in ../link/router.go.
//
// The package runs next to the proxy and must not import Kubernetes packages.
package gateway
