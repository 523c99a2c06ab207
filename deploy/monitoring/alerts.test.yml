# Cases for `promtool test rules alerts.test.yml`.
rule_files:
  - alerts.yml

tests:
  - name: a problem alerts once, also through the gap between two leaders
    interval: 15s
    input_series:
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="service-down", service="web"}
        values: 1x6 stale
      - series: shoal_problem_since_timestamp_seconds{host="m2", kind="service-down", service="web"}
        values: _x9 2x4
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="service-down", service="brief"}
        values: 1x3 stale
    alert_rule_test:
      - { alertname: ShoalServiceDown, eval_time: 1m, exp_alerts: [] }
      - alertname: ShoalServiceDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: critical, kind: service-down, service: web }
            exp_annotations:
              summary: Service web has no running replica. Run shoal status.

  - name: each lasting problem has its alert, except a drained node that is down
    interval: 1m
    input_series:
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="drained-node-down", node="w2"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="node-down", node="w1"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="quorum-at-risk"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="service-degraded", service="web"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="global-service-empty", service="web"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="release-failed", stack="shop"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="update-paused", service="web"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="update-held", service="web"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="update-slow", service="web"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="update-rolled-back", service="web"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="job-failed", service="web"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="job-stuck", service="web"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="volume-home-unavailable", volume="pg"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="volume-unprotected", volume="pg"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="backup-failed", volume="pg"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="network-nearly-full", network="ingress"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="route-certificate", domain="a.test"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="node-certificate", node="w1"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="root-expiring"}
        values: 1x70
    alert_rule_test:
      - alertname: ShoalNodeDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning, kind: node-down, node: w1 }
            exp_annotations:
              summary: Node w1 is down. Run shoal status.
      - alertname: ShoalManagerUnreachable
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, kind: quorum-at-risk }
            exp_annotations:
              summary: The leader cannot reach every manager. Run shoal status.
      - alertname: ShoalServiceDegraded
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, kind: service-degraded, service: web }
            exp_annotations:
              summary: Service web lacks replicas. Run shoal status.
      - alertname: ShoalGlobalServiceEmpty
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, kind: global-service-empty, service: web }
            exp_annotations:
              summary: Global service web has no task on any node. Run shoal status.
      - alertname: ShoalReleaseFailed
        eval_time: 1m
        exp_alerts:
          - exp_labels: { severity: warning, kind: release-failed, stack: shop }
            exp_annotations:
              summary: The latest release of stack shop has failed or is stuck. Run shoal status.
      - alertname: ShoalRolloutPaused
        eval_time: 1m
        exp_alerts:
          - exp_labels: { severity: warning, kind: update-paused, service: web }
            exp_annotations:
              summary: The rollout of web is paused. Run shoal status.
      - alertname: ShoalRolloutHeld
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, kind: update-held, service: web }
            exp_annotations:
              summary: The rollout of web cannot advance. Run shoal status.
      - alertname: ShoalRolloutSlow
        eval_time: 0m
        exp_alerts:
          - exp_labels: { severity: warning, kind: update-slow, service: web }
            exp_annotations:
              summary: The rollout of web has run for over an hour. Run shoal status.
      - alertname: ShoalRolledBack
        eval_time: 0m
        exp_alerts:
          - exp_labels: { severity: warning, kind: update-rolled-back, service: web }
            exp_annotations:
              summary: The update of web was rolled back. Run shoal status.
      - alertname: ShoalJobFailed
        eval_time: 0m
        exp_alerts:
          - exp_labels: { severity: warning, kind: job-failed, service: web }
            exp_annotations:
              summary: The last run of job web failed. Run shoal status.
      - alertname: ShoalJobStuck
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, kind: job-stuck, service: web }
            exp_annotations:
              summary: A run of job web does not finish. Run shoal status.
      - alertname: ShoalVolumeUnavailable
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, kind: volume-home-unavailable, volume: pg }
            exp_annotations:
              summary: Tasks wait for volume pg (volume-home-unavailable). Run shoal status.
      - alertname: ShoalVolumeAtRisk
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: warning, kind: volume-unprotected, volume: pg }
            exp_annotations:
              summary: Volume pg needs attention (volume-unprotected). Run shoal status.
      - alertname: ShoalBackupProblem
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, kind: backup-failed, volume: pg }
            exp_annotations:
              summary: A backup of pg has a problem (backup-failed). Run shoal status.
      - alertname: ShoalAddressShortage
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, kind: network-nearly-full, network: ingress }
            exp_annotations:
              summary: ingress is short of addresses or ports (network-nearly-full). Run shoal status.
      - alertname: ShoalRouteCertificate
        eval_time: 1h
        exp_alerts:
          - exp_labels: { severity: warning, kind: route-certificate, domain: a.test }
            exp_annotations:
              summary: The certificate of a.test has a problem or expires soon. Run shoal status.
      - alertname: ShoalCertificateNotRenewed
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, kind: node-certificate, node: w1 }
            exp_annotations:
              summary: The certificate of w1 is overdue for renewal. Run shoal status.
      - alertname: ShoalRootExpiresSoon
        eval_time: 0m
        exp_alerts:
          - exp_labels: { severity: warning, kind: root-expiring }
            exp_annotations:
              summary: The root CA expires within 90 days. Run shoal status.

  - name: problems that a node reports about itself
    interval: 1m
    input_series:
      - series: up{job="shoal", host="w1"}
        values: 1 0x9
      - series: up{job="other", host="w1"}
        values: 0x10
      - series: shoal_node_swarm_error{host="m1"}
        values: 0x10
      - series: shoal_node_swarm_error{host="w2"}
        values: 1x10
      - series: shoal_node_disk_short{host="m1"}
        values: 0x10
      - series: shoal_node_disk_short{host="w2"}
        values: 1x10
      - series: shoal_proxy_failed_ports{host="m1"}
        values: 0x10
      - series: shoal_proxy_failed_ports{host="w2"}
        values: 1x10
      - series: shoal_proxy_error{host="m1"}
        values: 0x10
      - series: shoal_proxy_error{host="w2"}
        values: 1x10
    alert_rule_test:
      - { alertname: ShoalNoTargets, eval_time: 7m, exp_alerts: [] }
      - alertname: ShoalProxyDown
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: critical, host: w2 }
            exp_annotations:
              summary: The proxy process of w2 cannot start. Run shoal doctor.
      - alertname: ShoalDaemonUnreachable
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: warning, job: shoal, host: w1 }
            exp_annotations:
              summary: Prometheus cannot scrape w1. Check its daemon and --metrics-addr.
      - alertname: ShoalNodeError
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: critical, host: w2 }
            exp_annotations:
              summary: The swarm state of w2 is error. Run shoal status there.
      - alertname: ShoalDiskFull
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: critical, host: w2 }
            exp_annotations:
              summary: The data root of w2 is nearly full.
      - alertname: ShoalPortNotBound
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: warning, host: w2 }
            exp_annotations:
              summary: A published port cannot be bound on w2. Run shoal doctor.

  - name: the quorum is lost
    interval: 1m
    input_series:
      - series: shoal_raft_has_leader{host="m2"}
        values: 1x9 0x5
    alert_rule_test:
      - { alertname: ShoalNoLeader, eval_time: 9m, exp_alerts: [] }
      - alertname: ShoalNoLeader
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: No manager reports a leader. Without one, the cluster accepts no changes.

  - name: every daemon is down, and then the discovery finds no node
    interval: 1m
    input_series:
      - series: shoal_raft_has_leader{job="shoal", host="m1"}
        values: 1x3 stale
      - series: up{job="shoal", host="m1"}
        values: 1x3 0x3 stale
    alert_rule_test:
      - alertname: ShoalNoTargets
        eval_time: 14m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: Prometheus finds no Shoal node. Check the quorum, the token and shoal-ca.pem.
      - { alertname: ShoalNoLeader, eval_time: 3m, exp_alerts: [] }
      - alertname: ShoalNoLeader
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: critical, job: shoal }
            exp_annotations:
              summary: No manager reports a leader. Without one, the cluster accepts no changes.

  - name: an unstable and slow Raft group
    interval: 1m
    input_series:
      - series: shoal_raft_leader_changes_total{host="m1"}
        values: 0 1x19 2+1x5
      - series: shoal_raft_commit_seconds_bucket{host="m1", le="0.5"}
        values: 0+10x20 200x20
      - series: shoal_raft_commit_seconds_bucket{host="m1", le="1"}
        values: 0+10x41
      - series: shoal_raft_commit_seconds_bucket{host="m1", le="+Inf"}
        values: 0+10x41
    alert_rule_test:
      - { alertname: ShoalFrequentLeaderChanges, eval_time: 10m, exp_alerts: [] }
      - alertname: ShoalFrequentLeaderChanges
        eval_time: 25m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: The leader changed more than 3 times in 15 minutes.
      - { alertname: ShoalSlowCommits, eval_time: 20m, exp_alerts: [] }
      - alertname: ShoalSlowCommits
        eval_time: 35m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: Raft commits take over 500 ms. Check the disks and the network of the managers.

  - name: repeated repairs alert, and one firewall reload does not
    interval: 1m
    input_series:
      - series: shoal_network_repairs_total{host="m1", kind="nft"}
        values: 0+1x40
      - series: shoal_network_repairs_total{host="m1", kind="route"}
        values: 0x5 200x35
    alert_rule_test:
      - { alertname: ShoalNetworkKeepsBreaking, eval_time: 12m, exp_alerts: [] }
      - alertname: ShoalNetworkKeepsBreaking
        eval_time: 35m
        exp_alerts:
          - exp_labels: { severity: warning, host: m1, kind: nft }
            exp_annotations:
              summary: Something keeps changing the nft state of m1.
