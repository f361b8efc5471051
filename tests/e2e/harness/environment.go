// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package harness

import (
	"bytes"
	"context"
	"debug/elf"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned"
)

// Environment is the Kubernetes cluster that the tests of a binary share.
type Environment struct {
	// Name is the name of the cluster in cell-cluster.
	Name string `json:"name"`
	// Root is the project's root folder.
	Root string `json:"root"`
	// Program is the path of the built cell-cluster.
	Program string `json:"program"`
	// Kubeconfig is the path of the administrator's kubeconfig.
	Kubeconfig string `json:"kubeconfig"`
	// Bin is the folder that contains kubectl and helm.
	Bin string `json:"bin"`

	// Kube and Cells are API clients.
	Kube  kubernetes.Interface `json:"-"`
	Cells versioned.Interface  `json:"-"`
}

// EnvironmentOrSkip returns the Environment of this process. It skips the test if the tests are not enabled.
func EnvironmentOrSkip(t *testing.T) *Environment {
	t.Helper()
	if currentWorld == nil {
		t.Skip("set " + EnableVariable + "=1 to bring a real Kubernetes up (needs root)")
	}
	return currentWorld
}

func (w *Environment) connectClients() error {
	config, err := clientcmd.BuildConfigFromFlags("", w.Kubeconfig)
	if err != nil {
		return fmt.Errorf("read kubeconfig: %w", err)
	}
	config.QPS, config.Burst = 200, 400
	if w.Kube, err = kubernetes.NewForConfig(config); err != nil {
		return fmt.Errorf("make client of Kubernetes: %w", err)
	}
	if w.Cells, err = versioned.NewForConfig(config); err != nil {
		return fmt.Errorf("make client of CellClusters: %w", err)
	}
	return nil
}

// clusterCommand returns a call of cell-cluster. It runs in tests/cluster, where cell-cluster finds its
// tools.
func (w *Environment) clusterCommand(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, w.Program, append([]string{"--name=" + w.Name}, args...)...)
	cmd.Dir = filepath.Join(w.Root, "tests", "cluster")
	return cmd
}

// ImageArchivePath returns the path of an image archive that make built.
func (w *Environment) ImageArchivePath(name string) string {
	return filepath.Join(w.Root, "_out", "images", name)
}

// LoadImages loads image archives on all nodes.
func (w *Environment) LoadImages(ctx context.Context, archives ...string) error {
	out, err := w.clusterCommand(ctx, append([]string{"image", "load"}, archives...)...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("load images: %w: %s", err, out)
	}
	return nil
}

// LoadProgram makes an image of a program that needs no libraries, and loads it on all nodes.
func (w *Environment) LoadProgram(t *testing.T, program, image string) {
	t.Helper()
	dir, name := t.TempDir(), filepath.Base(program)
	text := "FROM scratch\n"
	add := func(path, folder string) {
		content, err := os.ReadFile(path)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(dir, filepath.Base(path)), content, 0o755))
		text += fmt.Sprintf("COPY %s %s/\n", filepath.Base(path), folder)
	}
	add(program, "/usr/local/bin")
	if loader := loaderOf(t, program); loader != "" {
		add(loader, filepath.Dir(loader))
	}
	text += fmt.Sprintf("ENTRYPOINT [%q]\n", "/usr/local/bin/"+name)
	file, archive := filepath.Join(dir, "Dockerfile"), filepath.Join(dir, "image.tar")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o644))
	out, err := exec.CommandContext(t.Context(), filepath.Join(w.Root, "hack", "image.sh"), file, dir, image,
		archive).CombinedOutput()
	require.NoError(t, err, string(out))
	require.NoError(t, w.LoadImages(t.Context(), archive))
}

// loaderOf returns the path of the dynamic loader that starts a program, or "". A position-independent program
// needs the loader even if it uses no library.
func loaderOf(t *testing.T, program string) string {
	t.Helper()
	file, err := elf.Open(program)
	require.NoError(t, err)
	defer file.Close()
	section := file.Section(".interp")
	if section == nil {
		return ""
	}
	path, err := section.Data()
	require.NoError(t, err)
	return strings.TrimRight(string(path), "\x00")
}

// ClusterEnv returns an environment in which kubectl, kubectl cell and helm use the cluster.
func (w *Environment) ClusterEnv() []string {
	return append(os.Environ(), "KUBECONFIG="+w.Kubeconfig,
		"PATH="+w.Bin+":"+filepath.Join(w.Root, "_out", "bin")+":"+os.Getenv("PATH"))
}

// TryRun runs one of the cluster's programs, such as kubectl or helm, in the project's root folder.
func (w *Environment) TryRun(program string, args ...string) (string, error) {
	return w.TryRunWithin(2*time.Minute, program, args...)
}

// TryRunWithin is TryRun with a time limit.
func (w *Environment) TryRunWithin(limit time.Duration, program string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	cmd := exec.CommandContext(ctx, filepath.Join(w.Bin, program), args...)
	cmd.Dir, cmd.Env = w.Root, w.ClusterEnv()
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return stdout.String(), fmt.Errorf("%s %s: %w: %s", program, strings.Join(args, " "), err, stderr.String())
	}
	return strings.TrimSpace(stdout.String()), nil
}

// Kubectl runs kubectl, which must succeed.
func (w *Environment) Kubectl(t *testing.T, args ...string) string {
	t.Helper()
	out, err := w.TryRun("kubectl", args...)
	require.NoError(t, err)
	return out
}

// ForwardPort runs kubectl port-forward until the test ends, and returns the local address.
func (w *Environment) ForwardPort(t *testing.T, namespace, target string, port int) (address string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), filepath.Join(w.Bin, "kubectl"), "--namespace="+namespace,
		"port-forward", target, fmt.Sprint(":", port))
	cmd.Env, cmd.Stderr = w.ClusterEnv(), t.Output()
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test kills kubectl
	_, err = fmt.Fscanf(out, "Forwarding from %s", &address)
	require.NoError(t, err, "forward a port to %s", target)
	return address
}

// Helm runs helm, which must succeed.
func (w *Environment) Helm(t *testing.T, args ...string) string {
	t.Helper()
	out, err := w.TryRun("helm", args...)
	require.NoError(t, err)
	return out
}

// EnsureNamespace creates a namespace that enforces a Pod Security level, unless it exists. If the test
// fails, the state of the namespace is logged.
func (w *Environment) EnsureNamespace(t *testing.T, name, level string) {
	t.Helper()
	ns := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{
		Name: name, Labels: map[string]string{"pod-security.kubernetes.io/enforce": level},
	}}
	_, err := w.Kube.CoreV1().Namespaces().Create(t.Context(), ns, metav1.CreateOptions{})
	if !apierrors.IsAlreadyExists(err) {
		require.NoError(t, err)
	}
	w.DescribeOnFailure(t, name)
}

// CreateTestNamespace is EnsureNamespace for a namespace that is deleted when the test ends.
func (w *Environment) CreateTestNamespace(t *testing.T, name, level string) {
	t.Helper()
	t.Cleanup(func() {
		if !*keep || !t.Failed() {
			err := w.Kube.CoreV1().Namespaces().Delete(context.Background(), name, metav1.DeleteOptions{})
			require.NoError(t, err)
		}
	})
	w.EnsureNamespace(t, name, level)
}
