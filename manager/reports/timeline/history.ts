import { asId, shortId } from '../../../common/pure/ids.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { nodeNameOf } from '../../specs/nodes/names.ts';
import { taskName } from '../../specs/tasks/task-name.ts';
import { maxSpecRevisions } from '../../store/spec-revisions.ts';
import type { StoreView } from '../../store/view.ts';
import type { RowNote, TimelineRecord } from './records.ts';

/** What is still known about a task. The name is empty if only the service is. */
export interface TaskOrigin {
  readonly serviceId: string;
  readonly name: string;
}

const namedTables = { networks: Table.networks, secrets: Table.secrets, configs: Table.configs };

/** Controllers whose change sets each concern the tasks of one service. */
const perService = /^controller:(?:restart|replicated|update|scheduler|global|job)$/;

/** Resolves the ids in timeline records, also those of objects that the store has deleted. */
export class History {
  readonly view: StoreView;
  readonly #removed = new Map<string, { readonly table: string; readonly name: string }>();
  readonly #deletedTasks = new Map<string, TaskOrigin>();

  constructor(view: StoreView, records: readonly TimelineRecord[]) {
    this.view = view;
    for (const { action, detail, rows } of records)
      for (const { verb, table, id } of rows)
        if (verb === 'delete' && detail !== '' && `${action.replace(' remove', '')}s` === table)
          this.#removed.set(id, { table, name: detail });
    for (const record of records.toReversed()) this.#traceDeletedTasks(record);
  }

  /** The name of an object, or else its short id. The id of a volume or a stack is its name. */
  nameOf(table: string, id: string): string {
    const removed = this.#removed.get(id);
    if (removed !== undefined) return removed.name;
    if (table === 'nodes') return nodeNameOf(this.view, id);
    if (table === 'services')
      return this.view.service(asId<'service'>(id))?.current.spec.name ?? shortId(id);
    if (table === 'pushedImages')
      return this.view.row(Table.pushedImages, id)?.spec.tag ?? shortId(id);
    if (!Object.hasOwn(namedTables, table)) return id;
    const stored = namedTables[table as keyof typeof namedTables];
    return this.view.row(stored, id)?.spec.name ?? shortId(id);
  }

  /** Ids of the removed services that had this name or id. */
  removedServices(ref: string): readonly string[] {
    return [...this.#removed]
      .filter(([id, { table, name }]) => table === 'services' && (id === ref || name === ref))
      .map(([id]) => id);
  }

  originOf(taskId: string): TaskOrigin | undefined {
    const task = this.view.task(asId<'task'>(taskId));
    if (task === undefined) return this.#deletedTasks.get(taskId);
    const name = taskName(this.view, task, (id) => this.nameOf('nodes', id));
    return { serviceId: task.serviceId, name };
  }

  /** The spec that `revision` wrote and the one before it, as far as the store has them. */
  specsAt(
    id: string,
    revision: number,
  ): Readonly<Record<'before' | 'after', ServiceSpec | undefined>> {
    const serviceId = asId<'service'>(id);
    // Only the newest revisions of an existing service have no gaps.
    const kept = this.view.service(serviceId) && this.view.specRevisions(serviceId);
    const before = kept?.slice(-maxSpecRevisions).findLast(({ version }) => version < revision);
    return { before: before?.spec, after: this.view.specRevision(serviceId, revision)?.spec };
  }

  /** A deleted task belongs to the service of a known task in the same change set, and a restart stays in its slot. */
  #traceDeletedTasks({ line, rows }: TimelineRecord): void {
    if (!perService.test(line.actor)) return;
    const ids = rows.filter(({ table }) => table === 'tasks').map(({ id }) => id);
    const origins = ids.map((id) => this.originOf(id));
    const known = origins.find((origin) => origin !== undefined);
    if (known === undefined) return;
    const origin = line.actor === 'controller:restart' ? known : { ...known, name: '' };
    for (const [at, id] of ids.entries())
      if (origins[at] === undefined) this.#deletedTasks.set(id, origin);
  }
}

export function writesServiceSpec({ verb, table, facets }: RowNote): boolean {
  return table === 'services' && (verb === 'create' || facets.includes('spec'));
}
