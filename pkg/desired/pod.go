// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package desired

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// podTemplate returns the pod template of a component, including its restart hash.
func podTemplate(c *v1alpha1.CellCluster, component componentParts, launcherImage string) corev1.PodTemplateSpec {
	off := false
	volumes := append([]corev1.Volume{emptyDirVolume(naming.LauncherVolume)}, component.volumes...)
	t := corev1.PodTemplateSpec{
		ObjectMeta: metav1.ObjectMeta{
			Labels: mergeMaps(component.spec.Labels, naming.Labels(c.Name, component.name),
				WorkloadLabel(c, component.name)),
			Annotations: mergeMaps(component.spec.Annotations, map[string]string{
				"kubectl.kubernetes.io/default-container": string(component.name),
				// Without this annotation, cluster-autoscaler never removes a node that runs such a pod.
				"cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes": strings.Join(emptyDirNames(volumes),
					","),
			}),
		},
		Spec: corev1.PodSpec{
			InitContainers: []corev1.Container{launcherContainer(component.spec, launcherImage)},
			Containers: append([]corev1.Container{componentContainer(c, component)},
				component.others...),
			Volumes:                       volumes,
			ImagePullSecrets:              component.spec.ImagePullSecrets,
			Affinity:                      affinityWithNodeSelector(component.spec),
			TopologySpreadConstraints:     spreadConstraints(c, component.name, component.spec),
			Tolerations:                   component.spec.Tolerations,
			PriorityClassName:             component.spec.PriorityClassName,
			SchedulerName:                 c.Spec.SchedulerName,
			SecurityContext:               podSecurityContext(component.spec),
			TerminationGracePeriodSeconds: component.spec.TerminationGracePeriodSeconds,
			AutomountServiceAccountToken:  &off,
			EnableServiceLinks:            &off,
		},
	}
	setRestartHash(&t)
	t.Annotations = mergeMaps(t.Annotations, component.annotations)
	return t
}

// launcherContainer installs the launcher in a volume shared with the component's container. The component's
// image therefore needs neither a launcher nor a shell.
func launcherContainer(s *v1alpha1.ComponentSpec, image string) corev1.Container {
	return corev1.Container{
		Name:            naming.InitContainerName,
		Image:           image,
		ImagePullPolicy: s.ImagePullPolicy,
		Command:         []string{"/cell-launcher", "install", naming.LauncherPath},
		// Show the end of the log in the pod's status if the container fails.
		TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
		// Quotas may require resources in every container. These cost nothing extra, since the component
		// starts only after the launcher has been installed.
		Resources:       containerResources(s),
		VolumeMounts:    []corev1.VolumeMount{{Name: naming.LauncherVolume, MountPath: naming.LauncherDir}},
		SecurityContext: containerSecurityContext(s),
	}
}

func componentContainer(c *v1alpha1.CellCluster, component componentParts) corev1.Container {
	mounts := []corev1.VolumeMount{{Name: naming.LauncherVolume, MountPath: naming.LauncherDir, ReadOnly: true}}
	return corev1.Container{
		Name:                     string(component.name),
		Image:                    component.spec.Image,
		ImagePullPolicy:          component.spec.ImagePullPolicy,
		Command:                  []string{naming.LauncherPath, string(component.name)},
		Args:                     component.launcherArgs,
		TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
		Ports:                    component.ports,
		Env:                      containerEnv(c, component),
		Resources:                containerResources(component.spec),
		VolumeMounts:             append(mounts, component.mounts...),
		ReadinessProbe:           component.readiness,
		LivenessProbe:            component.liveness,
		StartupProbe:             component.startup,
		Lifecycle:                component.lifecycle,
		SecurityContext:          containerSecurityContext(component.spec),
	}
}

// containerEnv includes the start plan. The plan is part of the pod, so a changed flag takes effect only when
// the operator restarts the pod, never in an accidental restart before that.
func containerEnv(c *v1alpha1.CellCluster, component componentParts) []corev1.EnvVar {
	env := []corev1.EnvVar{
		envVarFromField("POD_NAME", "metadata.name"),
		envVarFromField("POD_NAMESPACE", "metadata.namespace"),
		envVarFromField("POD_IP", "status.podIP"),
		envVarFromField("NODE_NAME", "spec.nodeName"),
	}
	if !slices.ContainsFunc(component.spec.Env, func(e corev1.EnvVar) bool { return e.Name == "TZ" }) {
		env = append(env, corev1.EnvVar{Name: "TZ", Value: c.Spec.Timezone})
	}
	env = append(env, component.spec.Env...)
	return append(env, corev1.EnvVar{Name: startplan.PlanVariable, Value: escapeVariableReferences(component.plan)})
}

// escapeVariableReferences escapes $(NAME) and $$, which Kubernetes would otherwise expand in the values of
// environment variables.
func escapeVariableReferences(text string) string {
	return variableEscaper.Replace(text)
}

var variableEscaper = strings.NewReplacer("$$", "$$$$", "$(", "$$(")

func envVarFromField(name, path string) corev1.EnvVar {
	return corev1.EnvVar{Name: name, ValueFrom: &corev1.EnvVarSource{
		FieldRef: &corev1.ObjectFieldSelector{APIVersion: "v1", FieldPath: path},
	}}
}

func containerResources(s *v1alpha1.ComponentSpec) corev1.ResourceRequirements {
	return corev1.ResourceRequirements{Requests: resourceList(s.Requests), Limits: resourceList(s.Limits)}
}

// resourceList omits storage, which is the size of the volume.
func resourceList(r *v1alpha1.ResourceRequirement) corev1.ResourceList {
	if r == nil || (r.CPU == nil && r.Memory == nil) {
		return nil
	}
	out := corev1.ResourceList{}
	if r.CPU != nil {
		out[corev1.ResourceCPU] = *r.CPU
	}
	if r.Memory != nil {
		out[corev1.ResourceMemory] = *r.Memory
	}
	return out
}

func podSecurityContext(s *v1alpha1.ComponentSpec) *corev1.PodSecurityContext {
	if s.PodSecurityContext != nil {
		return s.PodSecurityContext
	}
	return &corev1.PodSecurityContext{
		SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
	}
}

func containerSecurityContext(s *v1alpha1.ComponentSpec) *corev1.SecurityContext {
	if s.SecurityContext != nil {
		return s.SecurityContext
	}
	off := false
	return &corev1.SecurityContext{
		AllowPrivilegeEscalation: &off,
		Capabilities:             &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
	}
}

// emptyDirNames returns the names of the emptyDir volumes.
func emptyDirNames(volumes []corev1.Volume) []string {
	var out []string
	for _, v := range volumes {
		if v.EmptyDir != nil {
			out = append(out, v.Name)
		}
	}
	return out
}

func emptyDirVolume(name string) corev1.Volume {
	return corev1.Volume{Name: name, VolumeSource: corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}}
}
