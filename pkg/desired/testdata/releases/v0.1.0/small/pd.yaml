metadata:
  annotations:
    cell.deepfabric.com/restart-hash: 825c17204da2866398b8
    cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: launcher
    kubectl.kubernetes.io/default-container: pd
  labels:
    app.kubernetes.io/component: pd
    app.kubernetes.io/instance: demo
    app.kubernetes.io/managed-by: cell-operator
    app.kubernetes.io/name: elasticell
    cell.deepfabric.com/workload: demo-pd
spec:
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
      value: UTC
    - name: CELL_PLAN
      value: |
        {
          "version": 1,
          "component": "pd",
          "cluster": "ns/demo",
          "pods": [
            "demo-pd-peer.ns.svc",
            "demo-store-peer.ns.svc"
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
            "-limit-replicas=3",
            "-interval-store-down=3600",
            "-interval-leader-lease=5",
            "-threshold-rate-storage=80",
            "-labels-location=zone,rack",
            "-log-level=info"
          ],
          "dataDir": "/var/lib/cell/data",
          "stateDir": "/var/lib/cell"
        }
    image: pd:1
    imagePullPolicy: IfNotPresent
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
    - mountPath: /etc/cell/start
      name: start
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
        app.kubernetes.io/component: pd
        app.kubernetes.io/instance: demo
        app.kubernetes.io/name: elasticell
    maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: ScheduleAnyway
  - labelSelector:
      matchLabels:
        app.kubernetes.io/component: pd
        app.kubernetes.io/instance: demo
        app.kubernetes.io/name: elasticell
    maxSkew: 1
    topologyKey: kubernetes.io/hostname
    whenUnsatisfiable: ScheduleAnyway
  volumes:
  - emptyDir: {}
    name: launcher
  - configMap:
      name: demo-start
    name: start
