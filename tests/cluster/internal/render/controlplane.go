// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package render

import (
	"fmt"
	"strings"

	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/layout"
)

// Names of the certificates and keys in the PKI folder.
const (
	CertCA            = "ca"
	CertAPIServer     = "apiserver"
	CertKubeletClient = "apiserver-kubelet-client"
	CertAdmin         = "admin"
	KeyServiceAccount = "service-account"
)

// EtcdArgs returns the command line of etcd. It disables fsync, because a test cluster contains nothing worth
// keeping.
func (s Setup) EtcdArgs() []string {
	client := s.EtcdURL()
	peer := fmt.Sprintf("http://127.0.0.1:%d", s.Ports.EtcdPeer)
	return s.args(Etcd,
		"--data-dir="+s.Dirs.Etcd(),
		"--listen-client-urls="+client, "--advertise-client-urls="+client,
		"--listen-peer-urls="+peer, "--initial-advertise-peer-urls="+peer,
		"--initial-cluster=default="+peer,
		"--unsafe-no-fsync",
		"--log-level=warn",
	)
}

// EtcdURL returns the URL of etcd.
func (s Setup) EtcdURL() string { return fmt.Sprintf("http://127.0.0.1:%d", s.Ports.EtcdClient) }

// APIServerArgs returns the command line of the apiserver.
func (s Setup) APIServerArgs() []string {
	args := []string{
		"--etcd-servers=" + s.EtcdURL(),
		fmt.Sprintf("--secure-port=%d", s.Ports.API),
		"--service-cluster-ip-range=" + layout.ServicePrefix,
		"--authorization-mode=Node,RBAC",
		"--enable-admission-plugins=NodeRestriction",
		"--allow-privileged=true",
		// The CRD has their fields; on by default since 1.35.
		"--feature-gates=EnvFiles=true,HPAConfigurableTolerance=true",
		"--client-ca-file=" + s.Dirs.Cert(CertCA),
		"--tls-cert-file=" + s.Dirs.Cert(CertAPIServer),
		"--tls-private-key-file=" + s.Dirs.Key(CertAPIServer),
		"--service-account-issuer=https://kubernetes.default.svc." + layout.DNSDomain,
		"--service-account-key-file=" + s.Dirs.Cert(KeyServiceAccount),
		"--service-account-signing-key-file=" + s.Dirs.Key(KeyServiceAccount),
	}
	if s.OnHost {
		// Without nodes, nothing uses the "kubernetes" Service, and a loopback address cannot be its
		// endpoint.
		args = append(args, "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1",
			"--endpoint-reconciler-type=none")
	} else {
		args = append(args, "--bind-address=0.0.0.0", "--advertise-address="+layout.HubIP,
			"--kubelet-certificate-authority="+s.Dirs.Cert(CertCA),
			"--kubelet-client-certificate="+s.Dirs.Cert(CertKubeletClient),
			"--kubelet-client-key="+s.Dirs.Key(CertKubeletClient),
			"--kubelet-preferred-address-types=InternalIP")
	}
	return s.args(APIServer, args...)
}

// clientRate raises client-go's own limit of 20 requests a second. A test should wait for the code under
// test, and not for a throttle in its environment.
var clientRate = []string{"--kube-api-qps=500", "--kube-api-burst=1000"}

// ControllerManagerArgs returns the command line of the controller manager.
func (s Setup) ControllerManagerArgs() []string {
	args := []string{
		"--kubeconfig=" + s.Dirs.Config(ControllerManager+".kubeconfig"),
		"--bind-address=127.0.0.1",
		fmt.Sprintf("--secure-port=%d", s.Ports.ControllerManager),
		"--leader-elect=false",
		"--use-service-account-credentials=true",
		"--service-account-private-key-file=" + s.Dirs.Key(KeyServiceAccount),
		"--root-ca-file=" + s.Dirs.Cert(CertCA),
		"--cluster-signing-cert-file=" + s.Dirs.Cert(CertCA),
		"--cluster-signing-key-file=" + s.Dirs.Key(CertCA),
		"--service-cluster-ip-range=" + layout.ServicePrefix,
		"--flex-volume-plugin-dir=" + s.Dirs.Config("volume-plugins"), // the controller manager creates this folder
	}
	return s.args(ControllerManager, append(args, clientRate...)...)
}

// SchedulerArgs returns the command line of the scheduler.
func (s Setup) SchedulerArgs() []string {
	args := []string{
		"--kubeconfig=" + s.Dirs.Config(Scheduler+".kubeconfig"),
		"--bind-address=127.0.0.1",
		fmt.Sprintf("--secure-port=%d", s.Ports.Scheduler),
		"--leader-elect=false",
	}
	return s.args(Scheduler, append(args, clientRate...)...)
}

// KwokArgs returns the command line of KWOK, which acts as the kubelet of the fake nodes only.
func (s Setup) KwokArgs() []string {
	return s.args(Kwok,
		"--kubeconfig="+s.Dirs.Config(Kwok+".kubeconfig"),
		"--config="+s.programPath(KwokStages),
		"--v=WARN",
		"--manage-all-nodes=false",
		"--manage-nodes-with-annotation-selector="+FakeNodeAnnotation+"="+FakeNodeValue,
		"--node-ip=172.31.0.1",
		"--cidr=172.31.0.0/16",
		"--node-lease-duration-seconds=40",
	)
}

// KwokStages is the file beside the programs that defines how fake nodes and their pods behave. It is copied
// from KWOK's module when KWOK is built.
const KwokStages = "kwok-stages.yaml"

// KWOK manages the nodes with this annotation.
const (
	FakeNodeAnnotation = "kwok.x-k8s.io/node"
	FakeNodeValue      = "fake"
)

// CoreDNSArgs returns the command line of CoreDNS.
func (s Setup) CoreDNSArgs() []string {
	return s.args(CoreDNS, "-conf", s.Dirs.Config("Corefile"))
}

// Corefile returns the configuration of CoreDNS. CoreDNS runs beside the control plane and not on a node, so
// that a test can stop any node and keep the DNS. Names outside the cluster do not exist, because none of
// them can be reached.
func (s Setup) Corefile() string {
	return fmt.Sprintf(`.:53 {
    bind %s
    errors
    ready %s:8181
    kubernetes %s in-addr.arpa ip6.arpa {
        kubeconfig %s
        ttl 5
    }
    template ANY ANY . {
        rcode NXDOMAIN
    }
}
`, layout.HubIP, layout.HubIP, layout.DNSDomain, s.Dirs.Config(CoreDNS+".kubeconfig"))
}

// ForwardArgs returns the command line of our forwarder. self is the path of this program, which only the
// caller knows. The forwarder gets its listening socket as file descriptor 3.
func (s Setup) ForwardArgs(self string) []string {
	return []string{self, "internal", "forward",
		"--to=" + strings.TrimPrefix(s.LocalServer(), "https://"), "--cluster=" + s.Dirs.StateFile()}
}

// Kubeconfig returns a kubeconfig with embedded credentials. ca, cert and key are PEM.
func Kubeconfig(cluster, server string, ca, cert, key []byte) string {
	return fmt.Sprintf(`apiVersion: v1
kind: Config
current-context: %[1]s
contexts:
- name: %[1]s
  context: {cluster: %[1]s, user: %[1]s}
clusters:
- name: %[1]s
  cluster:
    server: %[2]s
    certificate-authority-data: %[3]s
users:
- name: %[1]s
  user:
    client-certificate-data: %[4]s
    client-key-data: %[5]s
`, cluster, server, encodeBase64(ca), encodeBase64(cert), encodeBase64(key))
}
