/** A unit of work for the control loop: one key for one decider to reconcile. */
export interface WorkItem {
  /** Index of the decider in the control loop's list. */
  readonly decider: number;
  readonly key: string;
}

interface Wake {
  readonly atMs: number;
  readonly item: WorkItem;
}

/**
 * The control loop's work queue: FIFO and deduplicating, with support for delayed items. If an item
 * is scheduled for several times, the earliest wins.
 */
export class WorkQueue {
  readonly #ready = new Map<string, WorkItem>();
  readonly #dueAtMs = new Map<string, number>();
  readonly #wakes: Wake[] = [];
  /** Items in backoff, with the time before which they must not run even if added again. */
  readonly #heldUntilMs = new Map<string, number>();

  get readyCount(): number {
    return this.#ready.size;
  }

  /** Queues `item` unless it is already queued or in backoff. */
  add(item: WorkItem): void {
    const name = nameOf(item);
    if (!this.#ready.has(name) && !this.#heldUntilMs.has(name)) this.#ready.set(name, item);
  }

  /** Puts `item` in backoff: it is queued at `untilMs`, and never earlier. */
  hold(item: WorkItem, untilMs: number): void {
    const name = nameOf(item);
    this.#ready.delete(name);
    this.#heldUntilMs.set(name, untilMs);
    this.#dueAtMs.set(name, untilMs);
    this.#push({ atMs: untilMs, item });
  }

  /** Schedules `item` for `atMs`, unless it is already scheduled earlier or is in backoff. */
  addAt(item: WorkItem, atMs: number): void {
    const name = nameOf(item);
    const known = this.#dueAtMs.get(name);
    if (known !== undefined && (known <= atMs || this.#heldUntilMs.has(name))) return;
    this.#dueAtMs.set(name, atMs);
    this.#push({ atMs, item });
  }

  /** The time at which the next delayed item is due; undefined if there is none. */
  nextDueMs(): number | undefined {
    this.#dropOutdated();
    return this.#wakes[0]?.atMs;
  }

  /** Moves the delayed items that are due by `nowMs` to the ready queue. */
  wakeDue(nowMs: number): void {
    for (
      let dueMs = this.nextDueMs();
      dueMs !== undefined && dueMs <= nowMs;
      dueMs = this.nextDueMs()
    ) {
      const wake = this.#pop();
      if (wake === undefined) return;
      this.#dueAtMs.delete(nameOf(wake.item));
      this.#heldUntilMs.delete(nameOf(wake.item));
      this.add(wake.item);
    }
  }

  /** Dequeues the oldest ready item. */
  take(): WorkItem | undefined {
    for (const [name, item] of this.#ready) {
      this.#ready.delete(name);
      return item;
    }
    return undefined;
  }

  /**
   * Pops stale timers off the heap: those whose item was rescheduled or has already been queued.
   */
  #dropOutdated(): void {
    for (;;) {
      const first = this.#wakes[0];
      if (first === undefined || this.#dueAtMs.get(nameOf(first.item)) === first.atMs) return;
      this.#pop();
    }
  }

  /** Inserts a timer into the binary min-heap ordered by due time. */
  #push(wake: Wake): void {
    const heap = this.#wakes;
    let at = heap.length;
    heap.push(wake);
    while (at > 0) {
      const parent = (at - 1) >> 1;
      const above = heap[parent];
      if (above === undefined || above.atMs <= wake.atMs) break;
      heap[at] = above;
      at = parent;
    }
    heap[at] = wake;
  }

  #pop(): Wake | undefined {
    const heap = this.#wakes;
    const first = heap[0];
    const last = heap.pop();
    if (first === undefined || last === undefined || heap.length === 0) return first;
    let at = 0;
    for (;;) {
      const child = this.#earlierChild(at);
      const below = heap[child];
      if (below === undefined || below.atMs >= last.atMs) break;
      heap[at] = below;
      at = child;
    }
    heap[at] = last;
    return first;
  }

  #earlierChild(at: number): number {
    const left = this.#wakes[2 * at + 1];
    const right = this.#wakes[2 * at + 2];
    return left !== undefined && right !== undefined && right.atMs < left.atMs
      ? 2 * at + 2
      : 2 * at + 1;
  }
}

export function nameOf({ decider, key }: WorkItem): string {
  return `${decider} ${key}`;
}
