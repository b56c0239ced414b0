{{/* The arguments of flow.account for the servers, as YAML and without root. */}}
{{- define "flow.serverAccount" -}}
{{- $given := deepCopy (.Values.servers.serviceAccount | default dict) }}
{{- /* The permission to read the zone must not go to the namespace's default account. */}}
{{- if and (include "flow.serverSets" . | fromYaml).spread (not $given.name) }}
{{- $_ := set $given "create" true }}
{{- end }}
{{- toYaml (dict "name" (printf "%s-server" .Release.Name) "given" $given "key" "servers") }}
{{- end }}

{{/* The pod template of a server. The arguments are root and set, an entry of flow.serverSets. */}}
{{- define "flow.serverPod" -}}
{{- $root := .root }}
{{- $values := $root.Values.servers }}
{{- $spread := (include "flow.serverSets" $root | fromYaml).spread }}
{{- $api := printf "%s-api" $root.Release.Name }}
{{- $namespaced := printf "%s.%s" $api $root.Release.Namespace }}
{{- $hosts := concat (list $api (include "flow.apiHost" $root) $namespaced (printf "%s.svc" $namespaced)) ($root.Values.hosts | default list) | uniq -}}
metadata:
  labels: {{- include "flow.labels" $root | nindent 4 }}
    app.kubernetes.io/component: server
    flow/set: {{ .set.name }}
  {{- include "flow.podMetadata" $values | indent 2 }}
spec:
  {{- include "flow.pod" (dict "root" $root "seccomp" "RuntimeDefault" "priority" $values.priorityClassName) | nindent 2 }}
  {{- with include "flow.accountName" (include "flow.serverAccount" $root | fromYaml) }}
  serviceAccountName: {{ quote . }}
  {{- end }}
  terminationGracePeriodSeconds: 90
  {{- $selector := deepCopy ($values.nodeSelector | default dict) }}
  {{- with .set.zone }}{{ $_ := set $selector "topology.kubernetes.io/zone" . }}{{ end }}
  nodeSelector: {{ toJson $selector }}
  tolerations: {{ toJson $values.tolerations }}
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: kubernetes.io/hostname
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels: {{- include "flow.labels" $root | nindent 10 }}
          app.kubernetes.io/component: server
  {{- if $spread }}
    # With minDomains, a pod waits for a zone that has no machine yet instead of taking another zone.
    - maxSkew: 1
      minDomains: {{ len $spread }}
      topologyKey: topology.kubernetes.io/zone
      whenUnsatisfiable: DoNotSchedule
      labelSelector:
        matchLabels: {{- include "flow.labels" $root | nindent 10 }}
          app.kubernetes.io/component: server
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms:
          - matchExpressions:
              - {key: topology.kubernetes.io/zone, operator: In, values: {{ toJson $spread }}}
  initContainers:
    - name: zone
      {{- include "flow.script" (dict "root" $root "script" "zone.py") | nindent 6 }}
        - {name: zone, mountPath: /etc/flow-zone}
      env:
        {{- include "flow.scriptEnv" $root | nindent 8 }}
        - {name: SERVICE, value: {{ $root.Release.Name }}-servers}
        - {name: ZONE_FILE, value: /etc/flow-zone/zone}
        - name: POD_UID
          valueFrom: {fieldRef: {fieldPath: metadata.uid}}
      resources: {{ toJson $values.resources }}
  {{- end }}
  containers:
    - name: node
      {{- include "flow.container" $root | nindent 6 }}
      {{- if $spread }}
      command: [sh, -ec, 'read -r FLOW_ZONE </etc/flow-zone/zone; export FLOW_ZONE; exec flow-node']
      {{- end }}
      {{- include "flow.ports" "HTTPS" | nindent 6 }}
      env:
        {{- include "flow.nodeEnv" $root | nindent 8 }}
        - {name: FLOW_ROLE, value: server}
        - {name: FLOW_EXPECT, value: {{ include "flow.join" $root | splitList "," | len | quote }}}
        - {name: FLOW_PARTITIONS, value: {{ int $values.partitions | quote }}}
        - {name: FLOW_ACCESS, value: closed}
        - {name: FLOW_NETWORK_SECRET, value: /etc/flow/network-secret}
        - {name: FLOW_HOST, value: {{ join "," $hosts | quote }}}
        {{- with .set.zone }}
        - {name: FLOW_ZONE, value: {{ quote . }}}
        {{- end }}
        {{- include "flow.items" $values.env | indent 8 }}
      resources: {{ toJson $values.resources }}
      volumeMounts:
        - {name: data, mountPath: /var/lib/flow}
        - {name: network, mountPath: /etc/flow, readOnly: true}
        {{- if $spread }}
        - {name: zone, mountPath: /etc/flow-zone, readOnly: true}
        {{- end }}
        {{- include "flow.writableMounts" $values.extraVolumeMounts | indent 8 }}
        {{- include "flow.items" $values.extraVolumeMounts | indent 8 }}
  volumes:
    - name: network
      secret: {secretName: {{ $root.Release.Name }}-network, defaultMode: 0440}
    {{- if $spread }}
    - {name: zone, emptyDir: {}}
    {{- include "flow.scriptVolumes" $root | nindent 4 }}
    {{- end }}
    {{- include "flow.writableVolumes" . | nindent 4 }}
    {{- include "flow.items" $values.extraVolumes | indent 4 }}
{{- end }}
