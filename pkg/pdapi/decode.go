// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdapi

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"
)

// These types mirror PD's JSON. Fields that PD always sends are pointers, so that an answer without them is
// recognized as invalid. Unknown fields are ignored.

type wireStore struct {
	Meta struct {
		ID      uint64 `json:"id"`
		Address string `json:"address"`
		// The typo is PD's.
		Labels []struct {
			Key   string `json:"key"`
			Value string `json:"value"`
		} `json:"lables"`
		State         *StoreState `json:"state"`
		ClientAddress string      `json:"clientAddress"`
	} `json:"meta"`
	Status struct {
		Stats struct {
			Capacity           uint64 `json:"capacity"`
			Available          uint64 `json:"available"`
			UsedSize           uint64 `json:"usedSize"`
			CellCount          int    `json:"cellCount"`
			SendingSnapCount   int    `json:"sendingSnapCount"`
			ReceivingSnapCount int    `json:"receivingSnapCount"`
			ApplyingSnapCount  int    `json:"applyingSnapCount"`
			StartTime          int64  `json:"startTime"`
			Busy               bool   `json:"isBusy"`
		} `json:"stats"`
		LeaderCount     int   `json:"leaderCount"`
		LastHeartbeatTS int64 `json:"lastHeartbeatTS"`
	} `json:"status"`
}

type wirePeer struct {
	ID      uint64 `json:"id"`
	StoreID uint64 `json:"storeID"`
}

type wireCell struct {
	Meta struct {
		ID    uint64 `json:"id"`
		Start []byte `json:"start"`
		End   []byte `json:"end"`
		Epoch struct {
			ConfVer uint64 `json:"confVer"`
			CellVer uint64 `json:"cellVer"`
		} `json:"epoch"`
		Peers []wirePeer `json:"peers"`
	} `json:"meta"`
	Leader    *wirePeer `json:"leader"`
	DownPeers []struct {
		Peer        wirePeer `json:"peer"`
		DownSeconds uint64   `json:"downSeconds"`
	} `json:"downPeers"`
	PendingPeers []wirePeer `json:"pendingPeers"`
}

type wireSystem struct {
	AlreadyBootstrapped      *bool  `json:"alreadyBootstrapped"`
	MaxReplicas              int    `json:"maxReplicas"`
	StoreCount               int    `json:"storeCount"`
	OfflineStoreCount        int    `json:"offlineStoreCount"`
	TombstoneStoreCount      int    `json:"tombStoneStoreCount"`
	CellCount                int    `json:"cellCount"`
	ReplicasNotFullCellCount int    `json:"replicasNotFullCellCount"`
	StorageCapacity          uint64 `json:"storageCapacity"`
	StorageAvailable         uint64 `json:"storageAvailable"`
	OperatorCount            int    `json:"operatorCount"`
}

type wireOperator struct {
	CellID uint64 `json:"cellID"`
	// PD sends a time in Go's format. An invalid time must not make the whole list invalid.
	StartAt json.RawMessage `json:"startAt"`
	Ops     []struct {
		Name string `json:"name"`
	} `json:"ops"`
}

type wireMembers struct {
	Members *[]struct {
		ID         string   `json:"id"`
		Name       string   `json:"name"`
		PeerURLs   []string `json:"peerURLs"`
		ClientURLs []string `json:"clientURLs"`
	} `json:"members"`
}

// decodeEnvelope decodes the envelope around every answer under /pd/api/v1 and passes the decoder to value to
// read the payload. If the code is not 0, it returns an *APIError.
func decodeEnvelope(r request, endpoint string, a answer, value func(*json.Decoder) error) error {
	if err := a.checkStatus(&r, endpoint); err != nil {
		return err
	}
	var code *int
	var text string
	in := json.NewDecoder(a.body)
	err := decodeObjectFields(in, func(name string) error {
		switch {
		case name == "code":
			return in.Decode(&code)
		case name == "error":
			return in.Decode(&text)
		case name == "value" && code != nil && *code == 0:
			return value(in)
		}
		return in.Decode(new(json.RawMessage))
	})
	switch {
	case err != nil:
		return garbageError(r, endpoint, a, err)
	case code == nil:
		return garbageError(r, endpoint, a, errors.New("it has no code"))
	case *code != 0:
		return newAPIError(r.name(), endpoint, *code, text)
	}
	return nil
}

