// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package harness

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// ShortRepairPeriods are helm arguments that shorten a cluster's repair periods, which are minutes or an hour
// by default. They also shorten the timeout of PD's scheduling operators.
var ShortRepairPeriods = []string{
	"--set=pd.maxStoreDownTime=40s,store.config.peerDownTime=20s",
	"--set=pd.failover.period=30s,store.failover.period=30s",
	"--set-string=pd.env[1].name=CELL_PD_OPERATOR_TIMEOUT_S,pd.env[1].value=60",
}

// AwaitNotReady waits until the operator has noticed a failure. Without this, a later wait for Ready could
// end with the condition from before the failure.
func (c *Cluster) AwaitNotReady(t *testing.T) {
	t.Helper()
	Eventually(t, "the operator has seen it", func() error {
		cluster, err := c.Get(t)
		if err != nil {
			return err
		}
		if meta.IsStatusConditionTrue(cluster.Status.Conditions, v1alpha1.ConditionReady) {
			return errors.New("the cluster is Ready")
		}
		return nil
	})
}

// RequestReplacement requests the replacement of a member, as a user does before changing its disk.
func (c *Cluster) RequestReplacement(t *testing.T, pod string) {
	t.Helper()
	c.w.Kubectl(t, "annotate", "--namespace="+c.Namespace, "persistentvolumeclaim", naming.DataVolume+"-"+pod,
		naming.AnnotationReplace+"=true")
}

// PDMemberID returns the hexadecimal ID of the PD in a pod, or an empty string if it is not known.
func (c *Cluster) PDMemberID(t *testing.T, pod string) string {
	t.Helper()
	cluster, err := c.Get(t)
	if err != nil {
		return ""
	}
	return cluster.Status.PD.Members[pod].ID
}

// AwaitPDReplaced waits until a new PD has replaced the old one in a pod.
func (c *Cluster) AwaitPDReplaced(t *testing.T, pod, old string, limit time.Duration) {
	t.Helper()
	EventuallyWithin(t, limit, "another PD in pod "+pod, func() error {
		if id := c.PDMemberID(t, pod); id == "" || id == old {
			return fmt.Errorf("member %s has not been replaced", old)
		}
		return nil
	})
}

// AwaitStoreReplaced waits until a new store has replaced the old one in a pod.
func (c *Cluster) AwaitStoreReplaced(t *testing.T, pod string, old uint64, limit time.Duration) {
	t.Helper()
	client := c.PDClient(t)
	EventuallyWithin(t, limit, "another store in pod "+pod, func() error {
		stores, err := client.Stores(t.Context())
		if err != nil {
			return err
		}
		for _, s := range stores {
			if naming.PodAtAddress(c.Name, naming.Store, s.Address) == pod && s.State == pdapi.Up && s.ID != old {
				return nil
			}
		}
		return fmt.Errorf("store %d has not been replaced", old)
	})
}
