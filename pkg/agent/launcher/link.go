// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package launcher

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/agent/link"
	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// memberPorts lists the ports on which each component listens for other members, and the ports to which it
// connects.
var memberPorts = map[naming.Component]struct{ serves, uses []int }{
	naming.PD: {
		serves: []int{naming.PDClientPort, naming.PDPeerPort, naming.PDRPCPort},
		uses:   []int{naming.PDClientPort, naming.PDPeerPort, naming.PDRPCPort, naming.ProxyNotifyPort},
	},
	naming.Store: {
		serves: []int{naming.StoreRaftPort, naming.StoreClientPort},
		uses:   []int{naming.StoreRaftPort},
	},
}

// NewLink returns the link for the pod of a plan. While PD is not running, status answers its health checks.
func NewLink(pod Pod, plan startplan.Plan, status *WaitStatus, log *slog.Logger) (*link.Link, error) {
	member, err := pod.MemberIP(plan.Component)
	if err != nil {
		return nil, err
	}
	pods := podResolver{names: plan.Pods}
	config := link.Config{
		Cluster: plan.Cluster, Pod: pod.Name, IP: pod.IP, Port: naming.LinkPort,
		Serves: func() map[string]string { return listeningAddresses(member, memberPorts[plan.Component].serves) },
		Uses: func(address string) bool {
			return slices.Contains(memberPorts[plan.Component].uses, portOf(address))
		},
		LeadingPD: naming.PDLeaderAddress,
		FindPods:  pods.resolve,
		Log:       log,
	}
	if plan.Component == naming.Proxy {
		config.StorePort = naming.StoreClientPort
		// PD connects to a proxy as soon as the proxy registers. If that fails, the proxy has no routes for
		// 5 s. The address must therefore be reachable before the program listens.
		notify := hostPort(member, naming.ProxyNotifyPort)
		config.Serves = func() map[string]string { return map[string]string{notify: notify} }
	}
	if plan.Component == naming.PD {
		config.LeadingPD = ""
		config.Serves = newPDWatcher(member).servedAddresses
		// People, probes and the operator use PD's API as well.
		port, own := strconv.Itoa(naming.PDClientPort), hostPort(member, naming.PDClientPort)
		config.OutsideAddresses = map[string]string{
			net.JoinHostPort(pod.IP, port): own, net.JoinHostPort("127.0.0.1", port): own,
		}
		config.Fallback = status.ServeHealth
	}
	return link.New(config), nil
}

func hostPort(ip string, port int) string { return net.JoinHostPort(ip, strconv.Itoa(port)) }

func portOf(address string) int {
	_, text, _ := net.SplitHostPort(address)
	port, _ := strconv.Atoi(text)
	return port
}

// listeningAddresses returns those addresses of this pod's member on which its program listens.
func listeningAddresses(member string, ports []int) map[string]string {
	out := map[string]string{}
	for _, port := range ports {
		if a := hostPort(member, port); link.IsListening(a) {
			out[a] = a
		}
	}
	return out
}

// pdWatcher observes the PD in this pod.
type pdWatcher struct {
	member string
	client http.Client
	leads  bool
}

func newPDWatcher(member string) *pdWatcher {
	return &pdWatcher{member: member, client: http.Client{Timeout: time.Second}}
}

// servedAddresses returns the addresses that PD serves. If PD leads, they include the leader's addresses.
func (p *pdWatcher) servedAddresses() map[string]string {
	out := listeningAddresses(p.member, memberPorts[naming.PD].serves)
	rpc := hostPort(p.member, naming.PDRPCPort)
	if out[rpc] == "" {
		p.leads = false
		return out
	}
	if p.leads = p.isLeading(); p.leads {
		out[naming.PDLeaderAddress] = rpc
		out[naming.PDLeaderAPIAddress] = hostPort(p.member, naming.PDClientPort)
	}
	return out
}

// isLeading reports whether this PD leads. Only the leader accepts a request that claims to be forwarded by
// another PD. If PD does not answer, the previous result stands.
func (p *pdWatcher) isLeading() bool {
	request, err := http.NewRequest(http.MethodGet,
		"http://"+hostPort(p.member, naming.PDClientPort)+"/pd/api/v1/leading", nil)
	if err != nil {
		return false
	}
	request.Header.Set("PD-Redirector", "cell-launcher")
	response, err := p.client.Do(request)
	if err != nil {
		return p.leads
	}
	_, _ = io.Copy(io.Discard, io.LimitReader(response.Body, maxAnswer)) // needed to reuse the connection
	_ = response.Body.Close()
	return response.StatusCode != http.StatusInternalServerError
}

// lookupInterval is the time between two lookups of the pods' names. It can be long, since new pods call the
// others themselves.
const lookupInterval = 10 * time.Second

// podResolver resolves the DNS names of the pods. It keeps the last addresses while DNS does not answer.
type podResolver struct {
	names      []string
	addresses  []string
	resolvedAt time.Time
}

func (p *podResolver) resolve(ctx context.Context) []string {
	if len(p.addresses) > 0 && time.Since(p.resolvedAt) < lookupInterval {
		return p.addresses
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	var found []string
	for _, name := range p.names {
		// A name without pods is not worth logging: the launcher reports what it is waiting for.
		ips, _ := net.DefaultResolver.LookupHost(ctx, name)
		found = append(found, ips...)
	}
	p.resolvedAt = time.Now()
	if len(found) > 0 {
		p.addresses = found
	}
	return p.addresses
}
