# Copyright 2026 The Cell Operator Authors.
# SPDX-License-Identifier: Apache-2.0
#
# Read from above: what clients notice, what is missing, and why.
title: Cell clusters
uid: cell-clusters
description: The state of Elasticell clusters and of their data.
tags: [elasticell]
schemaVersion: 39
refresh: 30s
time: {from: now-6h, to: now}
graphTooltip: 1 # the cross-hair shows the same time in all panels
templating:
  list:
    - {name: datasource, label: Data source, type: datasource, query: prometheus}
    - name: namespace
      label: Namespace
      type: query
      datasource: &datasource {type: prometheus, uid: "${datasource}"}
      query: label_values(cell_operator_cluster_condition, cluster_namespace)
      refresh: 2
      multi: true
      includeAll: true
      allValue: ".*"
      current: &all {text: All, value: $__all}
    - name: cluster
      label: Cluster
      type: query
      datasource: *datasource
      query: label_values(cell_operator_cluster_condition{cluster_namespace=~"$namespace"}, cluster)
      refresh: 2
      multi: true
      includeAll: true
      allValue: ".*"
      current: *all
panels:
  - id: 1
    title: Can clients read and write?
    type: stat
    gridPos: {x: 0, "y": 0, w: 6, h: 5}
    datasource: *datasource
    targets:
      - refId: A
        expr: max by (cluster_namespace, cluster) (cell_operator_cluster_condition{condition="Available", cluster_namespace=~"$namespace", cluster=~"$cluster"})
        legendFormat: "{{cluster_namespace}}/{{cluster}}"
    options: &lastValue {colorMode: background, graphMode: none, textMode: value_and_name, reduceOptions: {calcs: [lastNotNull]}}
    fieldConfig:
      defaults:
        mappings:
          - type: value
            options:
              "1": {text: "Yes", color: green}
              "0": {text: "No", color: red}
              "-1": {text: Unknown, color: orange}
  - id: 2
    title: Is something broken?
    description: If so, kubectl describe cellcluster says what, and what to do.
    type: stat
    gridPos: {x: 6, "y": 0, w: 6, h: 5}
    datasource: *datasource
    targets:
      - refId: A
        expr: max by (cluster_namespace, cluster) (cell_operator_cluster_condition{condition="Degraded", cluster_namespace=~"$namespace", cluster=~"$cluster"})
        legendFormat: "{{cluster_namespace}}/{{cluster}}"
    options: *lastValue
    fieldConfig:
      defaults:
        mappings:
          - type: value
            options:
              "1": {text: "Yes", color: red}
              "0": {text: "No", color: green}
              "-1": {text: Unknown, color: orange}
  - id: 3
    title: Alerts
    description: Click on an alert to read what to do.
    type: table
    gridPos: {x: 12, "y": 0, w: 12, h: 5}
    datasource: *datasource
    targets:
      - refId: A
        expr: max by (severity, alertname, namespace, cluster, store) (ALERTS{alertstate="firing", alertname=~"Cell.+", namespace=~"$namespace|", cluster=~"$cluster|"})
        format: table
        instant: true
    transformations:
      - id: organize
        options:
          excludeByName: {Time: true, Value: true}
          indexByName: {severity: 0, alertname: 1, namespace: 2, cluster: 3, store: 4}
          renameByName: {severity: Severity, alertname: Alert, namespace: Namespace, cluster: Cluster, store: Store}
    options: {sortBy: [{displayName: Severity}]} # critical first
    fieldConfig:
      defaults:
        noValue: No alerts
        links:
          - {title: What to do, url: "https://github.com/deepfabric/elasticell-operator/blob/HEAD/docs/monitoring.md#alerts", targetBlank: true}
      overrides:
        - matcher: {id: byName, options: Severity}
          properties:
            - {id: custom.cellOptions, value: {type: color-text}}
            - id: mappings
              value:
                - type: value
                  options:
                    critical: {text: critical, color: red}
                    warning: {text: warning, color: orange}
  - id: 4
    title: Requests per second
    description: Requests that the gateways answered.
    type: timeseries
    gridPos: {x: 0, "y": 5, w: 8, h: 7}
    datasource: *datasource
    targets:
      - refId: A
        expr: sum by (cluster_namespace, cluster) (rate(cell_gateway_request_duration_seconds_count{cluster_namespace=~"$namespace", cluster=~"$cluster"}[$__rate_interval]))
        legendFormat: "{{cluster_namespace}}/{{cluster}}"
    fieldConfig: {defaults: {unit: short, min: 0}}
  - id: 5
    title: Slowest answers
    description: 99 of 100 requests were answered within this time.
    type: timeseries
    gridPos: {x: 8, "y": 5, w: 8, h: 7}
    datasource: *datasource
    targets:
      - refId: A
        expr: |
          histogram_quantile(0.99, sum by (cluster_namespace, cluster, le) (
            rate(cell_gateway_request_duration_seconds_bucket{cluster_namespace=~"$namespace", cluster=~"$cluster"}[$__rate_interval])
          ))
        legendFormat: "{{cluster_namespace}}/{{cluster}}"
    fieldConfig: {defaults: {unit: s, min: 0}}
  - id: 6
    title: Failed requests per second
    description: Requests that got an error or no answer. A few may be the clients' own mistakes.
    type: timeseries
    gridPos: {x: 16, "y": 5, w: 8, h: 7}
    datasource: *datasource
    targets:
      - refId: A
        expr: sum by (cluster_namespace, cluster) (rate(cell_gateway_errors_total{cluster_namespace=~"$namespace", cluster=~"$cluster"}[$__rate_interval]))
        legendFormat: "{{cluster_namespace}}/{{cluster}}"
    fieldConfig: {defaults: {unit: short, min: 0, custom: {axisSoftMax: 1}}}
  - id: 7
    title: Pods that are missing or not ready
    type: timeseries
    gridPos: {x: 0, "y": 12, w: 8, h: 7}
    datasource: *datasource
    targets:
      - refId: A
        expr: |
          clamp_min(
            max by (cluster_namespace, cluster, component) (cell_operator_cluster_wanted_pods{cluster_namespace=~"$namespace", cluster=~"$cluster"})
            - max by (cluster_namespace, cluster, component) (cell_operator_cluster_ready_pods),
          0)
        legendFormat: "{{cluster_namespace}}/{{cluster}} {{component}}"
    # The ground is red where something is missing.
    fieldConfig: &missing
      defaults:
        unit: short
        decimals: 0
        min: 0
        custom: {axisSoftMax: 1, thresholdsStyle: {mode: area}}
        thresholds:
          mode: absolute
          steps: [{color: transparent, value: null}, {color: red, value: 1}]
  - id: 8
    title: Cells that lack a replica
    description: A cell that loses most of its replicas does not answer any more.
    type: timeseries
    gridPos: {x: 8, "y": 12, w: 8, h: 7}
    datasource: *datasource
    targets:
      - refId: A
        expr: max by (cluster_namespace, cluster) (cell_operator_cluster_cells_missing_replicas{cluster_namespace=~"$namespace", cluster=~"$cluster"})
        legendFormat: "{{cluster_namespace}}/{{cluster}}"
    fieldConfig: *missing
  - id: 9
    title: Time since stores reported to PD
    description: Up to a minute is normal.
    type: timeseries
    gridPos: {x: 16, "y": 12, w: 8, h: 7}
    datasource: *datasource
    targets:
      - refId: A
        expr: time() - max by (cluster_namespace, store) (cell_operator_store_last_heartbeat_timestamp_seconds{cluster_namespace=~"$namespace", cluster=~"$cluster"})
        legendFormat: "{{cluster_namespace}}/{{store}}"
    fieldConfig:
      defaults:
        unit: s
        min: 0
        custom: {axisSoftMax: 60, thresholdsStyle: {mode: area}}
        thresholds:
          mode: absolute
          steps: [{color: transparent, value: null}, {color: red, value: 60}]
  - id: 10
    title: Free disk space of stores
    description: PD gives a store no more replicas when its disk is 80 % full, unless pd.config.storageThreshold says otherwise.
    type: timeseries
    gridPos: {x: 0, "y": 19, w: 8, h: 7}
    datasource: *datasource
    targets:
      - refId: A
        expr: |
          min by (cluster_namespace, store) (
            cell_operator_store_available_bytes{cluster_namespace=~"$namespace", cluster=~"$cluster"} / cell_operator_store_capacity_bytes
          )
        legendFormat: "{{cluster_namespace}}/{{store}}"
    fieldConfig:
      defaults:
        unit: percentunit
        min: 0
        max: 1
        custom: {thresholdsStyle: {mode: area}}
        thresholds:
          mode: absolute
          steps: [{color: red, value: null}, {color: transparent, value: 0.2}]
  - id: 11
    title: Cells led by each store
    description: The leaders serve all requests, so they should be spread evenly.
    type: timeseries
    gridPos: {x: 8, "y": 19, w: 8, h: 7}
    datasource: *datasource
    targets:
      - refId: A
        expr: max by (cluster_namespace, store) (cell_operator_store_leaders{cluster_namespace=~"$namespace", cluster=~"$cluster"})
        legendFormat: "{{cluster_namespace}}/{{store}}"
    fieldConfig: {defaults: {unit: short, decimals: 0, min: 0}}
  - id: 12
    title: What the operator is doing, and for how long
    type: timeseries
    gridPos: {x: 16, "y": 19, w: 8, h: 7}
    datasource: *datasource
    targets:
      - refId: A
        expr: time() - max by (cluster_namespace, cluster, type) (cell_operator_operation_start_time_seconds{cluster_namespace=~"$namespace", cluster=~"$cluster"})
        legendFormat: "{{cluster_namespace}}/{{cluster}} {{type}}"
    fieldConfig: {defaults: {unit: s, min: 0, noValue: Nothing}}
