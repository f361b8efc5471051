// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package desired

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// Hash returns a short hash of an object. Each sync hashes all objects of a cluster, so Hash uses their protobuf
// encoding, which is much cheaper than JSON. A new version of k8s.io/api may change the hash. The objects are
// then applied once more, which restarts nothing.
func Hash(object interface{ Marshal() ([]byte, error) }) string {
	return hashEncoding(object.Marshal())
}

func hashEncoding(data []byte, err error) string {
	if err != nil {
		// All callers pass types of the Kubernetes API, and all of those can be encoded.
		panic(fmt.Sprintf("encode an object for its hash: %v", err))
	}
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:10])
}

// setRestartHash annotates a template with the hash of everything that requires a restart when it changes.
// The hash excludes the operator's image, the launcher's resources, and the annotation that only repeats a
// part of the plan. The hash must outlast versions of k8s.io/api, so it uses JSON, which omits new fields.
func setRestartHash(t *corev1.PodTemplateSpec) {
	bare := *t
	bare.Annotations = maps.Clone(t.Annotations)
	bare.Spec.InitContainers, bare.Spec.Containers = slices.Clone(t.Spec.InitContainers),
		slices.Clone(t.Spec.Containers)
	copyLauncherSettings(&bare, &corev1.Container{})
	delete(bare.Annotations, naming.AnnotationHeartbeat)
	hash := hashEncoding(json.Marshal(&bare))
	t.Annotations = mergeMaps(t.Annotations, map[string]string{naming.AnnotationRestartHash: hash})
}

// copyLauncherSettings copies the settings that require no restart from one launcher container to the
// template's. The gateway comes from the same image.
func copyLauncherSettings(t *corev1.PodTemplateSpec, from *corev1.Container) {
	if l := findLauncherContainer(t); l != nil {
		l.Image, l.Resources = from.Image, from.Resources
	}
	for i := range t.Spec.Containers {
		if g := &t.Spec.Containers[i]; g.Name == naming.GatewayContainer {
			g.Image = from.Image
		}
	}
}

// findLauncherContainer returns the init container that installs the launcher, or nil if the template has
// none.
func findLauncherContainer(t *corev1.PodTemplateSpec) *corev1.Container {
	for i := range t.Spec.InitContainers {
		if c := &t.Spec.InitContainers[i]; c.Name == naming.InitContainerName {
			return c
		}
	}
	return nil
}

// RestartHash returns the restart hash in the annotations of a pod or a template, or "" if there is none.
func RestartHash(annotations map[string]string) string {
	return annotations[naming.AnnotationRestartHash]
}

// IsUpToDate reports whether a pod needs no restart to match its template. It compares the annotations of the
// two. `kubectl rollout restart` annotates the live template, and the operator's own writes leave that
// annotation alone.
func IsUpToDate(pod, template map[string]string) bool {
	restartedAt := template[naming.AnnotationRestartedAt]
	return RestartHash(pod) == RestartHash(template) &&
		(restartedAt == "" || pod[naming.AnnotationRestartedAt] == restartedAt)
}

// LauncherImage returns the image of the launcher in a template, or "" if there is none.
func LauncherImage(t *corev1.PodTemplateSpec) string {
	if l := findLauncherContainer(t); l != nil {
		return l.Image
	}
	return ""
}

// KeepLiveLauncher copies the launcher's image and resources from the live template to the desired one if the
// templates differ in nothing else. This way, a new operator restarts no pods. Do not call it if a pod fails
// because of the live image.
func KeepLiveLauncher(want, live *corev1.PodTemplateSpec) {
	if current := findLauncherContainer(live); current != nil &&
		RestartHash(want.Annotations) == RestartHash(live.Annotations) {
		copyLauncherSettings(want, current.DeepCopy())
	}
}
