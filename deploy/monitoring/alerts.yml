# Alert rules for Shoal. `promtool test rules alerts.test.yml` checks them.
groups:
  # The leader decides what is a problem, as for `shoal status`. These rules only name each kind and
  # say how long it may last. They drop the leader's `instance` and `host` labels, so that an alert
  # stays the same alert when the leader changes. They look back three scrape intervals, because the
  # old leader's series may end before the new leader is scraped.
  - name: shoal-problems
    rules:
      - alert: ShoalNodeDown
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="node-down"}[45s]))
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.node }} is down. Run shoal status.

      - alert: ShoalManagerUnreachable
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="quorum-at-risk"}[45s]))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The leader cannot reach every manager. Run shoal status.

      - alert: ShoalServiceDown
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="service-down"}[45s]))
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: Service {{ $labels.service }} has no running replica. Run shoal status.

      - alert: ShoalServiceDegraded
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="service-degraded"}[45s]))
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Service {{ $labels.service }} lacks replicas. Run shoal status.

      - alert: ShoalGlobalServiceEmpty
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="global-service-empty"}[45s]))
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Global service {{ $labels.service }} has no task on any node. Run shoal status.

      - alert: ShoalReleaseFailed
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind=~"release-failed|release-stuck"}[45s]))
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The latest release of stack {{ $labels.stack }} has failed or is stuck. Run shoal status.

      - alert: ShoalShippedFiles
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind=~"files-missing|files-conflict"}[45s]))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Files of a project are missing from the managers, or could not be updated. Run shoal status.

      - alert: ShoalRolloutPaused
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="update-paused"}[45s]))
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The rollout of {{ $labels.service }} is paused. Run shoal status.

      - alert: ShoalRolloutHeld
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="update-held"}[45s]))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The rollout of {{ $labels.service }} cannot advance. Run shoal status.

      - alert: ShoalRolloutSlow
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="update-slow"}[45s]))
        labels: { severity: warning }
        annotations:
          summary: The rollout of {{ $labels.service }} has run for over an hour. Run shoal status.

      - alert: ShoalRolledBack
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="update-rolled-back"}[45s]))
        labels: { severity: warning }
        annotations:
          summary: The update of {{ $labels.service }} was rolled back. Run shoal status.

      - alert: ShoalJobFailed
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="job-failed"}[45s]))
        labels: { severity: warning }
        annotations:
          summary: The last run of job {{ $labels.service }} failed. Run shoal status.

      - alert: ShoalJobStuck
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="job-stuck"}[45s]))
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A run of job {{ $labels.service }} does not finish. Run shoal status.

      - alert: ShoalVolumeUnavailable
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind=~"volume-home-unavailable|volume-needs-adoption|volume-waiting"}[45s]))
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: Tasks wait for volume {{ $labels.volume }} ({{ $labels.kind }}). Run shoal status.

      - alert: ShoalVolumeAtRisk
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind=~"volume-unprotected|volume-diverged|volume-operation-failed"}[45s]))
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Volume {{ $labels.volume }} needs attention ({{ $labels.kind }}). Run shoal status.

      - alert: ShoalBackupProblem
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind=~"backup-failed|backup-overdue"}[45s]))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A backup{{ with $labels.volume }} of {{ . }}{{ end }} has a problem ({{ $labels.kind }}). Run shoal status.

      - alert: ShoalAddressShortage
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind=~"network-nearly-full|allocation-failed"}[45s]))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ or $labels.network $labels.service }} is short of addresses or ports ({{ $labels.kind }}). Run shoal status.'

      - alert: ShoalRouteCertificate
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="route-certificate"}[45s]))
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The certificate of {{ $labels.domain }} has a problem or expires soon. Run shoal status.

      - alert: ShoalCertificateNotRenewed
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="node-certificate"}[45s]))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The certificate of {{ $labels.node }} is overdue for renewal. Run shoal status.

      - alert: ShoalRootExpiresSoon
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="root-expiring"}[45s]))
        labels: { severity: warning }
        annotations:
          summary: The root CA expires within 90 days. Run shoal status.

  # What no leader can report: its own absence, the state of each daemon, and trends over time.
  - name: shoal
    rules:
      - alert: ShoalNoTargets
        expr: absent(up{job=~"shoal.*"})
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Prometheus finds no Shoal node. Check the quorum, the token and shoal-ca.pem.

      - alert: ShoalDaemonUnreachable
        expr: up{job=~"shoal.*"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Prometheus cannot scrape {{ $labels.host }}. Check its daemon and --metrics-addr.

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

      - alert: ShoalNoLeader
        # Every target has `up`, so this also fires when every manager is down.
        expr: max without (instance, host) (shoal_raft_has_leader or 0 * up{job=~"shoal.*"}) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No manager reports a leader. Without one, the cluster accepts no changes.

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

      - alert: ShoalProxyDown
        expr: shoal_proxy_error == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: The proxy process of {{ $labels.host }} cannot start. Run shoal doctor.
