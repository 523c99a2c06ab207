import type { RequestContext } from '../../../common/ports/api-call.ts';
import type { NodeId, ServiceId } from '../../../common/pure/ids.ts';
import { isGranted, isInScope, type StackScope } from '../../../common/pure/access/stack-scope.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { stackOf } from '../../stacks/rules/stack.ts';
import { networkBucket, secretBucket } from '../../store/buckets.ts';
import type { FacetKey } from '../../store/ops.ts';
import type { SpecRevisionRow, TaskRow } from '../../store/rows.ts';
import { type RowIn, TableView } from '../../store/table-view.ts';
import type { AnyRow, ListedTable, RowOf, StoredTable } from '../../store/tables.ts';
import type { ClaimKey, StoreView } from '../../store/view.ts';
import { foreignNameMask } from './masks.ts';
import { isPurgedIncident } from '../../logs/rules/purge-logs.ts';

/**
 * The store as a caller may see it. For a stack token, the objects of other stacks do not exist, so no list, filter or id prefix finds them.
 * Use it only to read: a change must be computed on the whole store.
 */
export function viewFor(view: StoreView, { scope }: Pick<RequestContext, 'scope'>): StoreView {
  return scope === undefined ? view : new ScopedView(view, scope);
}

/** Which rows are visible. A table without an entry is empty. */
type RowFilters = { readonly [Key in StoredTable]?: (row: RowOf[Key]) => boolean };

const always = (): boolean => true;

function rowFilters(view: StoreView, scope: StackScope): RowFilters {
  const owns = (spec: Parameters<typeof stackOf>[0]): boolean => isInScope(scope, stackOf(spec));
  const uses = (bucket: string): boolean =>
    view.servicesUsing(bucket).some(({ current }) => owns(current.spec));
  return {
    [Table.clusters]: always,
    [Table.nodes]: always,
    [Table.stacks]: ({ id }) => isInScope(scope, id),
    [Table.maintenances]: ({ id }) => isInScope(scope, id),
    [Table.releaseParts]: ({ spec }) => isInScope(scope, spec.stack),
    [Table.slots]: ({ identity }) => isInScope(scope, identity.stack),
    [Table.incidents]: (row) => isInScope(scope, row.record.stack) && !isPurgedIncident(view, row),
    [Table.services]: ({ current }) => owns(current.spec),
    // A service can pass to another stack and keep its tasks.
    [Table.tasks]: (task) => owns((view.service(task.serviceId)?.current ?? task.revision).spec),
    [Table.networks]: ({ id, spec }) =>
      owns(spec) ||
      spec.ingress ||
      isGranted(scope, 'network', spec.name) ||
      uses(networkBucket(id)),
    [Table.secrets]: ({ id, spec }) =>
      owns(spec) || isGranted(scope, 'secret', spec.name) || uses(secretBucket(id)),
    // Unlike a secret, a config is shown with its data.
    [Table.configs]: ({ spec }) => owns(spec) || isGranted(scope, 'config', spec.name),
    // These explain why a task waits. They have no label, so the code that lists them asks `manager/stacks/plan/rules/owners.ts`.
    [Table.volumes]: always,
    [Table.fileTrees]: always,
    [Table.pushedImages]: always,
    [Table.backupRepositories]: always,
  };
}

class ScopedView extends TableView implements StoreView {
  readonly #whole: StoreView;
  readonly #filters: Partial<Record<Table, (row: AnyRow) => boolean>>;
  readonly #scope: StackScope;
  #mask: ((text: string) => string) | undefined;

  constructor(whole: StoreView, scope: StackScope) {
    super();
    this.#whole = whole;
    this.#scope = scope;
    this.#filters = rowFilters(whole, scope) as Partial<Record<Table, (row: AnyRow) => boolean>>;
  }

  get revision(): number {
    return this.#whole.revision;
  }

  get clusterMs(): number {
    return this.#whole.clusterMs;
  }

  get level(): number {
    return this.#whole.level;
  }

  row<Key extends Table>(table: Key, key: string): RowIn<Key> | undefined {
    const row = this.#whole.row(table, key);
    return row !== undefined && this.#shows(table, row) ? this.#masked(table, row) : undefined;
  }

  rows<Key extends ListedTable>(table: Key): readonly RowOf[Key][] {
    return this.#visible(table, this.#whole.eachRow(table));
  }

  eachRow<Key extends ListedTable>(table: Key): Iterable<RowOf[Key]> {
    return this.rows(table);
  }

  rowsBy<Key extends ListedTable>(table: Key, key: string): readonly RowOf[Key][] {
    return this.#visible(table, this.#whole.rowsBy(table, key));
  }

  tasks(): Iterable<TaskRow> {
    return this.#visible(Table.tasks, this.#whole.tasks());
  }

  tasksOfService(id: ServiceId): readonly TaskRow[] {
    return this.#visible(Table.tasks, this.#whole.tasksOfService(id));
  }

  tasksOfSlot(id: ServiceId, slot: number): readonly TaskRow[] {
    return this.#visible(Table.tasks, this.#whole.tasksOfSlot(id, slot));
  }

  /** Includes the tasks of other stacks without their names, because their reservations and ports decide what fits. Never list the result. */
  tasksOfNode(id: NodeId): readonly TaskRow[] {
    return this.#whole
      .tasksOfNode(id)
      .map((task) => (this.#shows(Table.tasks, task) ? task : unnamed(task)));
  }

  retiredTasks(): Iterable<TaskRow> {
    return this.#visible(Table.tasks, this.#whole.retiredTasks());
  }

  servicesWithTasks(): Iterable<ServiceId> {
    return [...this.#whole.servicesWithTasks()].filter((id) => this.tasksOfService(id).length > 0);
  }

  specRevision(id: ServiceId, version: number): SpecRevisionRow | undefined {
    return this.service(id) && this.#whole.specRevision(id, version);
  }

  specRevisions(id: ServiceId): readonly SpecRevisionRow[] {
    return this.service(id) ? this.#whole.specRevisions(id) : [];
  }

  claimOwner(space: string, key: string): string | undefined {
    return this.#whole.claimOwner(space, key);
  }

  claimsOf(owner: string): readonly ClaimKey[] {
    return this.#whole.claimsOf(owner);
  }

  claimCount(space: string): number {
    return this.#whole.claimCount(space);
  }

  bucketVersion(bucket: string): number {
    return this.#whole.bucketVersion(bucket);
  }

  isInFlight(facet: FacetKey): boolean {
    return this.#whole.isInFlight(facet);
  }

  #shows(table: Table, row: AnyRow): boolean {
    return this.#filters[table]?.(row) === true;
  }

  #visible<Row extends AnyRow>(table: Table, rows: Iterable<Row>): Row[] {
    return [...rows]
      .filter((row) => this.#shows(table, row))
      .map((row) => this.#masked(table, row));
  }

  /** The reason why a task waits or has failed can name what is in its way. */
  #masked<Row extends AnyRow>(table: Table, row: Row): Row {
    if (table !== Table.tasks) return row;
    const { error, networkError, explanation } = row as TaskRow;
    if (error + networkError + explanation === '') return row;
    const mask = (this.#mask ??= foreignNameMask({ view: this.#whole, scope: this.#scope }));
    return {
      ...row,
      error: mask(error),
      networkError: mask(networkError),
      explanation: mask(explanation),
    };
  }
}

function unnamed(task: TaskRow): TaskRow {
  const { revision } = task;
  return { ...task, revision: { ...revision, spec: { ...revision.spec, name: '(other stacks)' } } };
}
