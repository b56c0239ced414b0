{{/*
"helm upgrade --reuse-values" passes the defaults of the installed chart instead of values.yaml.
The templates must therefore work without any value that version 0.1.0 did not have.
*/}}

{{- define "flow.labels" -}}
app.kubernetes.io/name: flow
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "flow.apiHost" -}}
{{ .Release.Name }}-api.{{ .Release.Namespace }}.svc{{ with .Values.clusterDomain }}.{{ . }}{{ end }}
{{- end }}

{{/* The comma-separated gossip addresses of all servers. */}}
{{- define "flow.join" -}}
{{- $addresses := list }}
{{- range $set := (include "flow.serverSets" . | fromYaml).sets }}
{{- range until (int $set.replicas) }}
{{- $addresses = append $addresses (printf "%s-%d.%s-servers:7462" $set.name . $.Release.Name) }}
{{- end }}
{{- end }}
{{- join "," $addresses }}
{{- end }}

{{/* The pools with their defaults filled in, as YAML by name. */}}
{{- define "flow.pools" -}}
{{- $pools := dict }}
{{- range $name, $given := .Values.pools }}
{{- if not (regexMatch "^[a-z0-9]([a-z0-9-]*[a-z0-9])?$" $name) }}
{{- fail (printf "invalid pool name %q: use lowercase letters, digits and hyphens" $name) }}
{{- end }}
{{- $pool := deepCopy $.Values.poolDefaults }}
{{- range $key, $value := $given }}
{{- $_ := set $pool $key $value }}
{{- end }}
{{- $_ := set $pools $name $pool }}
{{- end }}
{{- toYaml $pools }}
{{- end }}

{{/* "true" if KEDA scales any pool. */}}
{{- define "flow.scaled" -}}
{{- $scaled := "" }}
{{- range include "flow.pools" . | fromYaml }}
{{- if int .maxReplicas }}{{ $scaled = "true" }}{{ end }}
{{- end }}
{{- $scaled }}
{{- end }}

{{/* The space-separated service users that read metrics. Each has a token in the Secret RELEASE-USER. */}}
{{- define "flow.readers" -}}
{{- if include "flow.scaled" . }}keda {{ end }}
{{- if (.Values.serviceMonitor).enabled }}prometheus{{ end }}
{{- end }}

{{/* "true" if KEDA or Prometheus connects to the servers, and the values do not say how it verifies them. */}}
{{- define "flow.lacksAuthority" -}}
{{- $keda := and (include "flow.scaled" .) (not (hasKey .Values.keda "unsafeSsl")) }}
{{- $prometheus := and (.Values.serviceMonitor).enabled (not (.Values.serviceMonitor).tlsConfig) }}
{{- if and (or $keda $prometheus) (not .Values.authority) (not .Values.joinURL) }}true{{ end }}
{{- end }}

{{/* The settings of every pod. The arguments are root, seccomp (the profile's type or "") and an optional priority class. */}}
{{- define "flow.pod" -}}
enableServiceLinks: false # the variables of the services would be read as node settings
automountServiceAccountToken: false
securityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  {{- with .seccomp }}
  seccompProfile: {type: {{ . }}}
  {{- end }}
imagePullSecrets: {{ toJson .root.Values.image.pullSecrets }}
{{- with .priority | default .root.Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- end }}

{{/* The settings of the pods that run the chart's scripts. */}}
{{- define "flow.helperPod" -}}
{{ include "flow.pod" (dict "root" . "seccomp" "RuntimeDefault") }}
nodeSelector: {{ toJson .Values.servers.nodeSelector }}
tolerations: {{ toJson .Values.servers.tolerations }}
{{- end }}

{{- define "flow.helperResources" -}}
{{ (.Values.helpers).resources | default (dict "requests" (dict "cpu" "50m" "memory" "64Mi")) | toJson }}
{{- end }}

{{/* The labels and annotations that the values add to a pod. It continues a block of labels. */}}
{{- define "flow.podMetadata" -}}
{{- range $key, $value := .podLabels }}
  {{- if has $key (list "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/component" "flow/set" "flow/pool") }}
  {{- fail (printf "podLabels cannot set %s, because the chart selects pods by that label" $key) }}
  {{- end }}
  {{ quote $key }}: {{ quote $value }}
{{- end }}
{{- with .podAnnotations }}
annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* The entries of a list, each on a new line. */}}
{{- define "flow.items" -}}
{{- range . }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- define "flow.container" -}}
{{- /* Without toJson, a number such as 20300101 would get an exponent. */ -}}
image: "{{ .Values.image.repository }}:{{ toJson .Values.image.tag | trimAll "\"" }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
  readOnlyRootFilesystem: true
{{- end }}

{{/* The mounts of the folders that the image's programs write to. The argument lists the mounts that take precedence. */}}
{{- define "flow.writableMounts" -}}
{{- $taken := list }}
{{- range . }}{{ $taken = append $taken (clean (.mountPath | default "")) }}{{ end }}
{{- range $name, $path := dict "flow-tmp" "/tmp" "flow-run" "/run/flow" }}
{{- if not (has $path $taken) }}
- {name: {{ $name }}, mountPath: {{ $path }}}
{{- end }}
{{- end }}
{{- end }}

{{- define "flow.writableVolumes" -}}
- {name: flow-tmp, emptyDir: {}}
- {name: flow-run, emptyDir: {}}
{{- end }}

{{- define "flow.nodeEnv" -}}
- name: FLOW_NAME
  valueFrom: {fieldRef: {fieldPath: metadata.name}}
- name: FLOW_ADVERTISE
  valueFrom: {fieldRef: {fieldPath: status.podIP}}
{{- with .Values.joinURL }}
- {name: FLOW_JOIN, value: {{ quote . }}}
- name: FLOW_BIND # for the probes and the metrics
  valueFrom: {fieldRef: {fieldPath: status.podIP}}
{{- else }}
- {name: FLOW_JOIN, value: {{ include "flow.join" . | quote }}}
{{- end }}
{{- end }}

{{/* The ports and probes of a node. The argument is the scheme of its API port. */}}
{{- define "flow.ports" -}}
ports:
  - {name: api, containerPort: 7460}
  - {name: peers, containerPort: 7461}
  - {name: gossip, containerPort: 7462}
  - {name: gossip-udp, containerPort: 7462, protocol: UDP}
startupProbe:
  httpGet: {path: /healthz, port: api, scheme: {{ . }}}
  periodSeconds: 5
  timeoutSeconds: 5
  failureThreshold: 180
livenessProbe:
  httpGet: {path: /healthz, port: api, scheme: {{ . }}}
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
readinessProbe:
  httpGet: {path: /readyz, port: api, scheme: {{ . }}}
  periodSeconds: 2
  timeoutSeconds: 3
{{- end }}

{{/* A Secret with one key. It keeps its value across upgrades, and after helm uninstall, like the volumes. */}}
{{- define "flow.secret" -}}
{{- $existing := (lookup "v1" "Secret" .root.Release.Namespace .name).data | default dict }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ .name }}
  labels: {{- include "flow.labels" .root | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
data:
  {{ .key }}: {{ get $existing .key | default (b64enc .value) }}
{{- end }}
