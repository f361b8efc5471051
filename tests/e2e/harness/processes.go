// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package harness

import (
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
	corev1 "k8s.io/api/core/v1"
)

// KillProgram kills the process of a program in one of a pod's containers, as a crash would.
func KillProgram(t *testing.T, p *corev1.Pod, container, program string) {
	t.Helper()
	pids := findProgram(t, p, container, program)
	require.Len(t, pids, 1, "processes of %s in pod %s", program, p.Name)
	require.NoError(t, syscall.Kill(pids[0], syscall.SIGKILL))
}

// OpenPorts returns the TCP ports that others can reach in a pod.
func OpenPorts(t *testing.T, p *corev1.Pod) []int {
	t.Helper()
	main := p.Spec.Containers[0]
	pids := findProgram(t, p, main.Name, main.Command[0])
	require.NotEmpty(t, pids, "processes of pod %s", p.Name)
	first := slices.Min(pids) // the others are probes, which end at any moment
	var ports []int
	for _, table := range []string{"tcp", "tcp6"} {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/net/%s", first, table))
		require.NoError(t, err)
		for line := range strings.Lines(string(text)) {
			fields := strings.Fields(line)
			const listening = "0A"
			if fields[3] != listening {
				continue
			}
			host, port, _ := strings.Cut(fields[1], ":")
			// 127.0.0.0/8 and ::1.
			if strings.HasSuffix(host, "7F") || strings.HasSuffix(host, "01000000") && len(host) == 32 {
				continue
			}
			number, err := strconv.ParseUint(port, 16, 16)
			require.NoError(t, err)
			ports = append(ports, int(number))
		}
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}

// connectTimeout is how long a connection may take before its target counts as unreachable.
const connectTimeout = 2 * time.Second

// ReachableFrom returns those of the addresses to which a pod can connect.
func ReachableFrom(t *testing.T, p *corev1.Pod, addresses []string) []string {
	t.Helper()
	main := p.Spec.Containers[0]
	pids := findProgram(t, p, main.Name, main.Command[0])
	require.NotEmpty(t, pids, "processes of pod %s", p.Name)
	network, err := os.Open(fmt.Sprintf("/proc/%d/ns/net", pids[0]))
	require.NoError(t, err)
	defer network.Close()
	errs, reached := make([]error, len(addresses)), make([]bool, len(addresses))
	var connecting sync.WaitGroup
	for i, address := range addresses {
		connecting.Go(func() {
			runtime.LockOSThread() // and never unlock it, so that the thread ends here and serves nobody else
			if errs[i] = unix.Setns(int(network.Fd()), unix.CLONE_NEWNET); errs[i] != nil {
				return
			}
			if conn, err := net.DialTimeout("tcp", address, connectTimeout); err == nil {
				reached[i] = true
				_ = conn.Close()
			}
		})
	}
	connecting.Wait()
	require.NoError(t, errors.Join(errs...), "enter the network of pod %s", p.Name)
	var out []string
	for i, address := range addresses {
		if reached[i] {
			out = append(out, address)
		}
	}
	return out
}

// findProgram finds the processes of a program in one of a pod's containers.
func findProgram(t *testing.T, p *corev1.Pod, container, program string) []int {
	t.Helper()
	for _, s := range p.Status.ContainerStatuses {
		if s.Name == container {
			id := parseContainerID(s.ContainerID)
			require.NotEmpty(t, id, "container %s of pod %s runs", container, p.Name)
			return findProcesses(t, id, program)
		}
	}
	require.Fail(t, "there is no container", "%s in pod %s", container, p.Name)
	return nil
}