// decodeObjectFields calls read for each field of a document that consists of a single object.
func decodeObjectFields(in *json.Decoder, read func(name string) error) error {
	if err := expectDelim(in, '{'); err != nil {
		return err
	}
	for in.More() {
		name, err := in.Token()
		if err != nil {
			return err
		}
		if err := read(fmt.Sprint(name)); err != nil {
			return err
		}
	}
	if err := expectDelim(in, '}'); err != nil {
		return err
	}
	if _, err := in.Token(); err != io.EOF {
		return errors.New("the answer has trailing data")
	}
	return nil
}

func expectDelim(in *json.Decoder, want json.Delim) error {
	token, err := in.Token()
	if err != nil {
		return err
	}
	if token != want {
		return fmt.Errorf("%v stands where %v is expected", token, want)
	}
	return nil
}

func garbageError(r request, endpoint string, a answer, err error) error {
	e := r.callError(endpoint, ErrGarbage, err)
	e.Status, e.Detail = a.status, a.body.excerpt()
	return e
}

// decodeEmpty decodes the answer to a write, whose value is null.
func decodeEmpty(r request, endpoint string, a answer) (struct{}, error) {
	return struct{}{},
		decodeEnvelope(r, endpoint, a, func(in *json.Decoder) error { return in.Decode(new(json.RawMessage)) })
}

func decodeSystem(r request, endpoint string, a answer) (System, error) {
	var system System
	err := decodeEnvelope(r, endpoint, a, func(in *json.Decoder) error {
		var wire wireSystem
		if err := in.Decode(&wire); err != nil {
			return fmt.Errorf("decode value: %w", err)
		}
		var err error
		system, err = toSystem(wire)
		return err
	})
	system.IsStandIn = a.server == standInServer
	return system, err
}

// standInServer is the Server header of the PD in tests/elasticell.
const standInServer = "cell-operator-standin"

// The names of list elements, for error messages.
const (
	stores    = "stores"
	cells     = "cells"
	operators = "operators"
)

// decodeList decodes a list element by element, to save memory. PD sends an empty list as [], so null is
// invalid. The exception is the list of operators, which is null when empty.
func decodeList[W, T any](what string, limit int, convert func(*W, answer) (T, error)) decoder[[]T] {
	return func(r request, endpoint string, a answer) ([]T, error) {
		out := []T{}
		err := decodeEnvelope(r, endpoint, a, func(in *json.Decoder) error {
			token, err := in.Token()
			if err != nil {
				return err
			}
			if token == nil && what == operators {
				return nil
			}
			if token != json.Delim('[') {
				return fmt.Errorf("%v stands where the list of %s is expected", token, what)
			}
			for in.More() {
				if len(out) == limit {
					return fmt.Errorf("it lists more than %d %s", limit, what)
				}
				a.body.source.beginElement()
				var wire W
				if err := in.Decode(&wire); err != nil {
					return fmt.Errorf("decode one of the %s: %w", what, err)
				}
				value, err := convert(&wire, a)
				if err != nil {
					return err
				}
				out = append(out, value)
			}
			return expectDelim(in, ']')
		})
		return out, err
	}
}

func toSystem(w wireSystem) (System, error) {
	if w.AlreadyBootstrapped == nil {
		return System{}, errors.New("alreadyBootstrapped is missing")
	}
	return System{
		AlreadyBootstrapped: *w.AlreadyBootstrapped, MaxReplicas: w.MaxReplicas,
		StoreCount: w.StoreCount, OfflineStoreCount: w.OfflineStoreCount, TombstoneStoreCount: w.TombstoneStoreCount,
		CellCount: w.CellCount, ReplicasNotFullCellCount: w.ReplicasNotFullCellCount, OperatorCount: w.OperatorCount,
		StorageCapacity: w.StorageCapacity, StorageAvailable: w.StorageAvailable,
	}, nil
}

