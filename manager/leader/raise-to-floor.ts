import { floorLevel } from '../../common/pure/cluster/feature-levels.ts';
import { catchUp } from './jobs.ts';
import { LeaderWriter, type LeaderWriterParts } from './leader-writer.ts';
import { levelChange } from '../membership/plan-level.ts';

/**
 * Raises a stored level that is below the floor, as the leader's first write. The controllers
 * assume that level. Only managers of this release have elected the leader, because the Raft
 * transport admits no other below the floor.
 *
 * @returns the level that was stored
 */
export async function raiseToFloor(
  parts: LeaderWriterParts,
  term: number,
  signal: AbortSignal,
): Promise<number> {
  if (parts.proposer.view.level < floorLevel) await catchUp(parts, signal);
  const storedLevel = parts.proposer.view.level;
  await new LeaderWriter(parts, term, 'membership').write(
    (view) => (view.level < floorLevel ? levelChange(view, floorLevel) : undefined),
    signal,
  );
  return storedLevel;
}
