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
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  podManagementPolicy: Parallel
  replicas: 3
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/component: store
      app.kubernetes.io/instance: demo
      app.kubernetes.io/name: elasticell
  serviceName: demo-store-peer
  template:
    metadata:
      annotations:
        cell.deepfabric.com/heartbeat: 5s
        cell.deepfabric.com/restart-hash: 1ae6f7af8bf5ccb82092
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: launcher
        kubectl.kubernetes.io/default-container: store
      labels:
        app.kubernetes.io/component: store
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: cell-operator
        app.kubernetes.io/name: elasticell
        cell.deepfabric.com/workload: demo-store
    spec:
      automountServiceAccountToken: false
      containers:
      - command:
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
          value: UTC
        - name: CELL_PLAN
          value: |
            {
              "version": 1,
              "component": "store",
              "cluster": "ns/demo",
              "pods": [
                "demo-pd-peer.ns.svc",
                "demo-store-peer.ns.svc"
              ],
              "program": "/usr/local/bin/cell",
              "args": [
                "-pd=127.2.255.255:20800",
                "-data=/var/lib/cell/data",
                "-zone=${ZONE}",
                "-rack=${RACK}",
                "-addr=${MEMBER_IP}:10800",
                "-addr-cli=${MEMBER_IP}:10801",
                "-interval-heartbeat-store=5",
                "-interval-heartbeat-cell=2",
                "-interval-raft-tick=80",
                "-limit-peer-down=300",
                "-capacity-cell=1024",
                "-log-level=info",
                "-enable-sync-raftlog"
              ],
              "dataDir": "/var/lib/cell/data",
              "stateDir": "/var/lib/cell",
              "location": true
            }
        image: store:1
        imagePullPolicy: IfNotPresent
        name: store
        ports:
        - containerPort: 10700
          name: link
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
        resources: {}
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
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
      initContainers:
      - command:
        - /cell-launcher
        - install
        - /launcher/cell-launcher
        image: cell-operator:1
        imagePullPolicy: IfNotPresent
        name: install-launcher
        resources: {}
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts:
        - mountPath: /launcher
          name: launcher
      securityContext:
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 30
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: store
            app.kubernetes.io/instance: demo
            app.kubernetes.io/name: elasticell
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: store
            app.kubernetes.io/instance: demo
            app.kubernetes.io/name: elasticell
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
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
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: cell-operator
        app.kubernetes.io/name: elasticell
      name: data
    spec:
      accessModes:
      - ReadWriteOnce
      resources:
        requests:
          storage: 1Gi
    status: {}
status:
  availableReplicas: 0
  replicas: 0
