{{- /*
Copyright 2026 The Cell Operator Authors.
SPDX-License-Identifier: Apache-2.0
*/ -}}

{{- define "cell-cluster.labels" -}}
app.kubernetes.io/name: cell-cluster
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- with .Values.commonLabels }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- /* The name of the CellCluster. */ -}}
{{- define "cell-cluster.name" -}}
{{- $name := .Values.clusterName | default .Release.Name -}}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,38}[a-z0-9])?$" $name) -}}
{{- fail (printf "the release's name %q cannot be the name of its cluster, which has at most 40 characters, all of them a-z, 0-9 or -, and begins with a letter; set clusterName, or choose another name for the release" $name) -}}
{{- end -}}
{{ $name }}
{{- end }}

{{- /* An image, from the registry global.imageRegistry if that is set. In: the context and the
image. */ -}}
{{- define "cell-cluster.image" -}}
{{- with ((index . 0).Values.global).imageRegistry -}}
{{ trimSuffix "/" . }}/{{ regexReplaceAll "^(localhost|[^/]*[.:][^/]*)/" (index $ 1) "" }}
{{- else -}}
{{ index . 1 }}
{{- end -}}
{{- end }}

{{- /* Prints the values of pd, store or proxy, with usual names turned into those of the API, and
with what is set for all pods. In: the context and the component. */ -}}
{{- define "cell-cluster.componentValues" -}}
{{- $all := (index . 0).Values -}}
{{- $component := index . 1 -}}
{{- $own := deepCopy (get $all $component) -}}
{{- $image := $own.image | default dict -}}
{{- if kindIs "map" $image -}}
{{- $_ := set $own "image.pullPolicy" $image.pullPolicy -}}
{{- $upstream := print "deepfabric/" (ternary "cell" $component (eq $component "store")) -}}
{{- $image = printf "%s:%s" ($image.repository | default $upstream) ($image.tag | default "latest") -}}
{{- end -}}
{{- $_ := set $own "image" (include "cell-cluster.image" (list (index . 0) $image)) -}}
{{- range $usual, $name := dict "podAnnotations" "annotations" "podLabels" "labels" "image.pullPolicy" "imagePullPolicy" -}}
{{- $a := get $own $usual -}}
{{- $b := get $own $name -}}
{{- if and $a $b (ne (toJson $a) (toJson $b)) -}}
{{- fail (printf "%[1]s.%[2]s and %[1]s.%[3]s mean the same but differ; remove one of them" $component $usual $name) -}}
{{- end -}}
{{- $_ := set $own $name ($a | default $b | default (get $all $usual)) -}}
{{- end -}}
{{- range $name := list "nodeSelector" "tolerations" "affinity" "imagePullSecrets" -}}
{{- $_ := set $own $name (get $own $name | default (get $all $name)) -}}
{{- end -}}
{{- $secrets := list -}}
{{- range $own.imagePullSecrets | default list -}}
{{- $secrets = append $secrets (kindIs "string" . | ternary (dict "name" .) .) -}}
{{- end -}}
{{- $_ := set $own "imagePullSecrets" $secrets -}}
{{ toYaml $own }}
{{- end }}

{{- /* Refuses an upgrade that would replace the cluster by another one, or that the API would
refuse. Without a connection to Kubernetes, as in helm template, lookup finds nothing. */ -}}
{{- define "cell-cluster.validateUpgrade" -}}
{{- $name := include "cell-cluster.name" . -}}
{{- range $cluster := (lookup "deepfabric.com/v1alpha1" "CellCluster" .Release.Namespace "").items -}}
{{- if eq $.Release.Name (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $cluster) -}}
{{- if ne $cluster.metadata.name $name -}}
{{- fail (printf "this release has the cluster %s, and the upgrade would delete it and create a cluster %s; set clusterName to %[1]s" $cluster.metadata.name $name) -}}
{{- end -}}
{{- range $component := list "pd" "store" -}}
{{- $class := dig "spec" $component "storageClassName" "" $cluster -}}
{{- if ne $class ((get $.Values $component).storageClassName | default "") -}}
{{- fail (printf "the storage class of a cluster cannot be changed; set %s.storageClassName to %q, as the cluster has it" $component $class) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}

{{- /* Prints as YAML those keys of .from that are in the list .keys and have a value. Empty
texts, lists and maps count as no value, so that the operator's defaults stay in force;
false and 0 are values. */ -}}
{{- define "cell-cluster.fields" -}}
{{- $out := dict -}}
{{- range $key := .keys -}}
{{- $value := get $.from $key -}}
{{- if and (hasKey $.from $key) (or $value (has (kindOf $value) (list "bool" "int" "int64" "float64"))) -}}
{{- $_ := set $out $key $value -}}
{{- end -}}
{{- end -}}
{{- with $out }}{{ toYaml . }}{{ end -}}
{{- end }}

{{- /* Prints a map of quantities with all of them as texts, since the API takes no fractions. */ -}}
{{- define "cell-cluster.quantities" -}}
{{- range $name, $quantity := . -}}
{{- if and (kindIs "float64" $quantity) (eq $quantity (floor $quantity)) }}{{ $quantity = int64 $quantity }}{{ end -}}
{{ $name }}: {{ $quantity | toString | quote }}
{{ end -}}
{{- end }}

{{- /* Prints the spec of one component. In: .values, the component's values; .config, those of
them that belong to spec.<component>.config; .keys, the component's fields beyond those
that pd, store and proxy share. */ -}}
{{- define "cell-cluster.component" -}}
{{- $shared := list "replicas" "image" "imagePullPolicy" "nodeSelector" "nodeSelectorRequired"
    "tolerations" "affinity" "topologySpreadConstraints" "annotations" "labels" "env"
    "priorityClassName" "imagePullSecrets" "securityContext" "podSecurityContext"
    "terminationGracePeriodSeconds" "extraArgs" -}}
{{- $spec := include "cell-cluster.fields" (dict "from" .values "keys" (concat $shared .keys)) | fromYaml -}}
{{- range $key := list "requests" "limits" -}}
{{- with get ($.values.resources | default dict) $key -}}
{{- $_ := set $spec $key (include "cell-cluster.quantities" . | fromYaml) -}}
{{- end -}}
{{- end -}}
{{- $config := include "cell-cluster.fields" (dict "from" .values "keys" .config) | fromYaml -}}
{{- with merge (dict) $config (.values.config | default dict) -}}
{{- $_ := set $spec "config" . -}}
{{- end -}}
{{- range $key := list "service" "locationLabels" -}}
{{- $fields := get $spec $key | default dict -}}
{{- $_ := unset $spec $key -}}
{{- with include "cell-cluster.fields" (dict "from" $fields "keys" (keys $fields)) | fromYaml -}}
{{- $_ := set $spec $key . -}}
{{- end -}}
{{- end -}}
{{ toYaml $spec }}
{{- end }}

{{- /* The type that the proxies' Service has in the end. */ -}}
{{- define "cell-cluster.proxyServiceType" -}}
{{- $type := "ClusterIP" -}}
{{- range .Values.services -}}
{{- if eq .name "proxy" }}{{ $type = .type | default $type }}{{ end -}}
{{- end -}}
{{ (.Values.proxy.service).type | default $type }}
{{- end }}
