import { limits } from '../../common/pure/limits.ts';
import { TransientMap } from '../../common/pure/transient-map.ts';
import { Writer } from '../../proto/gen/wire.ts';
import type { SetOutcome } from './port.ts';
import { maxProposerSets } from './limits.ts';

/** Protobuf tag of `Batch.sets`: field 1, length-delimited. */
const setsTag = 10;
/** Protobuf tag of `Batch.check`: field 2, length-delimited. */
const checkTag = 18;
/** Upper bound on the bytes that the tag, length and timestamp add to an encoded change set. */
const setOverheadBytes = 16;

/** A submitted change set that has no outcome yet. */
export interface WaitingSet {
  readonly id: string;
  /** The encoded change set, without its timestamp. */
  readonly bytes: Uint8Array;
  readonly ops: number;
  /** The Raft term in which the set must be proposed; 0 means any term. */
  readonly term: number;
  readonly sinceMs: number;
  /** True if the set was sent before, so it may take effect even if this attempt fails. */
  isInDoubt: boolean;
  readonly outcome: Promise<SetOutcome>;
  resolve(outcome: SetOutcome): void;
}

/**
 * Tracks pending change sets: those still queued, and those sent whose outcome is not yet known.
 */
export class Outbox {
  readonly #sets = new TransientMap<string, WaitingSet>();
  #queue: WaitingSet[] = [];
  readonly #entries = new TransientMap<number, readonly WaitingSet[]>();
  #bytes = 0;

  get size(): number {
    return this.#sets.size;
  }

  /** Number of proposed entries or forwarded batches that await a response. */
  get entries(): number {
    return this.#entries.size;
  }

  get queued(): number {
    return this.#queue.length;
  }

  /** True if a queued change set was sent before and so may already have been applied. */
  get hasDoubts(): boolean {
    return this.#queue.some(({ isInDoubt }) => isInDoubt);
  }

  /**
   * True if adding a change set of size `bytes` would exceed the limit on pending sets or bytes.
   */
  isFull(bytes: number): boolean {
    return this.size >= maxProposerSets || this.#bytes + bytes > limits.proposerBytes;
  }

  /** True if the queued change sets do not all fit in one batch of `bytesMax`. */
  overflows(bytesMax: number): boolean {
    return this.#countWithin(bytesMax) < this.#queue.length;
  }

  get(setId: string): WaitingSet | undefined {
    return this.#sets.get(setId);
  }

  add(set: Pick<WaitingSet, 'id' | 'bytes' | 'ops' | 'term' | 'sinceMs'>): WaitingSet {
    const { promise, resolve } = Promise.withResolvers<SetOutcome>();
    const waiting = { ...set, isInDoubt: false, outcome: promise, resolve };
    this.#sets.set(set.id, waiting);
    this.#queue.push(waiting);
    this.#bytes += set.bytes.length;
    return waiting;
  }

  /**
   * Dequeues the change sets for the next log entry and returns the entry's data.
   * @param stamp the encoded timestamp, appended to each set.
   * @param check the encoded state checksum to include, if any.
   */
  nextEntry(requestId: number, stamp: Uint8Array, check: Uint8Array | undefined): Uint8Array {
    const writer = new Writer();
    for (const { bytes } of this.nextBatch(requestId, limits.entryBytes)) {
      const mark = writer.begin(setsTag);
      writer.raw(bytes);
      writer.raw(stamp);
      writer.finish(mark);
    }
    if (check !== undefined) writer.bytes(checkTag, check);
    return writer.take();
  }

  /**
   * Dequeues the next batch: as many change sets as fit in `bytesMax` when encoded, and at least
   * one.
   */
  nextBatch(requestId: number, bytesMax: number): readonly WaitingSet[] {
    const sets = this.#queue.splice(0, this.#countWithin(bytesMax));
    this.#entries.set(requestId, sets);
    return sets;
  }

