# Copyright 2026 The Cell Operator Authors.
# SPDX-License-Identifier: Apache-2.0
#
# Clients use TLS and a password. cert-manager creates and renews the certificate; replace the issuer with yours.
# Change the passwords, and do not store them in Git in clear text.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: demo-tls
spec:
  secretName: demo-tls
  dnsNames: [demo-proxy.cell.svc, demo-proxy.cell.svc.cluster.local]
  issuerRef: {kind: ClusterIssuer, name: internal}
---
apiVersion: v1
kind: Secret
metadata:
  name: demo-users
stringData:
  users.acl: |
    user default off
    user shop on >change-me +@all
    user reports on >change-me-too +@read
---
apiVersion: deepfabric.com/v1alpha1
kind: CellCluster
metadata:
  name: demo
spec:
  pd:
    replicas: 3
    image: deepfabric/pd:latest
    requests: {storage: 5Gi}
  store:
    replicas: 3
    image: deepfabric/cell:latest
    requests: {storage: 20Gi}
  proxy:
    replicas: 2
    image: deepfabric/proxy:latest
    tls: {secretName: demo-tls}
    auth: {secretName: demo-users}
