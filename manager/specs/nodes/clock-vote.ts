import { earliestTimeMs } from '../../../common/pure/cluster/certificate-policy.ts';
import { NodeRole } from '../../../proto/gen/specs.ts';
import type { NodeRow } from '../../store/rows.ts';
import { timeSlackMs } from '../../store/time/step-plan.ts';

export interface ClockReading {
  readonly node: NodeRow;
  readonly wallMs: number;
}

/** The readings that count as the same time as `timeMs`. */
export function agreeing(
  readings: readonly ClockReading[],
  timeMs: number,
): readonly ClockReading[] {
  return readings.filter(({ wallMs }) => Math.abs(wallMs - timeMs) <= timeSlackMs);
}

/**
 * Returns the time of a manager's clock with which more nodes agree than with cluster time, if there
 * is one. Workers only vote, so they cannot set the time.
 */
export function betterTime(
  readings: readonly ClockReading[],
  clusterMs: number,
): { readonly toMs: number; readonly votes: number } | undefined {
  const content = new Set(agreeing(readings, clusterMs));
  return readings
    .filter((one) => one.node.lifecycle.role === NodeRole.manager && !content.has(one))
    .map(({ wallMs }) => ({ toMs: wallMs, votes: agreeing(readings, wallMs).length }))
    .filter(({ toMs, votes }) => toMs >= earliestTimeMs && votes > content.size)
    .toSorted((left, right) => right.votes - left.votes || left.toMs - right.toMs)[0];
}
