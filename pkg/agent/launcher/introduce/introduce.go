// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package introduce

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher/jsonhttp"
)

const (
	// roundPause is the time between two rounds, plus pausePerCell for each cell, since every round makes PD
	// list the store's cells.
	roundPause   = 2 * time.Second
	pausePerCell = 20 * time.Millisecond
	// maxAnswer limits how many bytes of PD's answer are read. A cell takes about 300 bytes.
	maxAnswer      = 256 << 20
	requestTimeout = 10 * time.Second
)

// Introducer makes the other replicas known to one store.
type Introducer struct {
	// Address is where the store listens for other stores.
	Address string
	// PD is the URL of the leading PD's API, reached through Client.
	PD     string
	Client *http.Client
	// Reachable reports whether a store listens on an address. Replicas of lost stores must not be
	// introduced, since their leader would consider them alive.
	Reachable func(address string) bool

	conn net.Conn
}

// Run introduces replicas until ctx ends. It retries after errors: PD may have no leader, or the store may
// not have started yet.
func (i *Introducer) Run(ctx context.Context) {
	for {
		cells, err := i.introduceReplicas(ctx)
		if err != nil && i.conn != nil {
			_ = i.conn.Close()
			i.conn = nil
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(roundPause + time.Duration(cells)*pausePerCell):
		}
	}
}

type store struct {
	Meta struct {
		ID      uint64 `json:"id"`
		Address string `json:"address"`
		State   int    `json:"state"`
	} `json:"meta"`
}

const stateTombstone = 2

type cell struct {
	Meta struct {
		ID       uint64    `json:"id"`
		Epoch    Epoch     `json:"epoch"`
		Replicas []Replica `json:"peers"`
	} `json:"meta"`
}

// introduceReplicas introduces all other replicas of this store's cells, and returns the number of cells.
func (i *Introducer) introduceReplicas(ctx context.Context) (int, error) {
	var stores []store
	if err := i.getFromPD(ctx, "/stores", &stores); err != nil {
		return 0, err
	}
	var self uint64
	reachable := map[uint64]bool{}
	for _, s := range stores {
		switch {
		case s.Meta.State == stateTombstone:
		case s.Meta.Address == i.Address:
			self = s.Meta.ID
		default:
			reachable[s.Meta.ID] = i.Reachable(s.Meta.Address)
		}
	}
	if self == 0 {
		return 0, errors.New("PD does not know this store yet")
	}
	var cells []cell
	if err := i.getFromPD(ctx, fmt.Sprintf("/stores/%d/cells", self), &cells); err != nil {
		return 0, err
	}
	frames := introductionFrames(cells, self, reachable)
	if len(frames) == 0 {
		return len(cells), nil
	}
	return len(cells), i.sendFrames(ctx, frames)
}

// introductionFrames returns the messages that introduce all reachable replicas of a store's cells to the
// store.
func introductionFrames(cells []cell, self uint64, reachable map[uint64]bool) []byte {
	var frames []byte
	for _, c := range cells {
		var own Replica
		for _, r := range c.Meta.Replicas {
			if r.Store == self {
				own = r
			}
		}
		for _, r := range c.Meta.Replicas {
			if own.ID != 0 && reachable[r.Store] {
				frames = append(frames, Frame(c.Meta.ID, c.Meta.Epoch, r, own)...)
			}
		}
	}
	return frames
}

func (i *Introducer) sendFrames(ctx context.Context, frames []byte) error {
	if i.conn == nil {
		var dialer net.Dialer
		conn, err := dialer.DialContext(ctx, "tcp", i.Address)
		if err != nil {
			return err
		}
		i.conn = conn
	}
	_ = i.conn.SetWriteDeadline(time.Now().Add(requestTimeout))
	_, err := i.conn.Write(frames)
	return err
}

// getFromPD requests a path of PD's API and decodes the value in the answer.
func (i *Introducer) getFromPD(ctx context.Context, path string, value any) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, i.PD+"/pd/api/v1"+path, nil)
	if err != nil {
		return err
	}
	answer := struct {
		Error string `json:"error"`
		Value any    `json:"value"`
	}{Value: value}
	if err := jsonhttp.Do(i.Client, request, maxAnswer, &answer); err != nil {
		return err
	}
	if answer.Error != "" {
		return errors.New(answer.Error)
	}
	return nil
}
