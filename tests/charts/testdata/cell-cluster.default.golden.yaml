apiVersion: deepfabric.com/v1alpha1
kind: CellCluster
metadata:
  name: demo
  namespace: cell
  labels:
    app.kubernetes.io/name: cell-cluster
    app.kubernetes.io/instance: demo
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/version: "v0.1.0"
    helm.sh/chart: cell-cluster-0.1.0
spec:
  enablePVReclaim: false
  paused: false
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
  pvReclaimPolicy: Retain
  schedulerName: default-scheduler
  services:
  - name: pd
    type: ClusterIP
  suspend: false
  timezone: UTC
  pd:
    config:
      logLevel: info
      maxReplicas: 3
      maxStoreDownTime: 1h
    image: deepfabric/pd:latest
    nodeSelectorRequired: true
    replicas: 3
    requests:
      cpu: 100m
      memory: 256Mi
      storage: 1Gi
  store:
    config:
      logLevel: info
      syncLog: true
    evictLeaderTimeout: 10m
    evictLeaderTimeoutPolicy: Wait
    image: deepfabric/cell:latest
    locationLabels:
      zone: topology.kubernetes.io/zone
    nodeSelectorRequired: true
    replicas: 3
    requests:
      cpu: 250m
      memory: 512Mi
      storage: 10Gi
  proxy:
    config:
      logLevel: info
    image: deepfabric/proxy:latest
    nodeSelectorRequired: true
    replicas: 2
