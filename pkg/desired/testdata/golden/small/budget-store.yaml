metadata:
  labels:
    app.kubernetes.io/component: store
    app.kubernetes.io/instance: demo
    app.kubernetes.io/managed-by: cell-operator
    app.kubernetes.io/name: elasticell
  name: demo-store
  namespace: ns
  ownerReferences:
  - apiVersion: deepfabric.com/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: CellCluster
    name: demo
    uid: 11111111-1111-1111-1111-111111111111
spec:
  maxUnavailable: 0
  selector:
    matchExpressions:
    - key: cell.deepfabric.com/evictable
      operator: DoesNotExist
    matchLabels:
      cell.deepfabric.com/workload: demo-store
  unhealthyPodEvictionPolicy: IfHealthyBudget
status:
  currentHealthy: 0
  desiredHealthy: 0
  disruptionsAllowed: 0
  expectedPods: 0
