import { ShoalError } from '../../common/pure/errors.ts';

/** One step of what apply does. A level is never changed once released: the next difference makes the next level. */
interface Level {
  readonly level: number;
  /** What members do from this level on that they did not do before. */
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
];

/** The oldest level that this version can apply. */
export const oldestLevel: number = Math.min(...levels.map(({ level }) => level));

/** The newest level that this version can apply. */
export const newestLevel: number = Math.max(...levels.map(({ level }) => level));

/** Ends the node: it has met what only a newer version can apply, and to skip it would make its state differ. */
export function failTooNew(what: string): never {
  throw new ShoalError('levelTooLow', 'upgrade this node', { fields: { what } });
}

/** True when a node that announces `levelMax` can be a manager at `level`. A node that announces none knows the oldest level only. */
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
