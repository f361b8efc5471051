// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned"
	"github.com/deepfabric/elasticell-operator/tests/internal/kube"
	"github.com/deepfabric/elasticell-operator/tests/internal/simnodes"
)

// rig is a fresh control plane with the simulated surroundings of the operator.
type rig struct {
	settings settings
	plane    *kube.ControlPlane
	config   *rest.Config
	kube     kubernetes.Interface
	cells    versioned.Interface
	nodes    *simnodes.Nodes
	clusters *clusters
	dir      string

	stop    context.CancelFunc
	playing sync.WaitGroup
	pds     *http.Server
	redis   net.Listener
	proxy   *countingProxy
	errs    []error
}

const (
	nodeCount = 5
	// newDefinitionPeriod is how long the API server delays each creation of a new CRD's objects by two seconds.
	newDefinitionPeriod = 5 * time.Second
)

// newRig starts a rig. The caller must call close.
func newRig(ctx context.Context, s settings) (_ *rig, err error) {
	r := &rig{settings: s}
	if r.plane, err = kube.Up(ctx, kube.Options{Name: "bench", ControllerManager: true}); err != nil {
		return nil, err
	}
	playing, stop := context.WithCancel(ctx)
	r.stop = stop
	defer func() {
		if err != nil {
			err = errors.Join(err, r.close())
		}
	}()
	if r.dir, err = os.MkdirTemp("", "bench-"); err != nil {
		return nil, fmt.Errorf("make a folder: %w", err)
	}
	if r.config, err = r.plane.Config(); err != nil {
		return nil, err
	}
	if r.kube, err = kubernetes.NewForConfig(r.config); err != nil {
		return nil, fmt.Errorf("make client of Kubernetes: %w", err)
	}
	if r.cells, err = versioned.NewForConfig(r.config); err != nil {
		return nil, fmt.Errorf("make client of CellClusters: %w", err)
	}
	if err := kube.InstallDefinition(ctx, r.config); err != nil {
		return nil, err
	}
	if r.nodes, err = simnodes.New(playing, r.config, nodeCount, func(err error) { progress("%v", err) }); err != nil {
		return nil, err
	}
	if r.pds, err = servePDs(r.nodes); err != nil {
		return nil, err
	}
	if r.redis, err = serveProxies(); err != nil {
		return nil, err
	}
	r.playing.Go(func() { r.errs = append(r.errs, r.nodes.Run(playing)) })
	if r.clusters, err = watchClusters(playing, r.cells, r.kube); err != nil {
		return nil, err
	}
	return r, sleep(ctx, newDefinitionPeriod)
}

func (r *rig) close() error {
	r.stop()
	r.playing.Wait()
	if r.clusters != nil {
		r.clusters.stop()
	}
	if r.pds != nil {
		r.errs = append(r.errs, r.pds.Close())
	}
	if r.redis != nil {
		r.errs = append(r.errs, r.redis.Close())
	}
	if r.proxy != nil {
		r.errs = append(r.errs, r.proxy.Close())
	}
	return errors.Join(append(r.errs, r.plane.Down(), os.RemoveAll(r.dir))...)
}

// countingKubeconfig starts a proxy that counts requests, and writes a kubeconfig for it.
func (r *rig) countingKubeconfig() (string, *kube.Counter, error) {
	p, err := newCountingProxy(r.config)
	if err != nil {
		return "", nil, err
	}
	r.proxy = p
	path := filepath.Join(r.dir, "counted.kubeconfig")
	if err := writeKubeconfig(path, p.addr); err != nil {
		return "", nil, err
	}
	return path, &p.Counter, nil
}
