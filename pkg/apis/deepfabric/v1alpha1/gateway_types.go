// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package v1alpha1

// GatewaySpec configures the gateway between the clients and a proxy.
type GatewaySpec struct {
	// Enabled runs a gateway in each proxy pod. If false, clients talk to Elasticell's proxy itself, which
	// many Redis clients cannot.
	// +optional
	// +kubebuilder:default=true
	Enabled *bool `json:"enabled,omitempty"`

	// Requests are the resources reserved for a gateway. Default: 100m CPU and 64Mi memory.
	// +optional
	Requests *ResourceRequirement `json:"requests,omitempty"`

	// Limits are the resources that a gateway cannot exceed. Default: 512Mi memory. Half of the memory is for
	// large requests and replies.
	// +optional
	Limits *ResourceRequirement `json:"limits,omitempty"`

	// ExtraArgs are appended to the command line of cell-gateway, for example --timeout=5s. See
	// docs/gateway.md for the limits that can be set.
	// +optional
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:MaxLength=1024
	// +kubebuilder:validation:XValidation:rule="self.all(a, !a.matches('^--?(listen|upstream|tls-[a-z-]+|users|probes|metrics|drain|drain-delay|version)(=.*)?$'))",message="extraArgs must not set where the gateway listens, who may connect, or how it stops; leave those flags to the operator, and use spec.proxy.tls and spec.proxy.auth"
	ExtraArgs []string `json:"extraArgs,omitempty"`
}

// TLSSpec configures TLS between the clients and the proxies.
type TLSSpec struct {
	// SecretName is the Secret with the certificate, in the form of cert-manager: tls.crt, tls.key and, for
	// client certificates, ca.crt. New certificates are used without a restart.
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$`
	// +kubebuilder:validation:MaxLength=253
	SecretName string `json:"secretName"`

	// RequireClientCertificate admits only clients with a certificate of the authority in ca.crt.
	// +optional
	RequireClientCertificate bool `json:"requireClientCertificate,omitempty"`
}

// AuthSpec says who may connect.
type AuthSpec struct {
	// SecretName is the Secret with the users. Its key users.acl holds a line for each user, in the format of
	// Redis' ACL files: "user shop on >password +@all". A user may have several passwords; +@read allows only
	// reads. New users and passwords are used without a restart.
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$`
	// +kubebuilder:validation:MaxLength=253
	SecretName string `json:"secretName"`
}
