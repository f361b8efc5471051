// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/cluster"
	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/image"
)

// helloManifest creates three pods on three nodes, each with a volume, and a Service for them.
const helloManifest = `
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: hello}
spec:
  replicas: 3
  serviceName: hello
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: hello}}
  template:
    metadata: {labels: {app: hello}}
    spec:
      topologySpreadConstraints:
      - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: hello}}}
      containers:
      - name: hello
        image: hello:e2e
        volumeMounts: [{name: data, mountPath: /data}]
        readinessProbe: {httpGet: {port: 8080, path: /}, periodSeconds: 1}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {storageClassName: local-storage, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Service
metadata: {name: hello}
spec: {selector: {app: hello}, ports: [{port: 80, targetPort: 8080}]}
`

// TestClusterLifecycle takes a cluster through its whole life. Its steps build on each other.
func TestClusterLifecycle(t *testing.T) {
	m := newClusterTool(t, "e2e")
	client := filepath.Join(t.TempDir(), "hello")
	build(t, client, "./hello")
	var s cluster.Status
	m.runJSON(t, &s, "up", "--nodes=3")
	require.True(t, s.Healthy)
	require.Len(t, s.Nodes, 3)

	steps := []struct {
		name string
		run  func(*testing.T, *clusterTool, cluster.Status, string)
	}{
		{"a second up changes nothing", checkSecondUp},
		{"pods serve by name", checkPodsServe},
		{"a stopped node is dead and comes back", checkStopAndStart},
		{"a node without its programs keeps its pods", checkStopKeepingPods},
		{"a cut node is out of reach until it joins", checkCutAndJoin},
		{"an added node has images and volumes", checkAddNode},
		{"freed volumes are offered again", checkCleanVolumes},
		{"a dead component is told", checkDeadComponent},
		{"down leaves nothing", checkDownLeavesNothing},
	}
	for _, step := range steps {
		if !t.Run(step.name, func(t *testing.T) { step.run(t, m, s, client) }) {
			return
		}
	}
}

func checkSecondUp(t *testing.T, m *clusterTool, s cluster.Status, _ string) {
	var again cluster.Status
	m.runJSON(t, &again, "up", "--nodes=3")
	assert.Equal(t, s.Components, again.Components)
	out, err := m.tryRun("up", "--nodes=1")
	require.Error(t, err)
	assert.Contains(t, out, "other settings")
}

func checkPodsServe(t *testing.T, m *clusterTool, s cluster.Status, client string) {
	archive := filepath.Join(t.TempDir(), "hello.tar")
	f, err := os.Create(archive)
	require.NoError(t, err)
	require.NoError(t, image.Write(f, "hello:e2e", client))
	require.NoError(t, f.Close())
	assert.Equal(t, "docker.io/library/hello:e2e", m.mustRun(t, "image", "load", archive))

	kubectl(t, s, helloManifest, "apply", "-f", "-")
	kubectl(t, s, "", "rollout", "status", "statefulset/hello", "--timeout=2m")
	nodes := kubectl(t, s, "", "get", "pods", "-o", "jsonpath={.items[*].spec.nodeName}")
	assert.ElementsMatch(t, []string{"node-1", "node-2", "node-3"}, strings.Fields(nodes))

	for _, from := range []string{"", "--node=node-2"} {
		args := []string{"run"}
		if from != "" {
			args = append(args, from)
		}
		eventually(t, "the Service answers", func() error {
			out, err := m.tryRun(append(args, "--", client, "get", "http://hello.default.svc/")...)
			if err == nil && !strings.HasPrefix(out, "hello-") {
				err = fmt.Errorf("got %q", out)
			}
			return err
		})
	}
	inPod := kubectl(t, s, "", "exec", "hello-0", "--", "/hello", "get", "http://hello-1.hello:8080/")
	assert.Equal(t, "hello-1", inPod, "a pod finds another by the name in its own search path")
	assert.Equal(t, "hello-0", kubectl(t, s, "", "get", "--raw", "/api/v1/namespaces/default/pods/hello-0:8080/proxy/"))
}

