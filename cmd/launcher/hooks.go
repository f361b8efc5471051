// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"strconv"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher"
	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher/prestop"
	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher/probe"
	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher/sockets"
	"github.com/deepfabric/elasticell-operator/pkg/agent/link"
	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// runProbe is the kubelet's exec probe.
func runProbe(ctx context.Context, env environment, args []string) error {
	flags := newFlags("probe", env)
	timeout := flags.Duration("timeout", 2*time.Second, "how long the answer may take")
	address := flags.String("address", "",
		"HOST:PORT to ask; for a store, an IPv4 address in this pod (default the program's address)")
	rest, err := parseArgs(flags, args)
	if err != nil {
		return err
	}
	if len(rest) == 2 && rest[0] == "tcp" && *address == "" {
		*address, rest = rest[1], rest[:1]
	}
	if len(rest) != 1 {
		return fmt.Errorf("%w: want one of pd, store, proxy or tcp HOST:PORT, got %q", errUsage, rest)
	}
	ctx, cancel := context.WithTimeout(ctx, *timeout)
	defer cancel()
	target := func(port int) string {
		if *address != "" {
			return *address
		}
		return net.JoinHostPort(env.getenv("POD_IP"), strconv.Itoa(port))
	}
	switch rest[0] {
	case "pd":
		return probe.PD(ctx, "http://"+target(naming.PDClientPort))
	case "store":
		return checkStoreListens(env, *address)
	case "proxy":
		return probe.Ping(ctx, target(naming.ProxyRedisPort))
	case "tcp":
		if *address == "" {
			return fmt.Errorf("%w: tcp wants HOST:PORT", errUsage)
		}
		return probe.TCP(ctx, *address)
	default:
		return fmt.Errorf("%w: %q is none of pd, store, proxy, tcp", errUsage, rest[0])
	}
}

// checkStoreListens succeeds if the store in this pod listens for proxies, by default on its loopback address. It does
// not connect to the store.
func checkStoreListens(env environment, address string) error {
	if address == "" {
		ip, err := launcher.Pod{Name: env.getenv(startplan.PodName)}.MemberIP(naming.Store)
		if err != nil {
			return err
		}
		address = net.JoinHostPort(ip, strconv.Itoa(naming.StoreClientPort))
	}
	if a, err := netip.ParseAddrPort(address); err != nil || !a.Addr().Is4() {
		return fmt.Errorf("%w: the address of a store must be an IPv4 address with a port, got %q", errUsage, address)
	}
	if !link.IsListening(address) {
		return fmt.Errorf("%s is not open: PD has not accepted the store yet", address)
	}
	return nil
}

func parsePort(address string) (uint16, error) {
	_, service, err := net.SplitHostPort(address)
	if err != nil {
		return 0, fmt.Errorf("%w: %w", errUsage, err)
	}
	port, err := strconv.ParseUint(service, 10, 16)
	if err != nil {
		return 0, fmt.Errorf("%w: the port in %q is not a number", errUsage, address)
	}
	return uint16(port), nil
}

// runDrain is a proxy's preStop hook.
func runDrain(ctx context.Context, env environment, args []string) error {
	flags := newFlags("drain", env)
	address := flags.String("address", ":"+strconv.Itoa(naming.ProxyRedisPort), "[HOST]:PORT that the proxy listens on")
	grace := flags.Duration("grace", 5*time.Second, "wait at least this long, until no new clients can connect")
	limit := flags.Duration("max", 25*time.Second, "wait at most this long; keep it below the pod's grace period")
	log := flags.String("log", "/proc/1/fd/2",
		"also write the result there: the kubelet shows a hook's output only if the hook fails")
	rest, err := parseArgs(flags, args)
	if err != nil {
		return err
	}
	if len(rest) != 1 || rest[0] != "proxy" {
		return fmt.Errorf("%w: want proxy, got %q", errUsage, rest)
	}
	port, err := parsePort(*address)
	if err != nil {
		return err
	}
	result, err := prestop.Wait(ctx, prestop.Options{Grace: *grace, Max: *limit, Interval: 200 * time.Millisecond},
		func() (int, error) { return sockets.CountClients(env.procNet, port) })
	if err != nil {
		return err
	}
	printResult(env.stdout, *log, result.String())
	return nil
}

// printResult prints the result, and appends it to the container's log if possible. The hook has done its
// work even if the log cannot be opened.
func printResult(stdout io.Writer, log, result string) {
	fmt.Fprintln(stdout, result)
	if file, err := os.OpenFile(log, os.O_WRONLY|os.O_APPEND, 0); err == nil {
		fmt.Fprintln(file, "cell-launcher drain:", result)
		_ = file.Close()
	}
}
