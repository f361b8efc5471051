// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package startplan

import (
	"errors"
	"fmt"
	"net/url"
	"path"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// Validate returns everything that is wrong with the plan, or nil.
func (p Plan) Validate() error {
	errs := []error{validateVersion(p.Version)}
	switch p.Component {
	case naming.PD, naming.Store, naming.Proxy:
	default:
		errs = append(errs, fmt.Errorf("component: %q is none of pd, store, proxy", p.Component))
	}
	errs = append(errs, validateAbsolutePath("program", p.Program, true),
		validateAbsolutePath("dataDir", p.DataDir, false), validateAbsolutePath("stateDir", p.StateDir, false))
	if p.Location && p.StateDir == "" {
		errs = append(errs,
			errors.New("stateDir: the location is remembered there, so a plan with location must set it"))
	}
	if len(p.Pods) == 0 {
		errs = append(errs, errors.New("pods: empty, must name the pods of the cluster"))
	}
	for i, file := range p.Files {
		errs = append(errs, validateAbsolutePath(fmt.Sprintf("files[%d].path", i), file.Path, true))
		if file.Mode == 0 || file.Mode > 0o777 {
			errs = append(errs, fmt.Errorf("files[%d].mode: %04o is not a permission the program could read with",
				i, uint32(file.Mode)))
		}
	}
	if p.Component == naming.PD && p.DataDir == "" {
		errs = append(errs, errors.New("dataDir: a PD's plan must say where its data is"))
	}
	errs = append(errs, p.validatePlaceholders())
	return errors.Join(errs...)
}

func validateAbsolutePath(field, value string, required bool) error {
	if value == "" && !required || path.IsAbs(value) {
		return nil
	}
	return fmt.Errorf("%s: %q is not an absolute path", field, value)
}

func validateMembership(membership Membership) error {
	var errs []error
	if membership.State != ClusterNew && membership.State != ClusterExisting {
		errs = append(errs, fmt.Errorf("join.state: %q is neither new nor existing", membership.State))
	}
	if len(membership.Members) == 0 {
		errs = append(errs, errors.New("join.members: empty, must list at least one"))
	}
	seen := map[string]bool{}
	for i, m := range membership.Members {
		field := fmt.Sprintf("join.members[%d]", i)
		if m.Name == "" || seen[m.Name] || seen[m.PeerURL] {
			errs = append(errs, fmt.Errorf("%s: name %q and peer URL %q must be set and not repeat another member's",
				field, m.Name, m.PeerURL))
		}
		seen[m.Name], seen[m.PeerURL] = true, true
		errs = append(errs, validateURL(field+".peerURL", m.PeerURL), validateURL(field+".clientURL", m.ClientURL))
	}
	return errors.Join(errs...)
}

func validateURL(field, raw string) error {
	u, err := url.Parse(raw)
	if err != nil || u.Scheme != "http" || u.Hostname() == "" || u.Port() == "" {
		return fmt.Errorf("%s: %q is not of the form http://host:port", field, raw)
	}
	return nil
}

// validatePlaceholders fills in the plan with sample values for the placeholders available to it.
func (p Plan) validatePlaceholders() error {
	samples := Values{PodName: "x", PodIP: "x", PodNamespace: "x", NodeName: "x", MemberIP: "x"}
	if p.Location {
		samples[Zone], samples[Rack] = "x", "x"
	}
	if p.Component == naming.PD {
		samples[InitialCluster], samples[InitialClusterState] = "x", "x"
	}
	_, err := p.Fill(samples)
	return err
}
