{{/* The start of a container that runs a script from files/. It ends with the list of mounts. */}}
{{- define "flow.script" -}}
{{ include "flow.container" .root }}
command: [python3, -uB, /etc/flow-scripts/{{ .script }}]
volumeMounts:
  - {name: scripts, mountPath: /etc/flow-scripts, readOnly: true}
  - {name: kubernetes, mountPath: /etc/flow-kubernetes, readOnly: true}
{{- end }}

{{- define "flow.scriptEnv" -}}
- {name: CREDENTIALS, value: /etc/flow-kubernetes}
- {name: NAMESPACE, value: {{ quote .Release.Namespace }}}
- {name: RELEASE, value: {{ quote .Release.Name }}}
{{- end }}

{{/* Only the containers that run a script mount the service account's token. */}}
{{- define "flow.scriptVolumes" -}}
- {name: scripts, configMap: {name: {{ .Release.Name }}-scripts}}
- name: kubernetes
  projected:
    sources:
      - serviceAccountToken: {path: token}
      - configMap: {name: kube-root-ca.crt}
{{- end }}

{{- if or .Values.servers.zones (include "flow.scaled" .) }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-scripts
  labels: {{- include "flow.labels" . | nindent 4 }}
data: {{- (.Files.Glob "files/*.py").AsConfig | nindent 2 }}
{{- end }}
