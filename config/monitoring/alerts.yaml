# Prometheus alert rules. Scrape all processes of a cluster in one job.
groups:
  - name: framelane
    rules:
      - alert: FramelaneDown
        # Only edges and coordinators export this gauge. The first part names the job, where several clusters are scraped.
        expr: >-
          count by (job) (last_over_time(framelane_ready[1d])) unless count by (job) (framelane_ready)
          or on () absent(framelane_ready)
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "No framelane server responds"
          description: "Check `systemctl status framelane` or the pods, and Prometheus's targets."

      - alert: FramelaneTargetDown
        # With cluster.scale_to_zero, only edges and coordinators must be up.
        expr: >-
          up == 0 and on (job) framelane_scale_to_zero == 0
          or up == 0 and on (job) framelane_ready and on (job, instance) last_over_time(framelane_ready[1d])
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} does not respond"
          description: "Start the process, or remove it from Prometheus's targets."

      - alert: FramelaneNotReady
        expr: framelane_ready == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: >-
            {{ $labels.instance }} is not ready:
            {{ if eq $labels.check "render" }}no render node is reachable
            {{- else if eq $labels.check "store" }}the object store is not writable
            {{- else }}the data directory is not writable{{ end }}
          description: "A load balancer sends it no requests. Its /readyz and its log have the cause."

      - alert: FramelaneNoQuorum
        expr: max by (job) (framelane_raft_quorum) == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "The cluster has no quorum"
          description: "Renders are neither accepted nor scheduled. `framelane cluster status` lists the coordinators to start."

      - alert: FramelaneMemberDown
        expr: min by (job, member) (framelane_raft_member_up) == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Coordinator {{ $labels.member }} is unreachable"
          description: "Start it, or replace it with `framelane cluster add` and `remove`."

      - alert: FramelaneSettingsDiffer
        expr: max by (job, setting) (framelane_setting_differs) == 1
        # Longer than a rolling restart.
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.setting }} differs between coordinators"
          description: "`framelane cluster status` shows the values. The longest retention applies only while its coordinator is reachable."

      - alert: FramelaneSecondWriter
        expr: max by (job) (framelane_store_mismatch{reason="second_writer"}) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "A copy of the server is running on its object store"
          description: "Deletions wait. Stop the copy, such as a cloned VM; the leader's log names its host."

      - alert: FramelaneStoreMissing
        expr: framelane_store_mismatch{reason="missing"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The object store of {{ $labels.instance }} has none of the cluster's files"
          description: "Check its mount. The server recovers by itself when the files return."

      - alert: FramelaneBackupOld
        # Two days allow one daily backup to fail. The gauge is NaN until the first backup.
        expr: time() - max by (job) (max_over_time(framelane_last_backup_timestamp_seconds[10m])) > 49 * 3600
        labels:
          severity: warning
        annotations:
          summary: "The last backup is {{ $value | humanizeDuration }} old"
          description: "Run `framelane cluster backup`, and check its timer or CronJob."

      - alert: FramelaneLeaderFlapping
        expr: max by (job) (increase(framelane_raft_leader_changes_total[15m])) > 3
        labels:
          severity: warning
        annotations:
          summary: "The leader changes often"
          description: "Check the coordinators' disk latency, CPU and network."

      - alert: FramelaneNoRenderNodes
        expr: >-
          max by (job) (framelane_nodes_ready) == 0 and max by (job) (framelane_queue_depth + framelane_renders_processing) > 0
          unless max by (job) (framelane_scale_to_zero) == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Renders are waiting, and no render node is live"
          description: "All render nodes are down, drained or quarantined. See `framelane nodes list`."

      - alert: FramelaneScaleUpStalled
        expr: >-
          max by (job) (framelane_nodes_ready) == 0 and max by (job) (framelane_slots_wanted) > 0
          and max by (job) (framelane_scale_to_zero) == 1
        # Longer than a node's boot, and shorter than cluster.node_wait_timeout.
        for: 7m
        labels:
          severity: critical
        annotations:
          summary: "Work is waiting, and the autoscaler has provided no render node"
          description: "Jobs fail after cluster.node_wait_timeout. Check the autoscaler, and see `framelane nodes list`."

      - alert: FramelaneSlotsShort
        expr: max by (job) (framelane_slots_wanted) > 2 * max by (job) (framelane_slots)
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "Work could use {{ $value }} slots, more than twice the cluster's"
          description: "Add render nodes, or raise the autoscaler's maximum."

      - alert: FramelaneQueueSlow
        expr: max by (job) (framelane_queue_oldest_seconds) > 600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A render has been queued for {{ $value | humanizeDuration }}"
          description: "`framelane jobs list --state queued` says why. Add render nodes if the reason is no_slot."

      - alert: FramelaneRendersFailing
        expr: sum by (job, code) (increase(framelane_renders_total{code=~"engine_error|storage_unavailable|render_timeout"}[15m])) > 2
        labels:
          severity: warning
        annotations:
          summary: "Renders fail with {{ $labels.code }}"
          description: "See `framelane jobs list --state failed`."

      - alert: FramelaneWorkersDying
        expr: sum by (job, instance) (increase(framelane_worker_deaths_total{cause!="revoked"}[15m])) > 3
        labels:
          severity: warning
        annotations:
          summary: "Workers die on {{ $labels.instance }}"
          description: "The node's log has the cause. Check its memory, and run `framelane doctor`."

      - alert: FramelaneLeasesExpiring
        expr: sum by (job) (increase(framelane_lease_expiries_total[5m])) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Render nodes keep losing their tasks"
          description: "Check their network connection to the coordinators."

      - alert: FramelaneDiskLow
        # Above the default storage.free_for_renders: 25 %, at most 64 GiB.
        expr: >-
          min by (job, instance) (framelane_disk_free_bytes < 0.3 * framelane_disk_size_bytes) < 80 * 2^30
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "A disk of {{ $labels.instance }} has {{ $value | humanize1024 }}B free"
          description: "Uploads and source downloads stop at storage.free_for_renders. Add space, or shorten retention."

      - alert: FramelaneDiskAlmostFull
        # Above the default storage.free_for_records: 10 %, at most 16 GiB.
        expr: >-
          min by (job, instance) (framelane_disk_free_bytes < 0.12 * framelane_disk_size_bytes) < 20 * 2^30
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "A disk of {{ $labels.instance }} has {{ $value | humanize1024 }}B free"
          description: "Renders stop at storage.free_for_records. The dashboard shows which directory needs space."

      - alert: FramelaneCertificateExpiring
        expr: framelane_certificate_expiry_timestamp_seconds - time() < 21 * 86400
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "A certificate in {{ $labels.file }} on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "Renew node.pem with `framelane cluster cert`. For ca.pem, rotate the CA."

      - alert: FramelaneCertificateAlmostExpired
        expr: framelane_certificate_expiry_timestamp_seconds - time() < 3 * 86400
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "A certificate in {{ $labels.file }} on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "The cluster disconnects a node whose certificate has expired. If you have replaced the files, look for a failed reload in the node's log."

      - alert: FramelaneStoreErrors
        expr: sum by (job) (rate(framelane_store_errors_total[5m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Object store requests fail"
          description: "Check the bucket, its credentials, and free disk space."

      - alert: FramelaneTooManyRecords
        expr: max by (job) (framelane_retained_jobs) > 3000000
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The cluster retains {{ $value | humanize }} job records; 3 million are supported"
          description: "Lower retention.jobs. Memory, snapshots and startup time grow with the records."

      - alert: FramelaneDeletionOverdue
        expr: max by (job, kind) (framelane_deletion_overdue_seconds) > 600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A deletion ({{ $labels.kind }}) is overdue by {{ $value | humanizeDuration }}"
          description: "The leader's log names the item. Check the bucket's policy and object locks."

      - alert: FramelaneLoopFailing
        # Deliveries fail whenever a client's receiver is down. Orphans are retried hourly.
        expr: sum by (job, loop) (increase(framelane_loop_failures_total{loop!="deliveries"}[70m])) > 0
        for: 2h
        labels:
          severity: warning
        annotations:
          summary: "The {{ $labels.loop }} loop keeps failing on some items"
          description: "The log of the leader, or of the render node for node_cache, names them."
