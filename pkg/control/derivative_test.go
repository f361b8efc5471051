// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package control

import (
	"fmt"
	"math/rand"
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/randfill"
)

func TestIsDerivative(t *testing.T) {
	pod := func(change ...func(*corev1.Pod)) *corev1.Pod {
		p := &corev1.Pod{Spec: corev1.PodSpec{
			Containers:                   []corev1.Container{{Name: "c", Image: "i", Command: []string{"a", "b"}}},
			AutomountServiceAccountToken: new(false),
			Tolerations:                  []corev1.Toleration{{Key: "x"}},
		}}
		for _, c := range change {
			c(p)
		}
		return p
	}
	owner := func(uid types.UID) metav1.OwnerReference { return metav1.OwnerReference{Name: "o", UID: uid} }
	tests := map[string]struct {
		want, live metav1.Object
		covers     bool
	}{
		"equal":          {want: pod(), live: pod(), covers: true},
		"nothing wanted": {want: &corev1.Pod{}, live: pod(), covers: true},
		"defaults filled in": {
			want: pod(),
			live: pod(func(p *corev1.Pod) {
				p.Spec.RestartPolicy = "Always"
				p.Spec.Containers[0].TerminationMessagePath = "x"
			}),
			covers: true,
		},
		"a pointer filled in": {
			want: pod(), live: pod(func(p *corev1.Pod) { p.Spec.SecurityContext = &corev1.PodSecurityContext{} }),
			covers: true,
		},
		"status":       {want: pod(func(p *corev1.Pod) { p.Status.Phase = "Running" }), live: pod(), covers: true},
		"text":         {want: pod(), live: pod(func(p *corev1.Pod) { p.Spec.Containers[0].Image = "j" })},
		"text gone":    {want: pod(), live: pod(func(p *corev1.Pod) { p.Spec.Containers[0].Image = "" })},
		"pointer gone": {want: pod(), live: pod(func(p *corev1.Pod) { p.Spec.AutomountServiceAccountToken = nil })},
		"pointer to false": {
			want: pod(), live: pod(func(p *corev1.Pod) { p.Spec.AutomountServiceAccountToken = new(true) }),
		},
		"plain list longer": {
			want: pod(), live: pod(func(p *corev1.Pod) { p.Spec.Containers[0].Command = []string{"a", "b", "c"} }),
		},
		"plain list shorter": {
			want: pod(), live: pod(func(p *corev1.Pod) { p.Spec.Containers[0].Command = []string{"a"} }),
		},
		"plain list in other order": {
			want: pod(), live: pod(func(p *corev1.Pod) { p.Spec.Containers[0].Command = []string{"b", "a"} }),
		},
		"named list shorter": {want: pod(), live: pod(func(p *corev1.Pod) { p.Spec.Containers = nil })},
		"list without names, longer": {
			want: pod(),
			live: pod(func(p *corev1.Pod) {
				p.Spec.Tolerations = append(p.Spec.Tolerations, corev1.Toleration{Key: "y"})
			}),
		},
		"labels more": {
			want:   &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{"a": "1"}}},
			live:   &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{"a": "1", "b": "2"}}},
			covers: true,
		},
		"label empty and gone": {
			want: &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{"a": ""}}}, live: &corev1.Pod{},
		},
		"annotation other": {
			want: &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{"a": "1"}}},
			live: &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{"a": "2"}}},
		},
		"owner more": {
			want: &corev1.Pod{ObjectMeta: metav1.ObjectMeta{OwnerReferences: []metav1.OwnerReference{owner("1")}}},
			live: &corev1.Pod{
				ObjectMeta: metav1.ObjectMeta{OwnerReferences: []metav1.OwnerReference{{Name: "p"}, owner("1")}},
			},
			covers: true,
		},
		"owner gone": {
			want: &corev1.Pod{ObjectMeta: metav1.ObjectMeta{OwnerReferences: []metav1.OwnerReference{owner("1")}}},
			live: &corev1.Pod{},
		},
		"quantities of one meaning": {
			want: &corev1.PersistentVolumeClaim{Spec: claimSpecOfSize("1Gi")},
			live: &corev1.PersistentVolumeClaim{Spec: claimSpecOfSize("1024Mi")}, covers: true,
		},
		"quantities": {
			want: &corev1.PersistentVolumeClaim{Spec: claimSpecOfSize("1Gi")},
			live: &corev1.PersistentVolumeClaim{Spec: claimSpecOfSize("2Gi")},
		},
		"data of a config map": {
			want: &corev1.ConfigMap{Data: map[string]string{"a": "1"}},
			live: &corev1.ConfigMap{Data: map[string]string{"a": "2"}},
		},
		"data empty is a value": {
			want: &corev1.ConfigMap{Data: map[string]string{"a": ""}},
			live: &corev1.ConfigMap{Data: map[string]string{"a": "x"}},
		},
		"number or text": {
			want: &policyv1.PodDisruptionBudget{
				Spec: policyv1.PodDisruptionBudgetSpec{MaxUnavailable: new(intstr.FromInt32(1))},
			},
			live: &policyv1.PodDisruptionBudget{
				Spec: policyv1.PodDisruptionBudgetSpec{MaxUnavailable: new(intstr.FromString("1"))},
			},
		},
		"none unavailable": {
			want: &appsv1.Deployment{
				Spec: appsv1.DeploymentSpec{
					Strategy: appsv1.DeploymentStrategy{
						RollingUpdate: &appsv1.RollingUpdateDeployment{MaxUnavailable: new(intstr.FromInt32(0))},
					},
				},
			},
			live: &appsv1.Deployment{
				Spec: appsv1.DeploymentSpec{
					Strategy: appsv1.DeploymentStrategy{
						RollingUpdate: &appsv1.RollingUpdateDeployment{MaxUnavailable: new(intstr.FromString("25%"))},
					},
				},
			},
		},
		"no replicas": {
			want: &appsv1.Deployment{Spec: appsv1.DeploymentSpec{Replicas: new(int32(0))}},
			live: &appsv1.Deployment{Spec: appsv1.DeploymentSpec{Replicas: new(int32(3))}},
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) { assert.Equal(t, test.covers, isDerivative(test.want, test.live)) })
	}
}

