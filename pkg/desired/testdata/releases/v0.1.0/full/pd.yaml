metadata:
  annotations:
    cell.deepfabric.com/restart-hash: 073c7dff83a9a5fe5e0a
    cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: launcher
    kubectl.kubernetes.io/default-container: pd
    team: pd-team
  labels:
    app.kubernetes.io/component: pd
    app.kubernetes.io/instance: cache
    app.kubernetes.io/managed-by: cell-operator
    app.kubernetes.io/name: elasticell
    cell.deepfabric.com/workload: cache-pd
    tier: pd-tier
spec:
  affinity:
    nodeAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
      - preference:
          matchExpressions:
          - key: disk
            operator: In
            values:
            - ssd
          - key: topology.kubernetes.io/zone
            operator: In
            values:
            - a
            - b
        weight: 100
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: pd
        topologyKey: kubernetes.io/hostname
  automountServiceAccountToken: false
  containers:
  - command:
    - /launcher/cell-launcher
    - pd
    env:
    - name: POD_NAME
      valueFrom:
        fieldRef:
          apiVersion: v1
          fieldPath: metadata.name
    - name: POD_NAMESPACE
      valueFrom:
        fieldRef:
          apiVersion: v1
          fieldPath: metadata.namespace
    - name: POD_IP
      valueFrom:
        fieldRef:
          apiVersion: v1
          fieldPath: status.podIP
    - name: NODE_NAME
      valueFrom:
        fieldRef:
          apiVersion: v1
          fieldPath: spec.nodeName
    - name: TZ
      value: Asia/Shanghai
    - name: WHO
      value: pd in $(POD_NAME)
    - name: CELL_PLAN
      value: |
        {
          "version": 1,
          "component": "pd",
          "cluster": "prod/cache",
          "pods": [
            "cache-pd-peer.prod.svc",
            "cache-store-peer.prod.svc"
          ],
          "program": "/usr/local/bin/pd",
          "args": [
            "-name=${POD_NAME}",
            "-data=/var/lib/cell/data",
            "-addr-rpc=${MEMBER_IP}:20800",
            "-urls-client=http://${MEMBER_IP}:2379",
            "-urls-peer=http://${MEMBER_IP}:2380",
            "-urls-advertise-client=http://${MEMBER_IP}:2379",
            "-urls-advertise-peer=http://${MEMBER_IP}:2380",
            "-initial-cluster=${INITIAL_CLUSTER}",
            "-initial-cluster-state=${INITIAL_CLUSTER_STATE}",
            "-limit-replicas=5",
            "-interval-store-down=1800",
            "-interval-leader-lease=7",
            "-threshold-rate-storage=70",
            "-labels-location=zone,rack",
            "-log-level=debug",
            "-limit-schedule-leader=1",
            "-limit-schedule-cell=2",
            "-limit-schedule-replica=3",
            "-extra=$$$$(POD_NAME) $$(POD_NAME)"
          ],
          "dataDir": "/var/lib/cell/data",
          "stateDir": "/var/lib/cell"
        }
    image: pd:2
    imagePullPolicy: Always
    name: pd
    ports:
    - containerPort: 2379
      name: client
      protocol: TCP
    - containerPort: 10700
      name: link
      protocol: TCP
    readinessProbe:
      failureThreshold: 3
      httpGet:
        path: /health
        port: 2379
        scheme: HTTP
      periodSeconds: 3
      successThreshold: 1
      timeoutSeconds: 3
    resources:
      limits:
        cpu: "2"
        memory: 2Gi
      requests:
        cpu: 500m
        memory: 1Gi
    securityContext:
      runAsUser: 1001
    terminationMessagePolicy: FallbackToLogsOnError
    volumeMounts:
    - mountPath: /launcher
      name: launcher
      readOnly: true
    - mountPath: /var/lib/cell
      name: data
    - mountPath: /etc/cell/start
      name: start
      readOnly: true
  enableServiceLinks: false
  imagePullSecrets:
  - name: pd-registry
  initContainers:
  - command:
    - /cell-launcher
    - install
    - /launcher/cell-launcher
    image: cell-operator:1
    imagePullPolicy: Always
    name: install-launcher
    resources:
      limits:
        cpu: "2"
        memory: 2Gi
      requests:
        cpu: 500m
        memory: 1Gi
    securityContext:
      runAsUser: 1001
    terminationMessagePolicy: FallbackToLogsOnError
    volumeMounts:
    - mountPath: /launcher
      name: launcher
  priorityClassName: pd-priority
  schedulerName: cell-scheduler
  securityContext:
    fsGroup: 1001
  terminationGracePeriodSeconds: 90
  tolerations:
  - effect: NoSchedule
    key: pd
    operator: Equal
    value: "yes"
  topologySpreadConstraints:
  - labelSelector:
      matchLabels:
        app.kubernetes.io/component: pd
        app.kubernetes.io/instance: cache
        app.kubernetes.io/name: elasticell
    maxSkew: 2
    topologyKey: rack
    whenUnsatisfiable: DoNotSchedule
  volumes:
  - emptyDir: {}
    name: launcher
  - configMap:
      name: cache-start
    name: start
