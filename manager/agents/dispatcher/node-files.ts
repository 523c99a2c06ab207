import { fileReferences } from '../../../common/pure/docker/file-references.ts';
import type { TaskId } from '../../../common/pure/ids.ts';
import { newFileData, type FileData } from '../../../proto/gen/dispatcher.ts';
import { Table, TaskState } from '../../../proto/gen/objects.ts';
import type { TaskRow } from '../../store/rows.ts';
import { taskState } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';

/** The secrets and configs that one assignment stream has sent to its node, and the tasks that need them. */
export class NodeFiles {
  readonly #idsOfTask = new Map<TaskId, readonly string[]>();
  /**
   * Reference counts: for each secret or config that the node holds, the number of tasks that need
   * it.
   */
  readonly #users = new Map<string, number>();

  /**
   * Updates the task's references to secrets and configs. A task that has ended or is to stop has
   * none.
   * @returns the secrets and configs that the node lacks. One that was removed from the cluster is
   *   left out, and the agent rejects the task.
   */
  need(view: StoreView, task: TaskRow): FileData[] {
    this.forget(task.id);
    if (task.desiredState > TaskState.running || taskState(task) > TaskState.running) return [];
    const ids: string[] = [];
    const lacking: FileData[] = [];
    for (const { kind, id } of fileReferences(task.revision.spec.task?.container)) {
      const users = this.#users.get(id);
      if (users === undefined) {
        const row = view.row(kind === 'secret' ? Table.secrets : Table.configs, id);
        if (row === undefined) continue;
        lacking.push(newFileData({ id, data: row.content.data, templating: row.spec.templating }));
      }
      this.#users.set(id, (users ?? 0) + 1);
      ids.push(id);
    }
    if (ids.length > 0) this.#idsOfTask.set(task.id, ids);
    return lacking;
  }

  /** Releases the task's references to secrets and configs. */
  forget(taskId: TaskId): void {
    for (const id of this.#idsOfTask.get(taskId) ?? [])
      this.#users.set(id, (this.#users.get(id) ?? 1) - 1);
    this.#idsOfTask.delete(taskId);
  }

  /** Takes the ids that no task needs any more; the caller tells the node to drop them. */
  takeUnused(): string[] {
    const unused = [...this.#users].flatMap(([id, users]) => (users === 0 ? [id] : []));
    for (const id of unused) this.#users.delete(id);
    return unused;
  }
}
