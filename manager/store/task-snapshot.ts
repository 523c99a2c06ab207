import type { ServiceId } from '../../common/pure/ids.ts';
import type { TaskRow } from './rows.ts';

interface TaskSource {
  /** Services that have tasks, ascending; the list never changes. */
  readonly services: readonly ServiceId[];
  /** Returns a service's current tasks as an immutable list. */
  readonly tasksOf: (id: ServiceId) => readonly TaskRow[];
  readonly ended: () => void;
}

/**
 * A copy-on-write snapshot of all tasks, ordered by service id and then task id.
 *
 * A service's task list is captured only when the reader reaches it, or just before one of its
 * tasks changes.
 */
export class TaskSnapshot {
  readonly #source: TaskSource;
  readonly #held = new Map<ServiceId, readonly TaskRow[]>();
  /** The service being read. Changes to it and to earlier services no longer matter. */
  #current: ServiceId | undefined;
  #isClosed = false;

  constructor(source: TaskSource) {
    this.#source = source;
  }

  /** Captures a service's tasks before they change, unless they were already read or captured. */
  hold(id: ServiceId): void {
    const isRead = this.#current !== undefined && id <= this.#current;
    if (isRead || this.#held.has(id)) return;
    this.#held.set(id, this.#source.tasksOf(id));
  }

  /** Yields each task once, then closes the snapshot. */
  *rows(): Generator<TaskRow, undefined> {
    for (const id of this.#source.services) {
      if (this.#isClosed) return;
      const tasks = this.#held.get(id) ?? this.#source.tasksOf(id);
      this.#held.delete(id);
      this.#current = id;
      yield* tasks;
    }
    this.close();
  }

  /** Releases the snapshot, so that writes stop capturing tasks for it. Idempotent. */
  close(): void {
    this.#isClosed = true;
    this.#held.clear();
    this.#source.ended();
  }
}
