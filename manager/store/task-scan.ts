import type { TaskRow } from './rows.ts';
import { taskPages } from './task-pages.ts';
import type { StoreView } from './view.ts';

/**
 * Incrementally scans all tasks of a view to build an index, while the view keeps changing.
 *
 * Rows come from lists, which is much cheaper than a lookup by id. Tasks that changed during the
 * scan are skipped, because their listed row may be stale.
 */
export class TaskScan {
  /** Ids of the tasks that changed during the scan; undefined when no scan is running. */
  #changed: Set<string> | undefined;

  /** Passes each unchanged task to `add`, one page per step. */
  *steps(view: StoreView, add: (task: TaskRow) => void): Generator<undefined, undefined> {
    const changed = new Set<string>();
    this.#changed = changed;
    for (const page of taskPages(view)) {
      for (const task of page) if (!changed.has(task.id)) add(task);
      yield undefined;
    }
    if (this.#changed === changed) this.#changed = undefined;
    return undefined;
  }

  /** Records that a task changed and the index has already re-read it, so the scan skips it. */
  skip(taskId: string): void {
    this.#changed?.add(taskId);
  }
}
