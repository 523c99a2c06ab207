import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import type { SetId } from '../../common/pure/ids.ts';
import type { RequestContext } from '../../proto/ports/cluster-api.ts';
import type { Claim, Op, Read } from '../../proto/gen/changeset.ts';
import type { DropReason, ProposerPort, Refusal } from './port.ts';
import { minLevelOf } from '../store/min-level.ts';
import type { StoreView } from '../store/view.ts';

/** The change set computed for an API request, and the result to return once it is applied. */
export interface Change<Result> {
  readonly reason: string;
  readonly reads: readonly Read[];
  readonly claims: readonly Claim[];
  readonly ops: readonly Op[];
  readonly result: Result;
  /**
   * True when the change depends on state that `reads` and `claims` do not cover, so it must be
   * computed after a read barrier.
   */
  readonly needsFreshView?: boolean;
}

type Compute<Result> = (view: StoreView) => Change<Result> | Promise<Change<Result>>;

/** Maximum number of attempts when a change set is refused because of a conflict. */
const attemptsMax = 8;

export interface SubmitParts {
  readonly proposer: ProposerPort;
  readonly newSetId: () => SetId;
  /** Returns an error while the cluster accepts only removals. */
  readonly refusal?: () => ShoalError | undefined;
}

/**
 * Computes a change and submits it. If its preconditions fail, recomputes it and retries.
 *
 * @throws errors from `compute` or `refusal`; ShoalError `unknownOutcome`, `tooBusy`, `diskFull`,
 *   `lostQuorum`, `conflict`, `limitExceeded`, `levelTooLow`
 */
export async function submitChange<Result>(
  parts: SubmitParts,
  context: RequestContext,
  compute: Compute<Result>,
): Promise<Result> {
  const refusal = parts.refusal?.();
  if (refusal !== undefined) throw refusal;
  return await submitAnyway(parts, context, compute);
}

/** Like `submitChange`, but ignores `refusal`. Used for removals. */
export async function submitAnyway<Result>(
  parts: Omit<SubmitParts, 'refusal'>,
  context: RequestContext,
  compute: Compute<Result>,
): Promise<Result> {
  for (let attempt = 1; attempt <= attemptsMax; attempt += 1) {
    const change = await computeSoundly(parts.proposer, context, compute);
    const id = parts.newSetId();
    const outcome = await parts.proposer.submit(
      {
        id,
        term: 0,
        actor: context.actor,
        reason: change.reason,
        traceId: context.traceId,
        reads: change.reads,
        claims: change.claims,
        ops: change.ops,
      },
      context.signal,
    );
    context.advanced?.();
    if (outcome.kind === 'done') return change.result;
    if (outcome.kind === 'unknown')
      throw new ShoalError('unknownOutcome', 'the change may or may not have been made');
    if (outcome.kind === 'dropped') throw droppedError(outcome.reason);
    refuseFinal(outcome.refusal);
  }
  throw new ShoalError('conflict', 'too many concurrent changes to the object; try again');
}

/**
 * Computes a change on the local view, even if it is stale, because the preconditions are checked
 * again at apply time.
 *
 * An error from a stale view may be wrong, so `compute` is repeated after a read barrier before the
 * error is returned.
 */
async function computeSoundly<Result>(
  proposer: ProposerPort,
  { signal, advanced }: RequestContext,
  compute: Compute<Result>,
): Promise<Change<Result>> {
  try {
    const change = await compute(proposer.view);
    const isLevelReached = minLevelOf(change) <= proposer.view.level;
    if (change.needsFreshView !== true && isLevelReached) return change;
  } catch (error) {
    if (!isShoalError(error)) throw error;
  }
  await proposer.barrier(signal);
  advanced?.();
  return await compute(proposer.view);
}

export function droppedError(reason: DropReason): ShoalError {
  if (reason === 'diskFull')
    return new ShoalError(
      'diskFull',
      'no space left on the device that holds the data root of the leading manager: free disk space there, then try again',
    );
  if (reason === 'tooBusy')
    return new ShoalError('tooBusy', 'too many changes are pending; try again later');
  return new ShoalError('lostQuorum', 'no manager leads at the moment');
}

/** Throws for refusals that a retry cannot fix. */
function refuseFinal(refusal: Refusal): void {
  // The spec and the port list are limited separately, but together they can exceed the size limit
  // of one change set.
  if (refusal.kind === 'invalid' && refusal.isTooLarge === true) {
    throw new ShoalError(
      'limitExceeded',
      `${refusal.message}: shorten the spec, or change fewer published ports at a time`,
    );
  }
  if (refusal.kind === 'invalid')
    throw new ShoalError('internal', `the change is not valid: ${refusal.message}`);
  if (refusal.kind === 'level')
    throw new ShoalError(
      'levelTooLow',
      'this feature needs a newer version of Shoal on every manager: upgrade all managers, then try again',
    );
}
