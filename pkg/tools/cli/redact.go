// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
)

// removed stands for what was removed. It is a valid string in YAML, JSON and logs.
const removed = "REMOVED"

// redactor removes secrets from what leaves the machine. Where a secret may stand, it removes the value whatever it is:
// in environment variables, arguments, and annotations of others. It remembers these values, and removes them wherever
// else they occur, such as in logs.
type redactor struct{ secrets []string }

// addSecrets remembers the content of Secrets.
func (r *redactor) addSecrets(secrets ...corev1.Secret) {
	for i := range secrets {
		for _, value := range secrets[i].Data {
			r.add(string(value))
			for _, word := range strings.Fields(string(value)) {
				r.add(word)
				r.add(strings.TrimLeft(word, "><#")) // a password in an ACL file
			}
		}
	}
}

// minSecretLength is the length from which a value is removed everywhere. Shorter ones also occur by chance.
const minSecretLength = 6

// add remembers a value, unless it is of a kind that is no secret but occurs everywhere.
func (r *redactor) add(value string) {
	value = strings.TrimSpace(value)
	if len(value) < minSecretLength {
		return
	}
	if _, err := strconv.ParseFloat(value, 64); err == nil && len(value) < 2*minSecretLength {
		return
	}
	if _, err := time.ParseDuration(value); err == nil {
		return
	}
	r.secrets = append(r.secrets, value)
}

// Capture returns a copy of a capture without secrets.
func (r *redactor) Capture(c *capture.Capture) (*capture.Capture, error) {
	text, err := json.Marshal(c)
	if err != nil {
		return nil, err
	}
	bare := &capture.Capture{}
	if err := json.Unmarshal(text, bare); err != nil {
		return nil, err
	}
	r.removeValues(bare)
	if text, err = json.Marshal(bare); err != nil {
		return nil, err
	}
	var tree any
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber() // IDs need all their digits
	if err := decoder.Decode(&tree); err != nil {
		return nil, err
	}
	if text, err = json.Marshal(replaceStrings(tree, r.replacer())); err != nil {
		return nil, err
	}
	out := &capture.Capture{}
	if err := json.Unmarshal(text, out); err != nil {
		return nil, fmt.Errorf("a secret has the value of an ordinary field, "+
			"so the report would be of no use without it: %w", err)
	}
	return out, keepHashes(c, out)
}

// replaceStrings replaces secrets in all strings of a decoded JSON document, but not in numbers and names of fields.
func replaceStrings(tree any, secrets *strings.Replacer) any {
	switch x := tree.(type) {
	case string:
		return secrets.Replace(x)
	case []any:
		for i := range x {
			x[i] = replaceStrings(x[i], secrets)
		}
	case map[string]any:
		for k := range x {
			x[k] = replaceStrings(x[k], secrets)
		}
	}
	return tree
}

// replacer returns a replacer of all known secrets. The longest come first, since one may contain another.
func (r *redactor) replacer() *strings.Replacer {
	slices.SortFunc(r.secrets, func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) })
	r.secrets = slices.Compact(r.secrets)
	var pairs []string
	for _, s := range r.secrets {
		pairs = append(pairs, s, removed)
		if quoted := strconv.Quote(s); quoted != `"`+s+`"` {
			pairs = append(pairs, strings.Trim(quoted, `"`), removed)
		}
	}
	return strings.NewReplacer(pairs...)
}

// secretPatterns match what looks like a secret in a log, with the secret in the last group.
var secretPatterns = []*regexp.Regexp{
	regexp.MustCompile(`(?i)((?:password|passwd|secret|token|api[-_]?key|` +
		`credentials?)["']?\s*[:=]\s*["']?)([^\s"',;&]+)`),
	regexp.MustCompile(`(?i)(authorization["']?\s*[:=]\s*["']?(?:basic|bearer)?\s*)([^\s"',;&]+)`),
	regexp.MustCompile(`(://[^/\s:@]*:)([^/\s@]+)@`),
	regexp.MustCompile(`()(-----BEGIN [A-Z ]*PRIVATE KEY-----[\s\S]*?(?:-----END [A-Z ]*PRIVATE KEY-----|$))`),
}

