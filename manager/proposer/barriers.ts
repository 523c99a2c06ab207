import { ShoalError } from '../../common/pure/errors.ts';
import type { ErrorCodeName } from '../../common/pure/errors.ts';

interface Barrier {
  readonly sinceMs: number;
  readonly promise: Promise<void>;
  resolve(): void;
  reject(error: Error): void;
}

/** The read barriers that share one ReadIndex request. */
interface Round {
  readonly requestId: number;
  readonly barriers: readonly Barrier[];
}

/**
 * Read barriers for linearizable reads. One ReadIndex request is in flight at a time, and it serves
 * all barriers created before it was sent.
 */
export class Barriers {
  readonly #ask: () => number;
  /** Barriers waiting for the next ReadIndex request. */
  #waiting: Barrier[] = [];
  #asked: Round | undefined;
  /** Barriers that have their read index and wait for the store to apply up to it. */
  #answered: (Barrier & { readonly index: number })[] = [];
  #isPlanned = false;

  /** @param ask sends a ReadIndex request to the consensus thread and returns its request id. */
  constructor(ask: () => number) {
    this.#ask = ask;
  }

  get size(): number {
    return this.#waiting.length + (this.#asked?.barriers.length ?? 0) + this.#answered.length;
  }

  /** Creates a read barrier. The promise rejects with a `ShoalError` if the barrier fails. */
  add(nowMs: number): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    // The caller may have stopped waiting, so avoid an unhandled rejection.
    promise.catch(() => undefined);
    this.#waiting.push({ sinceMs: nowMs, promise, resolve, reject });
    this.#plan();
    return promise;
  }

  /** Handles a ReadIndex response. An undefined `index` means that there is no leader. */
  answer(requestId: number, index: number | undefined, appliedIndex: number): void {
    const round = this.#asked;
    if (round?.requestId !== requestId) return;
    this.#asked = undefined;
    for (const barrier of round.barriers) {
      if (index === undefined) fail(barrier, 'lostQuorum', 'no manager leads at the moment');
      else this.#answered.push({ ...barrier, index });
    }
    this.advance(appliedIndex);
    this.#plan();
  }

  /** Resolves the barriers whose read index is at most the store's `appliedIndex`. */
  advance(appliedIndex: number): void {
    if (this.#answered.length === 0) return;
    for (const barrier of this.#answered) if (barrier.index <= appliedIndex) barrier.resolve();
    this.#answered = this.#answered.filter((barrier) => barrier.index > appliedIndex);
  }

  /** Rejects barriers created before `sinceMs` with a timeout. */
  expire(sinceMs: number): void {
    const isOld = (barrier: Barrier): boolean => barrier.sinceMs < sinceMs;
    for (const barrier of this.#all()) {
      if (isOld(barrier))
        fail(barrier, 'timeout', 'timed out waiting for the cluster to confirm a read');
    }
    this.#waiting = this.#waiting.filter((barrier) => !isOld(barrier));
    this.#answered = this.#answered.filter((barrier) => !isOld(barrier));
    if (this.#asked?.barriers.every(isOld) === true) this.#asked = undefined;
    this.#plan();
  }

  /** Rejects all pending barriers. */
  failAll(code: ErrorCodeName, message: string): void {
    for (const barrier of this.#all()) fail(barrier, code, message);
    this.#waiting = [];
    this.#asked = undefined;
    this.#answered = [];
  }

  #all(): Barrier[] {
    return [...this.#waiting, ...(this.#asked?.barriers ?? []), ...this.#answered];
  }

  /** Sends the ReadIndex request in a microtask, so that barriers created together share it. */
  #plan(): void {
    if (this.#isPlanned || this.#asked !== undefined || this.#waiting.length === 0) return;
    this.#isPlanned = true;
    queueMicrotask(() => {
      this.#isPlanned = false;
      if (this.#asked !== undefined || this.#waiting.length === 0) return;
      const barriers = this.#waiting;
      this.#waiting = [];
      this.#asked = { requestId: this.#ask(), barriers };
    });
  }
}

function fail(barrier: Barrier, code: ErrorCodeName, message: string): void {
  barrier.reject(new ShoalError(code, message));
}
