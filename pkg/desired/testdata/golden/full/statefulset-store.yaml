metadata:
  labels:
    app.kubernetes.io/component: store
    app.kubernetes.io/instance: cache
    app.kubernetes.io/managed-by: cell-operator
    app.kubernetes.io/name: elasticell
  name: cache-store
  namespace: prod
  ownerReferences:
  - apiVersion: deepfabric.com/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: CellCluster
    name: cache
    uid: 22222222-2222-2222-2222-222222222222
spec:
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  podManagementPolicy: Parallel
  replicas: 7
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/component: store
      app.kubernetes.io/instance: cache
      app.kubernetes.io/name: elasticell
  serviceName: cache-store-peer
  template:
    metadata:
      annotations:
        cell.deepfabric.com/heartbeat: 10s
        cell.deepfabric.com/restart-hash: 11c3384311a0d0779605
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: launcher
        kubectl.kubernetes.io/default-container: store
        team: store-team
      labels:
        app.kubernetes.io/component: store
        app.kubernetes.io/instance: cache
        app.kubernetes.io/managed-by: cell-operator
        app.kubernetes.io/name: elasticell
        cell.deepfabric.com/workload: cache-store
        tier: store-tier
    spec:
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - preference:
              matchExpressions:
              - key: disk
                operator: In
                values:
                - nvme
            weight: 100
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - labelSelector:
              matchLabels:
                app.kubernetes.io/component: store
            topologyKey: kubernetes.io/hostname
      automountServiceAccountToken: false
      containers:
      - args:
        - --metrics=:9121
        command:
        - /launcher/cell-launcher
        - store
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
          value: store in $(POD_NAME)
        - name: CELL_PLAN
          value: |
            {
              "version": 1,
              "component": "store",
              "cluster": "prod/cache",
              "pods": [
                "cache-pd-peer.prod.svc",
                "cache-store-peer.prod.svc"
              ],
              "program": "/usr/local/bin/cell",
              "args": [
                "-pd=127.2.255.255:20800",
                "-data=/var/lib/cell/data",
                "-zone=${ZONE}",
                "-rack=${RACK}",
                "-addr=${MEMBER_IP}:10800",
                "-addr-cli=${MEMBER_IP}:10801",
                "-interval-heartbeat-store=10",
                "-interval-heartbeat-cell=3",
                "-interval-raft-tick=200",
                "-limit-peer-down=600",
                "-capacity-cell=128",
                "-log-level=warn",
                "-metric-address=127.0.0.1:9121",
                "-interval-metric-sync=10",
                "-metric-job=elasticell",
                "-metric-instance=${POD_NAME}",
                "-extra=$$$$(POD_NAME) $$(POD_NAME)"
              ],
              "dataDir": "/var/lib/cell/data",
              "stateDir": "/var/lib/cell",
              "location": true
            }
        image: store:2
        imagePullPolicy: Never
        name: store
        ports:
        - containerPort: 10700
          name: link
          protocol: TCP
        - containerPort: 9121
          name: metrics
          protocol: TCP
        readinessProbe:
          exec:
            command:
            - /launcher/cell-launcher
            - probe
            - store
          failureThreshold: 2
          periodSeconds: 5
          successThreshold: 1
          timeoutSeconds: 4
        resources:
          limits:
            cpu: "2"
            memory: 2Gi
          requests:
            cpu: 1500m
            memory: 1Gi
        securityContext:
          runAsUser: 1002
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts:
        - mountPath: /launcher
          name: launcher
          readOnly: true
        - mountPath: /var/lib/cell
          name: data
        - mountPath: /etc/cell/pod
          name: podinfo
          readOnly: true
      enableServiceLinks: false
      imagePullSecrets:
      - name: store-registry
      initContainers:
      - command:
        - /cell-launcher
        - install
        - /launcher/cell-launcher
        image: cell-operator:1
        imagePullPolicy: Never
        name: install-launcher
        resources:
          limits:
            cpu: "2"
            memory: 2Gi
          requests:
            cpu: 1500m
            memory: 1Gi
        securityContext:
          runAsUser: 1002
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts:
        - mountPath: /launcher
          name: launcher
      priorityClassName: store-priority
      schedulerName: cell-scheduler
      securityContext:
        fsGroup: 1002
      terminationGracePeriodSeconds: 120
      tolerations:
      - effect: NoSchedule
        key: store
        operator: Equal
        value: "yes"
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: store
            app.kubernetes.io/instance: cache
            app.kubernetes.io/name: elasticell
        maxSkew: 2
        topologyKey: rack
        whenUnsatisfiable: DoNotSchedule
      volumes:
      - emptyDir: {}
        name: launcher
      - downwardAPI:
          items:
          - fieldRef:
              apiVersion: v1
              fieldPath: metadata.annotations
            path: annotations
        name: podinfo
  updateStrategy:
    type: OnDelete
  volumeClaimTemplates:
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      annotations:
        argocd.argoproj.io/sync-options: Prune=false,Delete=false
      labels:
        app.kubernetes.io/component: store
        app.kubernetes.io/instance: cache
        app.kubernetes.io/managed-by: cell-operator
        app.kubernetes.io/name: elasticell
      name: data
    spec:
      accessModes:
      - ReadWriteOnce
      resources:
        requests:
          storage: 200Gi
      storageClassName: store-class
    status: {}
status:
  availableReplicas: 0
  replicas: 0
