apiVersion: v1
kind: ConfigMap
metadata:
  name: cell-grafana
  namespace: cell-admin
  labels:
    app.kubernetes.io/name: cell-grafana
    app.kubernetes.io/instance: cell-operator
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: cell-operator-0.1.0
data:
  grafana.ini: |
    [auth.anonymous]
    enabled = true
    org_role = Viewer
    [auth]
    disable_login_form = true
    [security]
    disable_initial_admin_creation = true
    [dashboards]
    default_home_dashboard_path = /dashboards/cell-clusters.json
    [analytics]
    reporting_enabled = false
    check_for_updates = false
    check_for_plugin_updates = false
    [plugins]
    preinstall_disabled = true
    [news]
    news_feed_enabled = false
    [log]
    mode = console
  datasources.yaml: |
    apiVersion: 1
    datasources:
      - name: Prometheus
        type: prometheus
        uid: prometheus
        url: http://cell-prometheus:9090
        isDefault: true
        jsonData:
          timeInterval: 30s
  dashboards.yaml: |
    apiVersion: 1
    providers:
      - name: elasticell
        type: file
        options:
          path: /dashboards
---
apiVersion: v1
kind: Service
metadata:
  name: cell-grafana
  namespace: cell-admin
  labels:
    app.kubernetes.io/name: cell-grafana
    app.kubernetes.io/instance: cell-operator
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: cell-operator-0.1.0
spec:
  selector:
    app.kubernetes.io/name: cell-grafana
    app.kubernetes.io/instance: cell-operator
  ports:
    - name: http
      port: 3000
      targetPort: http
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cell-grafana
  namespace: cell-admin
  labels:
    app.kubernetes.io/name: cell-grafana
    app.kubernetes.io/instance: cell-operator
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: cell-operator-0.1.0
spec:
  replicas: 1
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/name: cell-grafana
      app.kubernetes.io/instance: cell-operator
  template:
    metadata:
      annotations:
        cell.deepfabric.com/config-hash: "bbf85a20a8a45570"
      labels:
        app.kubernetes.io/instance: cell-operator
        app.kubernetes.io/name: cell-grafana
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        fsGroup: 65532
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: grafana
          image: "grafana/grafana:13.3.1"
          imagePullPolicy: IfNotPresent
          ports:
            - name: http
              containerPort: 3000
          # At its start it creates its database, which may take minutes.
          startupProbe:
            httpGet:
              path: /api/health
              port: http
            failureThreshold: 60
          livenessProbe:
            httpGet:
              path: /api/health
              port: http
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /api/health
              port: http
            timeoutSeconds: 5
          resources:
            requests:
              cpu: 50m
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: config
              mountPath: /etc/grafana
            - name: dashboards
              mountPath: /dashboards
            - name: data
              mountPath: /var/lib/grafana
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: config
          configMap:
            name: cell-grafana
            items:
              - key: grafana.ini
                path: grafana.ini
              - key: datasources.yaml
                path: provisioning/datasources/datasources.yaml
              - key: dashboards.yaml
                path: provisioning/dashboards/dashboards.yaml
        - name: dashboards
          projected:
            sources:
              - configMap:
                  name: cell-controller-manager-dashboard-clusters
              - configMap:
                  name: cell-controller-manager-dashboard-operator
        - name: data
          emptyDir: {}
        - name: tmp
          emptyDir: {}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: cell-prometheus
  namespace: cell-admin
  labels:
    app.kubernetes.io/name: cell-prometheus
    app.kubernetes.io/instance: cell-operator
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: cell-operator-0.1.0
data:
  prometheus.yml: |
    global:
      scrape_interval: 30s
      evaluation_interval: 30s
    rule_files: [/etc/prometheus/alerts.yml]
    scrape_configs:
      # The operator and the extender of the scheduler. Their Services are called like their Deployments.
      - job_name: operator
        honor_labels: true
        kubernetes_sd_configs:
          - role: pod
            namespaces: {names: [cell-admin]}
            selectors: [{role: pod, label: "app.kubernetes.io/instance=cell-operator,app.kubernetes.io/name in (cell-operator, cell-scheduler)"}]
        relabel_configs:
          - {source_labels: [__meta_kubernetes_pod_container_port_name], regex: http, action: keep}
          - {source_labels: [__meta_kubernetes_pod_controller_name], regex: "(.+)-[^-]+", target_label: service}
          - {source_labels: [service], target_label: job}
          - {source_labels: [__meta_kubernetes_pod_phase], regex: Failed|Succeeded, action: drop}
          - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
          - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
          - {source_labels: [__meta_kubernetes_pod_container_name], target_label: container}
          - {source_labels: [__meta_kubernetes_pod_container_port_name], target_label: endpoint}
      # The gateways, and stores with config.metrics.
      - job_name: cell-admin/cell-clusters
        honor_labels: true
        kubernetes_sd_configs:
          - role: pod
            selectors: [{role: pod, label: app.kubernetes.io/managed-by=cell-operator}]
        relabel_configs:
          - {source_labels: [__meta_kubernetes_pod_container_port_name], regex: metrics, action: keep}
          - {source_labels: [__meta_kubernetes_namespace], target_label: cluster_namespace}
          - {source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_instance], target_label: cluster}
          - {source_labels: [__meta_kubernetes_pod_phase], regex: Failed|Succeeded, action: drop}
          - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
          - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
          - {source_labels: [__meta_kubernetes_pod_container_name], target_label: container}
          - {source_labels: [__meta_kubernetes_pod_container_port_name], target_label: endpoint}
  alerts.yml: |
    # Copyright 2026 The Cell Operator Authors.
    # SPDX-License-Identifier: Apache-2.0
    #
    # All replicas of the operator export the conditions of clusters, hence the maximum. The label namespace, by which
    # alerts are often routed, is that of the cluster.
    groups:
      - name: cell-clusters
        rules:
          - alert: CellClusterUnavailable
            expr: |
              max by (cluster_namespace, cluster) (cell_operator_cluster_condition{condition="Available"}) < 1
              unless on (cluster_namespace, cluster) cell_operator_cluster_phase{phase=~"Creating|Waking|Suspended|Deleting"}
            for: 2m
            labels: &cluster
              severity: critical
              namespace: "{{ $labels.cluster_namespace }}"
            annotations:
              summary: Clients of cell cluster {{ $labels.cluster_namespace }}/{{ $labels.cluster }} may get no answers.
              runbook_url: https://github.com/deepfabric/elasticell-operator/blob/HEAD/docs/monitoring.md#cellclusterunavailable
          - alert: CellClusterDegraded
            expr: max by (cluster_namespace, cluster) (cell_operator_cluster_condition{condition="Degraded"}) == 1
            for: 5m
            labels: &clusterWarning
              severity: warning
              namespace: "{{ $labels.cluster_namespace }}"
            annotations:
              summary: Something is broken in cell cluster {{ $labels.cluster_namespace }}/{{ $labels.cluster }}. Its status says what, and what to do.
              runbook_url: https://github.com/deepfabric/elasticell-operator/blob/HEAD/docs/monitoring.md#cellclusterdegraded
          - alert: CellClusterMissingReplicas
            expr: max by (cluster_namespace, cluster) (cell_operator_cluster_cells_missing_replicas) > 0
            for: 30m
            labels: *clusterWarning
            annotations:
              summary: "{{ $value }} cells of cell cluster {{ $labels.cluster_namespace }}/{{ $labels.cluster }} have lacked a replica for 30 minutes."
              runbook_url: https://github.com/deepfabric/elasticell-operator/blob/HEAD/docs/monitoring.md#cellclustermissingreplicas
          - alert: CellStoreFillsUp
            expr: |
              min by (cluster_namespace, cluster, store) (
                cell_operator_store_available_bytes / cell_operator_store_capacity_bytes
              ) < 0.25
            for: 10m
            labels: *clusterWarning
            annotations:
              summary: "Store {{ $labels.store }} in namespace {{ $labels.cluster_namespace }} has only {{ $value | humanizePercentage }} of its disk left."
              runbook_url: https://github.com/deepfabric/elasticell-operator/blob/HEAD/docs/monitoring.md#cellstorefillsup
          - alert: CellClusterOperationStuck
            expr: time() - max by (cluster_namespace, cluster, type) (cell_operator_operation_start_time_seconds) > 7200
            labels: *clusterWarning
            annotations:
              summary: The operation {{ $labels.type }} in cell cluster {{ $labels.cluster_namespace }}/{{ $labels.cluster }} has taken {{ $value | humanizeDuration }}.
              runbook_url: https://github.com/deepfabric/elasticell-operator/blob/HEAD/docs/monitoring.md#cellclusteroperationstuck
      - name: cell-operator
        rules:
          - alert: CellOperatorDown
            expr: absent(cell_operator_build_info)
            for: 10m
            labels:
              severity: warning
            annotations:
              summary: No replica of Cell Operator is running. Clusters go on, but nothing repairs or changes them.
              runbook_url: https://github.com/deepfabric/elasticell-operator/blob/HEAD/docs/monitoring.md#celloperatordown
          - alert: CellOperatorFails
            # A cluster that always fails is retried once a minute.
            expr: sum(rate(cell_operator_sync_duration_seconds_count{result=~"error|panic"}[10m])) > 0.01
            for: 10m
            labels:
              severity: warning
            annotations:
              summary: Cell Operator keeps failing to sync clusters.
              runbook_url: https://github.com/deepfabric/elasticell-operator/blob/HEAD/docs/monitoring.md#celloperatorfails
    
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: cell-prometheus
  namespace: cell-admin
  labels:
    app.kubernetes.io/name: cell-prometheus
    app.kubernetes.io/instance: cell-operator
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: cell-operator-0.1.0
automountServiceAccountToken: false
---
apiVersion: v1
kind: Service
metadata:
  name: cell-prometheus
  namespace: cell-admin
  labels:
    app.kubernetes.io/name: cell-prometheus
    app.kubernetes.io/instance: cell-operator
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: cell-operator-0.1.0
spec:
  selector:
    app.kubernetes.io/name: cell-prometheus
    app.kubernetes.io/instance: cell-operator
  ports:
    - name: http
      port: 9090
      targetPort: http
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cell-prometheus
  namespace: cell-admin
  labels:
    app.kubernetes.io/name: cell-prometheus
    app.kubernetes.io/instance: cell-operator
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: cell-operator-0.1.0
spec:
  replicas: 1
  revisionHistoryLimit: 3
  # Two at once cannot use the same volume.
  strategy:
    type: Recreate
  selector:
    matchLabels:
      app.kubernetes.io/name: cell-prometheus
      app.kubernetes.io/instance: cell-operator
  template:
    metadata:
      annotations:
        cell.deepfabric.com/config-hash: "53045da99fb5202e"
      labels:
        app.kubernetes.io/instance: cell-operator
        app.kubernetes.io/name: cell-prometheus
    spec:
      serviceAccountName: cell-prometheus
      automountServiceAccountToken: true
      enableServiceLinks: false
      securityContext:
        fsGroup: 65532
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: prometheus
          image: "prom/prometheus:v3.13.4"
          imagePullPolicy: IfNotPresent
          args:
            - --config.file=/etc/prometheus/prometheus.yml
            - --storage.tsdb.path=/prometheus
            - --storage.tsdb.retention.time=15d
          ports:
            - name: http
              containerPort: 9090
          livenessProbe:
            httpGet:
              path: /-/healthy
              port: http
            timeoutSeconds: 5
            failureThreshold: 6
          # It reads its log again at the start, which may take minutes.
          startupProbe:
            httpGet:
              path: /-/ready
              port: http
            failureThreshold: 60
          readinessProbe:
            httpGet:
              path: /-/ready
              port: http
            timeoutSeconds: 5
          resources:
            requests:
              cpu: 50m
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: config
              mountPath: /etc/prometheus
            - name: data
              mountPath: /prometheus
      volumes:
        - name: config
          configMap:
            name: cell-prometheus
        - name: data
          emptyDir: {}
