import type { TaskRow } from './rows.ts';
import { taskPages } from './task-pages.ts';
import type { StoreView } from './view.ts';

/**
 * Reads all tasks of a view for an index, while changes of the view go on and are told: a row comes out of a list, which is far cheaper than a
 * look by its id, unless it may have changed since that list was made.
 */
export class TaskScan {
  /** Tasks that were told of since this began; undefined once it is over. */
  #told: Set<string> | undefined;

  /** Gives every task that was not told of to `add`, some a step. */
  *steps(view: StoreView, add: (task: TaskRow) => void): Generator<undefined, undefined> {
    const told = new Set<string>();
    this.#told = told;
    for (const page of taskPages(view)) {
      for (const task of page) if (!told.has(task.id)) add(task);
      yield undefined;
    }
    if (this.#told === told) this.#told = undefined;
    return undefined;
  }

  /** The task has changed, and whoever keeps the index has read it again. */
  tell(taskId: string): void {
    this.#told?.add(taskId);
  }
}
