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
import type { RpcChannel } from '../../common/ports/rpc.ts';

const pauseMs = 1000;
/** How often progress, a conflict or an interruption may restart a step's retry timeout. */
const timeoutRestartsMax = 10;

export interface NodeChannels {
  readonly channelTo: (nodeId: string) => RpcChannel;
}

/** What one request needs in order to ask the nodes. */
export interface NodeAccess extends NodeChannels {
  readonly view: StoreView;
  readonly signal: AbortSignal;
}

export interface StepParts {
  readonly proposer: { readonly view: Pick<StoreView, 'node'> };
  readonly clock: Clock;
}

export interface StepPolicy {
  /**
   * - `never`: the step is not idempotent.
   * - `reconnect`: like `bounded`, but only a lost connection repeats it.
   * - `bounded`: a transient error repeats it, until its retry timeout has passed or a node is down.
   * - `until-removed`: it has no time limit, and also waits for a node that is down, as past a point of no return.
   */
  readonly repeat: 'never' | 'reconnect' | 'bounded' | 'until-removed';
  /** True once an attempt has used up input that another one would need. */
  readonly isSpent?: () => boolean;
  /** How often the step is retried after a `conflict` with a concurrent change. */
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

/** An attempt calls `advanced` when it has made progress. If it then fails, the retry timeout restarts. */
type Attempt<Result> = (signal: AbortSignal, advanced: () => void) => Promise<Result>;

interface AttemptRecord {
  readonly startMs: number;
  hasAdvanced: boolean;
}

/**
 * Runs `attempt` once none of the step's nodes is suspect, and retries it as the step's policy allows.
 * @throws the last attempt's error, or ShoalError `unavailable` for a node that is down or removed
 */
export async function runStep<Result>(
  parts: StepParts,
  step: Step,
  attempt: Attempt<Result>,
): Promise<Result> {
  const { clock } = parts;
  const limits = new RetryLimits(parts, step);
  for (; ; await clock.sleep(pauseMs, step.signal)) {
    const nodeError = unavailableNodeError(parts, step);
    if (nodeError !== undefined) {
      limits.recordWait(nodeError);
      continue;
    }
    const record: AttemptRecord = { startMs: clock.nowMs(), hasAdvanced: false };
    const advanced = (): void => void (record.hasAdvanced = true);
    try {
      return await withNodeStallLimit(parts, step, (signal) => attempt(signal, advanced));
    } catch (error) {
      step.signal.throwIfAborted();
      if (!isShoalError(error) || !mayRepeat(step, error)) throw error;
      if (!limits.takeConflictRetry(error) && !isTransient(error)) throw error;
      if (step.repeat === 'until-removed') continue;
      limits.recordFailure(error, record);
      step.retrying?.(error);
    }
  }
}

/**
 * Decides when a step gives up. The retry timeout limits how long attempts may keep failing. The
 * blocking timeout limits how long a failing step may keep tasks stopped or a stack locked.
 */
class RetryLimits {
  readonly #parts: StepParts;
  readonly #step: Step;
  #retryingSinceMs: number;
  #blockingSinceMs: number | undefined;
  readonly #counts = { failures: 0, conflicts: 0, restarts: 0 };

  constructor(parts: StepParts, step: Step) {
    this.#parts = parts;
    this.#step = step;
    this.#retryingSinceMs = parts.clock.nowMs();
  }

  /** A wait for a node counts only against the blocking timeout. @throws `nodeError` after that timeout */
  recordWait(nodeError: ShoalError): void {
    if (this.#hasBlockedTooLong()) throw nodeError;
    this.#retryingSinceMs = this.#parts.clock.nowMs();
  }

  /** True if the error is a conflict, and one of the step's `conflictRetries` was left for it. */
  takeConflictRetry(error: ShoalError): boolean {
    if (error.code === 'conflict') this.#counts.conflicts += 1;
    return this.#isRetriedConflict(error);
  }

  /** @throws the error if one of the timeouts has passed */
  recordFailure(error: ShoalError, attempt: AttemptRecord): void {
    this.#counts.failures += 1;
    this.#restartTimeouts(error, attempt);
    if (this.#hasBlockedTooLong())
      throw givenUp(error, `${deadlines.blockingStallMs / 1000} s with tasks stopped`);
    // Once the tasks have stopped, giving up early would only lengthen their outage.
    if (this.#blockingSinceMs !== undefined && isInterruption(error)) return;
    if (this.#parts.clock.nowMs() - this.#retryingSinceMs < retryTimeoutMs(error)) return;
    const stalled = stalledNode(this.#parts, this.#step);
    const cause = stalled
      ? `, while node ${nodeName(stalled)} is impaired: ${describeImpairment(stalled)}`
      : '';
    throw givenUp(error, `${this.#counts.failures} attempts${cause}`);
  }

  #restartTimeouts(error: ShoalError, { startMs, hasAdvanced }: AttemptRecord): void {
    // Every attempt on a stalled node ends like an interruption, so such a node gets only one restart.
    const isStuck = !hasAdvanced && stalledNode(this.#parts, this.#step) !== undefined;
    if (this.#counts.restarts >= (isStuck ? 1 : timeoutRestartsMax)) return;
    const nowMs = this.#parts.clock.nowMs();
    if (hasAdvanced || this.#isRetriedConflict(error) || isInterruption(error)) {
      this.#retryingSinceMs = nowMs;
      this.#counts.restarts += 1;
    }
    // A connection that has lasted this long shows that the earlier interruptions were over.
    if (isCutOff(error) && nowMs - startMs >= deadlines.blockingStallMs)
      this.#blockingSinceMs = undefined;
  }

  #isRetriedConflict({ code }: ShoalError): boolean {
    return code === 'conflict' && this.#counts.conflicts <= (this.#step.conflictRetries ?? 0);
  }

  /** The blocking timeout starts at the first wait or failure during which the step blocks. */
  #hasBlockedTooLong(): boolean {
    const nowMs = this.#parts.clock.nowMs();
    if (this.#step.isBlocking?.() === true) this.#blockingSinceMs ??= nowMs;
    return nowMs - (this.#blockingSinceMs ?? nowMs) >= deadlines.blockingStallMs;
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
function retryTimeoutMs(error: ShoalError): number {
  if (error.fields['isOutcome'] !== true || isInterruption(error)) return deadlines.stepStallMs;
  return error.code === 'timeout' ? 0 : deadlines.failedJobMs;
}

/** Returns the error for a node that the step must wait for. @throws if the step cannot wait for that node */
function unavailableNodeError(
  { proposer }: StepParts,
  { nodes, repeat }: Step,
): ShoalError | undefined {
  let error: ShoalError | undefined;
  for (const { nodeId, nodeName: name = nodeId } of nodes) {
    const node = proposer.view.node(asId<'node'>(nodeId));
    if (node === undefined) throw new ShoalError('unavailable', `node ${name} was removed`);
    if (!nodeIs(node, 'suspect', 'down')) continue;
    error = new ShoalError('unavailable', `node ${nodeName(node)} is down`);
    if (nodeIs(node, 'down') && repeat !== 'until-removed') throw error;
  }
  return error;
}

function stalledNode({ proposer }: StepParts, { nodes }: Step): NodeRow | undefined {
  return nodes.map(({ nodeId }) => proposer.view.node(asId<'node'>(nodeId))).find(isStalled);
}

/** Nodes report no progress, so a blocking attempt continues while their disks and engines respond. */
function withNodeStallLimit<Result>(
  parts: StepParts,
  step: Step,
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const { clock } = parts;
  const { isBlocking, signal } = step;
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
