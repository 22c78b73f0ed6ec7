apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name | quote }}
  labels: {{- include "synod.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  {{- if and (eq (int .Values.members) 1) (semverCompare ">=1.27.0-0" .Capabilities.KubeVersion.Version) }}
  # Otherwise no upgrade could replace a lone member that fails to start.
  unhealthyPodEvictionPolicy: AlwaysAllow
  {{- end }}
  selector:
    matchLabels: {{- include "synod.labels" . | nindent 6 }}
