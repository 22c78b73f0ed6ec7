{{- define "synod.labels" -}}
app.kubernetes.io/name: synod
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "synod.scheme" -}}
{{ if .Values.tlsSecret }}https{{ else }}http{{ end }}
{{- end }}

{{- define "synod.domain" -}}
{{ .Release.Name }}-peers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- /* The names of the service and of the pod. A name without a dot needs no entry. */}}
{{- define "synod.s3Domains" -}}
{{- $pod := printf "$(POD_NAME).%s-peers" .Release.Name -}}
{{ $pod }}
{{- range $name := list .Release.Name $pod -}}
{{- range list "" ".svc" (printf ".svc.%s" $.Values.clusterDomain) -}}
,{{ $name }}.{{ $.Release.Namespace }}{{ . }}
{{- end -}}
{{- end -}}
{{- end }}

{{- define "synod.initialCluster" -}}
{{- range $i := until (int .Values.members) -}}
{{- $name := printf "%s-%d" $.Release.Name $i -}}
{{ if $i }},{{ end }}{{ $name }}={{ include "synod.scheme" $ }}://{{ $name }}.{{ include "synod.domain" $ }}:2380
{{- end -}}
{{- end }}

{{- define "synod.remedy" -}}
This release has run without TLS or without users, so the upgrade could shut out its clients and members. Upgrade with insecure=true, which changes nothing for them. Then close the cluster as docs/operate/kubernetes.md says.
{{- end }}
