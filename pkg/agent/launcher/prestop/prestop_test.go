// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package prestop

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestWait(t *testing.T) {
	options := Options{Grace: 5 * time.Second, Max: 25 * time.Second, Interval: 200 * time.Millisecond}
	forever := time.Hour
	tests := []struct {
		name    string
		options Options
		leave   time.Duration // when the last of 3 clients leaves
		stop    time.Duration // when the hook is told to stop
		want    Result
		says    string
	}{
		{
			name: "nobody there", options: options, stop: forever, want: Result{0, 5 * time.Second},
			says: "drained: no client connection is left after 5s",
		},
		{
			name: "gone within the grace", options: options, leave: 4 * time.Second, stop: forever,
			want: Result{0, 5 * time.Second}, says: "drained",
		},
		{
			name: "gone later", options: options, leave: 9900 * time.Millisecond, stop: forever,
			want: Result{0, 10 * time.Second}, says: "drained",
		},
		{
			name: "never gone", options: options, leave: forever, stop: forever, want: Result{3, 25 * time.Second},
			says: "not drained: 3 client connections remain after 25s and will be closed",
		},
		{
			name: "gone at the last moment", options: options, leave: 24900 * time.Millisecond, stop: forever,
			want: Result{0, 25 * time.Second}, says: "drained",
		},
		{
			name:    "grace longer than max",
			options: Options{Grace: 9 * time.Second, Max: 3 * time.Second, Interval: time.Second}, leave: forever,
			stop: forever, want: Result{3, 9 * time.Second}, says: "not drained",
		},
		{
			name:    "the last pause is shorter",
			options: Options{Grace: time.Second, Max: 2500 * time.Millisecond, Interval: time.Second}, leave: forever,
			stop: forever, want: Result{3, 2500 * time.Millisecond}, says: "not drained",
		},
		{
			name: "told to stop in the grace", options: options, leave: forever, stop: 2 * time.Second,
			want: Result{3, 2 * time.Second}, says: "not drained",
		},
		{
			name: "told to stop later", options: options, leave: forever, stop: 7 * time.Second,
			want: Result{3, 7 * time.Second}, says: "not drained",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), tt.stop)
				defer cancel()
				began := time.Now()
				got, err := Wait(ctx, tt.options, func() (int, error) {
					if time.Since(began) >= tt.leave {
						return 0, nil
					}
					return 3, nil
				})
				require.NoError(t, err)
				assert.Equal(t, tt.want, got)
				assert.Contains(t, got.String(), tt.says)
			})
		})
	}
}

// Even if counting fails, the grace period has been observed.
func TestWaitFailsToCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		_, err := Wait(t.Context(), Options{Grace: 5 * time.Second, Max: 25 * time.Second, Interval: time.Second},
			func() (int, error) { return 0, errors.New("no /proc") })
		require.ErrorContains(t, err, "count client connections: no /proc")
		assert.Equal(t, 5*time.Second, time.Since(began))
	})
}
