// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package proxy is the stand-in's proxy. It speaks Redis to its clients and the stores' own protocol to the
// stores, and gets its routing table from PD.
package proxy

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"
)

// Config is the content of the file that -cfg names.
type Config struct {
	Addr                string   `json:"addr"`
	AddrNotify          string   `json:"addrNotify"` // listened on, and registered with PD
	WatcherHeartbeatSec int      `json:"watcherHeartbeatSec"`
	PDAddrs             []string `json:"pdAddrs"`
	MaxRetries          int      `json:"maxRetries"`    // unused, as upstream
	RetryDuration       int      `json:"retryDuration"` // unused, as upstream
	WorkerCount         int      `json:"workerCount"`
	// Allowed commands; entries in upper case allow nothing, nor does an empty list.
	SupportCMDs []string `json:"supportCMDs"`
}

// ReadConfig reads and validates the configuration file.
func ReadConfig(file string) (Config, error) {
	var c Config
	b, err := os.ReadFile(file)
	if err != nil {
		return c, fmt.Errorf("read -cfg: %w", err)
	}
	if err := json.Unmarshal(b, &c); err != nil {
		return c, fmt.Errorf("parse -cfg %s: %w", file, err)
	}
	return c, c.validate()
}

func (c Config) validate() error {
	switch {
	case c.Addr == "":
		return errors.New("addr must be set")
	case c.AddrNotify == "":
		return errors.New("addrNotify must be set")
	case len(c.PDAddrs) == 0:
		return errors.New("pdAddrs must be set")
	case c.WorkerCount <= 0 || c.WorkerCount&(c.WorkerCount-1) != 0:
		return fmt.Errorf("workerCount %d must be a power of two", c.WorkerCount)
	}
	return nil
}

func (c Config) heartbeatInterval() time.Duration {
	return max(time.Duration(c.WatcherHeartbeatSec)*time.Second, time.Second)
}

func (c Config) supportedCommands() map[string]bool {
	set := map[string]bool{}
	for _, name := range c.SupportCMDs {
		set[name] = true
	}
	return set
}
