// The one way in which a manager waits for a node, and repeats work on it.
import type { Clock } from '../../common/ports/clock.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { asId } from '../../common/pure/ids.ts';
import { withStallLimit } from '../../common/run/deadline.ts';
import { deadlines } from '../deadlines.ts';
import { describeImpairment, isStalled } from '../lifecycle/node-health.ts';
import { nodeName } from '../specs/nodes/names.ts';
import { nodeIs } from '../store/node-status.ts';
import type { NodeRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';

const pauseMs = 1000;
/** How often an interruption renews a step's time. */
const renewalsMax = 10;

export interface StepParts {
  readonly proposer: { readonly view: Pick<StoreView, 'node'> };
  readonly clock: Clock;
}

export interface StepPolicy {
  /**
   * - `never`: the step is not idempotent.
   * - `reconnect`: like `bounded`, but only a lost connection repeats it.
   * - `bounded`: a transient error repeats it, until its time is up or a node is given up.
   * - `until-removed`: it has no time limit, and also waits for a node that is given up, as past a point of no return.
   */
  readonly repeat: 'never' | 'reconnect' | 'bounded' | 'until-removed';
  /** True once an attempt has used up input that another one would need. */
  readonly isSpent?: () => boolean;
  /** How often it repeats a step that a concurrent change has spoilt. */
  readonly conflictRetries?: number;
  /** True while the step keeps tasks stopped or a stack locked. `deadlines.blockingStallMs` then applies. */
  readonly isBlocking?: () => boolean;
}

export const repeatable: StepPolicy = { repeat: 'bounded' };

interface Step extends StepPolicy {
  /** `nodeName` names a node that was removed. */
  readonly nodes: readonly { readonly nodeId: string; readonly nodeName?: string }[];
  readonly signal: AbortSignal;
  /** Called with the error of a bounded step's attempt that is to be repeated. */
  readonly retrying?: (error: ShoalError) => void;
}

/** An attempt that has called `advanced` renews the step's time if it fails. */
type Attempt<Result> = (signal: AbortSignal, advanced: () => void) => Promise<Result>;

/**
 * Runs `attempt` once none of the step's nodes is suspect.
 * @throws the last attempt's error, or ShoalError `unavailable` for a node that is given up or removed
 */
export async function runStep<Result>(
  parts: StepParts,
  step: Step,
  attempt: Attempt<Result>,
): Promise<Result> {
  const { clock } = parts;
  let [sinceMs, blockedMs, renewals] = [clock.nowMs(), Infinity, 0];
  const hasBlockedTooLong = (): boolean => {
    if (step.isBlocking?.() === true) blockedMs = Math.min(blockedMs, clock.nowMs());
    return clock.nowMs() - blockedMs >= deadlines.blockingStallMs;
  };
  let [attempts, conflictRetries = 0] = [0, step.conflictRetries];
  for (; ; await clock.sleep(pauseMs, step.signal)) {
    const absence = absenceOf(parts, step);
    if (absence !== undefined) {
      if (hasBlockedTooLong()) throw absence;
      sinceMs = clock.nowMs();
      continue;
    }
    let hasAdvanced = false;
    const startMs = clock.nowMs();
    attempts += 1;
    try {
      return await watched(parts, step, (signal) => attempt(signal, () => (hasAdvanced = true)));
    } catch (error) {
      step.signal.throwIfAborted();
      if (!isShoalError(error) || !mayRepeat(step, error)) throw error;
      // Every attempt on a stalled node ends like an interruption.
      const mayRenew = renewals < (!hasAdvanced && stalledNode(parts, step) ? 1 : renewalsMax);
      const isSpoilt = error.code === 'conflict' && (conflictRetries -= 1) >= 0;
      if (!isSpoilt && !isTransient(error)) throw error;
      if (step.repeat === 'until-removed') continue;
      if (mayRenew && (hasAdvanced || isSpoilt || isInterruption(error)))
        [sinceMs, renewals] = [clock.nowMs(), renewals + 1];
      // A connection that has held for that long has got past the earlier interruptions.
      if (mayRenew && isCutOff(error) && clock.nowMs() - startMs >= deadlines.blockingStallMs)
        blockedMs = Infinity;
      if (hasBlockedTooLong())
        throw givenUp(error, `${deadlines.blockingStallMs / 1000} s with tasks stopped`);
      const stalled = stalledNode(parts, step);
      const cause = stalled
        ? `, while node ${nodeName(stalled)} is impaired: ${describeImpairment(stalled)}`
        : '';
      // Once the tasks have stopped, giving up early would only lengthen their outage.
      const hasOwnLimit = blockedMs < Infinity && isInterruption(error);
      if (!hasOwnLimit && clock.nowMs() - sinceMs >= retryTimeMs(error))
        throw givenUp(error, `${attempts} attempts${cause}`);
      step.retrying?.(error);
    }
  }
}

function mayRepeat({ repeat, isSpent }: StepPolicy, error: ShoalError): boolean {
  return repeat !== 'never' && isSpent?.() !== true && (repeat !== 'reconnect' || isCutOff(error));
}

/** Says that an interruption was not the first. Any other error may end with a task's output, which must stay last. */
function givenUp(cause: ShoalError, after: string): ShoalError {
  const { code, message, fields } = cause;
  return isInterruption(cause)
    ? new ShoalError(code, `${message} (given up after ${after})`, { cause, fields })
    : cause;
}

/** Returns a rejection handler that puts the node's name before the message. */
export function naming(name: string, signal: AbortSignal): (error: unknown) => never {
  return (cause) => {
    if (signal.aborted || !isShoalError(cause)) throw cause;
    const { code, message, fields } = cause;
    throw new ShoalError(code, `node ${name}: ${message}`, { cause, fields });
  };
}

/** True for an error that may pass by itself. */
function isTransient({ code, facts }: ShoalError): boolean {
  return code !== 'diskFull' && (facts.retry === 'later' || facts.retry === 'safe');
}

/** A lost connection, a broken engine call or a preemption says nothing about the work itself. */
function isInterruption(error: ShoalError): boolean {
  return isCutOff(error) || error.code === 'engineUnavailable' || error.code === 'cancelled';
}

function isCutOff({ fields }: ShoalError): boolean {
  return fields['isCutOff'] === true;
}

/** The field `isOutcome` marks the error of a job that ran. One that ran into a time limit would do so again. */
function retryTimeMs(error: ShoalError): number {
  if (error.fields['isOutcome'] !== true || isInterruption(error)) return deadlines.stepStallMs;
  return error.code === 'timeout' ? 0 : deadlines.failedJobMs;
}

/** Returns the absence that the step waits for, and throws one that ends it. */
function absenceOf({ proposer }: StepParts, { nodes, repeat }: Step): ShoalError | undefined {
  let absence: ShoalError | undefined;
  for (const { nodeId, nodeName: name = nodeId } of nodes) {
    const node = proposer.view.node(asId<'node'>(nodeId));
    if (node === undefined) throw new ShoalError('unavailable', `node ${name} was removed`);
    if (!nodeIs(node, 'suspect', 'down')) continue;
    absence = new ShoalError('unavailable', `node ${nodeName(node)} is down`);
    if (nodeIs(node, 'down') && repeat !== 'until-removed') throw absence;
  }
  return absence;
}

function stalledNode({ proposer }: StepParts, { nodes }: Step): NodeRow | undefined {
  return nodes.map(({ nodeId }) => proposer.view.node(asId<'node'>(nodeId))).find(isStalled);
}

/** Nodes report no progress, so a blocking attempt goes on while their disks and engines answer. */
function watched<Result>(
  parts: StepParts,
  step: Step,
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const [{ clock }, { isBlocking, signal }] = [parts, step];
  if (isBlocking === undefined) return work(signal);
  const progress = (): unknown => (stalledNode(parts, step) && isBlocking()) || clock.nowMs();
  const error = (): Error => {
    const node = stalledNode(parts, step);
    const text = `node ${node ? nodeName(node) : ''} is impaired: ${describeImpairment(node)}`;
    return new ShoalError('timeout', text, { fields: { isOutcome: true } });
  };
  const durationMs = deadlines.blockingStallMs;
  return withStallLimit({ clock, durationMs, signal, progress, error }, work);
}
