import type { NodeId, ServiceId } from '../../common/pure/ids.ts';
import type { Read } from '../../proto/gen/changeset.ts';
import { Facet, Table } from '../../proto/gen/objects.ts';
import type { OpLookup } from './change-row.ts';
import { changedBuckets } from './changed-buckets.ts';
import { compareClaims } from './claim-table.ts';
import { evaluateSet } from './evaluate.ts';
import type { SetContent } from './evaluate.ts';
import type { FacetKey } from './ops.ts';
import { compareIds, compareText } from './order.ts';
import { firstNotBefore } from './ordered-rows.ts';
import { PendingClaims } from './pending-claims.ts';
import { PendingRows } from './pending-rows.ts';
import type { Refusal } from './refusal.ts';
import type { SpecRevisionRow, TaskRow } from './rows.ts';
import type { Store } from './store.ts';
import { TableView, type RowIn } from './table-view.ts';
import {
  type ListedTable,
  indexKeys,
  type AnyRow,
  type RowOf,
  type StoredTable,
} from './tables.ts';
import { isRetired } from './task-state.ts';
import type { ClaimKey, StoreView } from './view.ts';
import type { Watcher } from './watch.ts';

/** A change set that was proposed but is not yet applied. */
export interface PendingSet extends SetContent {
  readonly id: string;
}

/**
 * A view of the store with the leader's in-flight change sets applied, so that deciders do not
 * repeat a decision.
 *
 * An applied set leaves the view automatically. A refused set stays until `remove`, so that the
 * caller can notify derived indexes about its rows.
 *
 * Versions of pending facets are predictions (the next revision if there is no other write), and
 * another write may get that revision. A change set must therefore not depend on one: `awaitedBy`
 * returns the set to wait for.
 */
export class PendingView extends TableView implements StoreView, OpLookup {
  readonly #store: Store;
  readonly #base: StoreView;
  readonly #sets = new Map<string, PendingSet>();
  readonly #rows: PendingRows;
  readonly #claims: PendingClaims;
  /** Last pending change of each bucket. */
  readonly #buckets = new Map<string, { readonly setId: string; readonly version: number }>();
  readonly #watcher: Watcher;
  #appliedIndex: number;

  /** @throws ShoalError `limitExceeded` when the store has too many watchers. */
  constructor(store: Store) {
    super();
    this.#store = store;
    this.#base = store.view;
    this.#rows = new PendingRows(store.view, this);
    this.#claims = new PendingClaims(store.view);
    this.#watcher = store.watch(undefined, () => undefined);
    this.#appliedIndex = store.applied.index;
  }

  /** Number of sets in flight. */
  get size(): number {
    this.#follow();
    return this.#sets.size;
  }

