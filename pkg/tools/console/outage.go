// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package console

import (
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const (
	// contactInterval is how often Kubernetes is asked for a sign of life.
	contactInterval = 10 * time.Second
	contactTimeout  = 3 * time.Second
	// watchRetryTime is how long client-go at most waits before it repeats a failed watch. So long the caches may be
	// old after an outage.
	watchRetryTime = time.Minute
)

// Outage says that Kubernetes does not answer, or did not until a moment ago, so that the caches may be old.
type Outage struct {
	// Since is when Kubernetes had last answered.
	Since time.Time `json:"since"`
	Why   string    `json:"why"`
}

// contact remembers when Kubernetes last answered, and when it last did not.
type contact struct {
	answered, failed time.Time
	outage           *Outage
}

// record records whether Kubernetes has answered, and returns the current outage or nil.
func (c *contact) record(now time.Time, err error) *Outage {
	if err != nil {
		c.failed = now
		if c.outage == nil {
			c.outage = &Outage{c.answered, err.Error()}
		}
		return c.outage
	}
	c.answered = now
	if now.Sub(c.failed) >= watchRetryTime {
		c.outage = nil
	}
	return c.outage
}

// watchContact keeps s.outage up to date until ctx ends.
func (s *Server) watchContact(ctx context.Context) {
	c := contact{answered: s.Now()}
	every(ctx, contactInterval, func() {
		err := s.askKubernetes(ctx)
		s.outage.Store(c.record(s.Now(), err))
	})
}

// askKubernetes asks Kubernetes for a sign of life.
func (s *Server) askKubernetes(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, contactTimeout)
	defer cancel()
	namespace := metav1.NamespaceAll
	if len(s.Namespaces) > 0 {
		namespace = s.Namespaces[0]
	}
	_, err := s.Cells.DeepfabricV1alpha1().CellClusters(namespace).List(ctx, metav1.ListOptions{Limit: 1})
	return err
}
