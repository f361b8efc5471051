# Copyright 2026 The Cell Operator Authors.
# SPDX-License-Identifier: Apache-2.0
#
# Default values of cell-cluster. A value that is not in this file is refused.
# docs/api describes the fields of the cluster in more detail.

# The name of the CellCluster, at most 40 characters. The names of all its objects begin with it.
# Empty: the name of the release.
clusterName: ""

# For all pods. Values of the same name below pd, store or proxy take precedence there.
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
# Names of Secrets to pull images with. {name: registry} means the same as registry.
imagePullSecrets: []

# Labels of all objects that this chart creates.
commonLabels: {}
# More objects to create, as YAML or as text. Both may contain templates, such as {{ .Release.Name }}.
extraObjects: []

global:
  # The registry of all images, such as registry.example.com/mirror. Replaces the registry in their names.
  imageRegistry: ""

# The scheduler of all pods.
schedulerName: default-scheduler

# The environment variable TZ of all containers, and the default time zone of updatePolicy.windows.
timezone: UTC

# What happens to a volume when its claim is deleted: Retain, Delete or Recycle.
pvReclaimPolicy: Retain
# Deletes the claims of removed PDs and stores at once.
enablePVReclaim: false
persistentVolumeClaimRetentionPolicy:
  # What happens to the claims, and so to the data, when the CellCluster is deleted: Retain or Delete.
  whenDeleted: Retain

# Stops the operator from changing the cluster.
paused: false

# Stops all pods and keeps the volumes. Set it to false to start the same cluster again.
suspend: false

# When the operator may restart members for a new spec, or remove members. Empty: at any time.
updatePolicy: {}
#  # Automatic: in the windows. Manual: only after `kubectl cell approve`.
#  mode: Automatic
#  windows:
#    - schedule: 0 2 * * SAT
#      duration: 4h
#      # Empty: the timezone above.
#      timezone: Europe/Berlin

# Lets `helm uninstall` delete the cluster even if it holds data.
allowDeletion: false

# The image with cell-launcher, which starts each member, and the gateway. Empty: the operator's launcherImage.
launcherImage: ""

# Who may connect to the pods. Empty: only clients, the operator, monitoring, and the pods of the cluster.
networkPolicy: {}
#  enabled: true
#  # Who may connect to the proxies. Empty: everyone.
#  clients:
#    - podSelector: {matchLabels: {app: shop}}
#  # Further connections to allow.
#  ingress: []

# The types of the Services of pd and proxy: ClusterIP, NodePort or LoadBalancer. pd.service.type and proxy.service.type
# take precedence.
services:
  - name: pd
    type: ClusterIP

# The placement drivers (PDs), which place the data.
pd:
  # Use an odd number. An even number survives no more failures than the odd number below it.
  replicas: 3
  # Such as mine/pd:v1, or {repository: mine/pd, tag: v1, pullPolicy: Always}.
  # Empty: deepfabric/pd:latest. The default images of all three components are the names in upstream's
  # documentation. We could not check whether they exist, or what they contain. See docs/cell-cluster.md#images.
  image:
  # The same as image.pullPolicy. Empty: IfNotPresent.
  imagePullPolicy: ""
  # debug, info, warn, warning, error or fatal.
  logLevel: info
  # Cannot be changed later. Empty: the default class of the operator, or else of Kubernetes.
  storageClassName: ""
  # How long a store may fail to report before PD moves its replicas to other stores.
  maxStoreDownTime: 1h
  # The number of replicas of each cell, at most store.replicas.
  maxReplicas: 3
  # More of PD's configuration.
  config: {}
  #  leaderLease: 5s
  #  storageThreshold: 80
  #  limits:
  #    leader: 16
  #    cell: 12
  #    replica: 16
  resources:
    limits: {}
    #  cpu: 8000m
    #  memory: 8Gi
    # Enough for a trial. Raise cpu and memory to what your load needs.
    requests:
      cpu: 100m
      memory: 256Mi
      # The size of the volume. It can grow later, but not shrink.
      storage: 1Gi
  # The Service of the PDs.
  service:
    type: ""
    annotations: {}
    nodePort:
    loadBalancerSourceRanges: []
    externalTrafficPolicy: ""
  # The node labels that define failure domains, widest first. PDs are spread over them. Empty: zone, then node.
  topologyKeys: []
  # Replacement of lost PDs.
  failover: {}
  #  enabled: true
  #  period: 5m
  #  maxFailoverCount: 3

  # Labels that nodes must have. A value may be a list, separated by commas.
  nodeSelector: {}
  #  topology.kubernetes.io/zone: zone-1,zone-2
  # False makes nodeSelector a preference.
  nodeSelectorRequired: true
  tolerations: []
  # - key: node-role
  #   operator: Equal
  #   value: pd
  #   effect: NoSchedule
  affinity: {}
  # Replaces the operator's own spreading over zones and nodes.
  topologySpreadConstraints: []
  priorityClassName: ""
  # Annotations and labels of the pods. `annotations` and `labels` mean the same.
  podAnnotations: {}
  podLabels: {}
  annotations: {}
  labels: {}
  env: []
  imagePullSecrets: []
  securityContext: {}
  podSecurityContext: {}
  # How long a pod may take to stop, in seconds. Empty: 30.
  terminationGracePeriodSeconds:
  # More flags of the program.
  extraArgs: []

