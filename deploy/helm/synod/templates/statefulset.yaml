{{- $scheme := include "synod.scheme" . }}
{{- $host := printf "$(POD_NAME).%s" (include "synod.domain" .) }}
{{- range list "founded" "requireAuth" "withoutJob" }}
{{- if hasKey $.Values . }}
{{- fail "The values founded, requireAuth and withoutJob are gone: the chart founds only once, and serves only users. Remove them. With --reuse-values, use --reset-then-reuse-values instead, and set each that you have given to null." }}
{{- end }}
{{- end }}
{{- /* Without access to the cluster, as under Argo CD, the job stops this upgrade. */}}
{{- $present := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name | dig "spec" "template" "" | toJson }}
{{- $isClosed := and (contains "\"--require-auth" $present) (contains "\"--peer-cert-file" $present) }}
{{- $hasSecrets := contains (printf "\"%s-secrets\"" .Release.Name) $present }}
{{- if and (contains "containers" $present) (not (or $hasSecrets $isClosed .Values.insecure)) }}
{{- fail (include "synod.remedy" .) }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name | quote }}
  labels: {{- include "synod.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-peers
  replicas: {{ .Values.members }}
  # No member is ready alone, so they must start together.
  podManagementPolicy: Parallel
  # A rolling update would delete a ready pod although one with a lower number is not ready. See rollout.yaml.
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  selector:
    matchLabels: {{- include "synod.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "synod.labels" . | nindent 8 }}
      annotations: {{- toYaml .Values.podAnnotations | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      # Otherwise a service named synod adds variables such as SYNOD_PORT, which look like settings.
      enableServiceLinks: false
      imagePullSecrets: {{- toYaml .Values.imagePullSecrets | nindent 8 }}
      nodeSelector: {{- toYaml .Values.nodeSelector | nindent 8 }}
      tolerations: {{- toYaml .Values.tolerations | nindent 8 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      {{- if .Values.oneMemberPerNode }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "synod.labels" . | nindent 18 }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "synod.labels" . | nindent 14 }}
      initContainers:
        {{- range $task := list "inspect" "init" }}
        {{- with $ }}
        - name: {{ $task }}
          image: {{ .Values.image | quote }}
          command: [sh, -c, {{ .Files.Get "volume.sh" | quote }}, volume, {{ $task }}]
          args:
            - --name=$(POD_NAME)
            - --data-dir=/var/lib/synod/data
            - --initial-advertise-peer-urls={{ $scheme }}://{{ $host }}:2380
            - --initial-cluster={{ include "synod.initialCluster" . }}
            {{- range .Values.extraArgs }}
            - {{ . | quote }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/synod}
            - {name: tmp, mountPath: /tmp}
            - {name: founding, mountPath: /etc/synod/founding, readOnly: true}
        {{- end }}
        {{- end }}
      containers:
        - name: synod
          image: {{ required "Set image to your build of deploy/Containerfile." .Values.image | quote }}
          args:
            - serve
            - --name=$(POD_NAME)
            - --data-dir=/var/lib/synod/data
            - --listen-client-urls={{ $scheme }}://0.0.0.0:2379
            - --listen-peer-urls={{ $scheme }}://0.0.0.0:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --advertise-client-urls={{ $scheme }}://{{ $host }}:2379
            - --initial-advertise-peer-urls={{ $scheme }}://{{ $host }}:2380
            - --initial-cluster={{ include "synod.initialCluster" . }}
            - --initial-cluster-state=existing
            {{- if .Values.tlsSecret }}
            {{- range list "" "peer-" }}
            - --{{ . }}cert-file=/etc/synod/tls/tls.crt
            - --{{ . }}key-file=/etc/synod/tls/tls.key
            - --{{ . }}trusted-ca-file=/etc/synod/tls/ca.crt
            {{- end }}
            - --client-cert-auth
            {{- else }}
            - --cluster-secret-file=/etc/synod/secrets/cluster-secret
            {{- end }}
            {{- if .Values.insecure }}
            - --insecure
            {{- end }}
            {{- if or .Values.rootPasswordSecret (not .Values.insecure) }}
            - --require-auth
            - --root-password-file=/etc/synod/{{ if .Values.rootPasswordSecret }}root/password{{ else }}secrets/root-password{{ end }}
            {{- end }}
            {{- $s3Domains := include "synod.s3Domains" . }}
            {{- if not (contains "--s3-domains" (toJson .Values.extraArgs)) }}
            - --s3-domains={{ $s3Domains }}
            {{- end }}
            {{- range .Values.extraArgs }}
            - {{ ternary (printf "%s,%s" . $s3Domains) . (hasPrefix "--s3-domains=" (toString .)) | quote }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          # The recovery of a large store may take an hour.
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 1800
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/synod}
            - {name: tmp, mountPath: /tmp}
            - {name: secrets, mountPath: /etc/synod/secrets, readOnly: true}
            {{- if .Values.tlsSecret }}
            - {name: tls, mountPath: /etc/synod/tls, readOnly: true}
            {{- end }}
            {{- if .Values.rootPasswordSecret }}
            - {name: root, mountPath: /etc/synod/root, readOnly: true}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        - name: founding
          configMap: {name: {{ .Release.Name }}-founding, optional: true}
        # The pod starts only when the job has added these keys.
        - name: secrets
          secret:
            secretName: {{ .Release.Name }}-secrets
            items: [{key: cluster-secret, path: cluster-secret}, {key: root-password, path: root-password}]
            defaultMode: 288 # 0440
        {{- if .Values.tlsSecret }}
        - name: tls
          secret: {secretName: {{ .Values.tlsSecret | quote }}, defaultMode: 288}
        {{- end }}
        {{- if .Values.rootPasswordSecret }}
        - name: root
          secret: {secretName: {{ .Values.rootPasswordSecret | quote }}, defaultMode: 288}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size | quote }}}
