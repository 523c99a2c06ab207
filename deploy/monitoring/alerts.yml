# Alert rules for Shoal. `promtool test rules alerts.test.yml` checks them.
# Only the leader exports the series of services and nodes. The rules drop its `instance` and `host`
# labels, so that an alert stays the same alert when the leader changes.
groups:
  - name: shoal
    rules:
      - alert: ShoalDaemonUnreachable
        expr: up{job=~"shoal.*"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Prometheus cannot scrape {{ $labels.host }}. Check its daemon and --metrics-addr.

      - alert: ShoalNodeDown
        expr: max without (instance, host) (shoal_cluster_node_info{state!="ready", availability!="drain"})
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.node }} is {{ $labels.state }}.

      - alert: ShoalNodeError
        expr: shoal_node_swarm_error == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: The swarm state of {{ $labels.host }} is error. Run shoal status there.

      - alert: ShoalDiskFull
        expr: shoal_node_disk_short == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The data root of {{ $labels.host }} is nearly full.

      - alert: ShoalServiceDown
        expr: >-
          max without (instance, host) (shoal_service_replicas_running) == 0
          and max without (instance, host) (shoal_service_replicas_desired) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: Service {{ $labels.service }} has no running replica. Run shoal explain {{ $labels.service }}.

      - alert: ShoalServiceDegraded
        expr: >-
          max without (instance, host) (shoal_service_replicas_running) > 0
          < max without (instance, host) (shoal_service_replicas_desired)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Service {{ $labels.service }} lacks replicas. Run shoal explain {{ $labels.service }}.

      - alert: ShoalRolloutPaused
        expr: max without (instance, host) (shoal_service_update_state{state=~"paused|rollback_paused"})
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The rollout of {{ $labels.service }} is paused.

      - alert: ShoalRolloutSlow
        expr: max without (instance, host) (shoal_service_update_state{state=~"updating|rollback_started"})
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The rollout of {{ $labels.service }} has run for over an hour.

      - alert: ShoalJobFailed
        expr: max without (instance, host) (shoal_job_last_run_failed) == 1
        labels: { severity: warning }
        annotations:
          summary: The last run of job {{ $labels.service }} failed.

      - alert: ShoalCertificateNotRenewed
        expr: >-
          shoal_node_certificate_expiry_timestamp_seconds - time()
          < (shoal_node_certificate_expiry_timestamp_seconds - shoal_node_certificate_issued_timestamp_seconds) / 5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The certificate of {{ $labels.host }} is overdue for renewal.

      - alert: ShoalRootExpiresSoon
        expr: min without (instance, host) (shoal_node_root_expiry_timestamp_seconds) - time() < 90 * 86400
        labels: { severity: warning }
        annotations:
          summary: The root CA expires within 90 days. Rotate it.

      - alert: ShoalNoLeader
        # Workers export shoal_node_manager too, so this also fires when every manager is down.
        expr: max without (instance, host) (shoal_raft_leader or 0 * shoal_node_manager) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No manager is the leader, so the cluster accepts no changes.

      - alert: ShoalManagerUnreachable
        expr: >-
          shoal_raft_reachable_voters < shoal_raft_voters
          and shoal_raft_leader == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The leader reaches only {{ $value }} of the voting managers.

      - alert: ShoalFrequentLeaderChanges
        expr: max without (instance, host) (increase(shoal_raft_leader_changes_total[15m])) > 3
        labels: { severity: warning }
        annotations:
          summary: The leader changed more than 3 times in 15 minutes.

      - alert: ShoalSlowCommits
        expr: histogram_quantile(0.99, sum without (instance, host) (rate(shoal_raft_commit_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Raft commits take over 500 ms. Check the disks and the network of the managers.

      - alert: ShoalNetworkKeepsBreaking
        expr: increase(shoal_network_repairs_total[10m]) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: Something keeps changing the {{ $labels.kind }} state of {{ $labels.host }}.

      - alert: ShoalPortNotBound
        expr: shoal_proxy_failed_ports > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A published port cannot be bound on {{ $labels.host }}. Run shoal doctor.

      - alert: ShoalRouteCertificate
        expr: >-
          max without (instance, host) (shoal_http_certificate_problem) > 0
          or max without (instance, host) (shoal_http_certificate_expiry_timestamp_seconds) - time() < 7 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The certificate of {{ $labels.domain }} has a problem or expires soon. Run shoal route ls.