# The stores, which hold the data.
store:
  replicas: 3
  # Such as mine/store:v1, or {repository: mine/store, tag: v1, pullPolicy: Always}.
  # Empty: deepfabric/cell:latest.
  image:
  # The same as image.pullPolicy. Empty: IfNotPresent.
  imagePullPolicy: ""
  logLevel: info
  # Cannot be changed later. Empty: the default class of the operator, or else of Kubernetes.
  storageClassName: ""
  # Flushes the raft log to the disk before a write is acknowledged. If false, a crash of machines can lose acknowledged
  # writes.
  syncLog: true
  # More of the stores' configuration.
  config: {}
  #  cellCapacity: 1073741824 # in bytes; a larger cell is split
  #  storeHeartbeatInterval: 5s
  #  cellHeartbeatInterval: 2s
  #  raftTickInterval: 80ms
  #  peerDownTime: 5m
  #  metrics: true # let Prometheus scrape the stores; changing it restarts them
  # The node labels with a store's zone and rack. PD keeps the replicas of a cell apart by them. Empty rack: the node's
  # name.
  locationLabels:
    zone: topology.kubernetes.io/zone
    rack: ""
  # How long the leaders of a store may take to move away before a restart. After that, the operator keeps trying (Wait),
  # or restarts the store anyway (Proceed).
  evictLeaderTimeout: 10m
  evictLeaderTimeoutPolicy: Wait
  # As for pd.
  topologyKeys: []
  resources:
    limits: {}
    #  cpu: 16000m
    #  memory: 32Gi
    # Enough for a trial. Raise cpu and memory to what your load needs.
    requests:
      cpu: 250m
      memory: 512Mi
      # The size of the volume. It can grow later, but not shrink.
      storage: 10Gi
  # Replacement of lost stores.
  failover: {}
  #  enabled: true
  #  period: 5m
  #  maxFailoverCount: 3

  # As for pd.
  nodeSelector: {}
  nodeSelectorRequired: true
  tolerations: []
  affinity: {}
  topologySpreadConstraints: []
  priorityClassName: ""
  podAnnotations: {}
  podLabels: {}
  annotations: {}
  labels: {}
  env: []
  imagePullSecrets: []
  securityContext: {}
  podSecurityContext: {}
  terminationGracePeriodSeconds:
  extraArgs: []

# The proxies, which serve clients over the Redis protocol.
proxy:
  # Set null if something else scales the Deployment, such as your own autoscaler.
  replicas: 2
  # Such as mine/proxy:v1, or {repository: mine/proxy, tag: v1, pullPolicy: Always}.
  # Empty: deepfabric/proxy:latest.
  image:
  # The same as image.pullPolicy. Empty: IfNotPresent.
  imagePullPolicy: ""
  logLevel: info
  # More of the proxies' configuration.
  config: {}
  #  maxRetries: 100
  #  retryDuration: 2s
  #  workerCount: 2
  #  supportCMDs: [set, get, incr]
  resources:
    limits: {}
    #  cpu: 16000m
    #  memory: 16Gi
    requests: {}
    #  cpu: 12000m
    #  memory: 12Gi
  # The gateway in each pod, which lets any Redis client use the proxy.
  gateway: {}
  #  enabled: true
  #  requests: {cpu: 100m, memory: 64Mi}
  #  limits: {memory: 512Mi}
  #  extraArgs: [--timeout=5s]
  # Makes clients use TLS. The Secret has the keys tls.crt and tls.key, and for client certificates also ca.crt.
  tls: {}
  #  secretName: demo-tls
  #  requireClientCertificate: false
  # Makes clients use a password. The Secret has the key users.acl, see docs/gateway.md#users. Without it, everyone who
  # can connect can read and write everything.
  auth: {}
  #  secretName: demo-users
  # The Service that clients use.
  service:
    # ClusterIP, NodePort or LoadBalancer. Empty: see services, or else ClusterIP.
    type: ""
    annotations: {}
    #  service.beta.kubernetes.io/aws-load-balancer-scheme: internal
    # Empty: Kubernetes chooses.
    nodePort:
    loadBalancerSourceRanges: []
    # - 10.0.0.0/8
    # Cluster, or Local to preserve the clients' addresses. Empty: Cluster.
    externalTrafficPolicy: ""
  # Scales the proxies with their load.
  autoscaling: {}
  #  minReplicas: 2
  #  maxReplicas: 10
  #  metrics: []
  #  behavior: {}

  # As for pd.
  nodeSelector: {}
  nodeSelectorRequired: true
  tolerations: []
  affinity: {}
  topologySpreadConstraints: []
  priorityClassName: ""
  podAnnotations: {}
  podLabels: {}
  annotations: {}
  labels: {}
  env: []
  imagePullSecrets: []
  securityContext: {}
  podSecurityContext: {}
  terminationGracePeriodSeconds:
  extraArgs: []
