#!/usr/bin/env bash
# Copyright 2026 The Cell Operator Authors.
# SPDX-License-Identifier: Apache-2.0
#
# Runs the tests: test.sh unit|all|model-all|bench.
#   unit   quick tests that need only Go; a minute
#   all    all tests, most of them with the race detector. Some need a real API server or real
#          nodes on this machine (needs root, and installs what is missing)
#   model-all  all of tests/model, of which "all" runs only a part. This includes all
#          planted bugs and all schedules of faults, except that it runs one in six schedules
#          with manual changes, and one in four with PD faults, changed answers or two
#          operators. Takes an hour and a half on two cores.
#   bench  the benchmarks of docs/performance.md, with a real API server; accepts the flags
#          of tests/bench, such as -short
# All of them except bench end with the failed tests, their output, and the number of tests.
set -euo pipefail
cd "$(dirname "$0")/.."

out=$PWD/_out
export CGO_ENABLED=0
# The tests must not use the user's own clusters.
unset KUBECONFIG

# suite NAME MODULE ARGS...: runs go test in a module and prints its events for gotestsum.
# There is no vet, since `make verify` runs all of it. Suites that read files of other modules, such as
# the charts, need -count=1: go would not notice that these files have changed.
failed=0
suite() {
	printf '\n--- %s\n' "$1"
	go test -C "$2" -json -vet=off "${@:3}" || failed=1
}

# raced NAME MODULE ARGS...: like suite, but with the race detector, which needs cgo.
raced() { CGO_ENABLED=1 suite "$1" "$2" -race "${@:3}"; }

unit() {
	suite "operator" . ./...
	suite "tools" hack/tools ./...
	suite "charts" tests/charts -count=1 ./...
	suite "tool that makes a Kubernetes" tests/cluster ./internal/...
	suite "stand-in for Elasticell" tests/elasticell ./internal/...
}

# raced_workloads are workloads of the model that together cover all operations. The others share no further data
# between goroutines, but would take minutes with the race detector.
raced_workloads='create|upgrade-all|pd-5-to-3|store-5-to-3|grow-volumes|replace-pd|replace-store|drain-a-node|lost-node'

# computing are the suites that keep all cores busy. Their low priority leaves room for quirks.
computing() {
	renice -n 10 "$BASHPID" >/dev/null
	raced "operator" . ./...
	suite "tools" hack/tools ./...
	suite "release" hack/release -count=1 ./...
	suite "charts" tests/charts -count=1 ./...
	raced "tool that makes a Kubernetes" tests/cluster ./internal/...
	raced "stand-in for Elasticell" tests/elasticell ./internal/...
	raced "model, raced" tests -count=1 -run="^TestUndisturbed$/^($raced_workloads)$" ./model
}

# quirks tests the programs of the stand-in, and mostly waits for them.
quirks() { suite "quirks of the stand-in" tests/elasticell -count=1 -timeout=20m ./quirks; }

# model runs the operator in a simulated Kubernetes with all kinds of faults.
model() { suite "model" tests -count=1 -timeout=150m ./model ./model/bugs; }

# on_apiserver runs the operator on a real API server with fewer faults, and tests every field of the CRD.
on_apiserver() {
	suite "model on an API server" tests -p=1 -count=1 -timeout=90m ./model/apiserver ./model/fields
}

# alone are the suites with deadlines, which would fail on a busy machine.
alone() {
	on_apiserver
	raced "API server" tests -count=1 -timeout=15m ./internal/... ./api/...
	raced "gateway beside Redis" tests -count=1 ./gateway
	suite "console in Chromium" tests -count=1 ./console
	suite "scheduler on 300 nodes" tests -count=1 -timeout=20m ./scheduler/
	CELL_CLUSTER_E2E=1 suite "nodes" tests/cluster -count=1 -timeout=15m ./e2e/...
	CELL_E2E=1 suite "demo on nodes" tests -p=1 -count=1 -timeout=40m ./e2e/...
}

all() {
	# The model has a clock of its own, so it can use the time in which the other suites wait.
	hack/when-idle.sh hack/test.sh events model >"$out/model.json" &
	local model=$!
	trap 'jobs -p | xargs --no-run-if-empty kill' EXIT
	(quirks && exit "$failed") >"$out/quirks.json" &
	(computing && exit "$failed") || failed=1
	wait $! || failed=1
	cat "$out/quirks.json"
	alone
	wait "$model" || failed=1
	cat "$out/model.json"
}

model_all() {
	model
	on_apiserver
}

# summed GROUP: runs a group of suites under gotestsum.
summed() {
	go build -C hack/tools -o "$out/tools/" gotest.tools/gotestsum
	"$out/tools/gotestsum" --format=pkgname --format-hide-empty-pkg --jsonfile="$out/events.json" \
		--ignore-non-json-output-lines --raw-command -- "$0" events "$1"
}

# kubernetes installs what is missing on this machine, and builds the programs of Kubernetes.
kubernetes() {
	hack/install-needs.sh
	go build -C tests/cluster -o "$out/bin/cell-cluster" .
	CELL_HELM=$("$out/bin/cell-cluster" build)/helm
	export CELL_HELM # for the tests of a release
}

case ${1:-} in
unit)
	summed unit
	;;
all)
	kubernetes
	make --no-print-directory image standin-images kubectl-cell
	summed all
	;;
model-all)
	export CELL_MODEL=all
	kubernetes
	summed model_all
	;;
events) # called by gotestsum
	"$2"
	exit "$failed"
	;;
bench)
	kubernetes
	go run -C tests ./bench -write "${@:2}"
	;;
*)
	echo "usage: test.sh unit|all|model-all|bench" >&2
	exit 2
	;;
esac
