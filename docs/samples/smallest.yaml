# Copyright 2026 The Cell Operator Authors.
# SPDX-License-Identifier: Apache-2.0
#
# The smallest cluster: one member of each kind, and one replica of the data. To try something, not to keep data.
apiVersion: deepfabric.com/v1alpha1
kind: CellCluster
metadata:
  name: demo
spec:
  pd:
    replicas: 1
    image: deepfabric/pd:latest
    requests: {cpu: 50m, memory: 128Mi, storage: 1Gi}
    config: {maxReplicas: 1}
  store:
    replicas: 1
    image: deepfabric/cell:latest
    requests: {cpu: 100m, memory: 256Mi, storage: 1Gi}
  proxy:
    replicas: 1
    image: deepfabric/proxy:latest
