import { limits } from '../../common/pure/limits.ts';
import { newNodeKey, type NodeKey } from '../identity/node-key.ts';
import type { JoinPlan } from './joining.ts';

/** The key of a join. A manager knows a node by it, so a repeated join with the same key gets the entry that the failed one has left. */
export interface JoinKey {
  readonly key: NodeKey;
  /** What the entry was made from. */
  readonly terms: string;
  readonly madeAtMs: number;
}

/** Returns `earlier` if its entry fits `plan` and is far from its removal, or else a new key. */
export async function joinKeyFor(
  { token, listen, advertise, availability }: JoinPlan,
  earlier: JoinKey | undefined,
  nowMs: number,
): Promise<JoinKey> {
  const terms = JSON.stringify([token, listen, advertise, availability]);
  if (earlier?.terms === terms && nowMs - earlier.madeAtMs < limits.failedJoinMs / 2)
    return earlier;
  return { key: await newNodeKey(), terms, madeAtMs: nowMs };
}