func claimSpecOfSize(size string) corev1.PersistentVolumeClaimSpec {
	return corev1.PersistentVolumeClaimSpec{
		Resources: corev1.VolumeResourceRequirements{
			Requests: corev1.ResourceList{"storage": resource.MustParse(size)},
		},
	}
}

// A random StatefulSet is a derivative of itself and of a copy whose empty fields were filled in. It is not a
// derivative of a copy in which any set field has changed.
func FuzzIsDerivative(f *testing.F) {
	for seed := range int64(40) {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, seed int64) {
		want := randomStatefulSet(seed)
		require.True(t, isDerivative(want, want.DeepCopy()), "covers(x, x)")

		filled := want.DeepCopy()
		fillEmptyFields(reflect.ValueOf(filled).Elem(), randomStatefulSet(seed+1000))
		require.True(t, isDerivative(want, filled), "what want leaves empty is others' to fill")

		r := rand.New(rand.NewSource(seed))
		leaves := collectLeaves("", reflect.ValueOf(want.DeepCopy()).Elem(), true)
		for range min(20, len(leaves)) {
			broken := want.DeepCopy()
			i := r.Intn(len(leaves))
			same := leavesOfSet(broken)
			same[i].change()
			require.False(t, isDerivative(want, broken), "after a change of %s", same[i].path)
		}
	})
}

func leavesOfSet(set *appsv1.StatefulSet) []leaf {
	return collectLeaves("", reflect.ValueOf(set).Elem(), true)
}

