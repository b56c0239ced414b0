{{/*
The name of a pod's service account, or "" for the namespace's default account. The arguments are:
  given  the value serviceAccount
  name   the default name of a created account
  key    the parent of the value, for errors
*/}}
{{- define "flow.accountName" -}}
{{- $given := .given | default dict }}
{{- if and $given.annotations (not $given.create) }}
{{- fail (printf "%s.serviceAccount.annotations requires %s.serviceAccount.create=true" .key .key) }}
{{- end }}
{{- $given.name | default (ternary "" .name (empty $given.create)) }}
{{- end }}

{{/* A ServiceAccount, if the values ask for one. The arguments are root and those of flow.accountName. */}}
{{- define "flow.account" -}}
{{- if (.given).create }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "flow.accountName" . | quote }}
  labels: {{- include "flow.labels" .root | nindent 4 }}
  {{- with .given.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}
{{- end }}

{{/* A Role and its binding. The arguments are root, name, account and rules. */}}
{{- define "flow.role" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ .name }}
  labels: {{- include "flow.labels" .root | nindent 4 }}
rules: {{ toJson .rules }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ .name }}
  labels: {{- include "flow.labels" .root | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .name }}}
subjects:
  - {kind: ServiceAccount, name: {{ quote .account }}, namespace: {{ quote .root.Release.Namespace }}}
{{- end }}
