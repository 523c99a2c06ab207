import type { TaskRow } from '../store/rows.ts';
import { bySlot, TaskGroups, type TraitGroup } from '../store/task-groups.ts';

/** What tasks ask for and were told. */
interface Told {
  /** Version of the spec that they run, which names their networks. */
  readonly specVersion: number;
  /** Why they could not have their addresses; empty for those that were told nothing yet. */
  readonly error: string;
}

export type UnallocatedGroup = TraitGroup<Told>;

/** Tasks that wait for addresses, by service and by what they were told. */
export class UnallocatedTasks {
  readonly #groups = new TaskGroups<Told>(
    ({ revision, networkError }) => `${revision.version}/${networkError}`,
    ({ revision, networkError }) => ({ specVersion: revision.version, error: networkError }),
  );
  /** Rows as they were added. */
  readonly #rows = new Map<string, TaskRow>();

  /** Ids of services with such tasks. */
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

  /** Takes away the task, if it is there. */
  remove(taskId: string): void {
    const task = this.#rows.get(taskId);
    if (task === undefined) return;
    this.#rows.delete(taskId);
    this.#groups.remove(task);
  }
}

/** Tasks of all groups, the lower slots first. Nothing more comes of a group once `isSettled` says so, but for one that was up next. */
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
