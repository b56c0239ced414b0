{{/*
This file renders nothing. It rejects values with which a pod would be refused, or would exit at each
start. The schema cannot check them, because a number can be given as a string.
*/}}

{{/* The arguments are a value's key, the value and its maximum. */}}
{{- define "flow.checkMaximum" -}}
{{- if gt (int (index . 1)) (index . 2) }}
{{- fail (printf "%s is too large: %d (limit %d)" (index . 0) (int (index . 1)) (index . 2)) }}
{{- end }}
{{- end }}

{{/* Rejects a limit below its request. The arguments are the key of the limits, the limits and the requests. */}}
{{- define "flow.checkRequests" -}}
{{- range $resource, $limit := index . 1 }}
  {{- $request := get (index $ 2 | default dict) $resource | default 0 }}
  {{- $amount := include "flow.quantity" $limit | float64 }}
  {{- if and $amount (lt $amount (include "flow.quantity" $request | float64)) }}
    {{- fail (printf "%s.%s is %v, which is below the pod's request (%v)" (index $ 0) $resource $limit $request) }}
  {{- end }}
{{- end }}
{{- end }}

{{- $helpers := include "flow.helperResources" . | fromJson }}
{{- include "flow.checkRequests" (list "helpers.resources.limits" $helpers.limits $helpers.requests) }}

{{- if not .Values.joinURL }}
  {{- $servers := .Values.servers }}
  {{- include "flow.checkMaximum" (list "servers.partitions" $servers.partitions 64) }}
  {{- include "flow.checkRequests" (list "servers.resources.limits" ($servers.resources).limits ($servers.resources).requests) }}
  {{- if eq (include "flow.bytes" $servers.storage) "0" }}
    {{- fail "servers.storage must be a positive size, such as 20Gi" }}
  {{- end }}
{{- end }}

{{- if (.Values.backup).to }}
  {{- $keep := .Values.backup.keep | default "7d" }}
  {{- include "flow.checkMaximum" (list "backup.keep" (regexFind "^[0-9]+" $keep) (ternary 36500 876000 (hasSuffix "d" $keep))) }}
{{- end }}

{{- range $name, $pool := include "flow.pools" . | fromYaml }}
  {{- include "flow.checkRequests" (list (printf "pools.%s.limits" $name) $pool.limits (dict "cpu" $pool.cpus "memory" (printf "%dMi" (int $pool.memoryMiB)))) }}
  {{- if or (int $pool.replicas) (int $pool.maxReplicas) }}
    {{- include "flow.checkMaximum" (list (printf "pools.%s.cpus" $name) $pool.cpus 4096) }}
    {{- include "flow.checkMaximum" (list (printf "pools.%s.stopGraceSeconds" $name) $pool.stopGraceSeconds 3600) }}
    {{- range $resource, $units := $pool.resources }}
      {{- if not (regexMatch "^[a-z][a-z0-9_]{0,31}$" $resource) }}
        {{- fail (printf "invalid name %q in pools.%s.resources: use up to 32 lowercase letters, digits and underscores; the resources of Kubernetes belong in pools.%s.limits" $resource $name $name) }}
      {{- else if has $resource (list "cpu" "cpus" "memory") }}
        {{- fail (printf "pools.%s.resources.%s is reserved; use the pool's cpus and memoryMiB" $name $resource) }}
      {{- else if not (int $units) }}
        {{- fail (printf "pools.%s.resources.%s must be at least 1; omit a resource that the pool does not have" $name $resource) }}
      {{- end }}
      {{- include "flow.checkMaximum" (list (printf "pools.%s.resources.%s" $name $resource) $units 1024) }}
      {{- include "flow.checkMaximum" (list (printf "the number of pools.%s.resources" $name) (len $pool.resources) 16) }}
    {{- end }}
  {{- end }}
{{- end }}
