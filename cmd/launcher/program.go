// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"

	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher"
)

// runProgram runs a program until it ends. When ctx ends, it sends SIGTERM and keeps waiting. Only the
// kubelet kills a program.
func runProgram(ctx context.Context, program string, argv []string) error {
	raiseFileLimit()
	command := exec.Command(program)
	command.Args = argv
	command.Stdin, command.Stdout, command.Stderr = os.Stdin, os.Stdout, os.Stderr
	if err := command.Start(); err != nil {
		return fmt.Errorf("start %s: %w: check that the component's image has this program", program, err)
	}
	stop := context.AfterFunc(ctx, func() { _ = command.Process.Signal(syscall.SIGTERM) })
	defer stop()
	err := command.Wait()
	var failed *exec.ExitError
	if !errors.As(err, &failed) {
		return err
	}
	if status, ok := failed.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return launcher.ExitError{Code: 128 + int(status.Signal())} // like a shell
	}
	return launcher.ExitError{Code: failed.ExitCode()}
}

// raiseFileLimit lets the program open as many files as the container allows. A store keeps thousands open.
func raiseFileLimit() {
	var files syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files); err == nil {
		files.Cur = files.Max
		_ = syscall.Setrlimit(syscall.RLIMIT_NOFILE, &files) // best effort
	}
}
