import { isShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import type { Clock } from '../../common/ports/clock.ts';
import { newSubmitRequest, SubmitResult, type SubmitResponse } from '../../proto/gen/managers.ts';
import { BatchDelay } from './batch-delay.ts';
import type { Outbox, WaitingSet } from './outbox.ts';
import type { DropReason, LeaderLink, SetOutcome } from './port.ts';
import { maxProposerSets, proposerRetryMs } from './limits.ts';

/** Full batches that a follower may have in flight to the leader. */
export const maxProposerForwards = 8;
/** Batches in flight to the leader before a follower holds back a partial batch to fill it up. */
const proposerSharedForwards = 1;

export interface ForwardingParts {
  readonly leader: LeaderLink;
  readonly outbox: Outbox;
  readonly clock: Clock;
  readonly spawn: (name: string, job: (signal: AbortSignal) => Promise<void>) => void;
  /** Aborts when the spawned jobs must stop. */
  readonly signal: AbortSignal;
  /** Returns a request id that no proposed entry or forwarded batch uses. */
  readonly nextId: () => number;
  /** Looks up the outcome of a change set in the local store. */
  readonly outcomeOf: (setId: string) => SetOutcome | undefined;
  readonly appliedIndex: () => number;
  readonly revision: () => number;
  /** Resolves once this member has applied everything committed so far. @throws ShoalError */
  readonly caughtUp: (signal: AbortSignal) => Promise<void>;
  /** Called when a batch completes or the batching delay expires, so the next batch may be sent. */
  readonly settled: () => void;
}

interface ForwardedBatch {
  readonly id: number;
  /** Raft id of the leader that the batch is sent to. */
  readonly leader: number;
  readonly sets: readonly WaitingSet[];
}

interface Decided {
  readonly set: WaitingSet;
  readonly index: number;
}

const dropReasons: ReadonlyMap<SubmitResult, DropReason> = new Map([
  [SubmitResult.submitTooBusy, 'tooBusy'],
  [SubmitResult.submitDiskFull, 'diskFull'],
]);

/**
 * The batching delay waits for as many change sets as the last batch had: their callers get their
 * outcomes only now, and will submit again.
 */
const delayFactor = 1;

/**
 * Cap on change sets that the leader has applied and this member has not: the maximum number of
 * pending sets, plus as many that have timed out.
 */
const decidedMax = 2 * maxProposerSets;

/**
 * Forwards change sets in batches to a remote leader.
 *
 * A set gets its outcome only after this member has applied it, so the caller can read its own
 * write from the local store. Sets that did not reach the leader are resent.
 */
export class Forwarding {
  readonly #parts: ForwardingParts;
  /** Change sets that the leader has applied and this member has not. */
  #decided: Decided[] = [];
  #underWay = 0;
  readonly #batchDelay: BatchDelay;
  /** Aborts the batches in flight when the leader changes. */
  #era = new AbortController();
  /**
   * Aborts on a leader change or at shutdown. All batches share it because Node.js frees
   * `AbortSignal.any` signals only in a full garbage collection, thousands at a time.
   */
  #signal: AbortSignal;

  constructor(parts: ForwardingParts) {
    this.#parts = parts;
    this.#signal = AbortSignal.any([parts.signal, this.#era.signal]);
    const { clock, spawn, settled } = parts;
    this.#batchDelay = new BatchDelay({ clock, spawn, factor: delayFactor, over: settled });
  }

  /** Sends queued change sets to `leader`, up to the limit on batches in flight. */
  flush(leader: number): void {
    const { outbox, nextId, spawn } = this.#parts;
    while (outbox.queued > 0 && this.#underWay < this.#batchesMax() && !this.#isDelaying) {
      this.#batchDelay.end();
      const id = nextId();
      const sets = outbox.nextBatch(id, limits.rpcMessageBytes);
      this.#underWay += 1;
      spawn('forward', async () => {
        await this.#send({ id, leader, sets }, this.#signal);
        this.#underWay -= 1;
        this.#parts.settled();
      });
    }
  }

  get #isDelaying(): boolean {
    const { outbox } = this.#parts;
    return this.#batchDelay.isHolding(outbox.queued) && !outbox.overflows(limits.rpcMessageBytes);
  }

  #batchesMax(): number {
    const { rpcMessageBytes } = limits;
    return this.#parts.outbox.overflows(rpcMessageBytes)
      ? maxProposerForwards
      : proposerSharedForwards;
  }

  /** Cancels and requeues the batches in flight after the leader has changed or been lost. */
  abandon(): void {
    this.#era.abort(new Error('another manager leads'));
    this.#era = new AbortController();
    this.#signal = AbortSignal.any([this.#parts.signal, this.#era.signal]);
    this.#batchDelay.end();
  }

  /** Settles the forwarded change sets that this member has now applied, up to log `index`. */
  advance(index: number): void {
    if (this.#decided.length === 0) return;
    for (const decided of this.#decided) if (decided.index <= index) this.#settle(decided);
    this.#decided = this.#decided.filter((decided) => decided.index > index);
  }

  async #send({ id, leader, sets }: ForwardedBatch, signal: AbortSignal): Promise<void> {
    const { outbox, clock } = this.#parts;
    const beganMs = clock.nowMs();
    // If the attempt fails before the request is sent, it puts no change set in doubt.
    let hasGone = false;
    try {
      const left = await this.#leftOf(sets, signal);
      if (left.length === 0) {
        outbox.takeEntry(id);
        return;
      }
      hasGone = true;
      const request = newSubmitRequest({
        sets: left.map((set) => set.bytes),
        knownRevision: left.some(({ isInDoubt }) => isInDoubt) ? this.#parts.revision() : 0,
      });
      const answer = await this.#parts.leader.submit(leader, request, signal);
      outbox.takeEntry(id);
      if (this.#answered(left, answer)) {
        this.#batchDelay.begin(left.length, clock.nowMs() - beganMs);
        return;
      }
    } catch (error) {
      const isUnsent = isShoalError(error) && error.fields['unsent'] === true;
      outbox.takeEntry(id);
      outbox.requeue(sets, hasGone && !isUnsent);
      if (signal.aborted) return;
      if (!isShoalError(error)) throw error;
    }
    await clock.sleep(proposerRetryMs, signal).catch(() => undefined);
  }

  /**
   * Returns the change sets that still have no outcome. A resent set may have been applied so long
   * ago that the leader has forgotten it and would apply it twice. So this member first catches up,
   * and the leader accepts the set only if it remembers all outcomes since that revision.
   */
  async #leftOf(sets: readonly WaitingSet[], signal: AbortSignal): Promise<readonly WaitingSet[]> {
    if (!sets.some(({ isInDoubt }) => isInDoubt)) return sets;
    await this.#parts.caughtUp(signal);
    return sets.filter((set) => this.#parts.outbox.get(set.id) === set);
  }

  /**
   * Handles the leader's response. Returns true if it applied every change set, in which case the
   * next batch needs no backoff.
   */
  #answered(sets: readonly WaitingSet[], answer: SubmitResponse): boolean {
    const doubtful: WaitingSet[] = [];
    const untouched: WaitingSet[] = [];
    let decided = 0;
    for (const [at, set] of sets.entries()) {
      const result = answer.sets[at]?.result ?? SubmitResult.submitUnknown;
      const reason = dropReasons.get(result);
      if (result === SubmitResult.submitDecided) {
        decided += 1;
        this.#decide({ set, index: answer.index });
      } else if (result === SubmitResult.submitUnfit && !set.isInDoubt) {
        this.#parts.outbox.settle(set.id, { kind: 'refused', refusal: { kind: 'level' } });
      } else if (reason !== undefined && !set.isInDoubt) {
        this.#parts.outbox.settle(set.id, { kind: 'dropped', reason });
      } else if (result === SubmitResult.submitUnknown) doubtful.push(set);
      else untouched.push(set);
    }
    this.#parts.outbox.requeue(untouched, false);
    this.#parts.outbox.requeue(doubtful, true);
    return decided === sets.length;
  }

  #decide(decided: Decided): void {
    if (decided.index <= this.#parts.appliedIndex()) this.#settle(decided);
    else this.#decided.push(decided);
    // While this member applies nothing, pending sets time out and new ones replace them. Discard
    // the timed-out ones to bound the list.
    if (this.#decided.length > decidedMax) {
      const { outbox } = this.#parts;
      this.#decided = this.#decided.filter(({ set }) => outbox.get(set.id) === set);
    }
  }

  #settle({ set }: Decided): void {
    this.#parts.outbox.settle(set.id, this.#parts.outcomeOf(set.id) ?? { kind: 'unknown' });
  }
}
