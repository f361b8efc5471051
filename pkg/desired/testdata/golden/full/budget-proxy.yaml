metadata:
  labels:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: cache
    app.kubernetes.io/managed-by: cell-operator
    app.kubernetes.io/name: elasticell
  name: cache-proxy
  namespace: prod
  ownerReferences:
  - apiVersion: deepfabric.com/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: CellCluster
    name: cache
    uid: 22222222-2222-2222-2222-222222222222
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      cell.deepfabric.com/workload: cache-proxy
  unhealthyPodEvictionPolicy: AlwaysAllow
status:
  currentHealthy: 0
  desiredHealthy: 0
  disruptionsAllowed: 0
  expectedPods: 0
