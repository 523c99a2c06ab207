import type { Row as RowRecord } from '../../proto/gen/changeset.ts';
import { Facet } from '../../proto/gen/objects.ts';
import { versionIn } from './table-description.ts';
import type { BaseRow, FacetDescription, Stamp, TableDescription } from './table-description.ts';

interface PlainRow extends BaseRow {
  readonly unknown: Uint8Array | undefined;
}

interface PlainMessage {
  readonly id: string;
  readonly createdAtMs: number;
  readonly unknown?: Uint8Array;
}

/** A facet that a row holds in one property, with its version in another. */
interface PlainFacet<Row> extends Omit<FacetDescription<Row>, 'version' | 'put'> {
  readonly property: keyof Row & string;
  readonly versionProperty: keyof Row & `${string}Version`;
}

interface StoredFacet<Row, Message> extends PlainFacet<Row> {
  /** The message's field that holds the facet. */
  readonly field: keyof Message & string;
  /** What the row holds while the facet is absent; undefined by default. */
  readonly empty?: () => object;
}

interface PlainTable<Row extends PlainRow, Message> extends Omit<
  TableDescription<Row, Message>,
  'facets' | 'levelOf' | 'create' | 'toMessage' | 'restore'
> {
  readonly facets: readonly StoredFacet<Row, Message>[];
}

/** Describes a facet that a put replaces without any other effect. */
export function plainFacet<Row>(facet: PlainFacet<Row>): FacetDescription<Row> {
  const { property, versionProperty } = facet;
  return {
    ...facet,
    version: (row) => row[versionProperty] as number,
    put: (row, value, at) => ({
      ...row,
      [property]: value,
      [versionProperty]: value === undefined ? 0 : at.revision,
      updatedAtMs: at.clusterMs,
    }),
  };
}

/** Describes a table whose rows consist of an id and plain facets. */
export function plainTable<Row extends PlainRow, Message extends PlainMessage>(
  table: PlainTable<Row, Message>,
): TableDescription<Row, Message> {
  const { facets } = table;
  const rowOf = (message: Message, stamps: RowStamps): Row => {
    const { createdAtMs, updatedAtMs, rowVersion } = stamps;
    const { id, unknown } = message;
    const row: Record<string, unknown> = { id, createdAtMs, updatedAtMs, rowVersion, unknown };
    for (const { facet, field, property, versionProperty, empty } of facets) {
      row[property] = message[field] ?? empty?.();
      row[versionProperty] = stamps.version(facet, message[field]);
    }
    return row as Row;
  };
  return {
    ...table,
    facets: facets.map(plainFacet),
    levelOf: (message) =>
      Math.max(
        ...facets.map((facet) => {
          const value = message[facet.field] as object | undefined;
          return value === undefined ? 0 : Math.max(facet.level ?? 0, facet.levelOf?.(value) ?? 0);
        }),
      ),
    create: (message, at) => rowOf(message, createdStamps(message, at)),
    restore: (message, record) => rowOf(message, restoredStamps(message, record)),
    toMessage: (row) => {
      const message: Record<string, unknown> = { id: row.id, createdAtMs: row.createdAtMs };
      // An absent facet is left out, so that it is absent again when the row is restored.
      for (const { field, property, versionProperty } of facets) {
        message[field] = row[versionProperty] === 0 ? undefined : row[property];
      }
      if (row.unknown !== undefined) message['unknown'] = row.unknown;
      return message as Message;
    },
  };
}

/** The times and versions of a row that is created or restored. */
export interface RowStamps extends Omit<BaseRow, 'id'> {
  version(facet: Facet, value: unknown): number;
}

/** The stamps of a row that a set creates. */
export function createdStamps(message: PlainMessage, at: Stamp): RowStamps {
  return {
    createdAtMs: message.createdAtMs === 0 ? at.clusterMs : message.createdAtMs,
    updatedAtMs: at.clusterMs,
    rowVersion: at.revision,
    version: (_, value) => (value === undefined ? 0 : at.revision),
  };
}

/** The stamps of a row in a snapshot. */
export function restoredStamps(message: PlainMessage, record: RowRecord): RowStamps {
  return {
    createdAtMs: message.createdAtMs,
    updatedAtMs: record.updatedAtMs,
    rowVersion: versionIn(record, Facet.row),
    version: (facet) => versionIn(record, facet),
  };
}
