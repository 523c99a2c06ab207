import type { ProblemSubject } from './problems.ts';

/**
 * The kinds of risks, in the order of lists. A risk is no failure yet: it is what a failure would cost.
 * docs/reference/risks.md is generated from `when`, and from `until`, which says when an acceptance ends.
 */
export const riskKinds = {
  'clear-traffic': {
    when: 'A cluster of several nodes does not encrypt the traffic between them, and the data path address of a node is public.',
    until: 'you undo it',
  },
  'token-shares-host': {
    when: "A service that a stack token may deploy has something that the token would be refused today: a chosen subnet, the engine's default bridge, a port of Shoal or of a host's program, or a name of another token's service on a shared network.",
    until: 'the service is removed, or what it shares changes',
  },
  'allow-admits-containers': {
    when: "A route has `allow` and no password, and another stack has a token. That list, or a list of load balancers, covers the addresses of the token's containers or of a node.",
    until: 'the service is removed, or such a list changes',
  },
  'database-exposed': {
    when: "A service runs the image of a known database, and publishes a port on every address. Published ports bypass the host's firewall.",
    until: 'the service is removed, or those ports change',
  },
  'database-no-volume': {
    when: 'A node has found the files of a database in a container, or a service runs the image of a known database, and no volume holds its data directory. A tmpfs or a disposable path counts as intended.',
    until: 'the service is removed',
  },
  'database-file-mount': {
    when: 'A service mounts a single SQLite file, whose write-ahead log lies in the container.',
    until: 'the service is removed',
  },
  'volume-no-backup': {
    when: 'A volume or host path has data, but no schedule, no snapshot of that data at the present location, or a backup that is a day late. Or its last snapshot is a dump that does not replace its files.',
    until: 'the volume is removed',
  },
  'volume-no-home': {
    when: 'A service writes to a `per-node` volume, a local device or a host path without a home. Shoal cannot back these up.',
    until: 'the service is removed',
  },
  'repository-in-cluster': {
    when: "The backup location is a directory that is no remote mount, or its server is the loopback address, a node or one of the cluster's routes.",
    until: 'the location changes',
  },
  'cluster-no-backup': {
    when: "The cluster's state has no schedule, no snapshot at the present location, or a backup that is a day late.",
    until: 'you undo it',
  },
  'restic-outdated': {
    when: "The cluster has a backup location, and a node's restic is older than 0.14, as on Ubuntu 22.04. It cannot open a repository with compression, so new repositories get none.",
    until: 'the set of such nodes changes',
  },
  'name-borrowed': {
    when: "A project declares a service that is not deployed, and another stack has a service of that name on a shared network. The project's containers then reach that one.",
    until: 'the stack is created again',
  },
  'reboot-due': {
    when: "A node's daemon or proxy still uses a shared library that an update has replaced, or the host has `/run/reboot-required`. Nodes check once a minute.",
    until: 'the set of such nodes changes',
  },
  'manager-copied': {
    when: 'The only manager runs on a copy of its disk, with other hardware and another address. If the original still runs, there are two clusters.',
    until: 'the manager changes machines again',
  },
  'few-managers': {
    when: 'A cluster has two managers, or one manager among three or more nodes.',
    until: 'the number of managers changes',
  },
  'node-name-shared': {
    when: 'Several ready nodes have one host name, as after a clone has joined without a new name.',
    until: 'another node joins under that name',
  },
  'volume-no-standby': {
    when: "A service's volume has data on one node only, and the cluster could give it a standby: it has three managers, and the home and another suitable node have DRBD.",
    until: 'the volume is removed',
  },
  'image-unpinned': {
    when: "A deploy could not look an image's tag up, and the cluster cannot [pin it](images.md#digests) yet. A new task may run a newer image.",
    until: 'the service is removed',
  },
  'image-no-spare': {
    when: 'A service runs on one node and could fail over, but no node that could take it has its image. The [spare copy](images.md#spare-copies) cannot be pulled, or is ten minutes late.',
    until: 'the service is removed',
  },
  'tied-replicas': {
    when: 'Several replicas must run on one node only because of a writable copy that holds nothing but shipped files.',
    until: 'the service is removed',
  },
  'replicas-on-one-node': {
    when: 'All replicas of a service run on one node, as after failures of the others, and `shoal rebalance` could spread them.',
    until: 'the service is removed',
  },
  'backup-unsaved': {
    when: "Redis or Valkey could not save before its volume's last backup.",
    until: 'the volume is removed',
  },
  'long-pause': {
    when: "A volume's last backup paused its containers for 5 seconds or more.",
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
