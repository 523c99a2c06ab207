import type { NodeId, ServiceId } from '../../common/pure/ids.ts';
import type { Table } from '../../proto/gen/objects.ts';
import type { SpecRevisionRow, TaskRow } from './rows.ts';
import { TableView, type RowIn } from './table-view.ts';
import type { ListedTable, RowOf } from './tables.ts';
import type { ClaimKey, StoreView } from './view.ts';

/**
 * A store view that delegates to the current state, so it stays valid when a snapshot replaces that
 * state.
 */
export class LiveView extends TableView implements StoreView {
  readonly #current: () => StoreView;

  constructor(current: () => StoreView) {
    super();
    this.#current = current;
  }

  get revision(): number {
    return this.#current().revision;
  }

  get clusterMs(): number {
    return this.#current().clusterMs;
  }

  get level(): number {
    return this.#current().level;
  }

  row<TableKey extends Table>(table: TableKey, key: string): RowIn<TableKey> | undefined {
    return this.#current().row(table, key);
  }

  rows<TableKey extends ListedTable>(table: TableKey): readonly RowOf[TableKey][] {
    return this.#current().rows(table);
  }

  eachRow<TableKey extends ListedTable>(table: TableKey): Iterable<RowOf[TableKey]> {
    return this.#current().eachRow(table);
  }

  rowsBy<TableKey extends ListedTable>(table: TableKey, key: string): readonly RowOf[TableKey][] {
    return this.#current().rowsBy(table, key);
  }

  tasks(): Iterable<TaskRow> {
    return this.#current().tasks();
  }

  tasksOfService(id: ServiceId): readonly TaskRow[] {
    return this.#current().tasksOfService(id);
  }

  tasksOfSlot(id: ServiceId, slot: number): readonly TaskRow[] {
    return this.#current().tasksOfSlot(id, slot);
  }

  tasksOfNode(id: NodeId): readonly TaskRow[] {
    return this.#current().tasksOfNode(id);
  }

  retiredTasks(): Iterable<TaskRow> {
    return this.#current().retiredTasks();
  }

  servicesWithTasks(): Iterable<ServiceId> {
    return this.#current().servicesWithTasks();
  }

  specRevision(id: ServiceId, version: number): SpecRevisionRow | undefined {
    return this.#current().specRevision(id, version);
  }

  specRevisions(id: ServiceId): readonly SpecRevisionRow[] {
    return this.#current().specRevisions(id);
  }

  claimOwner(space: string, key: string): string | undefined {
    return this.#current().claimOwner(space, key);
  }

  claimsOf(owner: string): readonly ClaimKey[] {
    return this.#current().claimsOf(owner);
  }

  claimCount(space: string): number {
    return this.#current().claimCount(space);
  }

  isInFlight(): boolean {
    return false;
  }

  bucketVersion(bucket: string): number {
    return this.#current().bucketVersion(bucket);
  }
}
