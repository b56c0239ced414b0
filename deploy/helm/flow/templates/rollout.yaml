{{- define "flow.rollout" -}}
{{- $names := list }}
{{- range (include "flow.serverSets" . | fromYaml).sets }}{{ $names = append $names .name }}{{ end -}}
metadata:
  labels: {{- include "flow.labels" . | nindent 4 }}
    app.kubernetes.io/component: rollout
spec:
  {{- include "flow.helperPod" . | nindent 2 }}
  serviceAccountName: {{ .Release.Name }}-rollout
  restartPolicy: OnFailure
  containers:
    - name: rollout
      {{- include "flow.script" (dict "root" . "script" "rollout.py") | nindent 6 }}
      resources: {{ include "flow.helperResources" . }}
      env:
        {{- include "flow.scriptEnv" . | nindent 8 }}
        - {name: SETS, value: {{ join "," $names | quote }}}
        - {name: ROLLOUT, value: {{ include "flow.rolloutID" . | quote }}}
  volumes: {{- include "flow.scriptVolumes" . | nindent 4 }}
{{- end }}

{{- $servers := include "flow.serverSets" . | fromYaml }}
{{- if $servers.perZone }}
{{- $name := printf "%s-rollout" .Release.Name }}
{{- $sets := list }}
{{- $pods := list }}
{{- range $set := $servers.sets }}
  {{- $sets = append $sets $set.name }}
  {{- range until (int $set.replicas) }}{{ $pods = append $pods (printf "%s-%d" $set.name .) }}{{ end }}
{{- end }}
# Restarts the servers one at a time, because Kubernetes does not coordinate several StatefulSets.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-{{ printf "%d %s" .Release.Revision (include "flow.rollout" .) | sha256sum | trunc 8 }}
  labels: {{- include "flow.labels" . | nindent 4 }}
    app.kubernetes.io/component: rollout
spec:
  backoffLimit: 20
  template: {{- include "flow.rollout" . | nindent 4 }}
{{- include "flow.account" (dict "root" . "name" $name "given" (dict "create" true)) }}
{{- include "flow.role" (dict "root" . "name" $name "account" $name "rules" (list
  (dict "apiGroups" (list "apps") "resources" (list "statefulsets") "resourceNames" $sets "verbs" (list "get"))
  (dict "apiGroups" (list "apps") "resources" (list "statefulsets/status") "resourceNames" $sets "verbs" (list "patch"))
  (dict "apiGroups" (list "") "resources" (list "pods") "verbs" (list "list"))
  (dict "apiGroups" (list "") "resources" (list "pods") "resourceNames" $pods "verbs" (list "delete")))) }}
{{- end }}
