// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package apiserver

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/go-logr/logr"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/klog/v2"

	"github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
	"github.com/deepfabric/elasticell-operator/tests/internal/kube"
	"github.com/deepfabric/elasticell-operator/tests/internal/simnodes"
)

// Plane is a control plane with its simulated surroundings. All tests of a package share it.
type Plane struct {
	Config  *rest.Config
	Kube    kubernetes.Interface
	Cells   versioned.Interface
	Dynamic dynamic.Interface
	Nodes   *simnodes.Nodes

	controlPlane *kube.ControlPlane
}

// Storage classes of a Plane.
const (
	// Growing is a class with expandable volumes.
	Growing = "growing"
	// Fixed is a class whose volumes cannot be expanded.
	Fixed = "fixed"
)

// PD gives up on unresponsive peers and stores earlier than its flags say, to keep the tests short.
const (
	peerDownAfter  = 3 * time.Second
	storeDownAfter = 6 * time.Second
)

// maxParallelTests is high, as tests mostly wait.
const maxParallelTests = "10"

// Main starts a Plane, runs the tests of a package and stops the Plane, even after a signal. TestMain
// only has to call Main and exit.
func Main(name string, plane *Plane, run func() int) int {
	flag.Parse()
	if f := flag.Lookup("test.parallel"); f != nil {
		_ = f.Value.Set(maxParallelTests) // never fails for a number
	}
	klog.SetLogger(logr.Discard()) // keeps the operator's log out of the tests' output
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	code, err := plane.runTests(ctx, name, run)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	printTotal()
	return code
}

func (p *Plane) runTests(ctx context.Context, name string, runTests func() int) (code int, err error) {
	if p.controlPlane, err = kube.Up(ctx, kube.Options{Name: name, ControllerManager: true}); err != nil {
		return 1, err
	}
	down := sync.OnceValue(p.controlPlane.Down)
	defer func() { err = errors.Join(err, down()) }()
	// A signal would end the test binary without its deferred calls.
	var finished atomic.Bool
	defer finished.Store(true)
	go func() {
		if <-ctx.Done(); !finished.Load() {
			_ = down()
			os.Exit(1)
		}
	}()
	if err := p.connect(ctx); err != nil {
		return 1, err
	}
	playing, end := context.WithCancel(ctx)
	defer end()
	if p.Nodes, err = simnodes.New(playing, p.Config, 3, func(err error) { fmt.Fprintln(os.Stderr, err) }); err != nil {
		return 1, err
	}
	p.Nodes.HeartbeatInterval = time.Second
	p.Nodes.ProvisionVolumes = true
	p.Nodes.ConfigurePD = func(c *pdsim.Config) {
		c.MemberPause, c.MovesPerStep = time.Second, 8
		c.PeerDownAfter, c.DownAfter = peerDownAfter, storeDownAfter
	}
	played := make(chan error, 1)
	go func() { played <- p.Nodes.Run(playing) }()
	code = runTests()
	end()
	return code, <-played
}

func (p *Plane) connect(ctx context.Context) (err error) {
	if p.Config, err = p.controlPlane.Config(); err != nil {
		return err
	}
	if p.Kube, err = kubernetes.NewForConfig(p.Config); err != nil {
		return fmt.Errorf("make client of Kubernetes: %w", err)
	}
	if p.Cells, err = versioned.NewForConfig(p.Config); err != nil {
		return fmt.Errorf("make client of CellClusters: %w", err)
	}
	if p.Dynamic, err = dynamic.NewForConfig(p.Config); err != nil {
		return fmt.Errorf("make dynamic client: %w", err)
	}
	if err := kube.InstallDefinition(ctx, p.Config); err != nil {
		return err
	}
	for name, grows := range map[string]bool{Growing: true, Fixed: false} {
		_, err := p.Kube.StorageV1().StorageClasses().Create(ctx, &storagev1.StorageClass{
			ObjectMeta: metav1.ObjectMeta{Name: name}, Provisioner: "example.com/played", AllowVolumeExpansion: &grows,
		}, metav1.CreateOptions{})
		if err != nil && !apierrors.IsAlreadyExists(err) {
			return fmt.Errorf("make storage class: %w", err)
		}
	}
	return nil
}
