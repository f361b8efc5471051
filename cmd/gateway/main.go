// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Command gateway lets any Redis client use Elasticell, see docs/gateway.md.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/agent/gateway"
)

// version is set by the linker.
var version = "dev"

func main() {
	o := options{config: gateway.DefaultConfig()}
	flags := flag.NewFlagSet("cell-gateway", flag.ExitOnError)
	o.addFlags(flags)
	_ = flags.Parse(os.Args[1:])
	if o.version {
		fmt.Println(version)
		return
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	err := o.validate(flags.Args())
	if err == nil {
		err = run(ctx, o)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "cell-gateway:", err)
		os.Exit(1)
	}
}

// options holds the values of the flags.
type options struct {
	config              gateway.Config
	listen, listenTLS   string
	cert, key, clientCA string
	users, lastError    string
	probes, metrics     string
	drainDelay          time.Duration
	version             bool
}

func (o *options) addFlags(f *flag.FlagSet) {
	c := &o.config
	f.StringVar(&o.listen, "listen", ":6379", "address for clients; empty for none")
	f.StringVar(&c.Upstream, "upstream", c.Upstream, "address of Elasticell's proxy")
	f.StringVar(&o.listenTLS, "tls-listen", "", "address for clients that speak TLS; empty for none")
	f.StringVar(&o.cert, "tls-cert", "",
		"PEM file with the certificate for TLS; reloaded when it changes, like all files")
	f.StringVar(&o.key, "tls-key", "", "PEM file with the key of the certificate")
	f.StringVar(&o.clientCA, "tls-client-ca", "",
		"PEM file with the certificate authority of the clients; empty admits clients without certificates")
	f.StringVar(&o.users, "users", "",
		"file with users and passwords, in the format of Redis ACL files; empty admits everyone")
	f.StringVar(&o.lastError, "last-error", "", "file that remembers why users or certificates were rejected; "+
		"with it, the gateway exits once for each reason, and then waits until they are right")
	f.StringVar(&o.probes, "probes", "",
		"address where anyone may check that a key can be read: GET returns OK instead of the value; empty for none")
	f.StringVar(&o.metrics, "metrics", "", "address of /metrics and /healthz; empty for none")
	f.IntVar(&c.MaxClients, "max-clients", c.MaxClients, "maximum number of connected clients")
	f.IntVar(&c.MaxUpstreamConnections, "max-upstream-connections", c.MaxUpstreamConnections,
		"maximum number of connections to the upstream, each with one request at a time")
	f.IntVar(&c.MaxPipeline, "max-pipeline", c.MaxPipeline,
		"maximum number of requests of one client that are carried out at the same time")
	f.Int64Var(&c.MaxRequest, "max-request", c.MaxRequest, "maximum size of a request, in bytes")
	f.Int64Var(&c.MaxMemory, "max-memory", c.MaxMemory,
		"maximum memory for all large requests and replies in progress, in bytes")
	f.DurationVar(&c.Timeout, "timeout", c.Timeout,
		"how long to wait for an answer from the upstream before the client gets an error")
	f.DurationVar(&c.IdleTimeout, "idle-timeout", c.IdleTimeout,
		"time after which a client that sends nothing is disconnected")
	f.DurationVar(&c.SlowTimeout, "slow-timeout", c.SlowTimeout,
		"how long a client may take to send a request or to receive a reply")
	f.DurationVar(&o.drainDelay, "drain-delay", 0,
		"how long clients are served as before after SIGTERM, until no new clients arrive")
	f.DurationVar(&c.DrainTimeout, "drain", c.DrainTimeout,
		"how long it then takes to disconnect the clients, each after its next reply")
	f.BoolVar(&o.version, "version", false, "print the version and exit")
}

// validate rejects flags that do not fit together.
func (o *options) validate(args []string) error {
	c := o.config
	switch {
	case len(args) > 0:
		return fmt.Errorf("unexpected argument %q; all settings are flags", args[0])
	case o.listen == "" && o.listenTLS == "":
		return errors.New("nobody can connect; set --listen or --tls-listen")
	case o.listenTLS != "" && (o.cert == "" || o.key == ""):
		return errors.New("--tls-listen needs --tls-cert and --tls-key")
	case o.listenTLS == "" && (o.cert != "" || o.key != "" || o.clientCA != ""):
		return errors.New("there are certificates, but no address for TLS; set --tls-listen")
	case min(int64(c.MaxClients), int64(c.MaxUpstreamConnections), int64(c.MaxPipeline), c.MaxRequest,
		c.MaxMemory, int64(c.Timeout), int64(c.IdleTimeout), int64(c.SlowTimeout)) <= 0 ||
		min(o.drainDelay, c.DrainTimeout) < 0:
		return errors.New("limits must be greater than 0")
	}
	return nil
}
