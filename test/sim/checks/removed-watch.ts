import type { StoreEvent } from '../../../manager/store/events.ts';
import type { TaskRow } from '../../../manager/store/rows.ts';
import { Table, TaskState } from '../../../proto/gen/objects.ts';
import type { Complain } from './task-rules.ts';

/** How long a removed node's earlier reports may be in flight, in virtual milliseconds. */
const lateMs = 20_000;
const keyedByName: ReadonlySet<Table> = new Set([
  Table.stacks,
  Table.volumes,
  Table.nodeCopies,
  Table.slots,
  Table.imagePins,
  Table.pulledImages,
  Table.keptObjects,
  Table.logPurges,
]);

/**
 * Checks invariant T6: removed objects have no further effect. No id is reused, no task is placed
 * on a removed node, and no task of that node advances its state.
 */
export class RemovedWatch {
  /** The virtual time at which each object was removed from the store, by object id. */
  readonly #gone = new Map<string, number>();
  readonly #complain: Complain;
  readonly #nowMs: () => number;

  constructor(complain: Complain, nowMs: () => number) {
    this.#complain = complain;
    this.#nowMs = nowMs;
  }

  note({ table, key, before, after }: StoreEvent): void {
    if (keyedByName.has(table)) return;
    if (after === undefined) this.#gone.set(key, this.#nowMs());
    else if (before === undefined && this.#gone.has(key)) {
      this.#complain('T6', `${key} was removed, and is there again`);
    } else if (table === Table.tasks) this.#noteTask(after, before);
  }

  #noteTask(task: TaskRow, before: TaskRow | undefined): void {
    const goneMs = this.#gone.get(task.nodeId);
    if (goneMs === undefined) return;
    if (task.nodeId !== before?.nodeId) {
      this.#complain('T6', `task ${task.id} is placed on node ${task.nodeId}, which was removed`);
    }
    const isNews = task.reportedState !== before?.reportedState && this.#nowMs() - goneMs > lateMs;
    if (isNews && task.reportedState !== TaskState.orphaned) {
      this.#complain('T6', `a removed node says that task ${task.id} is ${task.reportedState}`);
    }
  }
}
