import type {
  AttachmentId,
  ClusterId,
  NetworkId,
  NodeId,
  SecretId,
  ServiceId,
  TaskId,
} from '../../common/pure/ids.ts';
import { Table } from '../../proto/gen/objects.ts';
import { nameKey, networkBucket, nodeBucket, portsKey, routesKey } from './buckets.ts';
import type { AuthorityRow, ClusterRow, NetworkRow, NodeRow, ServiceRow, TaskRow } from './rows.ts';
import type { ListedTable, RowOf, StoredTable } from './tables.ts';
import type { AttachmentRow } from './tables/attachments.ts';
import type { SecretRow } from './tables/secrets.ts';

/** The type of the rows of `TableKey`. */
export type RowIn<TableKey extends Table> = TableKey extends StoredTable ? RowOf[TableKey] : never;

type NamedTable = (typeof Table)[
  | 'services'
  | 'networks'
  | 'secrets'
  | 'configs'
  | 'apiTokens'
  | 'registryLogins'];

/**
 * Typed access to the rows of every table. A view implements the abstract methods; the others are shorthands, which a new table does not
 * need. Lists are in ascending order of id.
 */
export abstract class TableView {
  abstract row<TableKey extends Table>(table: TableKey, key: string): RowIn<TableKey> | undefined;

  abstract rows<TableKey extends ListedTable>(table: TableKey): readonly RowOf[TableKey][];

  /**
   * Like `rows`, but without copying. The iterator is a point-in-time snapshot and may be read
   * across event-loop iterations.
   */
  abstract eachRow<TableKey extends ListedTable>(table: TableKey): Iterable<RowOf[TableKey]>;

  /** The rows under one key of the table's indexes; see `IndexDescription`. */
  abstract rowsBy<TableKey extends ListedTable>(
    table: TableKey,
    key: string,
  ): readonly RowOf[TableKey][];

  /** All tasks, service by service in ascending order of service id, those of one in ascending order of id. */
  abstract tasks(): Iterable<TaskRow>;

  cluster(): ClusterRow | undefined {
    return this.rows(Table.clusters)[0];
  }

  clusterId(): ClusterId | undefined {
    return this.cluster()?.id;
  }

  authority(): AuthorityRow | undefined {
    return this.rows(Table.authorities)[0];
  }

  node(id: NodeId): NodeRow | undefined {
    return this.row(Table.nodes, id);
  }

  nodes(): readonly NodeRow[] {
    return this.rows(Table.nodes);
  }

  service(id: ServiceId): ServiceRow | undefined {
    return this.row(Table.services, id);
  }

  services(): readonly ServiceRow[] {
    return this.rows(Table.services);
  }

  network(id: NetworkId): NetworkRow | undefined {
    return this.row(Table.networks, id);
  }

  networks(): readonly NetworkRow[] {
    return this.rows(Table.networks);
  }

  secret(id: SecretId): SecretRow | undefined {
    return this.row(Table.secrets, id);
  }

  secrets(): readonly SecretRow[] {
    return this.rows(Table.secrets);
  }

  config(id: SecretId): SecretRow | undefined {
    return this.row(Table.configs, id);
  }

  configs(): readonly SecretRow[] {
    return this.rows(Table.configs);
  }

  attachment(id: AttachmentId): AttachmentRow | undefined {
    return this.row(Table.attachments, id);
  }

  attachments(): readonly AttachmentRow[] {
    return this.rows(Table.attachments);
  }

  task(id: TaskId): TaskRow | undefined {
    return this.row(Table.tasks, id);
  }

  /** Point-in-time iterator over all services; see `eachRow`. */
  eachService(): Iterable<ServiceRow> {
    return this.eachRow(Table.services);
  }

  /** The services that publish ports in any mode, or whose spec asks for some. */
  servicesWithPorts(): readonly ServiceRow[] {
    return this.rowsBy(Table.services, portsKey);
  }

  servicesWithRoutes(): readonly ServiceRow[] {
    return this.rowsBy(Table.services, routesKey);
  }

  attachmentsOfNode(id: NodeId): readonly AttachmentRow[] {
    return this.rowsBy(Table.attachments, nodeBucket(id));
  }

  attachmentsOfNetwork(id: NetworkId): readonly AttachmentRow[] {
    return this.rowsBy(Table.attachments, networkBucket(id));
  }

  /** The services whose current spec names the network, secret or config of `bucket`. */
  servicesUsing(bucket: string): readonly ServiceRow[] {
    return this.rowsBy(Table.services, bucket);
  }

  /** Returns the services, networks, secrets or configs called `name`, ignoring case. */
  named<TableKey extends NamedTable>(table: TableKey, name: string): readonly RowOf[TableKey][] {
    return this.rowsBy(table, nameKey(name));
  }
}
