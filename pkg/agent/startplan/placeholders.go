// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package startplan

import (
	"fmt"
	"strings"
)

// The placeholders of a plan are written ${NAME}. $${ stands for a literal ${.
const (
	PodName      = "POD_NAME"
	PodIP        = "POD_IP"
	PodNamespace = "POD_NAMESPACE"
	NodeName     = "NODE_NAME"
	// Zone and Rack have values only if the plan asks for the location.
	Zone = "ZONE"
	Rack = "RACK"
	// MemberIP is the loopback address at which other members reach this one.
	MemberIP = "MEMBER_IP"
	// InitialCluster and InitialClusterState are for etcd's flags of the same names. Only a PD has them.
	InitialCluster      = "INITIAL_CLUSTER"
	InitialClusterState = "INITIAL_CLUSTER_STATE"
)

// remedies says, for each placeholder, how to supply a missing value.
var remedies = map[string]string{
	PodName:             "the container's environment must set POD_NAME from metadata.name",
	PodIP:               "the container's environment must set POD_IP from status.podIP",
	PodNamespace:        "the container's environment must set POD_NAMESPACE from metadata.namespace",
	NodeName:            "the container's environment must set NODE_NAME from spec.nodeName",
	Zone:                "the plan must set location",
	Rack:                "the plan must set location",
	MemberIP:            "the pod's name must end in the member's ordinal",
	InitialCluster:      "only a PD has one",
	InitialClusterState: "only a PD has one",
}

// Values maps placeholders to their values. An empty value counts as missing.
type Values map[string]string

// FilledPlan is a plan whose placeholders have been replaced.
type FilledPlan struct {
	Program string
	Args    []string
	Files   []File
}

// Fill replaces the placeholders in the program's arguments and files. An error names the placeholder, its
// location and the source of its value.
func (p Plan) Fill(values Values) (FilledPlan, error) {
	result := FilledPlan{Program: p.Program}
	for i, arg := range p.Args {
		filled, err := Expand(arg, values)
		if err != nil {
			return FilledPlan{}, fmt.Errorf("fill in args[%d] of the start plan: %w", i, err)
		}
		result.Args = append(result.Args, filled)
	}
	for _, file := range p.Files {
		filled, err := Expand(file.Content, values)
		if err != nil {
			return FilledPlan{}, fmt.Errorf("fill in file %s of the start plan: %w", file.Path, err)
		}
		file.Content = filled
		result.Files = append(result.Files, file)
	}
	return result, nil
}

// Expand replaces every placeholder in text.
func Expand(text string, values Values) (string, error) {
	var out strings.Builder
	for {
		before, rest, found := strings.Cut(text, "${")
		if !found {
			out.WriteString(text)
			return out.String(), nil
		}
		if escaped, ok := strings.CutSuffix(before, "$"); ok {
			out.WriteString(escaped + "${")
			text = rest
			continue
		}
		name, after, closed := strings.Cut(rest, "}")
		if !closed {
			return "", fmt.Errorf("placeholder ${%s has no closing brace; write $${ for a literal ${", rest)
		}
		value, err := values.lookup(name)
		if err != nil {
			return "", err
		}
		out.WriteString(before + value)
		text = after
	}
}

func (v Values) lookup(name string) (string, error) {
	if value := v[name]; value != "" {
		return value, nil
	}
	if remedy, known := remedies[name]; known {
		return "", fmt.Errorf("placeholder ${%s} has no value: %s", name, remedy)
	}
	return "", fmt.Errorf("placeholder ${%s} is unknown; write $${ for a literal ${", name)
}