  /**
   * Puts those of `sets` that are still pending back at the front of the queue. `isInDoubt` marks
   * them as possibly applied; resending is safe because the store deduplicates by id.
   */
  requeue(sets: readonly WaitingSet[], isInDoubt: boolean): void {
    const queued = new Set(this.#queue);
    const left = sets.filter((set) => this.#sets.get(set.id) === set && !queued.has(set));
    for (const set of left) set.isInDoubt ||= isInDoubt;
    this.#queue.unshift(...left);
  }

  /** Stops waiting for responses to all proposed entries, and returns their pending change sets. */
  takeProposed(): readonly WaitingSet[] {
    const queued = new Set(this.#queue);
    this.#entries.clear();
    return this.#sets.values().filter((set) => !queued.has(set));
  }

  /** Stops tracking the entry or batch with this request id and returns its change sets. */
  takeEntry(requestId: number): readonly WaitingSet[] {
    const sets = this.#entries.get(requestId) ?? [];
    this.#entries.delete(requestId);
    return sets;
  }

  /** Removes requeued change sets from the queue if they have meanwhile got an outcome. */
  forgetSettled(): void {
    this.#queue = this.#queue.filter((set) => this.#sets.get(set.id) === set);
  }

  /** Reports the outcome of a change set to its caller and stops tracking the set. */
  settle(setId: string, outcome: SetOutcome): void {
    const waiting = this.#sets.get(setId);
    if (waiting === undefined) return;
    this.#sets.delete(setId);
    this.#bytes -= waiting.bytes.length;
    waiting.resolve(outcome);
  }

  /**
   * Settles every pending change set: with `dropped` if it was never sent, otherwise as `unknown`.
   */
  settleAll(dropped: SetOutcome): void {
    this.settleQueued(() => true, dropped);
    for (const id of this.#sets.keys()) this.settle(id, { kind: 'unknown' });
    this.#entries.clear();
  }

  /**
   * Settles all sent change sets after a snapshot replaced the store. Each gets its outcome from
   * `outcomeOf`, or `unknown` if the store has forgotten it. None may be resent, because it could
   * take effect twice.
   */
  settleGone(outcomeOf: (setId: string) => SetOutcome | undefined): void {
    const untouched = new Set(this.#queue.filter((set) => !set.isInDoubt));
    this.#queue = [...untouched];
    for (const set of this.#sets.values()) {
      if (!untouched.has(set)) this.settle(set.id, outcomeOf(set.id) ?? { kind: 'unknown' });
    }
  }

  /**
   * Times out change sets submitted before `sinceMs`: with `dropped` if never sent, otherwise as
   * `unknown`.
   */
  expire(sinceMs: number, dropped: SetOutcome): void {
    const isOld = (set: WaitingSet): boolean => set.sinceMs < sinceMs;
    this.settleQueued(isOld, dropped);
    for (const set of this.#sets.values()) {
      if (isOld(set)) this.settle(set.id, { kind: 'unknown' });
    }
    for (const [requestId, sets] of this.#entries.entries()) {
      if (sets.every((set) => !this.#sets.has(set.id))) this.#entries.delete(requestId);
    }
  }

  /**
   * Settles the queued change sets that match with `outcome`, or as `unknown` if they were sent
   * before.
   */
  settleQueued(matches: (set: WaitingSet) => boolean, outcome: SetOutcome): void {
    const gone = this.#queue.filter(matches);
    this.#queue = this.#queue.filter((set) => !matches(set));
    for (const set of gone) this.settle(set.id, set.isInDoubt ? { kind: 'unknown' } : outcome);
  }

  #countWithin(bytesMax: number): number {
    let bytes = 0;
    let ops = 0;
    let count = 0;
    for (const set of this.#queue) {
      bytes += set.bytes.length + setOverheadBytes;
      ops += set.ops;
      const isTooMuch = bytes > bytesMax || ops > limits.entryOps;
      if (count > 0 && isTooMuch) break;
      count += 1;
    }
    return count;
  }
}
