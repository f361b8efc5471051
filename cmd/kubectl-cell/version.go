// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"runtime/debug"
	"strings"

	"github.com/deepfabric/elasticell-operator/pkg/tools/cli"
)

// version is set by the linker.
var version = cli.DevelopmentVersion

// findVersion returns the version of this program. `go install` sets no variable, but records the release.
func findVersion() string {
	info, ok := debug.ReadBuildInfo()
	if version != cli.DevelopmentVersion || !ok || info.Main.Version == "" ||
		strings.ContainsAny(info.Main.Version, "-(+") {
		return version // the other versions name a commit
	}
	return info.Main.Version
}