func randomStatefulSet(seed int64) *appsv1.StatefulSet {
	s := &appsv1.StatefulSet{}
	randfill.NewWithSeed(seed).NilChance(0.6).NumElements(1, 2).MaxDepth(9).Funcs(
		func(q *resource.Quantity, r randfill.Continue) {
			*q = *resource.NewQuantity(1+r.Int63n(1<<30), resource.BinarySI)
		},
		func(x *intstr.IntOrString, r randfill.Continue) { *x = intstr.FromInt32(r.Int31n(100)) },
		func(x *metav1.Time, r randfill.Continue) { x.Time = time.Unix(r.Int63n(1<<31), 0) },
		func(m *metav1.TypeMeta, _ randfill.Continue) {},
		func(m *appsv1.StatefulSetStatus, _ randfill.Continue) {},
		// Only these fields of an object's own metadata are compared. In templates and claims, all metadata
		// is.
		func(m *metav1.ObjectMeta, r randfill.Continue) { r.Fill(&m.Labels); r.Fill(&m.Annotations) },
	).Fill(s)
	return s
}

// leaf is a value that can be changed.
type leaf struct {
	path   string
	change func()
}

// collectLeaves returns all set values in a fixed order. A map counts as one leaf.
func collectLeaves(path string, v reflect.Value, top bool) []leaf {
	if v.Kind() != reflect.Pointer && v.IsZero() {
		return nil
	}
	switch v.Kind() {
	case reflect.Pointer:
		if v.IsNil() {
			return nil
		}
		if e := v.Elem(); e.Kind() != reflect.Struct {
			return []leaf{{path, func() { e.Set(differentValue(e)) }}} // pointers to false and 0 count as set
		}
		return collectLeaves(path, v.Elem(), false)
	case reflect.Struct:
		switch x := v.Addr().Interface().(type) {
		case *resource.Quantity:
			return []leaf{{path, func() { x.Add(resource.MustParse("1")) }}}
		case *metav1.Time:
			return []leaf{{path, func() { x.Time = x.Add(time.Second) }}}
		}
		var out []leaf
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.IsExported() && (!top || f.Name != "Status") {
				out = append(out, collectLeaves(path+"."+f.Name, v.Field(i), false)...)
			}
		}
		return out
	case reflect.Slice:
		var out []leaf
		for i := range v.Len() {
			out = append(out, collectLeaves(fmt.Sprintf("%s[%d]", path, i), v.Index(i), false)...)
		}
		return out
	case reflect.Map:
		return []leaf{{path, func() { v.SetMapIndex(v.MapKeys()[0], reflect.Value{}) }}}
	}
	return []leaf{{path, func() { v.Set(differentValue(v)) }}}
}

func differentValue(v reflect.Value) reflect.Value {
	out := reflect.New(v.Type()).Elem()
	switch v.Kind() {
	case reflect.String:
		out.SetString(v.String() + "x")
	case reflect.Bool:
		out.SetBool(!v.Bool())
	case reflect.Int, reflect.Int32, reflect.Int64:
		out.SetInt(v.Int() + 1)
	case reflect.Uint8:
		out.SetUint(v.Uint() + 1)
	case reflect.Float64:
		out.SetFloat(v.Float() + 1)
	default:
		panic("no other value of a " + v.Kind().String())
	}
	return out
}

// fillEmptyFields copies into v what is empty in v but set in another object, and adds missing map entries.
func fillEmptyFields(v reflect.Value, from *appsv1.StatefulSet) {
	fillEmptyValue(v, reflect.ValueOf(from).Elem())
}

func fillEmptyValue(v, from reflect.Value) {
	if v.IsZero() {
		v.Set(from)
		return
	}
	if from.IsZero() {
		return
	}
	switch v.Kind() {
	case reflect.Pointer:
		if v.Elem().Kind() == reflect.Struct {
			fillEmptyValue(v.Elem(), from.Elem())
		}
	case reflect.Struct:
		if _, opaque := v.Interface().(resource.Quantity); opaque {
			return
		}
		if _, opaque := v.Interface().(metav1.Time); opaque {
			return
		}
		for i := range v.NumField() {
			fillEmptyValue(v.Field(i), from.Field(i))
		}
	case reflect.Map:
		for _, k := range from.MapKeys() {
			if !v.MapIndex(k).IsValid() {
				v.SetMapIndex(k, from.MapIndex(k))
			}
		}
	}
}
