// The cluster levels and their features. The client reads them too, to refuse what a cluster is too old for.

/**
 * The newest level that this version can apply. A level is one version of the state machine's
 * behaviour. A released level never changes, so new behaviour needs a new level.
 */
export const newestLevel = 8;

/** The level of the last release. No node or client of an earlier one is served, and no running cluster has a lower level. */
export const floorLevel = 7;

export const floorRelease: string = releaseAt(floorLevel);

/** The release that introduced a level. */
export function releaseAt(level: number): string {
  return `0.${level}.0`;
}

/** The refusal of a node that is older than the last release, with both ways to upgrade it. */
export function belowFloor(subject: string): string {
  return `${subject} runs a release of Shoal before ${floorRelease}: upgrade every node to ${floorRelease} first, or stop the daemons of all nodes, install the new release on each, and start them again (containers keep running)`;
}

/** The level of each feature that the last release lacks. Code gates a feature by its name here, never by a number. */
export const featureLevel = {
  /** A release that runs a job or takes a one-way step fails without its checkpoint. */
  neededCheckpoints: 8,
  /** A port is open only inside the cluster, or on every address on purpose. A copy of a stack is closed to visitors. */
  privatePorts: 8,
  /** A stack records the DNS names that its project declares, and a task has its own links. */
  declaredNames: 8,
  /** A database whose new version fails before it has had a client returns to its old one. */
  databaseReturns: 8,
  /** A backup of the cluster records the number of its API tokens. */
  revocationBackups: 8,
  /** A backup stops the tasks if a pause would miss writes, and records why. */
  automaticStops: 8,
  /** The label by which a route is open on purpose. */
  openRoutes: 8,
  /** A new or changed route with a password is served over plain HTTP only with `tls: off`. */
  passwordTls: 8,
  /** `--at` reads a checkpoint or replaced content. A new copy of a stack has no scheduled backups and no alerts. */
  keptData: 8,
  /** The reason of a timeline entry holds its fields as JSON. */
  entryFields: 8,
  /** A recovery that gives up writes leaves an incident, which the notifiers announce. */
  announcedLosses: 8,
  /** Each node's copy of a per-node or device volume is backed up. */
  copyBackups: 8,
  /** A node pauses once for the backups of several volumes, and tags their snapshots as a set. */
  backupSets: 8,
  /** Requests wait during a planned restart, and an update records the longest wait. */
  plannedRestarts: 8,
  /** A PostgreSQL's log is shipped, and a restore replays it. */
  rewind: 8,
  /** A stop, a start or a restart of a service keeps the spec that a rollback restores. */
  keptPrevious: 8,
  /** A release converts the files of a PostgreSQL for its new image. */
  postgresUpgrades: 8,
} as const;

export type Feature = keyof typeof featureLevel;

/** The first release that has `feature`. */
export function releaseWith(feature: Feature): string {
  return releaseAt(featureLevel[feature]);
}

/** Whether a version such as `0.7.1` has `feature`. Undefined for a text that is no version. */
export function releaseHasFeature(version: string, feature: Feature): boolean | undefined {
  const rank = (text: string): number => {
    const [, major, minor] = /^(\d+)\.(\d+)\./.exec(text) ?? [];
    return Number(major) * 1000 + Number(minor);
  };
  return Number.isNaN(rank(version)) ? undefined : rank(version) >= rank(releaseWith(feature));
}
