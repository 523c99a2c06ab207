// What each kind of problem means, for `shoal help` and docs/reference/problems.md. Links are relative to docs/reference.
import type { ProblemKind } from '../../../../proto/http/problems.ts';

type Texts = Readonly<Partial<Record<ProblemKind, string>>>;

const nodes: Texts = {
  'no-leader':
    'The managers have no leader, or the leader does not confirm in time that this manager is up to date. The cause says whether the other managers are slow or missing. `shoal status` then shows what this manager last knew, and exits with 1. If most managers are gone for good, [recover from the lost quorum](../guides/recovery.md#recovering-from-a-lost-quorum).',
  'quorum-at-risk':
    'A manager cannot be reached, or it runs but does not answer in time. The cluster accepts changes only while [more than half of its managers](../guides/nodes.md#how-many-managers) work.',
  'clock-wrong':
    "A node's clock is more than a minute off, or the cluster's own time has [jumped with a manager's clock](failures.md#wrong-clocks) in the last hour.",
  maintenance:
    'A [planned reboot or upgrade](../guides/monitoring.md#maintenance) is under way, and causes other problems for the moment. You need not act while it goes to plan.',
  'reboot-unfinished':
    '[`shoal cluster reboot`](../guides/upgrading.md#rebooting-the-nodes) has drained a node and has not made it active again. The command is either still at work or was interrupted.',
  'node-down':
    'A node or its Docker Engine is down, or the node has not connected to a manager for 30 seconds. Bring it back, or [replace it](../guides/nodes.md#replacing-a-dead-machine).',
  'drained-node-down':
    'A node that you have [drained](../guides/nodes.md#draining-a-node) is down. It has a kind of its own so that alerts can tell it from `node-down`.',
  'node-recovering':
    "A node's Docker Engine or machine has restarted, and some of its tasks do not run yet. They start by themselves. A task that fails, or makes no progress for 2 minutes, is reported as a separate problem.",
  'node-draining':
    'A node is [being drained](../guides/nodes.md#draining-a-node), and some services lack tasks meanwhile. A task that fails, or makes no progress for 2 minutes, is reported as a separate problem.',
  'node-impaired':
    "A node is still connected, but its disk, its Docker Engine or Shoal's daemon is [slow or does not answer](failures.md#impaired-nodes).",
  'node-cloned':
    "A [second machine](../guides/nodes.md#snapshots-and-clones) has connected with a node's identity, as a clone of its disk does. The managers refuse the second machine.",
  'node-disputed':
    '[Two machines](../guides/nodes.md#snapshots-and-clones) have both run as the same node. An admin must choose which of them is the node.',
  'node-error':
    'The node to which you sent the command reports an error of its own daemon. The cause quotes the error.',
  'node-unreachable':
    'Containers on one node cannot exchange traffic with containers on other nodes. See [broken paths](../guides/troubleshooting-network.md#broken-paths-in-shoal-status).',
  'path-mtu':
    'Small packets pass between two nodes, but large ones are lost. See [broken paths](../guides/troubleshooting-network.md#broken-paths-in-shoal-status).',
  'memory-pressure':
    'A node is [short of memory](../guides/memory.md), or one of its processes was killed for that reason in the last 5 minutes.',
  'node-warning':
    'A node reports a warning. Examples are a full disk, a port that the node cannot open, [a task that takes no connections](../guides/monitoring.md#a-task-that-runs-but-does-not-serve), and another node whose tasks it has not reached for 20 seconds.',
  'node-certificate':
    "A node's [certificate](../guides/security.md#certificates), with which it proves its identity to the other nodes, is overdue for renewal.",
  'root-expiring':
    "The cluster's [root CA](../guides/security.md#the-root-ca), which signs the certificates of all nodes, expires within 90 days.",
  'notify-failed':
    'Three messages in a row could not be delivered to a [notifier](../guides/notifications.md). The problem ends when a delivery succeeds, or when you remove the notifier.',
};

