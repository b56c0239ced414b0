{{- if and .Values.secrets.create (not .Values.joinURL) }}
{{- include "flow.secret" (dict "root" . "name" (printf "%s-network" .Release.Name) "key" "network-secret" "value" (randBytes 32 | sha256sum)) }}
{{- range $name, $_ := .Values.pools }}
{{- include "flow.secret" (dict "root" $ "name" (printf "%s-join-%s" $.Release.Name $name) "key" "token" "value" (printf "flowjoin_%s" (randBytes 32 | sha256sum))) }}
{{- end }}
{{- range include "flow.readers" . | splitList " " | compact }}
{{- include "flow.secret" (dict "root" $ "name" (printf "%s-%s" $.Release.Name .) "key" "token" "value" (printf "flow_%s_%s" (randAlphaNum 12 | lower) (randAlphaNum 43))) }}
{{- end }}
{{- end }}
