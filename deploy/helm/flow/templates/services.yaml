{{- if not .Values.joinURL }}
# DNS names through which nodes find the servers. They are published before the pods are ready,
# because no server becomes ready without a quorum.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-servers
  labels: {{- include "flow.labels" . | nindent 4 }}
    app.kubernetes.io/component: server
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "flow.labels" . | nindent 4 }}
    app.kubernetes.io/component: server
  ports:
    - {name: api, port: 7460}
    - {name: peers, port: 7461}
    - {name: gossip, port: 7462}
---
# Routes clients to a ready server.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-api
  labels: {{- include "flow.labels" . | nindent 4 }}
  {{- with (.Values.service).annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  selector: {{- include "flow.labels" . | nindent 4 }}
    app.kubernetes.io/component: server
  ports:
    - {name: api, port: 7460, targetPort: api}
{{- end }}
