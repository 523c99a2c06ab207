import type { NodeRow } from '../../store/rows.ts';

/**
 * True when the node's description is complete enough to evaluate constraints. False while its
 * engine is unavailable or has not reported its resources.
 */
export function isDescribed({ status: { description } }: NodeRow): boolean {
  return description?.engineAvailable === true && description.nanoCpus > 0;
}
