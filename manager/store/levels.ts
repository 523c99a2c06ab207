import { ShoalError } from '../../common/pure/errors.ts';

/**
 * A cluster level: one version of the state machine's behaviour. A released level never changes;
 * new behaviour needs a new level.
 */
interface Level {
  readonly level: number;
  /** What this level adds to the previous one. */
  readonly story: string;
}

/** Every level that this version can apply, oldest first. */
const levels: readonly Level[] = [
  {
    level: 1,
    story:
      'Clusters, authorities, nodes, services, networks and tasks; reads, claims, terms and buckets.',
  },
  {
    level: 2,
    story:
      'Secrets, configs, attachments, tunnel addresses and networks other than ingress; a new task changes the buckets of what it uses.',
  },
  {
    level: 3,
    story: "Volumes with their homes, operations and backups; a service's volume settings.",
  },
];

/** The level that introduced each feature. Code gates a feature by its name here, never by a number. */
export const featureLevel = {
  volumes: 3,
} as const;

export type Feature = keyof typeof featureLevel;

/** True when every manager of the cluster supports `feature`. */
export function hasFeature({ level }: { readonly level: number }, feature: Feature): boolean {
  return level >= featureLevel[feature];
}

/** The oldest level that this version can apply. */
export const oldestLevel: number = Math.min(...levels.map(({ level }) => level));

/** The newest level that this version can apply. */
export const newestLevel: number = Math.max(...levels.map(({ level }) => level));

/**
 * Throws the fatal error for data that only a newer version can apply. Skipping it would make this
 * manager's state diverge.
 */
export function failTooNew(what: string): never {
  throw new ShoalError('levelTooLow', 'upgrade this node', { fields: { what } });
}

/**
 * True when a node that supports levels up to `levelMax` can be a manager at `level`. A node that
 * reports none supports only the oldest level.
 */
export function canManage(levelMax: number | undefined, level: number): boolean {
  return Math.max(levelMax ?? 0, oldestLevel) >= level;
}

/** The error for a node that is too old to become a manager. */
export function tooOldToManage(): ShoalError {
  return new ShoalError(
    'levelTooLow',
    'the node runs an older version of Shoal than the cluster needs of a manager: upgrade the node first',
  );
}