const services: Texts = {
  'service-down':
    "None of a service's replicas runs steadily. Its tasks have failed, keep crashing, were lost with a node, or cannot get a node, an address or a volume. A [server that has exited with 0](../reference/releases.md#a-server-that-exits-with-0) counts too. Tasks that are only slow to start count after at most 2 minutes. [`shoal explain SERVICE`](../guides/troubleshooting.md#shoal-explain) says why the tasks do not run.",
  'service-degraded':
    "Some of a service's replicas run, and others are missing for one of the reasons of `service-down`. A task that is only slow to start counts after 5 minutes. [`shoal explain SERVICE`](../guides/troubleshooting.md#shoal-explain) says why the tasks do not run.",
  'service-crashing':
    "A service's current version has crashed three times, with at most 10 minutes between one crash and the next. Replicas that crash together count once. The problem ends when you deploy a new version, or after 10 minutes without a crash.",
  'out-of-memory':
    "A service's container, or a process in it, was [killed for lack of memory](../guides/memory.md). The problem ends 10 minutes after the last kill was reported, and a new deploy does not end it sooner.",
  'drain-blocked':
    "A [drain](../guides/nodes.md#draining-a-node) has waited for over a minute, because a service's last serving replica runs on the drained node and its replacement cannot start. The old replica keeps serving. A task whose [container holds a database](volumes.md#databases-in-a-container) stays too, also if its constraints exclude the node.",
  'scale-at-maximum':
    'An [autoscaled](../guides/autoscaling.md) service needs more replicas than `scale.max` allows. The problem ends once the replicas have been enough for the time in `scale.down_after`.',
  'global-service-empty':
    'A global service, which runs one task on every node that suits it, has no task because no node suits it.',
  'job-undone':
    'A volume was restored to a time before the last run of a [job](../guides/jobs.md#jobs) that the stack waits for, such as a migration. The restored data lacks what that run did.',
  'job-failed': 'A run of a [job](../guides/jobs.md) has failed, and no later run has completed.',
  'job-stuck':
    'A run of a [job](../guides/jobs.md) does not finish: its tasks fail or cannot start, or the run has been active for 6 hours.',
  'release-failed':
    "A stack's latest release has [failed](../guides/troubleshooting.md#a-deploy-fails). If Shoal has rolled it back, the problem lasts for a day, or until the next deploy.",
  'release-stuck':
    "A stack's latest release has run for five minutes, and [has not ended](../guides/troubleshooting.md#a-deploy-does-not-end).",
  'operation-waiting':
    'A release, a drain, or the move, restore or backup of a volume has [waited](operations.md) for five minutes for another of these to finish.',
  'checkpoint-large':
    "A node's disk is nearly full, and a [checkpoint](releases.md#checkpoints) takes 64 MiB or more of it. Shoal does not delete this checkpoint by itself. If you no longer need it, run `shoal stack rm-checkpoint`.",
  'command-unfinished':
    "`shoal compose stop`, `start`, `restart` or `down` has not done all of its work. Either it has waited for five minutes (45 seconds for `restart`), or it has ended early. In the second case, the problem lasts for a day, or until the next such command or deploy. The problem also appears if `shoal cluster upgrade` was killed before it could set the cluster's [heartbeat period](../guides/upgrading.md#busy-machines) back.",
  'image-updates-failing':
    'A [schedule of image updates](images.md#updates) does not work. It could not look a tag up for three days, has held a new image back for a day, or lacks a valid token.',
  'preview-stuck':
    'A [preview](../guides/ci.md#previews) is not removed when it should be. Either it has expired and its removal has waited for a minute, or a restore has suspended its expiry.',
  'image-missing':
    "A service's image was [built or pushed](../guides/images.md#pruning-and-lost-nodes) without a registry, and no node that is up has it. No new task of the service can start. The problem also appears for a service that has scaled to zero.",
  'rollback-image-missing':
    "The image of a service's previous version was [built or pushed](../guides/images.md#pruning-and-lost-nodes) without a registry, and no node that is up has it. A rollback could not start that version.",
  'files-missing':
    'A service mounts [files of its project](../guides/deploy.md#files-and-data), and no manager that can be reached has them.',
  'files-conflict':
    "A task has started without the project's version of some [mounted files](../guides/deploy.md#files-and-data), because a container had changed them or held them open.",
  'update-held':
    "A service's update cannot go on. It waits for a dependency that has a problem of its own or for free network addresses, or its new tasks cannot start.",
  'update-paused':
    "A service's [update](../guides/services.md#updates) or rollback is paused, so tasks of the old and the new version may both exist.",
  'update-slow': "A service's update or rollback has run for an hour, and has not ended.",
  'update-rolled-back':
    "A service's update failed, and Shoal returned the service to its previous version. The problem lasts for a day, or until the service's next update.",
  'group-split':
    'Services that [work only on the same node](services.md#placement-groups) run on different nodes.',
};