// Text returns a log without known secrets, and without what looks like one.
func (r *redactor) Text(text string) string {
	text = r.replacer().Replace(text)
	for _, pattern := range secretPatterns {
		text = pattern.ReplaceAllStringFunc(text, func(found string) string {
			m := pattern.FindStringSubmatch(found)
			return m[1] + removed + strings.TrimPrefix(found, m[1]+m[2])
		})
	}
	return text
}

// removeValues removes values from all places where a secret may stand, and remembers them.
func (r *redactor) removeValues(c *capture.Capture) {
	c.Cluster.Annotations = r.annotations(c.Cluster.Annotations)
	spec := &c.Cluster.Spec
	for _, s := range []*v1alpha1.ComponentSpec{
		&spec.PD.ComponentSpec, &spec.Store.ComponentSpec, &spec.Proxy.ComponentSpec,
	} {
		s.Annotations, s.ExtraArgs = r.annotations(s.Annotations), r.arguments(s.ExtraArgs, true)
		r.environment(s.Env)
	}
	if spec.Proxy.Gateway != nil {
		spec.Proxy.Gateway.ExtraArgs = r.arguments(spec.Proxy.Gateway.ExtraArgs, true)
	}
	for _, o := range c.Objects() {
		if m, err := meta.Accessor(o); err == nil {
			m.SetAnnotations(r.annotations(m.GetAnnotations()))
		}
		switch o.(type) {
		case *corev1.Node, *corev1.PersistentVolume:
			_, _ = observed.StripUnusedFields(o) // which accepts both
		}
	}
	for i := range c.StatefulSets {
		r.template(&c.StatefulSets[i].Spec.Template)
	}
	for i := range c.Deployments {
		r.template(&c.Deployments[i].Spec.Template)
	}
	for i := range c.Pods {
		r.podSpec(&c.Pods[i].Spec)
	}
	if c.PD != nil {
		for i := range c.PD.Cells {
			c.PD.Cells[i].Start, c.PD.Cells[i].End = nil, nil // these are keys of the users' data
		}
	}
}

func (r *redactor) template(t *corev1.PodTemplateSpec) {
	t.Annotations = r.annotations(t.Annotations)
	r.podSpec(&t.Spec)
}

// ownContainers are the containers whose arguments the operator writes. Users' arguments among them are in the spec.
var ownContainers = []string{
	string(naming.PD), string(naming.Store), string(naming.Proxy), naming.GatewayContainer, naming.InitContainerName,
}

func (r *redactor) podSpec(s *corev1.PodSpec) {
	for _, containers := range [][]corev1.Container{s.InitContainers, s.Containers} {
		for i := range containers {
			x := &containers[i]
			foreign := !slices.Contains(ownContainers, x.Name)
			x.Command, x.Args = r.arguments(x.Command, foreign), r.arguments(x.Args, foreign)
			r.environment(x.Env)
		}
	}
}

func (r *redactor) environment(env []corev1.EnvVar) {
	for i := range env {
		if env[i].Value == "" {
			continue
		}
		if env[i].Name != startplan.PlanVariable {
			r.add(env[i].Value)
		}
		env[i].Value = removed
	}
}

// arguments keeps the names of flags and the program. remember says whether the values may be secrets.
func (r *redactor) arguments(args []string, remember bool) []string {
	out := slices.Clone(args)
	for i, arg := range args {
		flag, value, hasValue := strings.Cut(arg, "=")
		switch {
		case strings.HasPrefix(arg, "-") && !hasValue, strings.HasPrefix(arg, "/") && i == 0:
			continue
		case strings.HasPrefix(arg, "-"):
			out[i] = flag + "=" + removed
		default:
			value, out[i] = arg, removed
		}
		if remember {
			r.add(value)
		}
	}
	return out
}

// knownAnnotations end the prefixes of annotations that hold no secrets.
var knownAnnotations = []string{"deepfabric.com", "kubernetes.io", "k8s.io", "argoproj.io"}

// annotations removes annotations of others, and what kubectl apply keeps of whole manifests.
func (r *redactor) annotations(all map[string]string) map[string]string {
	for key, value := range all {
		prefix, _, _ := strings.Cut(key, "/")
		known := slices.ContainsFunc(knownAnnotations, func(domain string) bool {
			return strings.HasSuffix("."+prefix, "."+domain)
		})
		switch {
		case key == corev1.LastAppliedConfigAnnotation:
			delete(all, key)
		case !known:
			r.add(value)
			all[key] = removed
		}
	}
	return all
}
