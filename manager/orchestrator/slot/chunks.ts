import { limits } from '../../../common/pure/limits.ts';
import type { Op, Read } from '../../../proto/gen/changeset.ts';
import type { Budget, Draft } from '../../store/decider.ts';

/** Operations that must be in the same change set, with their own preconditions. */
export interface Step {
  readonly ops: readonly Op[];
  readonly reads: readonly Read[];
}

/** Budget cost of scanning `count` rows. A scan is much cheaper than a decision per row. */
export function scanCost(count: number): number {
  return count >> 6;
}

/**
 * Takes up to `count` rows from the budget and returns how many were granted. At least one chunk is
 * granted, so every call makes progress.
 */
export function spendUpTo(budget: Budget, count: number): number {
  let granted = 0;
  while (granted < count) {
    const chunk = Math.min(limits.deciderChunkOps, count - granted);
    const hasMore = budget.spend(chunk);
    granted += chunk;
    if (!hasMore) break;
  }
  return granted;
}

/**
 * Packs steps into change sets that each respect the size limit and are valid on their own. A step
 * is never split.
 */
export function inChunks(
  steps: readonly Step[],
  draft: Pick<Draft, 'reason' | 'reads'>,
): readonly Draft[] {
  const drafts: Draft[] = [];
  let chunk: Step[] = [];
  let size = 0;
  for (const step of steps) {
    if (size > 0 && size + step.ops.length > limits.deciderChunkOps) {
      drafts.push(draftOf(chunk, draft));
      chunk = [];
      size = 0;
    }
    chunk.push(step);
    size += step.ops.length;
  }
  if (size > 0) drafts.push(draftOf(chunk, draft));
  return drafts;
}

function draftOf(
  steps: readonly Step[],
  { reason, reads }: Pick<Draft, 'reason' | 'reads'>,
): Draft {
  return {
    reason,
    reads: [...reads, ...steps.flatMap((step) => step.reads)],
    claims: [],
    ops: steps.flatMap((step) => step.ops),
  };
}