const networks: Texts = {
  'address-failing':
    'Visitors cannot rely on a [floating address](../guides/floating-address.md). No node holds it, several nodes hold it, or a machine outside the cluster answers for it. The problem also appears if the program that moves the address fails on the node that holds it, or if a port of the HTTP routes is closed on that node.',
  'address-at-risk':
    'A [floating address](../guides/floating-address.md) may not survive a failure. Only one node can hold it, the node that holds it cannot serve, or a node that should be ready to take it over is not.',
  'route-failing':
    'An [HTTP route](../guides/http-routes.md) fails all or many of its requests. The reference lists [the exact cases](problems.md#when-a-route-counts-as-failing), and the guide says [what to check](../guides/troubleshooting.md#a-site-does-not-answer).',
  'clients-refused':
    "The proxy has kept refusing clients for 45 seconds. The reason is one of [its own limits](http-proxy.md#limits), a route's rate limit or connection limit, or [a CDN that it does not trust](../guides/load-balancers.md#certificates-behind-a-cdn). The problem ends a minute after the last refusal. A single request that exceeds a route's [`timeout`](../guides/http-routes.md#slow-responses) also causes the problem, for 3 minutes.",
  'node-not-encrypting':
    'The cluster [encrypts its traffic](../guides/security.md#encryption), but one node cannot. That node lacks WireGuard, or cannot set up its tunnels.',
  'encryption-stuck':
    '`shoal encryption on` or `off` [cannot finish](../guides/security.md#when-the-switch-fails), because it waits for a node.',
  'encryption-switch-failed':
    '`shoal encryption on` [has failed](../guides/security.md#when-the-switch-fails), and Shoal has turned encryption off again. The problem lasts until you run `shoal encryption on` or `off`.',
  'network-nearly-full':
    'A network uses 90% of its IP addresses. New tasks cannot start once the addresses run out.',
  'allocation-failed':
    'Shoal could not give a network a subnet, or could not give a service a published port or a virtual IP address.',
  'label-dormant':
    'A service has a `shoal.*` label that was set while the cluster ran an older version of Shoal, which did not know it. The label still [has no effect](../guides/upgrading.md#keys-of-a-newer-release).',
  'route-certificate':
    "A route's [HTTPS certificate](../guides/https.md) could not be issued, has expired, or is still not issued after 10 minutes. The problem also appears when [a certificate that you supplied](../guides/https.md#your-own-certificate) in a secret expires soon.",
};

