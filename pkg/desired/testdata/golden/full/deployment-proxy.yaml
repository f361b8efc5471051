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
  replicas: 4
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/component: proxy
      app.kubernetes.io/instance: cache
      app.kubernetes.io/name: elasticell
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      annotations:
        cell.deepfabric.com/restart-hash: ca78a0a3b032c90abb9b
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: launcher,config,gateway
        kubectl.kubernetes.io/default-container: proxy
        team: proxy-team
      labels:
        app.kubernetes.io/component: proxy
        app.kubernetes.io/instance: cache
        app.kubernetes.io/managed-by: cell-operator
        app.kubernetes.io/name: elasticell
        cell.deepfabric.com/workload: cache-proxy
        tier: proxy-tier
    spec:
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - preference:
              matchExpressions:
              - key: net
                operator: In
                values:
                - fast
            weight: 100
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - labelSelector:
              matchLabels:
                app.kubernetes.io/component: proxy
            topologyKey: kubernetes.io/hostname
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
          value: Asia/Shanghai
        - name: WHO
          value: proxy in $(POD_NAME)
        - name: CELL_PLAN
          value: |
            {
              "version": 1,
              "component": "proxy",
              "cluster": "prod/cache",
              "pods": [
                "cache-pd-peer.prod.svc",
                "cache-store-peer.prod.svc"
              ],
              "program": "/usr/local/bin/proxy",
              "args": [
                "-cfg=/etc/cell/config/proxy.json",
                "-log-level=error",
                "-extra=$$$$(POD_NAME) $$(POD_NAME)"
              ],
              "files": [
                {
                  "path": "/etc/cell/config/proxy.json",
                  "mode": "0644",
                  "content": "{\n  \"addr\": \"127.0.0.1:6378\",\n  \"addrNotify\": \"${MEMBER_IP}:9998\",\n  \"watcherHeartbeatSec\": 5,\n  \"pdAddrs\": [\n    \"127.2.255.255:20800\"\n  ],\n  \"maxRetries\": 7,\n  \"retryDuration\": 500,\n  \"workerCount\": 8,\n  \"supportCMDs\": [\n    \"ping\",\n    \"get\",\n    \"set\"\n  ]\n}"
                }
              ]
            }
        image: proxy:2
        imagePullPolicy: Always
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
              - 40s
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
        resources:
          limits:
            cpu: "2"
            memory: 2Gi
          requests:
            cpu: 250m
            memory: 1Gi
        securityContext:
          runAsUser: 1003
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
        - --listen=
        - --tls-listen=:6379
        - --tls-cert=/secrets/tls/cache-tls/tls.crt
        - --tls-key=/secrets/tls/cache-tls/tls.key
        - --tls-client-ca=/secrets/tls/cache-tls/ca.crt
        - --users=/secrets/users/cache-users/users.acl
        - --last-error=/gateway/last-error
        - --upstream=127.0.0.1:6378
        - --probes=:6377
        - --metrics=:9121
        - --drain-delay=5s
        - --drain=10s
        - --max-memory=536870912
        - --timeout=5s
        command:
        - /cell-gateway
        env:
        - name: GOMEMLIMIT
          value: "966367638"
        image: cell-operator:1
        imagePullPolicy: Always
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
            cpu: "1"
            memory: 1Gi
          requests:
            cpu: 300m
            memory: 100Mi
        securityContext:
          runAsUser: 1003
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts:
        - mountPath: /secrets/tls/cache-tls
          name: tls
          readOnly: true
        - mountPath: /secrets/users/cache-users
          name: users
          readOnly: true
        - mountPath: /gateway
          name: gateway
      enableServiceLinks: false
      imagePullSecrets:
      - name: proxy-registry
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
            cpu: 250m
            memory: 1Gi
        securityContext:
          runAsUser: 1003
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts:
        - mountPath: /launcher
          name: launcher
      priorityClassName: proxy-priority
      schedulerName: cell-scheduler
      securityContext:
        fsGroup: 1003
      terminationGracePeriodSeconds: 45
      tolerations:
      - effect: NoSchedule
        key: proxy
        operator: Equal
        value: "yes"
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: proxy
            app.kubernetes.io/instance: cache
            app.kubernetes.io/name: elasticell
        maxSkew: 2
        topologyKey: rack
        whenUnsatisfiable: DoNotSchedule
      volumes:
      - emptyDir: {}
        name: launcher
      - emptyDir: {}
        name: config
      - name: tls
        secret:
          optional: true
          secretName: cache-tls
      - name: users
        secret:
          optional: true
          secretName: cache-users
      - emptyDir: {}
        name: gateway
status: {}
