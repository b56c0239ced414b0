{{- if not .Values.joinURL }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}-servers
  labels: {{- include "flow.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "flow.labels" . | nindent 6 }}
      app.kubernetes.io/component: server
{{- $servers := include "flow.serverSets" . | fromYaml }}
{{- $account := include "flow.serverAccount" . | fromYaml | merge (dict "root" .) }}
{{- include "flow.account" $account }}
{{- if $servers.spread }}
{{- include "flow.role" (dict "root" . "name" (printf "%s-zone" .Release.Name) "account" (include "flow.accountName" $account) "rules" (list
  (dict "apiGroups" (list "discovery.k8s.io") "resources" (list "endpointslices") "verbs" (list "list")))) }}
{{- end }}
{{- range $servers.sets }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .name }}
  labels: {{- include "flow.labels" $ | nindent 4 }}
  {{- if $servers.spread }}
  annotations: {flow/zones: {{ join "," $servers.spread | quote }}}
  {{- else if .zone }}
  annotations: {flow/rollout: {{ include "flow.rolloutID" $ | quote }}}
  {{- end }}
spec:
  serviceName: {{ $.Release.Name }}-servers
  replicas: {{ .replicas }}
  # Start all pods together, because one alone never becomes ready.
  podManagementPolicy: Parallel
  {{- if .zone }}
  # Kubernetes would update all zones concurrently. The partition excludes every pod, and the
  # rollout Job updates them instead. Server-side apply cannot switch an existing set to OnDelete.
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: {{ .replicas }}}}
  {{- end }}
  selector:
    matchLabels: {{- include "flow.labels" $ | nindent 6 }}
      app.kubernetes.io/component: server
      flow/set: {{ .name }}
  template: {{- include "flow.serverPod" (dict "root" $ "set" .) | nindent 4 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $.Values.servers.storageClassName }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote $.Values.servers.storage }}}
{{- end }}
{{- end }}
