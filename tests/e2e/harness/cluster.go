// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package harness

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// Cluster is a cell cluster that was installed as a release of charts/cell-cluster.
type Cluster struct {
	w *Environment
	// Release is the helm release. Namespace and Name are those of the CellCluster.
	Release, Namespace, Name string
}

// Cluster returns a handle for a cell cluster, which need not exist yet.
func (w *Environment) Cluster(namespace, release, name string) *Cluster {
	return &Cluster{w: w, Namespace: namespace, Release: release, Name: name}
}

// SingleMembers are helm arguments for a cluster with one member of each component. Use them in tests that need no
// replicas, since each pod keeps the machine busy.
const SingleMembers = "--set=pd.replicas=1,pd.maxReplicas=1,store.replicas=1,proxy.replicas=1"

// Install installs the chart with its defaults and the stand-in's images. args are further arguments for helm.
func (c *Cluster) Install(t *testing.T, args ...string) {
	t.Helper()
	c.runHelm(t, "install", append([]string{"--create-namespace"}, args...))
}

// Upgrade upgrades the installed release. Values that args do not set return to their defaults.
func (c *Cluster) Upgrade(t *testing.T, args ...string) {
	t.Helper()
	c.runHelm(t, "upgrade", args)
}

func (c *Cluster) runHelm(t *testing.T, verb string, args []string) {
	t.Helper()
	c.w.Helm(t, append([]string{
		verb, c.Release, "charts/cell-cluster", "--namespace=" + c.Namespace, "--set=clusterName=" + c.Name,
		"--values=tests/elasticell/values.yaml",
		// All stores report the disk of this machine, and PD places nothing on a store whose disk is 80 %
		// full.
		"--set=pd.config.storageThreshold=99",
		// The nodes share this machine, but each counts all of it as its own.
		"--set=pd.resources.requests.cpu=null,store.resources.requests.cpu=null",
		"--set-string=pd.env[0].name=CELL_PD_FIRST_CELLS,pd.env[0].value=8", // the stand-in never splits a cell
	}, args...)...)
}

// Uninstall uninstalls the release and waits until only the cluster's volume claims are left.
func (c *Cluster) Uninstall(t *testing.T) {
	t.Helper()
	c.w.Kubectl(t, "--namespace="+c.Namespace, "annotate", "cellcluster", c.Name,
		naming.AnnotationAllowDeletion+"=true")
	c.w.Helm(t, "uninstall", c.Release, "--namespace="+c.Namespace)
	Eventually(t, "cluster "+c.Name+" is gone", func() error {
		if left := c.ObjectUIDs(t); len(left) > 0 {
			return fmt.Errorf("left are %v", slices.Sorted(maps.Keys(left)))
		}
		return nil
	})
}

// Get reads the CellCluster.
func (c *Cluster) Get(t *testing.T) (*v1alpha1.CellCluster, error) {
	t.Helper()
	return c.w.Cells.DeepfabricV1alpha1().CellClusters(c.Namespace).Get(t.Context(), c.Name, metav1.GetOptions{})
}

// AwaitReady waits until the cluster is Ready with its newest spec.
func (c *Cluster) AwaitReady(t *testing.T) *v1alpha1.CellCluster {
	t.Helper()
	return c.AwaitReadyWithin(t, DefaultTimeout)
}

// AwaitReadyWithin is AwaitReady with a time limit.
func (c *Cluster) AwaitReadyWithin(t *testing.T, limit time.Duration) *v1alpha1.CellCluster {
	t.Helper()
	var last *v1alpha1.CellCluster
	EventuallyWithin(t, limit, "cluster "+c.Namespace+"/"+c.Name+" is Ready", func() error {
		var err error
		if last, err = c.Get(t); err != nil {
			return err
		}
		ready := meta.FindStatusCondition(last.Status.Conditions, v1alpha1.ConditionReady)
		switch {
		case ready == nil || ready.ObservedGeneration != last.Generation:
			return errors.New("the operator has not looked at it yet")
		case ready.Status != metav1.ConditionTrue:
			return fmt.Errorf("%s: %s; phase %s, message %q", ready.Reason, ready.Message,
				last.Status.Phase, last.Status.Message)
		}
		return nil
	})
	return last
}

