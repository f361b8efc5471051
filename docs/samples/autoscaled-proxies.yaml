# Copyright 2026 The Cell Operator Authors.
# SPDX-License-Identifier: Apache-2.0
#
# The number of proxies follows the load, between 2 and 10. This needs the metrics server, and CPU requests of the proxies.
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
    image: deepfabric/proxy:latest
    requests: {cpu: 500m, memory: 512Mi}
    autoscaling:
      minReplicas: 2
      maxReplicas: 10
      metrics: # the default is 80 % of the requested CPU
        - type: Resource
          resource: {name: cpu, target: {type: Utilization, averageUtilization: 60}}
      behavior:
        scaleDown: {stabilizationWindowSeconds: 600}
