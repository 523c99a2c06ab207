import type { Decider } from '../store/decider.ts';
import type { StoreView } from '../store/view.ts';
import type { WorkItem } from './work-queue.ts';

/** Pages of keys that a resync processes between two rests. A small store has hardly more. */
const pagesPerRest = 8;

/**
 * A resync: one pass over every key of every decider. Keys are generated lazily in pages, so a
 * page's cost does not depend on the store's size. Rows added meanwhile may be skipped, since their
 * events queue them anyway.
 */
export class Resync {
  readonly #pages: Iterator<readonly WorkItem[], undefined>;
  readonly #restMs: number;
  #taken = 0;
  #restsUntilMs = 0;

  /**
   * @param restMs pause after every few pages, to leave CPU for other work; 0 for an urgent resync.
   */
  constructor(deciders: readonly Decider[], view: StoreView, restMs: number) {
    this.#pages = pagesOf(deciders, view);
    this.#restMs = restMs;
  }

  /** The time at which the resync's current rest ends. */
  get restsUntilMs(): number {
    return this.#restsUntilMs;
  }

  /**
   * Returns the next page of work items, which may be empty; undefined when the resync is complete.
   */
  next(nowMs: number): readonly WorkItem[] | undefined {
    this.#taken += 1;
    if (this.#taken % pagesPerRest === 0) this.#restsUntilMs = nowMs + this.#restMs;
    return this.#pages.next().value;
  }
}

function* pagesOf(
  deciders: readonly Decider[],
  view: StoreView,
): Generator<readonly WorkItem[], undefined> {
  for (const [index, decider] of deciders.entries()) {
    for (const keys of decider.allKeys(view)) yield keys.map((key) => ({ decider: index, key }));
  }
  return undefined;
}
