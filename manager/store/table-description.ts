import type { ServiceId } from '../../common/pure/ids.ts';
import type { CreateObject, PutValue, Row as RowRecord } from '../../proto/gen/changeset.ts';
import type { Facet, Table } from '../../proto/gen/objects.ts';
import type { Refusal } from './refusal.ts';
import type { ServiceRow, SpecRevisionRow } from './rows.ts';

/** The revision and time recorded on everything that a change set writes. */
export interface Stamp {
  /** Revision of the set: the version of the facets that it writes. */
  readonly revision: number;
  /** Cluster time of the set. */
  readonly clusterMs: number;
  /** The cluster level before the set. */
  readonly level: number;
}

/** The properties that rows of all tables have. */
export interface BaseRow {
  readonly id: string;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  readonly rowVersion: number;
}

/** What an operation may look up besides its own row. */
export interface RowLookup {
  row(table: Table, key: string): BaseRow | undefined;
  service(id: ServiceId): ServiceRow | undefined;
  specRevision(id: ServiceId, version: number): SpecRevisionRow | undefined;
}

/** One facet of a table. */
export interface FacetDescription<Row> {
  readonly facet: Facet;
  /** The `Put.value` case that overwrites this facet. Absent for an immutable facet. */
  readonly kind?: PutValue['kind'];
  /** The cluster level that introduced the facet, if that is above the floor. */
  readonly level?: number;
  /** The cluster level that `value` needs, for a facet whose message has gained fields since. */
  levelOf?(value: object): number;
  /** True when a `Put` without a value may delete the facet. */
  readonly isDeletable?: boolean;
  /** Returns the revision that last wrote the facet, or 0 if it is absent. */
  version(row: Row): number;
  /** Returns the row with the facet replaced by `value`, which is of `kind`, or the reason why that is invalid. */
  put(row: Row, value: object | undefined, at: Stamp, lookup: RowLookup): Row | string;
}

/** The indexes of a table. `StoreView.rowsBy` lists the rows under each of their keys. */
export interface IndexDescription<Row> {
  /** The buckets of the objects that the row refers to. A bucket gets a new version when a row enters or leaves it. */
  references?(row: Row): readonly string[];
  /** Plain index keys, which unlike buckets have no version. */
  keys?(row: Row): readonly string[];
}

/** All that the store knows about one table. `Message` is the protobuf form of a row, as creates and snapshots carry it. */
export interface TableDescription<
  Row extends BaseRow,
  Message = object,
> extends IndexDescription<Row> {
  /** The case of `Create.object` and `Row.object`, and the prefix of its rows' buckets. */
  readonly kind: CreateObject['kind'];
  /** The cluster level that introduced the table, if that is above the floor. */
  readonly level?: number;
  /** True for the six first tables, whose snapshot records lie in `Row.object`. */
  readonly isInRowObject?: true;
  /** The cluster level that the facets in a create need. */
  levelOf?(message: Message): number;
  /** The row as the checksum sees it, for a table whose rows the first release hashed in another form. */
  checksumForm?(row: Row): Row;
  /** True when the table holds at most one row. */
  readonly isSingle?: boolean;
  /** The table's facets, by ascending facet number, which is their order in snapshots. */
  readonly facets: readonly FacetDescription<Row>[];
  create(message: Message, at: Stamp, lookup: RowLookup): Row | Refusal;
  toMessage(row: Row): Message;
  /** Reads a row of a snapshot. Returns undefined when a spec revision that it needs is missing. */
  restore(message: Message, record: RowRecord, lookup: RowLookup): Row | undefined;
}

/** The version of `facet` in a row of a snapshot; 0 when the facet is absent. */
export function versionIn(record: RowRecord, facet: Facet): number {
  return record.versions.find((version) => version.facet === facet)?.version ?? 0;
}
