# Rules for Prometheus. Each cluster is one job, whose name contains "synod".
groups:
  - name: synod
    rules:
      - alert: SynodMemberDown
        expr: up{job=~".*synod.*"} == 0
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer. Start it, or run synod member replace."
      - alert: SynodMajorityDown
        expr: avg by (job) (up{job=~".*synod.*"}) <= 0.5
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has lost half of its members or more. Start them."
      - alert: SynodNoLeader
        expr: synod_has_leader == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} knows no leader. Check the other members and the network."
      - alert: SynodWritesRefused
        expr: synod_disk_full == 1 or synod_groups_disk_full > 0 or synod_alarms > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses writes. See docs/operate/troubleshooting.md."
      - alert: SynodGroupStopped
        expr: max_over_time(synod_groups_stopped[1m]) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "A fault has stopped a database on {{ $labels.instance }}. Read its log."
      - alert: SynodFrequentElections
        expr: increase(synod_leader_changes_total[15m]) > 4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} sees many elections. Check the network and the disks."
      - alert: SynodMemberBehind
        expr: max by (job) (synod_applied_slot offset 2m) > on (job) group_right synod_applied_slot
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is more than two minutes behind. Check its disk and its links."
      - alert: SynodSlowDisk
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*synod.*"}[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} needs more than 500 ms for a sync. Check its disk."
      - alert: SynodDiskStalled
        expr: max_over_time(synod_disk_stalled[1m]) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} hangs. Check the disk and its mount."
      - alert: SynodApplyStalled
        expr: max_over_time(synod_apply_stalled[1m]) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} applies no commands, or far too slowly. Check its disk and its load."
      - alert: SynodJournalWritesSlow
        expr: synod_disk_slow == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} needs 200 ms or more for most writes of a journal. Check its disk."
      - alert: SynodClockWrong
        expr: max by (job, member) (abs(synod_clock_offset_seconds)) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.member }} differs from the others by more than a second. Synchronize it."
      - alert: SynodQuotaNearlyUsed
        expr: etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*synod.*"} / etcd_server_quota_backend_bytes > 0.9
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is near its quota. Delete keys, or raise the quota."
      - alert: SynodChunksMissing
        expr: synod_blobs_chunks_missing > 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot repair chunks of S3 objects. Its log names the objects."
      - alert: SynodObjectMetadataNearlyFull
        expr: synod_blobs_metadata_percent > 90
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} will refuse S3 uploads. Delete objects, or add memory."
      - alert: SynodRegistersNearlyFull
        expr: synod_register_memory_bytes / synod_register_memory_limit_bytes > 0.9
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} will answer OOM to Redis clients. Delete keys, or add memory."
      - alert: SynodMemberNotReady
        expr: synod_node_ready == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lacks data or its vote. synod status says what."
      - alert: SynodStoreWeakened
        expr: max by (job, store, member, cause, remedy) (synod_store_weakened) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.store }} is below full strength: {{ $labels.member }} {{ $labels.cause }}. {{ $labels.remedy }}"
      - alert: SynodBackupOverdue
        expr: min by (job) (synod_backup_overdue) == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has no recent backup. Set --backup-dir, or see synod check."
      - alert: SynodBackupFails
        expr: synod_backup_failing == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot write its scheduled backup. synod check says why."
      - alert: SynodFilesDamaged
        expr: synod_damaged_files_total > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found damaged files. Replace its disk."
      - alert: SynodConnectionsNearlyUsed
        expr: synod_api_connections / synod_api_connections_limit > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} will refuse new clients. Find the client with many connections."
      - alert: SynodCertificateExpires
        expr: synod_tls_certificate_expiry_seconds - time() < 30 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a certificate or authority that expires within 30 days. Renew it."
      - alert: SynodCertificateRefused
        expr: synod_tls_files_refused == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has new TLS files that it cannot use. Its log says why."
      - alert: SynodLoginsFail
        expr: increase(synod_auth_logins_failed_total[10m]) > 20
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} gets many wrong passwords. Its log has the addresses."
