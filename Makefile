# Copyright 2026 The Cell Operator Authors.
# SPDX-License-Identifier: Apache-2.0

VERSION ?= $(shell awk '$$1 == "appVersion:" { print $$2 }' charts/cell-operator/Chart.yaml)
IMAGE   ?= deepfabric/cell-operator:$(VERSION)
OUT     := _out
GO      ?= go
# Link all programs statically.
export CGO_ENABLED = 0
# Use no flags that change the compilation, such as -trimpath: tests share the compiled packages.
BUILD   := $(GO) build -buildvcs=false -ldflags "-s -w -X main.version=$(VERSION)"

.DEFAULT_GOAL := help

.PHONY: help
help: ## Show this list.
	@awk -F ':.*## ' '/^[a-z][a-z-]*:.*## / { printf "  %-16s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

##@ build

.PHONY: build
build: export GOOS = linux
build: ## Build all programs into _out/image.
	mkdir -p $(OUT)/image
	$(BUILD) -o $(OUT)/image/cell-controller-manager ./cmd/controller-manager
	$(BUILD) -o $(OUT)/image/cell-launcher ./cmd/launcher
	$(BUILD) -o $(OUT)/image/cell-scheduler ./cmd/scheduler
	$(BUILD) -o $(OUT)/image/cell-gateway ./cmd/gateway
	$(BUILD) -o $(OUT)/image/cell-console ./cmd/console

.PHONY: kubectl-cell
kubectl-cell: ## Build the plugin of kubectl into _out/bin.
	$(BUILD) -o $(OUT)/bin/kubectl-cell ./cmd/kubectl-cell

.PHONY: image
image: build ## Build the image with docker or buildah into _out/images/cell-operator.tar.
	hack/image.sh Dockerfile . $(IMAGE) $(OUT)/images/cell-operator.tar

.PHONY: standin-images
standin-images: ## Build the images of the stand-in for Elasticell.
	hack/standin-images.sh $(OUT)

.PHONY: release
release: ## Make a release in _out/release. PUSH=ghcr.io/me also publishes its images and charts there.
	hack/release.sh $(VERSION) $(PUSH)

.PHONY: generate
generate: ## Regenerate all generated files.
	hack/update-codegen.sh

##@ check

.PHONY: verify
verify: ## Check formatting, lint and generated files.
	hack/verify.sh

.PHONY: test-unit
test-unit: ## Run the quick tests, in about a minute.
	hack/test.sh unit

.PHONY: test
test: ## Run all tests, including some on a real Kubernetes on this machine.
	hack/test.sh all

.PHONY: bench
bench: ## Benchmark the operator on a real API server.
	hack/test.sh bench

.PHONY: proof
proof: ## Test upgrades and failures under load on the stand-in, and write docs/proof.md. Takes two hours.
	hack/proof.sh

##@ try

.PHONY: demo
demo: ## Start Kubernetes, the operator and a cell cluster. CLUSTER=kind uses kind, CLUSTER=existing the current kubeconfig.
	hack/demo.sh up

.PHONY: demo-down
demo-down: ## Remove everything that demo created.
	hack/demo.sh down

.PHONY: clean
clean: ## Remove all build output.
	rm -rf $(OUT)
