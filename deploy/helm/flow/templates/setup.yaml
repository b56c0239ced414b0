{{- define "flow.setup" -}}
{{- $readers := include "flow.readers" . | splitList " " | compact -}}
{{- $backup := .Values.backup | default dict -}}
metadata:
  labels: {{- include "flow.labels" . | nindent 4 }}
    app.kubernetes.io/component: setup
spec:
  {{- include "flow.helperPod" . | nindent 2 }}
  restartPolicy: OnFailure
  containers:
    - name: setup
      {{- include "flow.container" . | nindent 6 }}
      resources: {{ include "flow.helperResources" . }}
      env:
        - {name: FLOW_API, value: "https://{{ .Release.Name }}-api:7460"}
      command:
        - sh
        - -ec
        - |
          cd
          until flow-node token --data /etc/flow/network --user helm --save-authority authority.pem >token; do sleep 2; done
          flowcli login "$FLOW_API" --with-token --authority authority.pem <token
          exists() { flowcli "$1" show "$2" >/dev/null 2>&1; }
          {{- $schedulers := list }}
          {{- range $name, $pool := include "flow.pools" . | fromYaml }}
          {{- with $pool.external }}
          name="{{ $name }}-{{ .processor | default $name }}-$(sha256sum </etc/flow/join/{{ $name }}/token | cut -c1-8)"
          exists join-token "$name" || flowcli add join-token "$name" --processor {{ .processor | default $name }} --from-file /etc/flow/join/{{ $name }}/token
          {{- else }}
          {{- $schedulers = append $schedulers $name }}
          {{- end }}
          {{- if $pool.restricted }}
          if exists scheduler {{ $name }}; then verb=update; else verb=add; fi
          flowcli $verb scheduler {{ $name }} --restricted
          {{- end }}
          {{- end }}
          for pool in {{ join " " $schedulers }}; do
            exists scheduler "$pool" || flowcli add scheduler "$pool"
            # The name includes a hash of the token, so that a replaced token is registered too.
            name="$pool-$(sha256sum </etc/flow/join/"$pool"/token | cut -c1-8)"
            exists join-token "$name" || flowcli add join-token "$name" --scheduler "$pool" --from-file /etc/flow/join/"$pool"/token
          done
          {{- range $readers }}
          exists user {{ . }} || flowcli add user {{ . }} --service
          flowcli add privilege -u {{ . }} -n READ_NODE
          exists token "$(cut -d_ -f2 /etc/flow/{{ . }}/token)" || flowcli token add -u {{ . }} --for-ever --from-file /etc/flow/{{ . }}/token >/dev/null
          {{- end }}
          {{- range $name, $pool := include "flow.pools" . | fromYaml }}
          {{- if and $pool.external (int $pool.maxReplicas) }}
          flowcli add privilege -u keda -n READ_PROCESSOR --on {{ $pool.external.processor | default $name }}
          {{- end }}
          {{- end }}
          {{- with int .Values.servers.partitionReplicas }}
          flowcli update network --replicas {{ . }}
          {{- end }}
          {{- with include "flow.backupCommands" $backup }}{{ . | nindent 10 }}{{ end }}
          flowcli logout
      volumeMounts:
        - {name: home, mountPath: /var/lib/flow}
        {{- include "flow.writableMounts" list | indent 8 }}
        - {name: network, mountPath: /etc/flow/network, readOnly: true}
        {{- range $name, $_ := .Values.pools }}
        - {name: join-{{ $name }}, mountPath: /etc/flow/join/{{ $name }}, readOnly: true}
        {{- end }}
        {{- range $readers }}
        - {name: {{ . }}, mountPath: /etc/flow/{{ . }}, readOnly: true}
        {{- end }}
        {{- if and $backup.to $backup.existingSecret }}
        - {name: backup, mountPath: /etc/flow/backup, readOnly: true}
        {{- end }}
  volumes:
    - {name: home, emptyDir: {}}
    {{- include "flow.writableVolumes" . | nindent 4 }}
    {{- if and $backup.to $backup.existingSecret }}
    - {name: backup, secret: {secretName: {{ quote $backup.existingSecret }}, defaultMode: 0440}}
    {{- end }}
    - {name: network, secret: {secretName: {{ .Release.Name }}-network, defaultMode: 0440}}
    {{- range $name, $_ := .Values.pools }}
    - {name: join-{{ $name }}, secret: {secretName: {{ $.Release.Name }}-join-{{ $name }}, defaultMode: 0440}}
    {{- end }}
    {{- range $readers }}
    - {name: {{ . }}, secret: {secretName: {{ $.Release.Name }}-{{ . }}, defaultMode: 0440}}
    {{- end }}
{{- end }}
{{- if not .Values.joinURL }}
# Adds the schedulers and registers the tokens. This is not a hook, because "helm install --wait" runs
# hooks only after the pools are ready, and the pools cannot become ready without their tokens.
apiVersion: batch/v1
kind: Job
metadata:
  {{- /* A Job cannot be changed, so each version needs its own name. */}}
  name: {{ .Release.Name }}-setup-{{ printf "%d %s" .Release.Revision (include "flow.setup" .) | sha256sum | trunc 8 }}
  labels: {{- include "flow.labels" . | nindent 4 }}
spec:
  backoffLimit: 20
  template: {{- include "flow.setup" . | nindent 4 }}
{{- end }}
