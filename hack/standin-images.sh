#!/usr/bin/env bash
# Copyright 2026 The Cell Operator Authors.
# SPDX-License-Identifier: Apache-2.0
#
# Builds the three images of the stand-in for Elasticell, for the demo and the tests: standin-images.sh OUT.
# tests/elasticell/values.yaml makes the chart cell-cluster use them.
set -euo pipefail
cd "$(dirname "$0")/.."

out=$1
for program in pd cell proxy; do
	context=$out/standin/$program
	CGO_ENABLED=0 go build -C tests/elasticell -ldflags "-s -w" -o "$PWD/$context/$program" "./cmd/$program"
	# Report a fixed disk size. The machine's real disk may be nearly full, and the cluster would not become Ready.
	cat >"$context/Dockerfile" <<-DOCKERFILE
		FROM scratch
		LABEL org.opencontainers.image.description="A stand-in for tests of Cell Operator. It is not Elasticell."
		ENV CELL_DISK=100000000000,90000000000
		COPY $program /usr/local/bin/
		ENTRYPOINT ["/usr/local/bin/$program"]
	DOCKERFILE
	hack/image.sh "$context/Dockerfile" "$context" "cell-operator/standin-$program:test" "$out/images/standin-$program.tar"
done
