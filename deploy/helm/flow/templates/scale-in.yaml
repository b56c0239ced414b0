{{- if and .Values.keda.removeIdleFirst (include "flow.scaled" .) }}
{{- $name := printf "%s-scale-in" .Release.Name }}
{{- $scaled := list }}
{{- range $pool, $settings := include "flow.pools" . | fromYaml }}
  {{- if int $settings.maxReplicas }}{{ $scaled = append $scaled $pool }}{{ end }}
{{- end }}
# Marks the busy worker pods. They do not mark themselves, because their functions are not trusted
# with the permission to patch pods.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{- include "flow.labels" . | nindent 4 }}
spec:
  replicas: 1
  selector:
    matchLabels: {{- include "flow.labels" . | nindent 6 }}
      app.kubernetes.io/component: scale-in
  template:
    metadata:
      labels: {{- include "flow.labels" . | nindent 8 }}
        app.kubernetes.io/component: scale-in
      annotations: {flow/scripts: {{ (.Files.Glob "files/*.py").AsConfig | sha256sum | trunc 16 | quote }}}
    spec:
      {{- include "flow.helperPod" . | nindent 6 }}
      serviceAccountName: {{ $name }}
      terminationGracePeriodSeconds: 1 # the script has no state to save
      containers:
        - name: scale-in
          {{- include "flow.script" (dict "root" . "script" "scale_in.py") | nindent 10 }}
          env:
            {{- include "flow.scriptEnv" . | nindent 12 }}
            - {name: POOLS, value: {{ join "," $scaled | quote }}}
            - {name: METRICS_PORT, value: "7460"}
            - {name: INTERVAL, value: {{ int .Values.keda.pollingInterval | quote }}}
          resources: {{ include "flow.helperResources" . }}
      volumes: {{- include "flow.scriptVolumes" . | nindent 8 }}
{{- include "flow.account" (dict "root" . "name" $name "given" (dict "create" true)) }}
{{- include "flow.role" (dict "root" . "name" $name "account" $name "rules" (list
  (dict "apiGroups" (list "") "resources" (list "pods") "verbs" (list "list" "patch")))) }}
{{- end }}
