import { limits } from '../../../common/pure/limits.ts';
import type { StoreEvent } from '../../../manager/store/events.ts';
import type { Store } from '../../../manager/store/store.ts';
import type { Watcher } from '../../../manager/store/watch.ts';
import type { Complain } from './task-rules.ts';

/**
 * The maximum number of reads by the uninterrupted store watcher before the closed watcher is
 * resumed.
 */
const awayTakesMax = 13;

/**
 * Checks invariant S2: a watcher that is repeatedly closed and resumed from its last revision gets
 * the same events as an uninterrupted one. If a snapshot was installed meanwhile, it must be told
 * to list again.
 */
export class ResumedWatch {
  readonly #store: Pick<Store, 'watch'>;
  readonly #complain: Complain;
  #token: number;
  /** The store events that the uninterrupted watcher has received since the resume token. */
  #missed: StoreEvent[] = [];
  #resumes = 0;
  #awayTakes = 0;

  /** @param revision the store's current revision. */
  constructor(store: Pick<Store, 'watch'>, revision: number, complain: Complain) {
    this.#store = store;
    this.#token = revision;
    this.#complain = complain;
  }

  /**
   * Records `events`, which the uninterrupted store watcher has just read, and at intervals
   * compares them with a resumed watcher's.
   */
  took(events: readonly StoreEvent[]): void {
    this.#missed.push(...events);
    this.#awayTakes += 1;
    if (this.#awayTakes <= this.#resumes % awayTakesMax) return;
    const take = this.#resume();
    const isRight =
      take.kind === 'events'
        ? areSame(take.events, this.#missed)
        : take.kind === 'resync' && this.#missed.length > limits.watchQueueEvents;
    if (!isRight)
      this.#complain('S2', `who resumes from ${this.#token} does not get what followed`);
    this.#leaveAt(events.at(-1)?.revision ?? this.#token);
  }

  /**
   * Checks that a resumed watcher is told to resync after a snapshot at `revision` replaced the
   * store's state.
   */
  replaced(revision: number): void {
    if (this.#token < revision && this.#resume().kind !== 'resync')
      this.#complain('S2', `who resumes from ${this.#token} is not told of a snapshot`);
    this.#leaveAt(revision);
  }

  #resume(): ReturnType<Watcher['take']> {
    this.#resumes += 1;
    const watcher = this.#store.watch(this.#token, () => undefined);
    const take = watcher.take();
    watcher.close();
    return take;
  }

  #leaveAt(revision: number): void {
    this.#token = revision;
    this.#missed = [];
    this.#awayTakes = 0;
  }
}

function areSame(some: readonly StoreEvent[], others: readonly StoreEvent[]): boolean {
  return some.length === others.length && some.every((event, at) => event === others[at]);
}
