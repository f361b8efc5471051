metadata:
  labels:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: demo
    app.kubernetes.io/managed-by: cell-operator
    app.kubernetes.io/name: elasticell
  name: demo-proxy
  namespace: ns
  ownerReferences:
  - apiVersion: deepfabric.com/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: CellCluster
    name: demo
    uid: 11111111-1111-1111-1111-111111111111
spec:
  replicas: 2
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/component: proxy
      app.kubernetes.io/instance: demo
      app.kubernetes.io/name: elasticell
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      annotations:
        cell.deepfabric.com/restart-hash: 199d46b44b44c7640fd8
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: launcher,config
        kubectl.kubernetes.io/default-container: proxy
      labels:
        app.kubernetes.io/component: proxy
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: cell-operator
        app.kubernetes.io/name: elasticell
        cell.deepfabric.com/workload: demo-proxy
    spec:
      automountServiceAccountToken: false
      containers:
      - command:
        - /launcher/cell-launcher
        - proxy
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
              "component": "proxy",
              "cluster": "ns/demo",
              "pods": [
                "demo-pd-peer.ns.svc",
                "demo-store-peer.ns.svc"
              ],
              "program": "/usr/local/bin/proxy",
              "args": [
                "-cfg=/etc/cell/config/proxy.json",
                "-log-level=info"
              ],
              "files": [
                {
                  "path": "/etc/cell/config/proxy.json",
                  "mode": "0644",
                  "content": "{\n  \"addr\": \"127.0.0.1:6378\",\n  \"addrNotify\": \"${MEMBER_IP}:9998\",\n  \"watcherHeartbeatSec\": 5,\n  \"pdAddrs\": [\n    \"127.2.255.255:20800\"\n  ],\n  \"maxRetries\": 100,\n  \"retryDuration\": 2000,\n  \"workerCount\": 2,\n  \"supportCMDs\": [\n    \"ping\",\n    \"get\",\n    \"set\",\n    \"setnx\",\n    \"getset\",\n    \"append\",\n    \"strlen\",\n    \"incr\",\n    \"incrby\",\n    \"decr\",\n    \"decrby\",\n    \"mget\",\n    \"hset\",\n    \"hget\",\n    \"hdel\",\n    \"hexists\",\n    \"hkeys\",\n    \"hvals\",\n    \"hgetall\",\n    \"hscanget\",\n    \"hlen\",\n    \"hmget\",\n    \"hmset\",\n    \"hsetnx\",\n    \"hstrlen\",\n    \"hincrby\",\n    \"lindex\",\n    \"linsert\",\n    \"llen\",\n    \"lpop\",\n    \"lpush\",\n    \"lpushx\",\n    \"lrange\",\n    \"lrem\",\n    \"lset\",\n    \"ltrim\",\n    \"rpop\",\n    \"rpush\",\n    \"rpushx\",\n    \"sadd\",\n    \"scard\",\n    \"srem\",\n    \"smembers\",\n    \"sismember\",\n    \"zadd\",\n    \"zcard\",\n    \"zcount\",\n    \"zincrby\",\n    \"zlexcount\",\n    \"zrange\",\n    \"zrangebylex\",\n    \"zrangebyscore\",\n    \"zrank\",\n    \"zrem\",\n    \"zremrangebylex\",\n    \"zremrangebyrank\",\n    \"zremrangebyscore\",\n    \"zscore\"\n  ]\n}"
                }
              ]
            }
        image: proxy:1
        imagePullPolicy: IfNotPresent
        lifecycle:
          preStop:
            exec:
              command:
              - /launcher/cell-launcher
              - drain
              - proxy
              - --grace
              - 6s
              - --max
              - 25s
        livenessProbe:
          exec:
            command:
            - /launcher/cell-launcher
            - probe
            - tcp
            - 127.0.0.1:6378
          failureThreshold: 6
          periodSeconds: 10
          successThreshold: 1
          timeoutSeconds: 5
        name: proxy
        ports:
        - containerPort: 10700
          name: link
          protocol: TCP
        readinessProbe:
          exec:
            command:
            - /launcher/cell-launcher
            - probe
            - proxy
            - --timeout
            - 2s
            - --address
            - 127.0.0.1:6378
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
        startupProbe:
          exec:
            command:
            - /launcher/cell-launcher
            - probe
            - tcp
            - 127.0.0.1:6378
          failureThreshold: 1800
          periodSeconds: 2
          successThreshold: 1
          timeoutSeconds: 2
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts:
        - mountPath: /launcher
          name: launcher
          readOnly: true
        - mountPath: /etc/cell/config
          name: config
      - args:
        - --listen=:6379
        - --upstream=127.0.0.1:6378
        - --probes=:6377
        - --metrics=:9121
        - --drain-delay=5s
        - --drain=10s
        - --max-memory=268435456
        command:
        - /cell-gateway
        env:
        - name: GOMEMLIMIT
          value: "483183819"
        image: cell-operator:1
        imagePullPolicy: IfNotPresent
        name: gateway
        ports:
        - containerPort: 6379
          name: redis
          protocol: TCP
        - containerPort: 6377
          name: probe
          protocol: TCP
        - containerPort: 9121
          name: metrics
          protocol: TCP
        readinessProbe:
          failureThreshold: 2
          httpGet:
            path: /healthz
            port: metrics
            scheme: HTTP
          periodSeconds: 5
          successThreshold: 1
          timeoutSeconds: 4
        resources:
          limits:
            memory: 512Mi
          requests:
            cpu: 100m
            memory: 64Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
        terminationMessagePolicy: FallbackToLogsOnError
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
            app.kubernetes.io/component: proxy
            app.kubernetes.io/instance: demo
            app.kubernetes.io/name: elasticell
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: proxy
            app.kubernetes.io/instance: demo
            app.kubernetes.io/name: elasticell
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - emptyDir: {}
        name: launcher
      - emptyDir: {}
        name: config
status: {}
