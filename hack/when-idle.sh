#!/usr/bin/env bash
# Copyright 2026 The Cell Operator Authors.
# SPDX-License-Identifier: Apache-2.0
#
# when-idle.sh COMMAND...: runs a command on the CPU time that nothing else wants, so that tests
# with deadlines can run beside it.
set -euo pipefail

# Linux may share the CPU between sessions first (see "autogroup" in sched(7)). So the command
# needs a session of its own, with the lowest priority.
setsid bash -c '{ echo 19 >/proc/self/autogroup; } 2>/dev/null; exec chrt --idle 0 "$@"' when-idle "$@" &
session=$!
trap 'kill -- "-$session" 2>/dev/null || true' EXIT
wait "$session"
