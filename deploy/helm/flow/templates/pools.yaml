{{- range $name, $pool := include "flow.pools" . | fromYaml }}
{{- $fullName := printf "%s-pool-%s" $.Release.Name $name }}
{{- $account := dict "root" $ "name" $fullName "given" $pool.serviceAccount "key" (printf "pools.%s" $name) }}
{{- /* A profile would take user namespaces, and so the isolation of functions, from an existing pool. */}}
{{- $live := (lookup "apps/v1" "Deployment" $.Release.Namespace $fullName).spec }}
{{- $keepsNoProfile := and $live (not (dig "template" "spec" "securityContext" "seccompProfile" "" ($live | default dict))) }}
{{- $seccomp := $pool.seccompProfile | default (ternary "" "RuntimeDefault" (not (empty $keepsNoProfile))) }}
{{- include "flow.account" $account }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $fullName }}
  labels: {{- include "flow.labels" $ | nindent 4 }}
  {{- with $pool.external }}
  annotations: {flow/processor: {{ .processor | default $name | quote }}}
  {{- end }}
spec:
  {{- if not (int $pool.maxReplicas) }}
  replicas: {{ int $pool.replicas }}
  {{- end }}
  selector:
    matchLabels: {{- include "flow.labels" $ | nindent 6 }}
      flow/pool: {{ quote $name }}
  template:
    metadata:
      labels: {{- include "flow.labels" $ | nindent 8 }}
        app.kubernetes.io/component: worker
        flow/pool: {{ quote $name }}
      {{- include "flow.podMetadata" $pool | indent 6 }}
    spec:
      {{- include "flow.pod" (dict "root" $ "seccomp" $seccomp "priority" $pool.priorityClassName) | nindent 6 }}
      {{- with include "flow.accountName" $account }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      terminationGracePeriodSeconds: {{ add $pool.stopGraceSeconds 15 }}
      nodeSelector: {{ toJson $pool.nodeSelector }}
      tolerations: {{ toJson $pool.tolerations }}
      containers:
        - name: node
          {{- with $pool.external }}
          {{- include "flow.externalContainer" (dict "root" $ "external" .) | nindent 10 }}
          {{- else }}
          {{- include "flow.container" $ | nindent 10 }}
          {{- end }}
          {{- include "flow.ports" "HTTP" | nindent 10 }}
          env:
            {{- include "flow.nodeEnv" $ | nindent 12 }}
            {{- with $pool.external }}
            {{- include "flow.externalEnv" (dict "root" $ "external" . "name" $name) | nindent 12 }}
            {{- else }}
            - {name: FLOW_ROLE, value: worker}
            - {name: FLOW_JOIN_TOKEN, value: /etc/flow/token}
            {{- end }}
            - {name: FLOW_CPUS, value: {{ int $pool.cpus | quote }}}
            - {name: FLOW_MEMORY, value: {{ int $pool.memoryMiB }}MiB}
            - {name: FLOW_STOP_GRACE, value: {{ int $pool.stopGraceSeconds }}s}
            {{- $offered := list }}
            {{- range $resource, $units := $pool.resources }}
            {{- $offered = append $offered (printf "%s=%d" $resource (int $units)) }}
            {{- end }}
            {{- with $offered }}
            - {name: FLOW_RESOURCE, value: {{ join "," . | quote }}}
            {{- end }}
            {{- include "flow.items" $pool.env | indent 12 }}
          resources:
            requests: {cpu: {{ int $pool.cpus | quote }}, memory: {{ int $pool.memoryMiB }}Mi}
            limits: {{ toJson $pool.limits }}
          volumeMounts:
            {{- if $pool.external }}
            - {name: data, mountPath: /tmp}
            {{- else }}
            - {name: data, mountPath: /var/lib/flow}
            - {name: token, mountPath: /etc/flow, readOnly: true}
            {{- include "flow.writableMounts" $pool.extraVolumeMounts | indent 12 }}
            {{- end }}
            {{- include "flow.items" $pool.extraVolumeMounts | indent 12 }}
      volumes:
        - {name: data, emptyDir: {}}
        {{- if not $pool.external }}
        - name: token
          secret: {secretName: {{ $.Release.Name }}-join-{{ $name }}, defaultMode: 0440}
        {{- include "flow.writableVolumes" . | nindent 8 }}
        {{- end }}
        {{- include "flow.items" $pool.extraVolumes | indent 8 }}
{{- end }}