func toStore(w *wireStore, a answer) (Store, error) {
	switch {
	case w.Meta.ID == 0:
		return Store{}, errors.New("a store has no id")
	case w.Meta.State == nil:
		return Store{}, fmt.Errorf("store %d has no state", w.Meta.ID)
	case *w.Meta.State < Up || *w.Meta.State > Tombstone:
		return Store{}, fmt.Errorf("store %d has the unknown state %d", w.Meta.ID, *w.Meta.State)
	case len(w.Meta.Labels) > maxLabels:
		return Store{}, fmt.Errorf("store %d has more than %d labels", w.Meta.ID, maxLabels)
	}
	s := Store{
		ID: w.Meta.ID, Address: w.Meta.Address, ClientAddress: w.Meta.ClientAddress,
		State: *w.Meta.State, LastHeartbeat: unixTime(w.Status.LastHeartbeatTS), ObservedAt: a.date,
	}
	text := len(s.Address) + len(s.ClientAddress)
	if len(w.Meta.Labels) > 0 {
		s.Labels = make(map[string]string, len(w.Meta.Labels))
		for _, l := range w.Meta.Labels {
			s.Labels[l.Key] = l.Value
			text += len(l.Key) + len(l.Value)
		}
	}
	if text > maxStoreText {
		return Store{}, fmt.Errorf("the addresses and labels of store %d are longer than %d bytes", s.ID, maxStoreText)
	}
	if s.LastHeartbeat.IsZero() {
		return s, nil // the statistics are not from this leader
	}
	stats := &w.Status.Stats
	s.Capacity, s.Available, s.UsedSize = stats.Capacity, stats.Available, stats.UsedSize
	s.CellCount, s.LeaderCount = stats.CellCount, w.Status.LeaderCount
	s.SendingSnapCount, s.ReceivingSnapCount, s.ApplyingSnapCount = stats.SendingSnapCount, stats.ReceivingSnapCount,
		stats.ApplyingSnapCount
	s.StartTime, s.Busy = unixTime(stats.StartTime), stats.Busy
	return s, nil
}

// unixTime converts PD's timestamps in seconds. Go's zero time, which PD sends as -62135596800, means
// unknown.
func unixTime(seconds int64) time.Time {
	if seconds <= 0 {
		return time.Time{}
	}
	return time.Unix(seconds, 0).UTC()
}

func toCell(w *wireCell, _ answer) (Cell, error) {
	m := &w.Meta
	switch {
	case m.ID == 0:
		return Cell{}, errors.New("a cell has no id")
	case max(len(m.Peers), len(w.PendingPeers), len(w.DownPeers)) > maxPeers:
		return Cell{}, fmt.Errorf("cell %d has more than %d peers", m.ID, maxPeers)
	}
	c := Cell{
		ID: m.ID, Start: shortKey(m.Start), End: shortKey(m.End), ConfVer: m.Epoch.ConfVer, CellVer: m.Epoch.CellVer,
		Peers: toPeers(m.Peers), PendingPeers: toPeers(w.PendingPeers),
	}
	if l := w.Leader; l != nil && l.ID != 0 {
		c.Leader = &Peer{ID: l.ID, StoreID: l.StoreID}
	}
	for _, d := range w.DownPeers {
		c.DownPeers = append(c.DownPeers, DownPeer{
			Peer: Peer(d.Peer), DownFor: time.Duration(d.DownSeconds) * time.Second,
		})
	}
	return c, nil
}

func shortKey(key []byte) []byte { return slices.Clone(key[:min(len(key), maxKeyBytes)]) }

func toPeers(w []wirePeer) []Peer {
	if len(w) == 0 {
		return nil
	}
	peers := make([]Peer, len(w))
	for i, p := range w {
		peers[i] = Peer(p)
	}
	return peers
}

func toOperator(w *wireOperator, _ answer) (Operator, error) {
	o := Operator{CellID: w.CellID}
	if at := (time.Time{}); json.Unmarshal(w.StartAt, &at) == nil {
		o.StartAt = at
	}
	for _, step := range w.Ops {
		o.Steps = append(o.Steps, step.Name)
	}
	return o, nil
}

// decodeMembers decodes etcd's own format, which has no envelope and uses hexadecimal IDs.
func decodeMembers(r request, endpoint string, a answer) ([]Member, error) {
	if err := a.checkStatus(&r, endpoint); err != nil {
		return nil, err
	}
	var w wireMembers
	if err := json.NewDecoder(a.body).Decode(&w); err != nil {
		return nil, garbageError(r, endpoint, a, err)
	}
	if w.Members == nil || len(*w.Members) == 0 {
		return nil, garbageError(r, endpoint, a, errors.New("it lists no members"))
	}
	members := make([]Member, len(*w.Members))
	for i, m := range *w.Members {
		id, err := strconv.ParseUint(m.ID, 16, 64)
		if err != nil {
			return nil, garbageError(r, endpoint, a, fmt.Errorf("parse member id: %w", err))
		}
		members[i] = Member{ID: id, Name: m.Name, PeerURLs: m.PeerURLs, ClientURLs: m.ClientURLs}
	}
	slices.SortFunc(members, func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })
	return members, nil
}