  /**
   * Adds a change set that is about to be proposed. If it would be refused, returns the refusal and
   * adds nothing.
   */
  add(set: PendingSet): Refusal | undefined {
    this.#follow();
    const version = this.#base.revision + this.#sets.size + 1;
    const at = { revision: version, clusterMs: this.#base.clusterMs, level: this.level };
    const evaluation = evaluateSet(this, set, at);
    if (evaluation.kind === 'refused') return evaluation.refusal;
    this.#sets.set(set.id, set);
    this.#rows.add(set.id, set.ops, at);
    this.#claims.add(set.id, set.claims);
    for (const name of changedBuckets(evaluation.effect.rows, this.level)) {
      this.#buckets.set(name, { setId: set.id, version });
    }
    return undefined;
  }

  /**
   * Returns the id of an in-flight change set that writes something in `reads`, or undefined if the
   * reads are safe to use.
   *
   * Reading a row that is still being created is safe: no other writer knows it, so it will have
   * the predicted version or not exist.
   */
  awaitedBy(reads: readonly Read[]): string | undefined {
    this.#follow();
    for (const read of reads) {
      const setId =
        read.facet === Facet.facetUnspecified
          ? this.#buckets.get(read.key)?.setId
          : this.#rows.writerOf(read);
      if (setId !== undefined) return setId;
    }
    return undefined;
  }

  /** Removes a refused or dropped change set. Idempotent. */
  remove(setId: string): void {
    this.#follow();
    const set = this.#sets.get(setId);
    if (set !== undefined) this.#remove(set);
  }

  /** Stops watching the store. */
  close(): void {
    this.#watcher.close();
  }

  get revision(): number {
    return this.#base.revision;
  }

  get clusterMs(): number {
    return this.#base.clusterMs;
  }

  get level(): number {
    return this.#base.level;
  }

  row<TableKey extends Table>(table: TableKey, key: string): RowIn<TableKey> | undefined {
    this.#follow();
    const pending = this.#rows.get(table, key);
    return pending === undefined
      ? this.#base.row(table, key)
      : (pending.row as RowIn<TableKey> | undefined);
  }

  rows<TableKey extends ListedTable>(table: TableKey): readonly RowOf[TableKey][] {
    return this.#merged(table, this.#base.rows(table), () => true);
  }

  eachRow<TableKey extends ListedTable>(table: TableKey): Iterable<RowOf[TableKey]> {
    this.#follow();
    const pending = this.#rows.present<RowOf[TableKey]>(table).toSorted(compareIds);
    const keys = new Set(this.#rows.keysIn(table));
    return merge(this.#base.eachRow(table), pending, (row) => keys.has(row.id));
  }

  rowsBy<TableKey extends ListedTable>(table: TableKey, key: string): readonly RowOf[TableKey][] {
    return this.#merged(table, this.#base.rowsBy(table, key), (row) =>
      indexKeys(table, row).includes(key),
    );
  }

  *tasks(): Iterable<TaskRow> {
    for (const id of this.servicesWithTasks()) yield* this.tasksOfService(id);
  }

  tasksOfService(id: ServiceId): readonly TaskRow[] {
    this.#follow();
    const base = this.#base.tasksOfService(id);
    const scope = `service/${id}`;
    if (!this.#rows.touchesScope(scope)) return base;
    return [...this.#mergedTasks(base, this.#rows.tasksIn(scope))];
  }

  tasksOfSlot(id: ServiceId, slot: number): readonly TaskRow[] {
    this.#follow();
    const pending = this.#rows.tasksIn(`service/${id}/${slot}`);
    return [...this.#mergedTasks(this.#base.tasksOfSlot(id, slot), pending)];
  }

  tasksOfNode(id: NodeId): readonly TaskRow[] {
    this.#follow();
    const pending = this.#rows.tasksIn(`node/${id}`).filter((task) => task.nodeId === id);
    return [...this.#mergedTasks(this.#base.tasksOfNode(id), pending)];
  }

  retiredTasks(): Iterable<TaskRow> {
    this.#follow();
    const pending = this.#rows.present<TaskRow>(Table.tasks);
    return this.#mergedTasks(this.#base.retiredTasks(), pending.filter(isRetired));
  }

  *servicesWithTasks(): Iterable<ServiceId> {
    this.#follow();
    const base = [...this.#base.servicesWithTasks()];
    const added = new Set<ServiceId>();
    for (const { serviceId } of this.#rows.present<TaskRow>(Table.tasks)) {
      if (this.#base.tasksOfService(serviceId).length === 0) added.add(serviceId);
    }
    const ids = added.size === 0 ? base : [...base, ...added].toSorted(compareText);
    for (const id of ids) if (this.tasksOfService(id).length > 0) yield id;
  }

  /**
   * Returns a spec revision, including those that the store will drop once the in-flight sets are
   * applied.
   */
  specRevision(id: ServiceId, version: number): SpecRevisionRow | undefined {
    const service = this.service(id);
    if (service?.current.version === version) return service.current;
    if (service?.previous?.version === version) return service.previous;
    return this.#base.specRevision(id, version);
  }

  specRevisions(id: ServiceId): readonly SpecRevisionRow[] {
    return this.#base.specRevisions(id);
  }

  claimOwner(space: string, key: string): string | undefined {
    this.#follow();
    return this.#claims.owner(space, key);
  }

  claimsOf(owner: string): readonly ClaimKey[] {
    this.#follow();
    return this.#claims.of(owner).toSorted(compareClaims);
  }

  claimCount(space: string): number {
    this.#follow();
    return this.#claims.count(space);
  }

  isInFlight(facet: FacetKey): boolean {
    this.#follow();
    return this.#rows.touches(facet);
  }

  bucketVersion(bucket: string): number {
    this.#follow();
    return this.#buckets.get(bucket)?.version ?? this.#base.bucketVersion(bucket);
  }

  /** Returns the stored row of a singleton table, for evaluating operations. */
  only(table: ListedTable): AnyRow | undefined {
    return this.#base.rows(table)[0];
  }

  /**
   * Catches up with the store: drops the change sets that were applied and recomputes pending rows
   * that changed underneath.
   */
  #follow(): void {
    const { index } = this.#store.applied;
    if (index === this.#appliedIndex) return;
    this.#appliedIndex = index;
    for (const set of this.#sets.values()) {
      if (this.#store.outcomeOf(set.id)?.kind === 'done') this.#remove(set);
    }
    const take = this.#watcher.take();
    if (take.kind === 'events') {
      for (const event of take.events) this.#rows.touch(event.table, event.key);
    } else if (take.kind === 'resync') this.#rows.touchAll();
  }

  #remove(set: PendingSet): void {
    this.#sets.delete(set.id);
    this.#rows.remove(set.id, set.ops);
    this.#claims.remove(set.id, set.claims);
    for (const [name, bucket] of this.#buckets) {
      if (bucket.setId === set.id) this.#buckets.delete(name);
    }
  }

  /**
   * Returns `base` with the pending rows of `table` that pass `isMember` in place of their stored
   * versions.
   */
  #merged<Row extends AnyRow>(
    table: StoredTable,
    base: readonly Row[],
    isMember: (row: AnyRow) => boolean,
  ): readonly Row[] {
    this.#follow();
    return replaced(base, this.#rows.keysIn(table).sort(compareText), (key) => {
      const row = this.#rows.get(table, key)?.row;
      return row !== undefined && isMember(row) ? (row as Row) : undefined;
    });
  }

  #mergedTasks(base: Iterable<TaskRow>, pending: TaskRow[]): Iterable<TaskRow> {
    const isPending = (task: TaskRow): boolean => this.#rows.has(Table.tasks, task.id);
    return merge(base, pending.toSorted(compareIds), isPending);
  }
}

/**
 * Returns the sorted list `base` with the rows for `keys` replaced by the result of `rowOf`.
 * Unchanged runs are copied as slices, because the list may be long.
 */
function replaced<Row extends { readonly id: string }>(
  base: readonly Row[],
  keys: readonly string[],
  rowOf: (key: string) => Row | undefined,
): readonly Row[] {
  if (keys.length === 0) return base;
  const parts: (readonly Row[])[] = [];
  let from = 0;
  for (const key of keys) {
    const at = firstNotBefore(base, (row) => compareText(row.id, key));
    const row = rowOf(key);
    parts.push(base.slice(from, at), row === undefined ? [] : [row]);
    from = base[at]?.id === key ? at + 1 : at;
  }
  return ([] as Row[]).concat(...parts, base.slice(from));
}

/** Merges two lists sorted by id, skipping the rows of `base` for which `isReplaced` is true. */
function* merge<Row extends { readonly id: string }>(
  base: Iterable<Row>,
  pending: readonly Row[],
  isReplaced: (row: Row) => boolean,
): Iterable<Row> {
  let next = 0;
  for (const row of base) {
    if (isReplaced(row)) continue;
    for (let other = pending[next]; other !== undefined && other.id < row.id;) {
      yield other;
      next += 1;
      other = pending[next];
    }
    yield row;
  }
  yield* pending.slice(next);
}
