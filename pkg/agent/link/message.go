// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package link

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// message is what links send to each other. The first message on a connection identifies the caller. If the message
// has an Address, the connection is for the program that listens there. Otherwise the connection is the session of
// the two pods, and each side sends another message whenever the addresses that it serves change.
type message struct {
	// Cluster is the namespace and name of the cluster. Links of different clusters refuse each other, since
	// Kubernetes reuses the IPs of pods.
	Cluster string `json:"cluster"`
	Pod     string `json:"pod"`
	IP      string `json:"ip"`
	Address string `json:"address,omitempty"`
	// Serves lists the addresses of this pod's program that accept connections.
	Serves []string `json:"serves,omitempty"`
	// Newcomer is the IP of a pod that has just opened a session with the sender.
	Newcomer string `json:"newcomer,omitempty"`
}

func (m message) write(to io.Writer) error {
	text, err := json.Marshal(m)
	if err != nil {
		return err
	}
	if len(text) > 1<<16-1 {
		return errors.New("the message is too long")
	}
	_, err = to.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(text))), text...))
	return err
}

// readMessage reads exactly one message.
func readMessage(from io.Reader) (message, error) {
	var size [2]byte
	if _, err := io.ReadFull(from, size[:]); err != nil {
		return message{}, err
	}
	text := make([]byte, binary.BigEndian.Uint16(size[:]))
	if _, err := io.ReadFull(from, text); err != nil {
		return message{}, err
	}
	var m message
	if err := json.Unmarshal(text, &m); err != nil {
		return message{}, fmt.Errorf("read a message of a link: %w", err)
	}
	return m, nil
}
