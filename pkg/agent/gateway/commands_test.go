// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The user documentation must list exactly the supported commands.
func TestDocumentedCommands(t *testing.T) {
	page, err := os.ReadFile("../../../docs/gateway.md")
	require.NoError(t, err)
	_, section, _ := strings.Cut(string(page), "\n## Commands\n")
	table, _, found := strings.Cut(section, "\nElasticell sets these limits:")
	require.True(t, found)
	var documented []string
	for _, name := range regexp.MustCompile("`[a-z]+`").FindAllString(table, -1) {
		if name != "`get`" || !slices.Contains(documented, "get") { // also a form of CONFIG
			documented = append(documented, strings.Trim(name, "`"))
		}
	}
	assert.ElementsMatch(t, commandNames(), documented)
}

func TestFindCommandIgnoresCase(t *testing.T) {
	for name, c := range commands {
		assert.Same(t, c, findCommand([]byte(strings.ToUpper(name))))
	}
	assert.Nil(t, findCommand([]byte("del")))
	assert.Nil(t, findCommand(nil))
}
