{{/* The setup Job's commands that configure the continuous backup. The argument is .Values.backup. */}}
{{- define "flow.backupCommands" -}}
{{- if .to -}}
{{- if not .recipients }}
{{- fail "backup.recipients needs at least one age public key, because a backup contains the keys to all secrets" }}
{{- end -}}
{{- if .existingSecret -}}
action=add; ! exists secret HELM_BACKUP || action=update
flowcli "$action" secret HELM_BACKUP </etc/flow/backup/credentials
{{ end -}}
flowcli update network --backup-to {{ squote .to }} --backup-secret '{{ if .existingSecret }}HELM_BACKUP{{ end }}' --backup-recipient {{ join "," .recipients }} --backup-keep {{ .keep | default "7d" }}
{{- end -}}
{{- end }}
