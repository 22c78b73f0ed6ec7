# The job adds FOUNDING_ENDED when all members are ready. That key is not rendered, so no later sync removes it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-founding
  labels: {{- include "synod.labels" . | nindent 4 }}
data:
  FOUNDING_BY: {{ if not .Release.IsInstall }}none{{ else if .Values.restore }}restore{{ else }}init{{ end }}