// podOn returns the name and the address of the test's pod on a node.
func podOn(t *testing.T, s cluster.Status, node string) (name, ip string) {
	t.Helper()
	out := kubectl(t, s, "", "get", "pods", "--field-selector=spec.nodeName="+node, "-o",
		"jsonpath={.items[0].metadata.name} {.items[0].status.podIP}")
	name, ip, _ = strings.Cut(out, " ")
	require.NotEmpty(t, ip)
	return name, ip
}

// checkPodAnswers returns an error unless a pod answers at the address.
func checkPodAnswers(m *clusterTool, client, ip string) error {
	out, err := m.tryRun("run", "--", client, "get", "http://"+ip+":8080/")
	if err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

func checkStopAndStart(t *testing.T, m *clusterTool, s cluster.Status, client string) {
	pod, ip := podOn(t, s, "node-2")
	require.NoError(t, checkPodAnswers(m, client, ip))
	m.mustRun(t, "node", "stop", "node-2")
	assert.Equal(t, "stopped", m.status(t).Nodes[1].State)
	assert.ErrorContains(t, checkPodAnswers(m, client, ip), "deadline exceeded",
		"a dead machine refuses nothing: it is silent")
	out, err := m.tryRun("node", "start", "node-1")
	assert.Error(t, err, "node-1 is not stopped")
	assert.Contains(t, out, "not stopped")

	begin := time.Now()
	m.mustRun(t, "node", "start", "node-2")
	t.Logf("node start took %s", time.Since(begin))
	eventually(t, "the pod is back", func() error {
		restarts := kubectl(t, s, "", "get", "pod", pod, "-o",
			"jsonpath={.status.containerStatuses[0].restartCount}{.status.containerStatuses[0].ready}")
		if restarts != "1true" {
			return fmt.Errorf("restarts and readiness: %s", restarts)
		}
		_, ip := podOn(t, s, "node-2")
		return checkPodAnswers(m, client, ip)
	})
}

func checkStopKeepingPods(t *testing.T, m *clusterTool, s cluster.Status, client string) {
	_, ip := podOn(t, s, "node-1")
	m.mustRun(t, "node", "stop", "--keep-pods", "node-1")
	assert.NoError(t, checkPodAnswers(m, client, ip), "the pod runs on")
	m.mustRun(t, "node", "start", "node-1")
	assert.NoError(t, checkPodAnswers(m, client, ip))
	assert.True(t, m.status(t).Healthy)
}

func checkCutAndJoin(t *testing.T, m *clusterTool, s cluster.Status, client string) {
	_, ip := podOn(t, s, "node-3")
	m.mustRun(t, "node", "cut", "node-3")
	assert.Equal(t, "cut", m.status(t).Nodes[2].State)
	assert.ErrorContains(t, checkPodAnswers(m, client, ip), "deadline exceeded")
	m.mustRun(t, "node", "join", "node-3")
	// A request that was in flight while the node was cut may still end in a reset.
	eventually(t, "the same pod answers, at the same address", func() error { return checkPodAnswers(m, client, ip) })
	_, again := podOn(t, s, "node-3")
	assert.Equal(t, ip, again)
}

func checkAddNode(t *testing.T, m *clusterTool, s cluster.Status, client string) {
	assert.Equal(t, "node-4", m.mustRun(t, "node", "add", "--zone=zone-9"))
	kubectl(t, s, "", "run", "guest", "--image=hello:e2e", "--overrides",
		`{"spec": {"nodeSelector": {"topology.kubernetes.io/zone": "zone-9"}}}`)
	kubectl(t, s, "", "wait", "--for=condition=Ready", "pod/guest", "--timeout=2m")
	_, ip := podOn(t, s, "node-4")
	assert.NoError(t, checkPodAnswers(m, client, ip))
	volumes := kubectl(t, s, "", "get", "pv", "-l", "kubernetes.io/hostname=node-4", "-o", "name")
	assert.Len(t, strings.Fields(volumes), 6)
}

func checkCleanVolumes(t *testing.T, m *clusterTool, s cluster.Status, _ string) {
	assert.Empty(t, m.mustRun(t, "volumes", "clean"), "all are in use or free")
	volume := kubectl(t, s, "", "get", "pvc", "data-hello-0", "-o", "jsonpath={.spec.volumeName}")
	folder := kubectl(t, s, "", "get", "pv", volume, "-o", "jsonpath={.spec.local.path}")
	require.NoError(t, os.WriteFile(filepath.Join(folder, "data"), []byte("old"), 0o600))
	kubectl(t, s, "", "delete", "statefulset,pvc", "--all")
	eventually(t, "the volumes are freed and offered again", func() error {
		m.mustRun(t, "volumes", "clean")
		phases := kubectl(t, s, "", "get", "pv", "-o", "jsonpath={.items[*].status.phase}")
		if strings.Count(phases, "Available") != 24 {
			return fmt.Errorf("phases: %s", phases)
		}
		return nil
	})
	assert.NoFileExists(t, filepath.Join(folder, "data"))
	assert.DirExists(t, folder)
}

func checkDeadComponent(t *testing.T, m *clusterTool, s cluster.Status, _ string) {
	for _, component := range s.Components {
		if component.Name == "kube-scheduler" {
			p, err := os.FindProcess(component.PID)
			require.NoError(t, err)
			require.NoError(t, p.Kill())
		}
	}
	eventually(t, "status tells it", func() error {
		out, err := m.tryRun("status")
		if err == nil || !strings.Contains(out, "kube-scheduler  is dead") {
			return fmt.Errorf("status says: %s", out)
		}
		return nil
	})
}

func checkDownLeavesNothing(t *testing.T, m *clusterTool, s cluster.Status, _ string) {
	begin := time.Now()
	m.mustRun(t, "down")
	t.Logf("down took %s", time.Since(begin))
	assert.Empty(t, findLeftovers(t, m.name, s.StateDir))
	_, err := http.Get(strings.Replace(s.Server, "https", "http", 1))
	assert.Error(t, err, "nobody forwards any more")
	assert.Contains(t, m.mustRun(t, "down"), "there is no cluster")
}

// TestUpAfterKilledUp kills an `up` halfway. The next `up` must cope with what it left behind.
func TestUpAfterKilledUp(t *testing.T) {
	m := newClusterTool(t, "e2e-killed")
	stateDir := "/var/lib/cell-cluster/" + m.name
	for _, log := range []string{"etcd.log", "kube-apiserver.log", "node-1.kubelet.log"} {
		up := exec.Command(m.program, "--name="+m.name, "up", "--nodes=1")
		require.NoError(t, up.Start())
		eventually(t, log+" exists", func() error {
			_, err := os.Stat(filepath.Join(stateDir, "logs", log))
			return err
		})
		require.NoError(t, up.Process.Kill())
		require.Error(t, up.Wait())
		require.NotEmpty(t, findLeftovers(t, m.name, stateDir), "else the test shows nothing")
	}
	out := m.mustRun(t, "up", "--nodes=1")
	assert.Contains(t, out, "removed the leftovers")
	assert.True(t, m.status(t).Healthy)
	m.mustRun(t, "down")
	assert.Empty(t, findLeftovers(t, m.name, stateDir))
}

// TestBareAPIServers brings up two control planes at once. One of them has pods that KWOK simulates.
func TestBareAPIServers(t *testing.T) {
	plain, played := newClusterTool(t, "e2e-plain"), newClusterTool(t, "e2e-played")
	var a, b cluster.Status
	plain.runJSON(t, &a, "apiserver", "up")
	played.runJSON(t, &b, "apiserver", "up", "--with=controller-manager,scheduler,kwok", "--kwok-nodes=5")
	assert.NotEqual(t, a.Server, b.Server)
	played.mustRun(t, "build", "--only=kubectl")
	kubectl(t, b, "", "create", "deployment", "many", "--image=none", "--replicas=20")
	kubectl(t, b, "", "rollout", "status", "deployment/many", "--timeout=2m")
	kubectl(t, a, "", "get", "storageclass", "local-storage")
	assert.Empty(t, kubectl(t, a, "", "get", "deployments", "-o", "name"), "each has a store of its own")
	assert.True(t, plain.status(t).Healthy)
	for _, m := range []*clusterTool{plain, played} {
		m.mustRun(t, "apiserver", "down")
	}
	assert.Empty(t, findLeftovers(t, "e2e-plain", a.StateDir))
	assert.Empty(t, findLeftovers(t, "e2e-played", b.StateDir))
}