// AwaitStatusLine waits until the line that `kubectl get` prints for the cluster contains all texts.
func (c *Cluster) AwaitStatusLine(t *testing.T, texts ...string) {
	t.Helper()
	Eventually(t, fmt.Sprintf("`kubectl get cc %s` says %q", c.Name, texts), func() error {
		line, err := c.w.TryRun("kubectl", "--namespace="+c.Namespace, "get", "cc", c.Name, "--no-headers")
		if err != nil {
			return err
		}
		for _, text := range texts {
			if !strings.Contains(line, text) {
				return fmt.Errorf("the status says %q", line)
			}
		}
		return nil
	})
}

// Pods lists the pods of a component, including those being deleted.
func (c *Cluster) Pods(t *testing.T, component naming.Component) []corev1.Pod {
	t.Helper()
	selector := labels.SelectorFromSet(naming.SelectorLabels(c.Name, component)).String()
	pods, err := c.w.Kube.CoreV1().Pods(c.Namespace).List(t.Context(), metav1.ListOptions{LabelSelector: selector})
	require.NoError(t, err)
	return pods.Items
}

// PodIncarnations returns the UID and the restart count of each pod of the components, by pod name. It leaves
// out pods that are being deleted. Two equal results mean that no pod was restarted in between.
func (c *Cluster) PodIncarnations(t *testing.T, components ...naming.Component) map[string]string {
	t.Helper()
	incarnations := map[string]string{}
	for _, component := range components {
		for _, p := range c.Pods(t, component) {
			if p.DeletionTimestamp != nil {
				continue
			}
			restarts := int32(0)
			for _, s := range slices.Concat(p.Status.InitContainerStatuses, p.Status.ContainerStatuses) {
				restarts += s.RestartCount
			}
			incarnations[p.Name] = fmt.Sprintf("%s, %d restarts", p.UID, restarts)
		}
	}
	return incarnations
}

// DeletePodAndWait deletes a pod and waits until a new pod of the same name is ready.
func (c *Cluster) DeletePodAndWait(t *testing.T, name string) {
	t.Helper()
	old, err := c.w.Kube.CoreV1().Pods(c.Namespace).Get(t.Context(), name, metav1.GetOptions{})
	require.NoError(t, err)
	require.NoError(t, c.w.Kube.CoreV1().Pods(c.Namespace).Delete(t.Context(), name, metav1.DeleteOptions{}))
	c.AwaitReplacementPod(t, name, old.UID)
}

// AwaitReplacementPod waits until a new pod of the same name is ready.
func (c *Cluster) AwaitReplacementPod(t *testing.T, name string, old types.UID) {
	t.Helper()
	Eventually(t, "pod "+name+" is back", func() error {
		p, err := c.w.Kube.CoreV1().Pods(c.Namespace).Get(t.Context(), name, metav1.GetOptions{})
		switch {
		case err != nil:
			return err
		case p.UID == old:
			return errors.New("the old one is still there")
		case !IsPodReady(p):
			return fmt.Errorf("the pod is not ready: %s", p.Status.Phase)
		}
		return nil
	})
}

// PDClient returns a client of the cluster's PDs, which connects through their Service.
func (c *Cluster) PDClient(t *testing.T) pdapi.Client {
	t.Helper()
	host := naming.ServiceHost(c.Namespace, c.Name, naming.PD)
	client := pdapi.NewFactory(pdapi.Options{})([]string{fmt.Sprintf("http://%s:%d", host, naming.PDClientPort)})
	t.Cleanup(func() { client.Close() })
	return client
}

// StoreIDs returns the IDs of the stores that PD knows, by pod name.
func (c *Cluster) StoreIDs(t *testing.T) map[string]uint64 {
	t.Helper()
	// After a node has returned, the Service may still lead to a PD that has not started again.
	client := c.PDClient(t)
	var stores []pdapi.Store
	Eventually(t, "PD lists the stores", func() (err error) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		stores, err = client.Stores(ctx)
		return err
	})
	ids := map[string]uint64{}
	for _, s := range stores {
		ids[naming.PodAtAddress(c.Name, naming.Store, s.Address)] = s.ID
	}
	return ids
}
