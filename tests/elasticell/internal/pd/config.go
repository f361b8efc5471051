// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package pd is the stand-in's placement driver. It consists of an embedded etcd, PD's own leader election on
// top of it, Elasticell's HTTP API, and the scheduling of replicas and leaders.
package pd

import (
	"flag"
	"os"
	"strconv"
	"strings"
	"time"
)

// Config contains the values of the flags. Flags for durations are in seconds.
type Config struct {
	Name, Data, AddrRPC                    string
	URLsClient, URLsPeer                   string
	URLsAdvertiseClient, URLsAdvertisePeer string
	InitialCluster, InitialClusterState    string
	MaxReplicas                            int
	StoreDown                              time.Duration
	Lease                                  int64 // seconds
	StorageRate                            int   // percent
	LocationLabels                         []string
	LimitLeader, LimitCell, LimitReplica   int
	WatcherSilence                         time.Duration // silence of a proxy before PD pauses it
	Debug                                  bool          // includes etcd's log

	Switches Switches
}

// Switches are set by environment variables, which README.md lists.
type Switches struct {
	OperatorTimeout time.Duration // CELL_PD_OPERATOR_TIMEOUT_S: lifetime of an operator, 5 min
	// CELL_PD_HEARTBEAT_WINDOW_MS: how long a store heartbeat keeps its copy of the store.
	HeartbeatWindow time.Duration
	NoWedge         bool // CELL_PD_NO_WEDGE: campaign again after losing the leadership
	// CELL_PD_CRASH_ON_REGAIN: panic when leading a second time while proxies are registered.
	CrashOnRegaining bool
	FirstCells       int // CELL_PD_FIRST_CELLS: as if init parameters with this many cells had been set
}

// SwitchesFromEnv reads the switches.
func SwitchesFromEnv() Switches {
	cells, _ := strconv.Atoi(os.Getenv("CELL_PD_FIRST_CELLS"))
	return Switches{
		FirstCells:       cells,
		OperatorTimeout:  envDuration("CELL_PD_OPERATOR_TIMEOUT_S", time.Second, 5*time.Minute),
		HeartbeatWindow:  envDuration("CELL_PD_HEARTBEAT_WINDOW_MS", time.Millisecond, 0),
		NoWedge:          os.Getenv("CELL_PD_NO_WEDGE") != "",
		CrashOnRegaining: os.Getenv("CELL_PD_CRASH_ON_REGAIN") != "",
	}
}

func envDuration(name string, unit, otherwise time.Duration) time.Duration {
	n, err := strconv.Atoi(os.Getenv(name))
	if err != nil || n < 0 {
		return otherwise
	}
	return time.Duration(n) * unit
}

// AddFlags declares PD's flags with upstream's defaults. The function that it returns provides the parsed
// configuration.
func AddFlags(fs *flag.FlagSet) func() Config {
	var c Config
	var labels string
	var down, watcher, pause int
	fs.StringVar(&c.Name, "name", "", "PD instance name")
	fs.StringVar(&c.Data, "data", "", "The data dir")
	fs.StringVar(&c.AddrRPC, "addr-rpc", "", "Addr: RPC")
	fs.StringVar(&c.URLsClient, "urls-client", "http://127.0.0.1:2371", "URLS: embed etcd client urls")
	fs.StringVar(&c.URLsAdvertiseClient, "urls-advertise-client", "", "URLS(advertise): embed etcd client urls")
	fs.StringVar(&c.URLsPeer, "urls-peer", "http://127.0.0.1:2381", "URLS: embed etcd peer urls")
	fs.StringVar(&c.URLsAdvertisePeer, "urls-advertise-peer", "", "URLS(advertise): embed etcd peer urls")
	fs.StringVar(&c.InitialCluster, "initial-cluster", "", "Initial: embed etcd initial cluster")
	fs.StringVar(&c.InitialClusterState, "initial-cluster-state", "new", "Initial: embed etcd initial cluster state")
	fs.StringVar(&labels, "labels-location", "zone,rack", "Labels: the location labels of stores")
	fs.IntVar(&c.MaxReplicas, "limit-replicas", 3, "Limit: Count of peer replicas")
	fs.IntVar(&down, "interval-store-down", 3600, "Interval(sec): Max store down")
	fs.Int64Var(&c.Lease, "interval-leader-lease", 5, "Interval(sec): PD leader lease")
	fs.IntVar(&c.StorageRate, "threshold-rate-storage", 80, "Threshold: Max storage rate of used for scheduler")
	fs.IntVar(&c.LimitLeader, "limit-schedule-leader", 16, "Limit: Max count of transfer leader operator")
	fs.IntVar(&c.LimitCell, "limit-schedule-cell", 12, "Limit: Max count of move cell operator")
	fs.IntVar(&c.LimitReplica, "limit-schedule-replica", 16, "Limit: Max count of add replica operator")
	fs.IntVar(&watcher, "interval-heartbeat-watcher", 5, "Interval(sec): Watcher heartbeat")
	fs.IntVar(&pause, "threshold-pause-watcher", 10, "Threshold: Pause watcher, after this heartbeats")
	// The real PD has this flag. It has no effect here.
	fs.Uint64("limit-snapshots", 3, "Limit: snapshots of one store (ignored)")
	return func() Config {
		c.StoreDown, c.WatcherSilence = time.Duration(down)*time.Second, time.Duration(watcher*pause)*time.Second
		c.LocationLabels = strings.Split(labels, ",")
		if c.URLsAdvertiseClient == "" {
			c.URLsAdvertiseClient = c.URLsClient
		}
		if c.URLsAdvertisePeer == "" {
			c.URLsAdvertisePeer = c.URLsPeer
		}
		c.Switches = SwitchesFromEnv()
		return c
	}
}

// MissingFlag returns a message about a required flag that is not set, or an empty string.
func (c Config) MissingFlag() string {
	for _, f := range []struct{ name, value string }{
		{"name", c.Name}, {"data", c.Data}, {"addr-rpc", c.AddrRPC}, {"initial-cluster", c.InitialCluster},
	} {
		if f.value == "" {
			return "PD -" + f.name + " must be set"
		}
	}
	return ""
}
