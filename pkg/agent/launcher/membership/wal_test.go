// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package membership

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// etcd itself wrote these files: one by the server of 3.7.3, two by package wal of 3.3.27. Of those two, one
// is a first segment, the other a later segment that continues the checksum.
var walHeads = map[string]uint64{
	"etcd-3.7.wal":   0x0bd377aac2f8c1bc,
	"etcd-3.3-0.wal": 0xa8d266ad6d4e1f3c,
	"etcd-3.3-1.wal": 0xa8d266ad6d4e1f3c,
}

func readWALHead(t testing.TB, name string) []byte {
	head, err := os.ReadFile(filepath.Join("testdata", name))
	require.NoError(t, err)
	return head
}

func TestWALMemberID(t *testing.T) {
	for name, want := range walHeads {
		t.Run(name, func(t *testing.T) {
			id, err := WALMemberID(readWALHead(t, name))
			require.NoError(t, err)
			assert.Equal(t, want, id)
		})
	}
}

func TestWALMemberIDRejectsDamage(t *testing.T) {
	for name := range walHeads {
		// The two relevant records end before the third, which has type 5 or 3.
		whole := readWALHead(t, name)[:56]
		for i := range whole {
			damaged := append([]byte(nil), whole...)
			damaged[i] ^= 0x55
			if id, err := WALMemberID(damaged); err == nil {
				// Padding and the unused bits of a length have no meaning.
				assert.Equal(t, walHeads[name], id, "%s, byte %d", name, i)
			}
		}
		for i := range 48 {
			_, err := WALMemberID(whole[:i])
			assert.Error(t, err, "%s cut to %d bytes", name, i)
		}
	}
	_, err := WALMemberID(make([]byte, WALHeadSize))
	assert.ErrorContains(t, err, "types 0 and 0")
}

func FuzzWALMemberID(f *testing.F) {
	for name := range walHeads {
		f.Add(readWALHead(f, name))
	}
	f.Fuzz(func(t *testing.T, head []byte) {
		if id, err := WALMemberID(head); err == nil {
			assert.NotZero(t, id)
		}
	})
}
