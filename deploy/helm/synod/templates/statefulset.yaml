{{- $scheme := include "synod.scheme" . }}
{{- $host := printf "$(POD_NAME).%s" (include "synod.domain" .) }}
{{- if and .Values.requireAuth (not (or .Values.tlsSecret .Values.rootPasswordSecret)) }}
{{- fail "requireAuth needs tlsSecret or rootPasswordSecret, so that root can log in." }}
{{- end }}
{{- if and .Values.rootPasswordSecret (not .Values.requireAuth) }}
{{- fail "rootPasswordSecret needs requireAuth." }}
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
  {{- if .Values.withoutJob }}
  updateStrategy: {type: RollingUpdate}
  {{- else }}
  # A rolling update would delete a ready pod although one with a lower number is not ready. See rollout.yaml.
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  {{- end }}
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
      {{- if not .Values.founded }}
      # The founding is in a config map, so that its end restarts no pod. An empty volume then only joins.
      initContainers:
        - name: init
          image: {{ .Values.image | quote }}
          command:
            - sh
            - -ec
            - |
              if [ -n "$FOUNDING_ENDED" ] || [ -e /var/lib/synod/data/identity ]; then exit; fi
              if [ "$FOUNDING_BY" = init ]; then exec synod init "$@"; fi
              if [ "$FOUNDING_BY" = restore ]; then
                echo "Waiting for /var/lib/synod/backup"
                until [ -e /var/lib/synod/backup ]; do sleep 1; done
                trap 'rm /var/lib/synod/backup' EXIT
                (exec synod restore /var/lib/synod/backup "$@")
              fi
            - init
          envFrom:
            - configMapRef: {name: {{ .Release.Name }}-founding, optional: true}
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
            {{- end }}
            {{- if .Values.requireAuth }}
            - --require-auth
            {{- end }}
            {{- if .Values.rootPasswordSecret }}
            - --root-password-file=/etc/synod/root/password
            {{- end }}
            {{- range .Values.extraArgs }}
            - {{ . | quote }}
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
            {{- if .Values.tlsSecret }}
            - {name: tls, mountPath: /etc/synod/tls, readOnly: true}
            {{- end }}
            {{- if .Values.rootPasswordSecret }}
            - {name: root, mountPath: /etc/synod/root, readOnly: true}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- if .Values.tlsSecret }}
        - name: tls
          secret: {secretName: {{ .Values.tlsSecret | quote }}, defaultMode: 288} # 0440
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
