# Alert rules for Shoal. `promtool test rules alerts.test.yml` checks them.
# Only the leader exports the series of services and nodes. The rules drop its `instance` and `host`
# labels, so that an alert stays the same alert when the leader changes. They look back three scrape
# intervals, because the old leader's series may end before the new leader is scraped.
groups:
  - name: shoal
    rules:
      # The effects of a reboot or an upgrade that goes to plan. They raise no alert.
      - record: shoal:maintenance
        expr: max without (instance, host) (last_over_time(shoal_problem_cause_info{level="maintenance"}[45s]))

      # A node's recovery or drain, and its effects. They raise one alert together.
      - record: shoal:transition
        expr: max without (instance, host) (last_over_time(shoal_problem_cause_info{cause_kind=~"node-recovering|node-draining", level="critical"}[45s]))

      - alert: ShoalNoTargets
        expr: absent(up{job=~"shoal.*"})
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Prometheus finds no Shoal node. Check the quorum, the token and shoal-ca.pem.

      - alert: ShoalDaemonUnreachable
        expr: >-
          up{job=~"shoal.*"} == 0
          unless on (host) label_replace(shoal:maintenance{node!=""}, "host", "$1", "node", "(.*)")
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Prometheus cannot scrape {{ $labels.host }}. Check its daemon and --metrics-addr.

      - alert: ShoalNodeDown
        expr: >-
          max without (instance, host) (last_over_time(shoal_cluster_node_info{state!="ready", availability!="drain"}[45s]))
          unless on (node) shoal:maintenance
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.node }} is {{ $labels.state }}.

      - alert: ShoalNodeServicesDown
        expr: >-
          max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind=~"node-recovering|node-draining"}[45s]))
          and on (kind, node) shoal:transition
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: Services are down while node {{ $labels.node }} recovers or is drained. Run shoal status.

      - alert: ShoalNodeError
        expr: shoal_node_swarm_error == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: The swarm state of {{ $labels.host }} is error. Run shoal status there.

      - alert: ShoalNodeCloned
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind=~"node-cloned|node-disputed"}[45s]))
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: Two machines have the identity of node {{ $labels.node }}. Run shoal status.

      - alert: ShoalNodeWarning
        expr: >-
          max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind=~"node-warning|node-impaired"}[45s]))
          unless on (kind, node) shoal:maintenance
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.node }} reports a warning, such as a nearly full disk. Run shoal status.

      - alert: ShoalMemoryPressure
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="memory-pressure"}[45s]))
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.node }} is short of memory. Run shoal status, which names the service.

      - alert: ShoalPathBroken
        expr: >-
          max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind=~"node-unreachable|path-mtu"}[45s]))
          unless on (kind, node) shoal:maintenance
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Container traffic between node {{ $labels.node }} and other nodes is lost. Run shoal status.

      - alert: ShoalClockWrong
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="clock-wrong"}[45s]))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A clock differs from the cluster's time, or has jumped. Run shoal status.

      - alert: ShoalRebootUnfinished
        expr: >-
          max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="reboot-unfinished"}[45s]))
          unless on (kind, node) shoal:maintenance
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.node }} is still drained for a reboot. Run shoal cluster reboot again.

      - alert: ShoalDiskFull
        expr: shoal_node_disk_short == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The data root of {{ $labels.host }} is nearly full.

      - alert: ShoalServiceDown
        expr: >-
          max without (instance, host) (last_over_time(shoal_service_replicas_running[45s])) == 0
          and max without (instance, host) (last_over_time(shoal_service_replicas_desired[45s])) > 0
          unless on (service) shoal:maintenance{kind=~"service-down|service-degraded|global-service-empty"}
          unless on (service) shoal:transition{kind="service-down"}
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: Service {{ $labels.service }} has no running replica. Run shoal explain {{ $labels.service }}.

      - alert: ShoalServiceDegraded
        # The minimum over time also catches a crash loop, whose replicas run part of the time.
        expr: >-
          min without (instance, host) (min_over_time(shoal_service_replicas_running[2m]))
          < min without (instance, host) (min_over_time(shoal_service_replicas_desired[2m]))
          and max without (instance, host) (max_over_time(shoal_service_replicas_running[2m])) > 0
          unless on (service) shoal:maintenance{kind=~"service-down|service-degraded|global-service-empty"}
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Service {{ $labels.service }} lacks replicas. Run shoal explain {{ $labels.service }}.

      - alert: ShoalGlobalServiceEmpty
        # A global service wants no task on a node that is down, or after its last restart attempt.
        expr: >-
          max without (instance, host) (last_over_time(shoal_service_replicas_desired{mode="global"}[45s])) == 0
          unless on (service) shoal:maintenance{kind=~"service-down|service-degraded|global-service-empty"}
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Global service {{ $labels.service }} has no task on any node. Run shoal explain {{ $labels.service }}.

      - alert: ShoalRolloutPaused
        expr: max without (instance, host) (last_over_time(shoal_service_update_state{state=~"paused|rollback_paused"}[45s]))
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The rollout of {{ $labels.service }} is paused.

      - alert: ShoalRolloutSlow
        expr: max without (instance, host) (last_over_time(shoal_service_update_state{state=~"updating|rollback_started"}[45s]))
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The rollout of {{ $labels.service }} has run for over an hour.

      - alert: ShoalJobFailed
        expr: max without (instance, host) (last_over_time(shoal_job_last_run_failed[45s])) == 1
        labels: { severity: warning }
        annotations:
          summary: The last run of job {{ $labels.service }} failed.

      - alert: ShoalJobStuck
        # By default a failing task is retried without limit, so its run never fails.
        expr: time() - max without (instance, host) (last_over_time(shoal_job_active_since_timestamp_seconds[45s])) > 6 * 3600
        labels: { severity: warning }
        annotations:
          summary: A run of job {{ $labels.service }} has been active for over 6 hours. Run shoal job history {{ $labels.service }}.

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
        # Every target has `up`, so this also fires when every manager is down.
        expr: max without (instance, host) (shoal_raft_has_leader or 0 * up{job=~"shoal.*"}) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No manager reports a leader. Without one, the cluster accepts no changes.

      - alert: ShoalManagerUnreachable
        expr: >-
          shoal_raft_reachable_voters < shoal_raft_voters
          and shoal_raft_leader == 1
          unless on () shoal:maintenance{kind="quorum-at-risk"}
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

      - alert: ShoalProxyDown
        expr: shoal_proxy_error == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: The proxy process of {{ $labels.host }} cannot start. Run shoal doctor.

      - alert: ShoalRouteCertificate
        # Shoal renews the other certificates itself, and their whole lifetime may be under 7 days.
        # A certificate from a secret is healthy for two thirds of its lifetime, however short.
        expr: >-
          max without (instance, host) (last_over_time(shoal_http_certificate_problem[45s])) > 0
          or max without (instance, host) (last_over_time(shoal_http_certificate_expiry_timestamp_seconds{source="secret"}[45s]))
          - time() < 7 * 86400
          unless max without (instance, host) (last_over_time(shoal_http_certificate_start_timestamp_seconds[45s])
          + 2 * last_over_time(shoal_http_certificate_expiry_timestamp_seconds[45s])) / 3 > time()
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The certificate of {{ $labels.domain }} has a problem or expires soon. Run shoal route ls.

  # The problems of `shoal status` that no rule above covers.
  - name: shoal-problems
    rules:
      - alert: ShoalReleaseFailed
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind=~"release-failed|release-stuck|operation-waiting|command-unfinished"}[45s]))
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The latest release or command of stack {{ $labels.stack }} has failed or is stuck. Run shoal status.

      - alert: ShoalCheckpointLarge
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="checkpoint-large"}[45s]))
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: A checkpoint of stack {{ $labels.stack }} lies on a nearly full disk. Run shoal status.

      - alert: ShoalJobUndone
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="job-undone"}[45s]))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Restored data is older than the last run of job {{ $labels.service }}. Run shoal status.

      - alert: ShoalPreviewStuck
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="preview-stuck"}[45s]))
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The preview {{ $labels.stack }} cannot be removed. Run shoal status.

      - alert: ShoalImageUpdatesFailing
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="image-updates-failing"}[45s]))
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The update schedule of {{ $labels.stack }} does not work. Run shoal status.

      - alert: ShoalAddressFailing
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="address-failing"}[45s]))
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: A floating address has no holder or two, or its program fails. Run shoal status.

      - alert: ShoalAddressAtRisk
        expr: >-
          max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="address-at-risk"}[45s]))
          unless on (kind) shoal:maintenance
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A floating address may not survive the loss of its holder. Run shoal status.

      - alert: ShoalRouteFailing
        expr: >-
          max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="route-failing"}[45s]))
          unless on (kind, service) shoal:transition
          unless on (kind, service) shoal:maintenance
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: The route of {{ $labels.service }} fails many requests. Run shoal status.

      - alert: ShoalServiceCrashing
        expr: >-
          max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="service-crashing"}[45s]))
          unless on (kind, service) shoal:maintenance
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Service {{ $labels.service }} keeps crashing. Run shoal status.

      - alert: ShoalOutOfMemory
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="out-of-memory"}[45s]))
        labels: { severity: warning }
        annotations:
          summary: Service {{ $labels.service }} ran out of memory. Run shoal status.

      - alert: ShoalGroupSplit
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="group-split"}[45s]))
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Service {{ $labels.service }} runs apart from services that it needs on its node. Run shoal status.

      - alert: ShoalClientsRefused
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="clients-refused"}[45s]))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A limit of the HTTP proxy keeps refusing clients. Run shoal status.

      - alert: ShoalScaleAtMaximum
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="scale-at-maximum"}[45s]))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The load of {{ $labels.service }} needs more than its maximum of replicas. Run shoal status.

      - alert: ShoalDrainBlocked
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="drain-blocked"}[45s]))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A drain cannot replace the last replica of {{ $labels.service }}. Run shoal status.

      - alert: ShoalRolloutHeld
        expr: >-
          max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="update-held"}[45s]))
          unless on (kind, service) shoal:maintenance
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The rollout of {{ $labels.service }} cannot advance. Run shoal status.

      - alert: ShoalRolledBack
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="update-rolled-back"}[45s]))
        labels: { severity: warning }
        annotations:
          summary: The update of {{ $labels.service }} was rolled back. Run shoal status.

      - alert: ShoalJobBlocked
        expr: >-
          max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="job-stuck"}[45s]))
          unless on (kind, service) shoal:maintenance
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A run of job {{ $labels.service }} does not finish. Run shoal status.

      - alert: ShoalRestoreUnfinished
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="restore-unfinished"}[45s]))
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: The restore of the cluster has not finished. Run shoal status.

      - alert: ShoalVolumeUnavailable
        expr: >-
          max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind=~"volume-home-unavailable|volume-needs-adoption|volume-vanished|volume-waiting"}[45s]))
          unless on (kind, volume) shoal:transition
          unless on (kind, volume) shoal:maintenance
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

      - alert: ShoalVolumeNotWritable
        expr: >-
          max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind=~"volume-writes-held|volume-read-only"}[45s]))
          unless on (kind, volume) shoal:maintenance
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Volume {{ $labels.volume }} takes no writes ({{ $labels.kind }}). Run shoal status.

      - alert: ShoalContainerFrozen
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="container-frozen"}[45s]))
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: A container on node {{ $labels.node }} is still frozen after a pause. Run shoal status.

      - alert: ShoalStandbyDiffers
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="standby-differs"}[45s]))
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: One of the two copies of volume {{ $labels.volume }} is damaged. Run shoal status.

      - alert: ShoalNextKernelLacksDrbd
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="next-kernel-lacks-drbd"}[45s]))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.node }} could not use its volumes with a standby after a reboot. Run shoal status.

      - alert: ShoalStandbyNotReady
        expr: >-
          max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind=~"standby-behind|standby-failing|standby-unfit|standby-missing"}[45s]))
          unless on (kind, volume) shoal:maintenance
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Volume {{ $labels.volume }} may not survive the loss of a node ({{ $labels.kind }}). Run shoal status.

      - alert: ShoalVolumeNearlyFull
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="volume-nearly-full"}[45s]))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Volume {{ $labels.volume }} is nearly full. Run shoal status.

      - alert: ShoalDataNotKept
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="volume-anonymous"}[45s]))
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Service {{ $labels.service }} runs without its earlier data. Run shoal status.

      - alert: ShoalLabelWithoutEffect
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="label-dormant"}[45s]))
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: A label of service {{ $labels.service }} has no effect. Run shoal status.

      - alert: ShoalBackupDamaged
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="backup-damaged"}[45s]))
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Backups{{ with $labels.volume }} of {{ . }}{{ end }} are damaged. Run shoal status.

      - alert: ShoalBackupProblem
        expr: >-
          max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind=~"backup-failed|backup-log-behind|backup-overdue|backup-unverified"}[45s]))
          unless on (kind, service, volume) shoal:maintenance
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A backup{{ with $labels.volume }} of {{ . }}{{ end }} has a problem ({{ $labels.kind }}). Run shoal status.

      - alert: ShoalNotificationsFail
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="notify-failed"}[45s]))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Deliveries to a notifier fail. Run shoal notify ls.

      - alert: ShoalEncryptionFailing
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind=~"node-not-encrypting|encryption-stuck|encryption-switch-failed"}[45s]))
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Encryption between nodes needs attention ({{ $labels.kind }}). Run shoal encryption status.

      - alert: ShoalAddressShortage
        expr: max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind=~"network-nearly-full|allocation-failed"}[45s]))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ or $labels.network $labels.service }} is short of addresses or ports ({{ $labels.kind }}). Run shoal status.'

      - alert: ShoalImageMissing
        expr: >-
          max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="image-missing"}[45s]))
          unless on (kind, service) shoal:maintenance
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: No node has the pushed image of {{ $labels.service }}. Run shoal status.

      - alert: ShoalRollbackImageMissing
        expr: >-
          max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind="rollback-image-missing"}[45s]))
          unless on (kind, service) shoal:maintenance
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: No node has the image that {{ $labels.service }} would roll back to. Run shoal status.

      - alert: ShoalShippedFiles
        expr: >-
          max without (instance, host) (last_over_time(shoal_problem_since_timestamp_seconds{kind=~"files-missing|files-conflict"}[45s]))
          unless on (kind, service, volume) shoal:maintenance
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Files of a project are missing from the managers, or could not be updated. Run shoal status.
