# Cases for `promtool test rules alerts.test.yml`.
rule_files:
  - alerts.yml

tests:
  - name: maintenance raises no alert until it overruns
    interval: 15s
    input_series:
      - series: shoal_cluster_node_info{host="m1", node="n2", state="down"}
        values: 1x80
      - series: up{job="shoal", host="n2"}
        values: 0x80
      - series: shoal_service_replicas_running{host="m1", service="db"}
        values: 0x80
      - series: shoal_service_replicas_desired{host="m1", service="db"}
        values: 1x80
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="volume-home-unavailable", volume="pg"}
        values: 1x80
      - series: shoal_problem_cause_info{host="m1", kind="node-down", node="n2", cause="n2", cause_kind="maintenance", level="maintenance"}
        values: 1x40 stale
      - series: shoal_problem_cause_info{host="m1", kind="service-down", service="db", cause="n2", cause_kind="maintenance", level="maintenance"}
        values: 1x40 stale
      - series: shoal_problem_cause_info{host="m1", kind="volume-home-unavailable", volume="pg", cause="n2", cause_kind="maintenance", level="maintenance"}
        values: 1x40 stale
      - series: shoal_problem_cause_info{host="m1", kind="node-down", node="n2", cause="n2", cause_kind="node-down", level="critical"}
        values: _x41 1x39
      - series: shoal_problem_cause_info{host="m1", kind="service-down", service="db", cause="n2", cause_kind="node-down", level="critical"}
        values: _x41 1x39
      - series: shoal_problem_cause_info{host="m1", kind="volume-home-unavailable", volume="pg", cause="n2", cause_kind="node-down", level="critical"}
        values: _x41 1x39
    promql_expr_test:
      - {
          expr: 'ALERTS{alertname!="ShoalNoLeader", alertstate="firing"}',
          eval_time: 9m,
          exp_samples: [],
        }
      - expr: count by (alertname) (ALERTS{alertname!="ShoalNoLeader", alertstate="firing"})
        eval_time: 19m
        exp_samples:
          - { labels: '{alertname="ShoalDaemonUnreachable"}', value: 1 }
          - { labels: '{alertname="ShoalNodeDown"}', value: 1 }
          - { labels: '{alertname="ShoalServiceDown"}', value: 1 }
          - { labels: '{alertname="ShoalVolumeUnavailable"}', value: 1 }

  - name: a recovery raises one alert, and a service that outlasts it raises its own
    interval: 15s
    input_series:
      - series: shoal_service_replicas_running{host="m1", service="db"}
        values: 0x40
      - series: shoal_service_replicas_desired{host="m1", service="db"}
        values: 1x40
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="node-recovering", node="n2"}
        values: 1x16 stale
      - series: shoal_problem_cause_info{host="m1", kind="node-recovering", node="n2", cause_kind="node-recovering", level="critical"}
        values: 1x16 stale
      - series: shoal_problem_cause_info{host="m1", kind="service-down", service="db", cause_kind="node-recovering", level="critical"}
        values: 1x16 stale
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertname=~".*Service.*", alertstate="firing"})
        eval_time: 4m
        exp_samples: [{ labels: '{alertname="ShoalNodeServicesDown"}', value: 1 }]
      - expr: count by (alertname) (ALERTS{alertname=~".*Service.*", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{ labels: '{alertname="ShoalServiceDown"}', value: 1 }]

  - name: a service without replicas alerts once, also while the leader changes
    interval: 1m
    input_series:
      - series: shoal_service_replicas_running{host="m1", service="web"}
        values: 0x3 stale
      - series: shoal_service_replicas_desired{host="m1", service="web"}
        values: 2x3 stale
      - series: shoal_service_replicas_running{host="m2", service="web"}
        values: _x3 0x12
      - series: shoal_service_replicas_desired{host="m2", service="web"}
        values: _x3 2x12
      - series: shoal_service_replicas_running{host="m1", service="off"}
        values: 0x15
      - series: shoal_service_replicas_desired{host="m1", service="off"}
        values: 0x15
    alert_rule_test:
      - { alertname: ShoalServiceDown, eval_time: 1m, exp_alerts: [] }
      - alertname: ShoalServiceDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: critical, service: web }
            exp_annotations:
              summary: Service web has no running replica. Run shoal explain web.
      - alertname: ShoalServiceDown
        eval_time: 4m
        exp_alerts:
          - exp_labels: { severity: critical, service: web }
            exp_annotations:
              summary: Service web has no running replica. Run shoal explain web.
      - { alertname: ShoalServiceDegraded, eval_time: 14m, exp_alerts: [] }

  - name: an alert lasts through the gap between two leaders
    interval: 15s
    input_series:
      - series: shoal_job_last_run_failed{host="m1", service="backup"}
        values: 1x6 stale
      - series: shoal_job_last_run_failed{host="m2", service="backup"}
        values: _x9 1x4
    alert_rule_test:
      - alertname: ShoalJobFailed
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: warning, service: backup }
            exp_annotations:
              summary: The last run of job backup failed.

  - name: a crash loop alerts, and so does a global service without tasks
    interval: 1m
    input_series:
      - series: shoal_service_replicas_running{host="m1", service="web", mode="replicated"}
        values: 0 1 0 1 0 1 0 1 0 1 0 1 0 1
      - series: shoal_service_replicas_desired{host="m1", service="web", mode="replicated"}
        values: 1x13
      - series: shoal_service_replicas_desired{host="m1", service="off", mode="replicated"}
        values: 0x13
      - series: shoal_service_replicas_desired{host="m1", service="agent", mode="global"}
        values: 0x13
    alert_rule_test:
      - alertname: ShoalServiceDegraded
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: warning, service: web, mode: replicated }
            exp_annotations:
              summary: Service web lacks replicas. Run shoal explain web.
      - alertname: ShoalGlobalServiceEmpty
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: warning, service: agent, mode: global }
            exp_annotations:
              summary: Global service agent has no task on any node. Run shoal explain agent.

  - name: a run that never ends
    interval: 1m
    input_series:
      - series: shoal_job_active_since_timestamp_seconds{host="m1", service="backup"}
        values: 0x370
    alert_rule_test:
      - { alertname: ShoalJobStuck, eval_time: 359m, exp_alerts: [] }
      - alertname: ShoalJobStuck
        eval_time: 361m
        exp_alerts:
          - exp_labels: { severity: warning, service: backup }
            exp_annotations:
              summary: A run of job backup has been active for over 6 hours. Run shoal job history backup.

  - name: missing replicas alert, and the extra one of a start-first update does not
    interval: 1m
    input_series:
      - series: shoal_service_replicas_running{host="m1", service="web"}
        values: 2x15
      - series: shoal_service_replicas_desired{host="m1", service="web"}
        values: 3x15
      - series: shoal_service_replicas_running{host="m1", service="api"}
        values: 4x15
      - series: shoal_service_replicas_desired{host="m1", service="api"}
        values: 3x15
    alert_rule_test:
      - { alertname: ShoalServiceDegraded, eval_time: 9m, exp_alerts: [] }
      - alertname: ShoalServiceDegraded
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: warning, service: web }
            exp_annotations:
              summary: Service web lacks replicas. Run shoal explain web.

  - name: rollouts and jobs
    interval: 1m
    input_series:
      - series: shoal_service_update_state{host="m1", service="web", state="paused"}
        values: 1x70
      - series: shoal_service_update_state{host="m1", service="api", state="updating"}
        values: 1x70
      - series: shoal_service_update_state{host="m1", service="db", state="completed"}
        values: 1x70
      - series: shoal_job_last_run_failed{host="m1", service="backup"}
        values: 0 1 1 0
    alert_rule_test:
      - alertname: ShoalRolloutPaused
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: warning, service: web, state: paused }
            exp_annotations:
              summary: The rollout of web is paused.
      - { alertname: ShoalRolloutSlow, eval_time: 50m, exp_alerts: [] }
      - alertname: ShoalRolloutSlow
        eval_time: 61m
        exp_alerts:
          - exp_labels: { severity: warning, service: api, state: updating }
            exp_annotations:
              summary: The rollout of api has run for over an hour.
      - alertname: ShoalJobFailed
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: warning, service: backup }
            exp_annotations:
              summary: The last run of job backup failed.
      - { alertname: ShoalJobFailed, eval_time: 3m, exp_alerts: [] }

  - name: a node that is down alerts unless it was drained
    interval: 1m
    input_series:
      - series: shoal_cluster_node_info{host="m1", node="w1", state="down", availability="active"}
        values: 1x5
      - series: shoal_cluster_node_info{host="m1", node="w2", state="down", availability="drain"}
        values: 1x5
      - series: shoal_cluster_node_info{host="m1", node="w3", state="ready", availability="active"}
        values: 1x5
    alert_rule_test:
      - alertname: ShoalNodeDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning, node: w1, state: down, availability: active }
            exp_annotations:
              summary: Node w1 is down.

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

  - name: a certificate for 100 minutes is due by minute 80
    interval: 1m
    input_series:
      - series: shoal_node_certificate_issued_timestamp_seconds{host="m1"}
        values: 0x100
      - series: shoal_node_certificate_expiry_timestamp_seconds{host="m1"}
        values: 6000x100
      - series: shoal_node_root_expiry_timestamp_seconds{host="m1"}
        values: 7779000x100
    alert_rule_test:
      - { alertname: ShoalCertificateNotRenewed, eval_time: 84m, exp_alerts: [] }
      - alertname: ShoalCertificateNotRenewed
        eval_time: 87m
        exp_alerts:
          - exp_labels: { severity: warning, host: m1 }
            exp_annotations:
              summary: The certificate of m1 is overdue for renewal.
      - { alertname: ShoalRootExpiresSoon, eval_time: 49m, exp_alerts: [] }
      - alertname: ShoalRootExpiresSoon
        eval_time: 51m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: The root CA expires within 90 days. Rotate it.

  - name: one manager is lost, then the quorum
    interval: 1m
    input_series:
      - series: shoal_raft_leader{host="m1"}
        values: 1x9 0x5
      - series: shoal_raft_leader{host="m2"}
        values: 0x15
      - series: shoal_raft_has_leader{host="m2"}
        values: 1x9 0x5
      - series: shoal_raft_voters{host="m1"}
        values: 3x15
      - series: shoal_raft_voters{host="m2"}
        values: 3x15
      - series: shoal_raft_reachable_voters{host="m1"}
        values: 3 2x8 1x5
      - series: shoal_raft_reachable_voters{host="m2"}
        values: 3 2x8 1x5
    alert_rule_test:
      - alertname: ShoalManagerUnreachable
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: warning, host: m1 }
            exp_annotations:
              summary: The leader reaches only 2 of the voting managers.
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

  - name: a lasting problem of a route's certificate alerts, and so does its expiry
    interval: 1m
    input_series:
      - series: shoal_http_certificate_problem{domain="failing.test"}
        values: 1x70
      - series: shoal_http_certificate_start_timestamp_seconds{domain="six-days.test", source="secret"}
        values: 0x70
      - series: shoal_http_certificate_expiry_timestamp_seconds{domain="six-days.test", source="secret"}
        values: 518400x70
      - series: shoal_http_certificate_start_timestamp_seconds{domain="old.test", source="secret"}
        values: -432000x70
      - series: shoal_http_certificate_problem{domain="new.test"}
        values: 1x5 0x65
      - series: shoal_http_certificate_expiry_timestamp_seconds{domain="new.test", source="auto"}
        values: 86400x70
      - series: shoal_http_certificate_expiry_timestamp_seconds{domain="old.test", source="secret"}
        values: 86400x70
    alert_rule_test:
      - alertname: ShoalRouteCertificate
        eval_time: 65m
        exp_alerts:
          - exp_labels: { severity: warning, domain: failing.test }
            exp_annotations:
              summary: The certificate of failing.test has a problem or expires soon. Run shoal route ls.
          - exp_labels: { severity: warning, domain: old.test, source: secret }
            exp_annotations:
              summary: The certificate of old.test has a problem or expires soon. Run shoal route ls.

  - name: the other problems of the list
    interval: 1m
    input_series:
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="files-missing", service="web"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="release-failed", stack="shop"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="job-undone", service="migrate"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="preview-stuck", stack="pr-42"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="image-updates-failing", stack="wiki"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="address-failing"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="address-at-risk"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="route-failing", service="web"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="service-crashing", service="web"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="out-of-memory", service="web"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="group-split", service="web"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="clients-refused"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="scale-at-maximum", service="web"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="drain-blocked", service="web"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="update-held", service="web"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="update-rolled-back", service="web"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="job-stuck", service="web"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="restore-unfinished"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="volume-home-unavailable", volume="pg"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="volume-unprotected", volume="pg"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="volume-writes-held", volume="pg"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="checkpoint-large", stack="shop"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="container-frozen", node="n2"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="standby-differs", volume="pg"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="next-kernel-lacks-drbd", node="n2"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="standby-behind", volume="pg"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="volume-nearly-full", volume="pg"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="backup-failed", volume="pg"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="backup-damaged", volume="pg"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="network-nearly-full", network="ingress"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="node-warning", node="w1"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="node-cloned", node="w1"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="memory-pressure", node="w1"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="reboot-unfinished", node="w1"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="path-mtu", node="w1"}
        values: 1x70
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="clock-wrong", node="w1"}
        values: 1x70
    alert_rule_test:
      - alertname: ShoalClockWrong
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, kind: clock-wrong, node: w1 }
            exp_annotations:
              summary: A clock differs from the cluster's time, or has jumped. Run shoal status.
      - alertname: ShoalPathBroken
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: warning, kind: path-mtu, node: w1 }
            exp_annotations:
              summary: Container traffic between node w1 and other nodes is lost. Run shoal status.
      - alertname: ShoalRebootUnfinished
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, kind: reboot-unfinished, node: w1 }
            exp_annotations:
              summary: Node w1 is still drained for a reboot. Run shoal cluster reboot again.
      - alertname: ShoalNodeCloned
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning, kind: node-cloned, node: w1 }
            exp_annotations:
              summary: Two machines have the identity of node w1. Run shoal status.
      - alertname: ShoalMemoryPressure
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning, kind: memory-pressure, node: w1 }
            exp_annotations:
              summary: Node w1 is short of memory. Run shoal status, which names the service.
      - alertname: ShoalNodeWarning
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, kind: node-warning, node: w1 }
            exp_annotations:
              summary: Node w1 reports a warning, such as a nearly full disk. Run shoal status.
      - alertname: ShoalReleaseFailed
        eval_time: 1m
        exp_alerts:
          - exp_labels: { severity: warning, kind: release-failed, stack: shop }
            exp_annotations:
              summary: The latest release or command of stack shop has failed or is stuck. Run shoal status.
      - alertname: ShoalJobUndone
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, kind: job-undone, service: migrate }
            exp_annotations:
              summary: Restored data is older than the last run of job migrate. Run shoal status.
      - alertname: ShoalImageUpdatesFailing
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, kind: image-updates-failing, stack: wiki }
            exp_annotations:
              summary: The update schedule of wiki does not work. Run shoal status.
      - alertname: ShoalPreviewStuck
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, kind: preview-stuck, stack: pr-42 }
            exp_annotations:
              summary: The preview pr-42 cannot be removed. Run shoal status.
      - alertname: ShoalAddressFailing
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, kind: address-failing }
            exp_annotations:
              summary: A floating address has no holder or two, or its program fails. Run shoal status.
      - alertname: ShoalAddressAtRisk
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, kind: address-at-risk }
            exp_annotations:
              summary: A floating address may not survive the loss of its holder. Run shoal status.
      - alertname: ShoalRouteFailing
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, kind: route-failing, service: web }
            exp_annotations:
              summary: The route of web fails many requests. Run shoal status.
      - alertname: ShoalServiceCrashing
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: warning, kind: service-crashing, service: web }
            exp_annotations:
              summary: Service web keeps crashing. Run shoal status.
      - alertname: ShoalOutOfMemory
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: warning, kind: out-of-memory, service: web }
            exp_annotations:
              summary: Service web ran out of memory. Run shoal status.
      - alertname: ShoalGroupSplit
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: warning, kind: group-split, service: web }
            exp_annotations:
              summary: Service web runs apart from services that it needs on its node. Run shoal status.
      - alertname: ShoalClientsRefused
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, kind: clients-refused }
            exp_annotations:
              summary: A limit of the HTTP proxy keeps refusing clients. Run shoal status.
      - alertname: ShoalScaleAtMaximum
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, kind: scale-at-maximum, service: web }
            exp_annotations:
              summary: The load of web needs more than its maximum of replicas. Run shoal status.
      - alertname: ShoalDrainBlocked
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, kind: drain-blocked, service: web }
            exp_annotations:
              summary: A drain cannot replace the last replica of web. Run shoal status.
      - alertname: ShoalRolloutHeld
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, kind: update-held, service: web }
            exp_annotations:
              summary: The rollout of web cannot advance. Run shoal status.
      - alertname: ShoalRolledBack
        eval_time: 0m
        exp_alerts:
          - exp_labels: { severity: warning, kind: update-rolled-back, service: web }
            exp_annotations:
              summary: The update of web was rolled back. Run shoal status.
      - alertname: ShoalJobBlocked
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, kind: job-stuck, service: web }
            exp_annotations:
              summary: A run of job web does not finish. Run shoal status.
      - alertname: ShoalRestoreUnfinished
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: critical, kind: restore-unfinished }
            exp_annotations:
              summary: The restore of the cluster has not finished. Run shoal status.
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
      - alertname: ShoalVolumeNotWritable
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical, kind: volume-writes-held, volume: pg }
            exp_annotations:
              summary: Volume pg takes no writes (volume-writes-held). Run shoal status.
      - alertname: ShoalCheckpointLarge
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, kind: checkpoint-large, stack: shop }
            exp_annotations:
              summary: A checkpoint of stack shop lies on a nearly full disk. Run shoal status.
      - alertname: ShoalContainerFrozen
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical, kind: container-frozen, node: n2 }
            exp_annotations:
              summary: A container on node n2 is still frozen after a pause. Run shoal status.
      - alertname: ShoalStandbyDiffers
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical, kind: standby-differs, volume: pg }
            exp_annotations:
              summary: One of the two copies of volume pg is damaged. Run shoal status.
      - alertname: ShoalNextKernelLacksDrbd
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, kind: next-kernel-lacks-drbd, node: n2 }
            exp_annotations:
              summary: Node n2 could not use its volumes with a standby after a reboot. Run shoal status.
      - alertname: ShoalStandbyNotReady
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, kind: standby-behind, volume: pg }
            exp_annotations:
              summary: Volume pg may not survive the loss of a node (standby-behind). Run shoal status.
      - alertname: ShoalVolumeNearlyFull
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, kind: volume-nearly-full, volume: pg }
            exp_annotations:
              summary: Volume pg is nearly full. Run shoal status.
      - alertname: ShoalBackupDamaged
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical, kind: backup-damaged, volume: pg }
            exp_annotations:
              summary: Backups of pg are damaged. Run shoal status.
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
      - alertname: ShoalShippedFiles
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, kind: files-missing, service: web }
            exp_annotations:
              summary: Files of a project are missing from the managers, or could not be updated. Run shoal status.

  - name: pushed images that no node has
    interval: 15s
    input_series:
      - series: shoal_problem_since_timestamp_seconds{kind="image-missing", service="web"}
        values: 1x80
      - series: shoal_problem_since_timestamp_seconds{kind="rollback-image-missing", service="api"}
        values: 1x80
    alert_rule_test:
      - alertname: ShoalImageMissing
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: critical, kind: image-missing, service: web }
            exp_annotations:
              summary: No node has the pushed image of web. Run shoal status.
      - alertname: ShoalRollbackImageMissing
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: warning, kind: rollback-image-missing, service: api }
            exp_annotations:
              summary: No node has the image that api would roll back to. Run shoal status.

  - name: a switch of encryption that waits for a node
    interval: 1m
    input_series:
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="encryption-stuck"}
        values: 1x10
    alert_rule_test:
      - alertname: ShoalEncryptionFailing
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, kind: encryption-stuck }
            exp_annotations:
              summary: Encryption between nodes needs attention (encryption-stuck). Run shoal encryption status.

  - name: a notifier whose deliveries fail
    interval: 1m
    input_series:
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="notify-failed"}
        values: 1x10
    alert_rule_test:
      - alertname: ShoalNotificationsFail
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, kind: notify-failed }
            exp_annotations:
              summary: Deliveries to a notifier fail. Run shoal notify ls.

  - name: a label that an older release has stored
    interval: 1m
    input_series:
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="label-dormant", service="web"}
        values: 1x20
    alert_rule_test:
      - alertname: ShoalLabelWithoutEffect
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: warning, kind: label-dormant, service: web }
            exp_annotations:
              summary: A label of service web has no effect. Run shoal status.

  - name: a volume that an image declares and a release does not mount
    interval: 1m
    input_series:
      - series: shoal_problem_since_timestamp_seconds{host="m1", kind="volume-anonymous", service="db"}
        values: 1x20
    alert_rule_test:
      - alertname: ShoalDataNotKept
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: warning, kind: volume-anonymous, service: db }
            exp_annotations:
              summary: Service db runs without its earlier data. Run shoal status.
