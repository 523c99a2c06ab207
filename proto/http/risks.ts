import type { ProblemSubject } from './problems.ts';

/**
 * The kinds of risks, in the order of lists. A risk is no failure yet: it is what a failure would cost.
 * `shoal help` and docs/reference/risks.md show `when`, and `until`, which says when an acceptance ends.
 */
export const riskKinds = {
  'clear-traffic': {
    when: "The traffic between the cluster's nodes is not [encrypted](../guides/security.md#encryption), and at least one node sends it from a public address. Others on the way can read it.",
    until: 'you run `shoal risk unaccept`',
  },
  'token-shares-host': {
    when: "A [stack token](stack-tokens.md) may deploy a service that already has a setting which Shoal would refuse that token today. The setting is a subnet of its own choice, the engine's default bridge, a port that Shoal or a program of the host uses, or the name of another token's service on a shared network.",
    until: 'the service is removed, or what it shares changes',
  },
  'allow-admits-containers': {
    when: "A route is protected only by its `allow` list, without a password, and another stack can be deployed with a token. The list, or the list of trusted load balancers, names a subnet of that stack's containers, or includes the address of a node. Anyone with the token may therefore reach the route.",
    until: 'the service is removed, or such a list changes',
  },
  'database-exposed': {
    when: "A service runs the image of a known database, and a port for which you have named no address is open on every address of the nodes. Docker's clients and Shoal 0.7.0 publish ports that way. Published ports bypass the host's firewall, so anyone who reaches a node can connect.",
    until: 'the service is removed, or those ports change',
  },
  'database-no-volume': {
    when: 'A database keeps its data in its container and not in a volume, so the data is lost when the container is replaced. Shoal knows the database by its image, or because a node has found its files. If the data directory is a tmpfs or is declared `disposable`, Shoal assumes that you intend this.',
    until: 'the service is removed',
  },
  'database-file-mount': {
    when: 'A service mounts a single SQLite file instead of its directory. SQLite keeps its latest writes in a second file beside it, the write-ahead log, which is lost when the container is replaced.',
    until: 'the service is removed',
  },
  'volume-no-backup': {
    when: 'A volume or host path has data that you could not restore from a current [backup](../guides/backup.md). It has no backup schedule, the present backup location has no snapshot of it, or its backup is a day late. The risk also appears if its last snapshot is a dump that does not cover its files.',
    until: 'the volume is removed',
  },
  'volume-no-home': {
    when: "A service writes to storage that Shoal cannot back up, because it does not track [which node has the data](volumes.md#which-mounts-have-a-home). That is a host path that Shoal does not treat as a volume, a plugin's volume on the node, or a local device with a template in its volume's name.",
    until: 'the service is removed',
  },
  'repository-in-cluster': {
    when: "The backups are stored on the cluster itself, so they could be lost together with the data. The backup location is a local directory, or its server is the loopback address, a node or one of the cluster's own routes.",
    until: 'the location changes',
  },
  'cluster-no-backup': {
    when: "The cluster's own state, such as its services and secrets, has no current [backup](../guides/backup.md). It has no backup schedule, the present backup location has no snapshot of it, or its backup is a day late.",
    until: 'you run `shoal risk unaccept`',
  },
  'restic-outdated': {
    when: 'The cluster has a backup location, and the backup program restic on a node is older than 0.14, as on Ubuntu 22.04. That version cannot read compressed backups, so Shoal creates new repositories without compression.',
    until: 'the list of affected nodes changes',
  },
  'reboot-due': {
    when: "A node needs a [reboot](../guides/upgrading.md#rebooting-the-nodes) for an update of its system to take effect. Shoal's daemon or proxy still uses a shared library that the update has replaced, or the host has the file `/run/reboot-required`. Nodes check this once a minute.",
    until: 'the list of affected nodes changes',
  },
  'few-managers': {
    when: 'The loss of one manager would stop all changes to the cluster. It has two managers, or only one although it has three or more nodes. [Three managers](../guides/nodes.md#how-many-managers) survive the loss of one.',
    until: 'the number of managers changes',
  },
  'node-name-shared': {
    when: 'Several ready nodes have the same host name, so that name no longer identifies one node. This happens when a clone joins without a new name.',
    until: 'another node joins under that name',
  },
  'volume-no-standby': {
    when: "A volume's data is on one node only, so its service stops while that node is down. The cluster could keep a second copy, a [standby](../guides/standby.md): it has three managers, and both the volume's node and another suitable node have DRBD.",
    until: 'the volume is removed',
  },
  'image-unpinned': {
    when: 'A deploy could not ask the registry which image a tag names, and the cluster has not yet [pinned the service to one image](images.md#digests). A new task may therefore run a newer image than the others.',
    until: 'the service is removed',
  },
  'image-no-spare': {
    when: 'A service runs on one node and could move to another after a failure, but none of those other nodes has its image. Shoal could not pull a [spare copy](images.md#spare-copies) there, or the copy is ten minutes late.',
    until: 'the service is removed',
  },
  'tied-replicas': {
    when: 'All replicas of a service must run on one node, and would stop with it. The only reason is that they mount files of the project as writable, although nothing has been written there. If they only read the files, mount them with `:ro`.',
    until: 'the service is removed',
  },
  'replicas-on-one-node': {
    when: 'All replicas of a service run on one node, and would stop with it. This happens after the other nodes have been down. [`shoal rebalance`](../guides/nodes.md#rebalancing) can spread the replicas again.',
    until: 'the service is removed',
  },
  'long-pause': {
    when: 'The last backup of a volume [paused its containers](restore.md#the-pause) for 5 seconds or more. They answered no request during that time.',
    until: 'the volume is removed',
  },
} as const;

export type RiskKind = keyof typeof riskKinds;

/** One entry of `GET /shoal/risks`. */
export interface Risk {
  /** `KIND:NAME`, or only the kind for the cluster. It does not change while the risk lasts. */
  readonly ID: string;
  /** Later releases add kinds. */
  readonly Kind: RiskKind;
  readonly Subject: ProblemSubject;
  /** What would be lost, and why. It names the subject. */
  readonly Cause: string;
  /** What to do, with its commands. */
  readonly Remedy: string;
  /** Present if a user has accepted the risk. `At` is RFC 3339. */
  readonly Accepted?: { readonly By: string; readonly At: string } | undefined;
}

export interface RiskIds {
  /** In a request, a kind stands for all its present risks. */
  readonly IDs: readonly string[];
}

export function riskId(kind: string, name: string): string {
  return name === '' ? kind : `${kind}:${name}`;
}
