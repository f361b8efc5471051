# Copyright 2026 The Cell Operator Authors.
# SPDX-License-Identifier: Apache-2.0
#
# Every field of the spec has a value, and none is the default.
apiVersion: deepfabric.com/v1alpha1
kind: CellCluster
metadata:
  namespace: prod
  name: cache
  uid: 22222222-2222-2222-2222-222222222222
spec:
  schedulerName: cell-scheduler
  pvReclaimPolicy: Delete
  enablePVReclaim: true
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Delete
  timezone: Asia/Shanghai
  paused: true
  suspend: true
  updatePolicy:
    mode: Manual
    windows:
      - {schedule: 0 2 * * SAT, duration: 4h, timezone: Europe/Berlin}
  launcherImage: launcher:2
  networkPolicy:
    enabled: true
    clients:
      - podSelector: {matchLabels: {app: shop}}
    ingress:
      - ports: [{port: 2379}]
        from: [{ipBlock: {cidr: 192.0.2.0/24}}]
  services:
    - name: pd
      type: NodePort
    - name: proxy
      type: ClusterIP
  pd:
    topologyKeys: [example.com/room]
    replicas: 5
    image: pd:2
    imagePullPolicy: Always
    requests: {cpu: 500m, memory: 1Gi, storage: 20Gi}
    limits: {cpu: "2", memory: 2Gi, storage: 30Gi}
    nodeSelector: {disk: ssd, "topology.kubernetes.io/zone": "a, b"}
    nodeSelectorRequired: false
    tolerations:
      - {key: pd, operator: Equal, value: "yes", effect: NoSchedule}
    affinity:
      podAntiAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
          - topologyKey: kubernetes.io/hostname
            labelSelector: {matchLabels: {"app.kubernetes.io/component": pd}}
    topologySpreadConstraints:
      - {maxSkew: 2, topologyKey: rack, whenUnsatisfiable: DoNotSchedule}
    annotations: {team: pd-team}
    labels: {tier: pd-tier, "app.kubernetes.io/name": overruled}
    env:
      - {name: WHO, value: "pd in $(POD_NAME)"}
    priorityClassName: pd-priority
    imagePullSecrets: [{name: pd-registry}]
    securityContext: {runAsUser: 1001}
    podSecurityContext: {fsGroup: 1001}
    terminationGracePeriodSeconds: 90
    extraArgs: ["-extra=$$(POD_NAME) $(POD_NAME)"]
    failover: {enabled: false, period: 20m, maxFailoverCount: 1}
    storageClassName: pd-class
    service:
      type: LoadBalancer
      annotations: {lb: internal}
      nodePort: 30079
      loadBalancerSourceRanges: [10.0.0.0/8]
      externalTrafficPolicy: Local
    config:
      maxReplicas: 5
      maxStoreDownTime: 30m
      leaderLease: 7s
      storageThreshold: 70
      logLevel: debug
      limits: {leader: 1, cell: 2, replica: 3}
  store:
    replicas: 7
    image: store:2
    imagePullPolicy: Never
    requests: {cpu: 1500m, memory: 1Gi, storage: 200Gi}
    limits: {cpu: "2", memory: 2Gi, storage: 30Gi}
    nodeSelector: {disk: nvme}
    nodeSelectorRequired: false
    tolerations:
      - {key: store, operator: Equal, value: "yes", effect: NoSchedule}
    affinity:
      podAntiAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
          - topologyKey: kubernetes.io/hostname
            labelSelector: {matchLabels: {"app.kubernetes.io/component": store}}
    topologySpreadConstraints:
      - {maxSkew: 2, topologyKey: rack, whenUnsatisfiable: DoNotSchedule}
    annotations: {team: store-team}
    labels: {tier: store-tier, "app.kubernetes.io/name": overruled}
    env:
      - {name: WHO, value: "store in $(POD_NAME)"}
    priorityClassName: store-priority
    imagePullSecrets: [{name: store-registry}]
    securityContext: {runAsUser: 1002}
    podSecurityContext: {fsGroup: 1002}
    terminationGracePeriodSeconds: 120
    extraArgs: ["-extra=$$(POD_NAME) $(POD_NAME)"]
    failover: {enabled: false, period: 20m, maxFailoverCount: 1}
    storageClassName: store-class
    config:
      syncLog: false
      logLevel: warn
      cellCapacity: 134217728
      storeHeartbeatInterval: 10s
      cellHeartbeatInterval: 3s
      raftTickInterval: 200ms
      peerDownTime: 10m
      metrics: true
    locationLabels: {zone: example.com/zone, rack: example.com/rack}
    evictLeaderTimeoutPolicy: Proceed
    topologyKeys: [example.com/room, kubernetes.io/hostname]
    evictLeaderTimeout: 15m
  proxy:
    replicas: 4
    image: proxy:2
    imagePullPolicy: Always
    requests: {cpu: 250m, memory: 1Gi, storage: 1Gi}
    limits: {cpu: "2", memory: 2Gi, storage: 30Gi}
    nodeSelector: {net: fast}
    nodeSelectorRequired: false
    tolerations:
      - {key: proxy, operator: Equal, value: "yes", effect: NoSchedule}
    affinity:
      podAntiAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
          - topologyKey: kubernetes.io/hostname
            labelSelector: {matchLabels: {"app.kubernetes.io/component": proxy}}
    topologySpreadConstraints:
      - {maxSkew: 2, topologyKey: rack, whenUnsatisfiable: DoNotSchedule}
    annotations: {team: proxy-team}
    labels: {tier: proxy-tier, "app.kubernetes.io/name": overruled}
    env:
      - {name: WHO, value: "proxy in $(POD_NAME)"}
    priorityClassName: proxy-priority
    imagePullSecrets: [{name: proxy-registry}]
    securityContext: {runAsUser: 1003}
    podSecurityContext: {fsGroup: 1003}
    terminationGracePeriodSeconds: 45
    extraArgs: ["-extra=$$(POD_NAME) $(POD_NAME)"]
    failover: {enabled: false, period: 20m, maxFailoverCount: 1}
    storageClassName: proxy-class
    service:
      type: NodePort
      annotations: {lb: external}
      nodePort: 30679
      loadBalancerSourceRanges: [192.0.2.0/24]
      externalTrafficPolicy: Local
    gateway:
      enabled: true
      requests: {cpu: 300m, memory: 100Mi, storage: 1Gi}
      limits: {cpu: "1", memory: 1Gi, storage: 1Gi}
      extraArgs: [--timeout=5s]
    tls: {secretName: cache-tls, requireClientCertificate: true}
    auth: {secretName: cache-users}
    config:
      logLevel: error
      maxRetries: 7
      retryDuration: 500ms
      workerCount: 8
      supportCMDs: [ping, get, set]
    autoscaling:
      minReplicas: 2
      maxReplicas: 9
      metrics:
        - type: Resource
          resource: {name: cpu, target: {type: Utilization, averageUtilization: 60}}
      behavior:
        scaleDown: {stabilizationWindowSeconds: 600}
