# Copyright 2026 The Cell Operator Authors.
# SPDX-License-Identifier: Apache-2.0
title: Cell Operator
uid: cell-operator
description: The work of Cell Operator itself.
tags: [elasticell]
schemaVersion: 39
refresh: 30s
time: {from: now-6h, to: now}
graphTooltip: 1 # the cross-hair shows the same time in all panels
templating:
  list:
    - {name: datasource, label: Data source, type: datasource, query: prometheus}
panels:
  - id: 1
    title: Syncs per second, by result
    description: Errors are in the operator's log. Conflicts are harmless.
    type: timeseries
    gridPos: {x: 0, "y": 0, w: 12, h: 8}
    datasource: &datasource {type: prometheus, uid: "${datasource}"}
    targets:
      - refId: A
        expr: sum by (result) (rate(cell_operator_sync_duration_seconds_count[$__rate_interval]))
        legendFormat: "{{result}}"
    fieldConfig:
      defaults: {unit: short, min: 0}
      overrides:
        - {matcher: {id: byName, options: ok}, properties: [{id: color, value: {mode: fixed, fixedColor: green}}]}
        - {matcher: {id: byName, options: conflict}, properties: [{id: color, value: {mode: fixed, fixedColor: orange}}]}
        - {matcher: {id: byName, options: error}, properties: [{id: color, value: {mode: fixed, fixedColor: red}}]}
        - {matcher: {id: byName, options: panic}, properties: [{id: color, value: {mode: fixed, fixedColor: red}}]}
  - id: 2
    title: Clusters that wait for a sync
    description: More than a few for long means that the operator does not keep up.
    type: timeseries
    gridPos: {x: 12, "y": 0, w: 12, h: 8}
    datasource: *datasource
    targets:
      - refId: A
        # The queue of a standby replica holds all clusters until that replica leads.
        expr: max(workqueue_depth{name="cellcluster"} and on (instance) cell_operator_sync_duration_seconds_count > 0)
        legendFormat: waiting
    fieldConfig: {defaults: {unit: short, decimals: 0, min: 0, custom: {axisSoftMax: 5}}}
  - id: 3
    title: Slowest answers of PDs
    description: 99 of 100 requests were answered within this time.
    type: timeseries
    gridPos: {x: 0, "y": 8, w: 12, h: 8}
    datasource: *datasource
    targets:
      - refId: A
        expr: histogram_quantile(0.99, sum by (le, outcome) (rate(cell_operator_pd_request_duration_seconds_bucket[$__rate_interval])))
        legendFormat: "{{outcome}}"
    fieldConfig: {defaults: {unit: s, min: 0}}
  - id: 4
    title: Requests to the API server per second, by status code
    description: Code 0 is a request without an answer.
    type: timeseries
    gridPos: {x: 12, "y": 8, w: 12, h: 8}
    datasource: *datasource
    targets:
      - refId: A
        expr: sum by (code) (rate(cell_operator_api_requests_total[$__rate_interval]))
        legendFormat: "{{code}}"
    fieldConfig: {defaults: {unit: short, min: 0}}
  - id: 5
    title: Running replicas, by version
    type: timeseries
    gridPos: {x: 0, "y": 16, w: 12, h: 8}
    datasource: *datasource
    targets:
      - refId: A
        expr: count by (version) (cell_operator_build_info)
        legendFormat: "{{version}}"
    fieldConfig: {defaults: {unit: short, decimals: 0, min: 0}}
  - id: 6
    title: Memory
    type: timeseries
    gridPos: {x: 12, "y": 16, w: 12, h: 8}
    datasource: *datasource
    targets:
      - refId: A
        expr: process_resident_memory_bytes * on (instance) group_left () cell_operator_build_info
        legendFormat: "{{pod}}"
    fieldConfig: {defaults: {unit: bytes, min: 0}}
