{{/* The image and command of a pool's external nodes. The arguments are root and the pool's value external. */}}
{{- define "flow.externalContainer" -}}
image: {{ quote .external.image }}
imagePullPolicy: {{ .root.Values.image.pullPolicy }}
{{- $command := list "flow-node" "worker" }}
{{- with .external.queues }}{{ $command = append $command (printf "--queues=%s" (join "," .)) }}{{ end }}
command: {{ concat $command (.external.args | default list) | toJson }}
securityContext:
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
  readOnlyRootFilesystem: true
  {{- with .external.runAsUser }}
  runAsUser: {{ int . }}
  {{- end }}
{{- with .external.envFrom }}
envFrom: {{ toJson . }}
{{- end }}
{{- end }}

{{/* Their variables. The pool's name is a further argument. Functions could read a token in a file. */}}
{{- define "flow.externalEnv" -}}
- name: FLOW_WORKER_TOKEN
  valueFrom: {secretKeyRef: {name: {{ .root.Release.Name }}-join-{{ .name }}, key: token}}
{{- /* The label is the image's tag or digest. */}}
- {name: FLOW_RELEASE, value: {{ regexFind ":[^:/]+$" .external.image | trimPrefix ":" | quote }}}
{{- if not .root.Values.joinURL }}
- name: FLOW_BIND
  valueFrom: {fieldRef: {fieldPath: status.podIP}}
{{- end }}
{{- end }}
