// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package tcp

import (
	"errors"
	"net"
	"time"
)

// Cork does nothing.
func Cork(net.Conn) error { return nil }

// SetUserTimeout does nothing.
func SetUserTimeout(net.Conn, time.Duration) error { return nil }

// Unread fails.
func Unread(net.Conn) (int, error) { return 0, errors.ErrUnsupported }

// Unacknowledged fails.
func Unacknowledged(net.Conn) (int, error) { return 0, errors.ErrUnsupported }

// Acknowledged fails.
func Acknowledged(net.Conn) (uint64, error) { return 0, errors.ErrUnsupported }
