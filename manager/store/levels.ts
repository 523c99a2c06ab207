import { ShoalError } from '../../common/pure/errors.ts';
import {
  featureLevel,
  floorLevel,
  newestLevel,
  releaseAt,
  type Feature,
} from '../../common/pure/cluster/feature-levels.ts';

export { newestLevel, type Feature };

/** True when every manager of the cluster supports `feature`. */
export function hasFeature({ level }: { readonly level: number }, feature: Feature): boolean {
  return level >= featureLevel[feature];
}

/** True when the version of a node that reports `levelMax` has `feature`. */
export function nodeHasFeature(levelMax: number, feature: Feature): boolean {
  return canManage(levelMax, featureLevel[feature]);
}

/** The release that a node runs. A description that 0.1.0 or 0.2.0 has stored names only its level. */
export function releaseOf(node: {
  readonly shoalVersion: string;
  readonly levelMax: number;
}): string {
  return node.shoalVersion || (node.levelMax > 0 ? releaseAt(node.levelMax) : '');
}

/** True for a node that last ran a release before the last one. A level of 0 is unknown. */
export function isBelowFloor(description: { readonly levelMax: number } | undefined): boolean {
  return description !== undefined && description.levelMax > 0 && description.levelMax < floorLevel;
}

/** The level that a stored value needs, given which features it uses. */
export function levelNeeded(uses: Partial<Record<Feature, boolean>>): number {
  const used = (Object.keys(uses) as Feature[]).filter((feature) => uses[feature]);
  return Math.max(oldestLevel, ...used.map((feature) => featureLevel[feature]));
}

/** The oldest level that this version can apply. */
export const oldestLevel = 1;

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