const volumes: Texts = {
  'volume-home-unavailable':
    "The node that has a volume's data, its home, is not available. The services that use the volume wait, because they would start without their data anywhere else. Bring the node back, or [recover the volume](../guides/volumes.md#lose-its-node).",
  'volume-needs-adoption':
    "Several nodes have data under a volume's name, or a node that had such data is down. The services that use the volume wait until you [choose the copy](../guides/volumes.md#existing-data) with `shoal volume adopt`.",
  'volume-waiting':
    'A task waits for a [volume](../guides/volumes.md) for a reason that the cause names. For example, the node that has the data lacks the memory for the task, or a standby cannot take over.',
  'volume-vanished':
    "[The data of a service's volume is gone](../guides/volumes.md#when-data-vanishes) from its node. Shoal starts no task on the volume, because the service would begin again without its data.",
  'volume-unprotected':
    'A service may use the wrong copy of a volume. For example, it may start on another node with an empty or old copy, or the volume has [a second writer or separate copies](../guides/volumes.md#second-writers).',
  'volume-diverged':
    'Another node has a copy of a volume that may hold writes which the copy in use lacks. Before you remove that copy, save what you need with `shoal volume export --node`.',
  'volume-operation-failed':
    'The move, restore or import of a [volume](../guides/volumes.md) has failed, or its standby could not be added or removed.',
  'volume-anonymous':
    'A service can lose the data in [a `VOLUME` that only its image declares](../guides/deploy.md#what-a-container-keeps). A new image no longer declares a path that has data.',
  'restore-unfinished':
    'The [restore of the whole cluster](../guides/recovery.md#restoring-the-cluster) has not finished. It waits for nodes, for data or for services.',
  'container-frozen':
    'Shoal has [paused a container](restore.md#the-pause) to copy its volumes, and the node cannot end the pause. Until it can, no deploy of that stack and no backup of those volumes succeeds.',
  'volume-writes-held':
    "Writes to a volume with a [standby](../guides/standby.md) wait, because the volume's node reaches neither the standby nor the managers. The node cannot tell whether the standby has taken over.",
  'volume-read-only':
    'A volume with a [standby](../guides/standby.md) takes no writes, because its file system has had an error.',
  'standby-differs':
    'A comparison has found that a volume and its standby [hold different data](../guides/standby.md#compare-the-copies). An admin must choose the copy to keep.',
  'next-kernel-lacks-drbd':
    'A node has a copy of a volume with a [standby](../guides/standby.md#what-it-needs), and its newest installed kernel has no `drbd` module. That copy would not work after a reboot into this kernel.',
  'standby-behind':
    'Only one copy of a volume with a [standby](../guides/standby.md#when-something-fails) is current. A node, a disk or the link between the nodes has failed, or the second copy is still catching up.',
  'standby-failing':
    'A node reports an error of its copy of a volume with a [standby](../guides/standby.md#when-something-fails), or cannot read that copy to compare it with the other.',
  'standby-unfit':
    "A volume's [standby](../guides/standby.md) is in sync, but could not take over if the volume's node failed. Its copy is not verified, or the cluster has fewer than three managers, or the standby's node cannot run the services. That node must be active, must suit each service, and needs DRBD and the images.",
  'standby-missing':
    'A volume does not have the [standby](../guides/standby.md) or the size that its label asks for. The problem also appears if the service needs other data that has no standby, and so could not fail over.',
  'volume-nearly-full':
    'A volume with a standby has a fixed size, and has used 85% of it. You can [grow the volume](../guides/standby.md#grow-or-remove-it).',
  'backup-failed': 'A [backup](../guides/backup.md) has failed. The cause says why.',
  'backup-log-behind':
    'The [log of a PostgreSQL](../guides/rewind.md) has not been backed up for five minutes, or its settings make the log useless.',
  'backup-overdue': 'A scheduled [backup](../guides/backup.md) is an hour late.',
  'backup-damaged':
    'The storage that holds your backups has [lost or corrupted some of their data](../guides/backup.md#when-backups-are-damaged).',
  'backup-unverified':
    'Shoal has tried three times in a row to [verify the backups](../guides/backup.md#verifying-backups), and got no result. It does not know whether they are intact.',
};

/** The kinds under each heading of the reference page. */
export const problemTexts: Readonly<Record<string, Texts>> = {
  'Nodes and managers': nodes,
  'Services, jobs and releases': services,
  'Networks and routes': networks,
  'Volumes and backups': volumes,
};
