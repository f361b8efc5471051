// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package panics

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestRecover(t *testing.T) {
	failed := errors.New("failed")
	assert.NoError(t, Recover(func() error { return nil }))
	assert.Equal(t, failed, Recover(func() error { return failed }))

	var none []error
	var caught *Panic
	require.ErrorAs(t, Recover(func() error { return none[6] }), &caught)
	assert.Equal(t, "panic: runtime error: index out of range [6] with length 0", caught.Error())
	assert.Contains(t, caught.Stack, "TestRecover")
}
