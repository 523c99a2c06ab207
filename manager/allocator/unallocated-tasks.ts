import type { TaskRow } from '../store/rows.ts';
import { bySlot, TaskGroups, type TraitGroup } from '../store/task-groups.ts';

/** The attributes by which tasks waiting for addresses are grouped. */
interface AllocationTraits {
  /** The tasks' spec version, which determines their networks. */
  readonly specVersion: number;
  /** The tasks' stored allocation error; empty if allocation was not attempted yet. */
  readonly error: string;
}

export type UnallocatedGroup = TraitGroup<AllocationTraits>;

/** Tasks that are waiting for addresses, grouped by service, spec version and allocation error. */
export class UnallocatedTasks {
  readonly #groups = new TaskGroups<AllocationTraits>(
    ({ revision, networkError }) => `${revision.version}/${networkError}`,
    ({ revision, networkError }) => ({ specVersion: revision.version, error: networkError }),
  );
  /** Each task's row as it was added, needed to remove it from its group. */
  readonly #rows = new Map<string, TaskRow>();

  /** Ids of services that have tasks waiting for addresses. */
  get services(): Iterable<string> {
    return this.#groups.services;
  }

  has(serviceId: string): boolean {
    return this.#groups.has(serviceId);
  }

  of(serviceId: string): readonly UnallocatedGroup[] {
    return this.#groups.of(serviceId);
  }

  clear(): void {
    this.#groups.clear();
    this.#rows.clear();
  }

  add(task: TaskRow): void {
    this.#groups.add(task);
    this.#rows.set(task.id, task);
  }

  /** Removes the task, if present. */
  remove(taskId: string): void {
    const task = this.#rows.get(taskId);
    if (task === undefined) return;
    this.#rows.delete(taskId);
    this.#groups.remove(task);
  }
}

/**
 * Merges the tasks of all groups, lowest slot first. Once `isSettled` is true for a group, it
 * yields at most one more task.
 */
export function inOrder(
  groups: readonly UnallocatedGroup[],
  isSettled: (group: UnallocatedGroup) => boolean,
): Iterable<TaskRow> {
  const [first, ...others] = groups.map((group) => unsettled(group, isSettled));
  return first === undefined ? [] : others.reduce(merge, first);
}

type Rows = Generator<TaskRow, undefined>;

function* unsettled(
  group: UnallocatedGroup,
  isSettled: (group: UnallocatedGroup) => boolean,
): Rows {
  for (const task of group.tasks.rows()) {
    if (isSettled(group)) return undefined;
    yield task;
  }
  return undefined;
}

function* merge(left: Rows, right: Rows): Rows {
  let one = left.next().value;
  let other = right.next().value;
  while (one !== undefined || other !== undefined) {
    if (other === undefined || (one !== undefined && bySlot(one, other) < 0)) {
      if (one !== undefined) yield one;
      one = left.next().value;
    } else {
      yield other;
      other = right.next().value;
    }
  }
  return undefined;
}
