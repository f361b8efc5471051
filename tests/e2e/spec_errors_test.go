// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"testing"

	"github.com/stretchr/testify/require"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/tests/e2e/harness"
)

// TestBadSpecIsReported creates a cluster in which nothing works. The line of `kubectl get cc` must report
// each fault, until a corrected spec removes it.
func TestBadSpecIsReported(t *testing.T) {
	t.Parallel()
	w := harness.EnvironmentOrSkip(t)
	w.EnsureOperator(t)
	w.CreateTestNamespace(t, "bad-spec", "baseline")
	bad := w.Cluster("bad-spec", "cell", "bad")
	const (
		noRoom = "--set=pd.resources.requests.cpu=1000"
		// Nothing listens there, so the pull fails at once.
		noPD    = "--set=pd.image=localhost:1/pd:none"
		noFlag  = "--set=store.extraArgs={-no-such-flag}"
		noProxy = "--set=proxy.image=localhost:1/proxy:none"
	)
	bad.Install(t, harness.SingleMembers, noRoom, noPD, noFlag, noProxy)
	bad.AwaitStatusLine(t, "pod bad-pd-", "cannot be scheduled", "Insufficient cpu")
	bad.Upgrade(t, harness.SingleMembers, noPD, noFlag, noProxy)
	bad.AwaitStatusLine(t, "pod bad-pd-", "container pd", "localhost:1/pd:none")
	bad.Upgrade(t, harness.SingleMembers, noFlag, noProxy)
	bad.AwaitStatusLine(t, "pod bad-store-0", "container store")
	bad.Upgrade(t, harness.SingleMembers, noProxy)
	bad.AwaitStatusLine(t, "pod bad-proxy-", "container proxy", "localhost:1/proxy:none")
	bad.Upgrade(t, harness.SingleMembers)
	bad.AwaitReady(t)
	bad.WriteKeys(t, "healed")
	bad.RequireKeys(t, "healed")
}

// TestMissingStorageClass creates a cluster before its storage class.
func TestMissingStorageClass(t *testing.T) {
	t.Parallel()
	w := harness.EnvironmentOrSkip(t)
	w.EnsureOperator(t)
	w.CreateTestNamespace(t, "no-class", "baseline")
	waiting := w.Cluster("no-class", "cell", "waiting")
	waiting.Install(t, harness.SingleMembers, "--set=pd.storageClassName=slow")
	waiting.AwaitStatusLine(t, "spec.pd.storageClassName", `"slow"`, "create it")

	wait := storagev1.VolumeBindingWaitForFirstConsumer
	class := &storagev1.StorageClass{
		ObjectMeta: metav1.ObjectMeta{Name: "slow"}, Provisioner: "kubernetes.io/no-provisioner",
		VolumeBindingMode: &wait,
	}
	_, err := w.Kube.StorageV1().StorageClasses().Create(t.Context(), class, metav1.CreateOptions{})
	require.NoError(t, err)
	t.Cleanup(func() { w.Kubectl(t, "delete", "storageclass", "slow") })
	waiting.AwaitStatusLine(t, "pod "+naming.Pod("waiting", naming.PD, 0)+" cannot be scheduled", "persistent volume")
	waiting.Uninstall(t)
}
