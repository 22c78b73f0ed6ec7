{{- $script := .Files.Get "rollout.sh" }}
{{- $members := include (print .Template.BasePath "/statefulset.yaml") . }}
{{- $tasks := dict "rollout" "get" }}
{{- /* A server-side apply cannot remove the strategy that withoutJob of the chart 0.5.0 has left, so a hook does that. */}}
{{- $present := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- if eq (dig "spec" "updateStrategy" "type" "" $present) "RollingUpdate" }}
{{- $_ := set $tasks "strategy" "patch" }}
{{- end }}
{{- $hook := dict "helm.sh/hook" "pre-upgrade" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- range $task, $right := $tasks }}
{{- $name := printf "%s-%s" $.Release.Name $task }}
{{- $annotations := eq $task "strategy" | ternary $hook dict }}
{{- with $ }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  labels: {{- include "synod.labels" . | nindent 4 }}
  annotations: {{ toJson $annotations }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  labels: {{- include "synod.labels" . | nindent 4 }}
  annotations: {{ toJson $annotations }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], verbs: [{{ $right }}], resourceNames: [{{ quote .Release.Name }}]}
  - {apiGroups: [""], resources: [configmaps], verbs: [get, patch], resourceNames: [{{ .Release.Name }}-founding]}
  - {apiGroups: [""], resources: [secrets], verbs: [get, patch], resourceNames: [{{ .Release.Name }}-secrets]}
  {{- range $resource, $verb := dict "pods" "get" "pods/eviction" "create" }}
  - apiGroups: [""]
    resources: [{{ $resource }}]
    verbs: [{{ $verb }}]
    resourceNames:
      {{- range until (int $.Values.members) }}
      - {{ $.Release.Name }}-{{ . }}
      {{- end }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  labels: {{- include "synod.labels" . | nindent 4 }}
  annotations: {{ toJson $annotations }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace | quote }}}
{{- /* A rollback brings back an earlier name, whose job a failed upgrade can have left behind. So a hook runs too. */}}
{{- $jobs := dict $task $annotations }}
{{- if eq $task "rollout" }}
{{- $_ := set $jobs "rollback" (merge (dict "helm.sh/hook" "post-rollback") $hook) }}
{{- end }}
{{- range $job, $annotations := $jobs }}
{{- with $ }}
{{- $change := print $job $members $script .Chart.Version .Release.Revision | sha256sum | trunc 8 }}
---
# Each revision of Helm, and each change of the members, gives a new job.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ printf "%s-%s" .Release.Name $job | trunc 54 }}-{{ $change }}
  labels: {{- include "synod.labels" . | nindent 4 }}
  annotations: {{ toJson $annotations }}
spec:
  backoffLimit: 1000
  template:
    metadata:
      # With the labels of the members, the services and the budget would count this pod.
      labels: {app.kubernetes.io/name: synod-rollout}
    spec:
      serviceAccountName: {{ $name }}
      restartPolicy: OnFailure
      imagePullSecrets: {{- toYaml .Values.imagePullSecrets | nindent 8 }}
      nodeSelector: {{- toYaml .Values.nodeSelector | nindent 8 }}
      tolerations: {{- toYaml .Values.tolerations | nindent 8 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: rollout
          image: {{ .Values.image | quote }}
          command: [sh, -c, {{ $script | quote }}, rollout, {{ .Release.Name | quote }}, {{ $task }}]
          args: ["{{ not (not .Values.insecure) }}", {{ include "synod.remedy" . | quote }}]
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 64Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
