import { limits } from '../../../common/pure/limits.ts';
import type { StoreEvent } from '../../../manager/store/events.ts';
import type { Store } from '../../../manager/store/store.ts';
import type { Watcher } from '../../../manager/store/watch.ts';
import type { Complain } from './task-rules.ts';

/** It is away for up to so many takes of the other watcher. */
const awayTakesMax = 13;

/**
 * S2: a watcher that is closed again and again, and resumes from the revision of its last event, gets the very events that one gets which
 * never left; or is told to list again where a snapshot came between.
 */
export class ResumedWatch {
  readonly #store: Pick<Store, 'watch'>;
  readonly #complain: Complain;
  #token: number;
  /** What the other watcher got after the token. */
  #missed: StoreEvent[] = [];
  #resumes = 0;
  #awayTakes = 0;

  /** @param revision of the store, now. */
  constructor(store: Pick<Store, 'watch'>, revision: number, complain: Complain) {
    this.#store = store;
    this.#token = revision;
    this.#complain = complain;
  }

  /** The watcher that never left has taken all that there is, which is `events`. */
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

  /** The state was replaced by that of `revision`. */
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
