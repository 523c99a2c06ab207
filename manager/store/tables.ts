import type { CreateObject } from '../../proto/gen/changeset.ts';
import { Facet, Table } from '../../proto/gen/objects.ts';
import type { BaseRow, FacetDescription, TableDescription } from './table-description.ts';
import { acceptedRisks } from './tables/accepted-risks.ts';
import { apiTokens } from './tables/api-tokens.ts';
import { attachments } from './tables/attachments.ts';
import { authorities } from './tables/authorities.ts';
import { backupRepositories } from './tables/backup-repositories.ts';
import { certificates } from './tables/certificates.ts';
import { clusters } from './tables/clusters.ts';
import { fileTrees } from './tables/file-trees.ts';
import { incidents } from './tables/incidents.ts';
import { networks } from './tables/networks.ts';
import { nodes } from './tables/nodes.ts';
import { notifiers } from './tables/notifiers.ts';
import { pushedImages } from './tables/pushed-images.ts';
import { registryLogins } from './tables/registry-logins.ts';
import { configs, secrets } from './tables/secrets.ts';
import { services } from './tables/services.ts';
import { slots } from './tables/slots.ts';
import { keptObjects, releaseParts, stacks } from './tables/stacks.ts';
import { tasks } from './tables/tasks.ts';
import { variableSets } from './tables/variable-sets.ts';
import { volumes } from './tables/volumes.ts';
import { imagePins } from './tables/image-pins.ts';
import { pulledImages } from './tables/pulled-images.ts';
import { maintenances } from './tables/maintenances.ts';
import { logPurges } from './tables/log-purges.ts';
import { nodeCopies } from './tables/node-copies.ts';

type TableName = Exclude<keyof typeof Table, 'tableUnspecified'>;

/** The registry of tables, by their names in objects.proto. A table that is missing here does not compile. */
interface Registry {
  readonly clusters: typeof clusters;
  readonly authorities: typeof authorities;
  readonly nodes: typeof nodes;
  readonly networks: typeof networks;
  readonly secrets: typeof secrets;
  readonly configs: typeof configs;
  readonly attachments: typeof attachments;
  readonly apiTokens: typeof apiTokens;
  readonly registryLogins: typeof registryLogins;
  readonly pushedImages: typeof pushedImages;
  readonly certificates: typeof certificates;
  readonly volumes: typeof volumes;
  readonly backupRepositories: typeof backupRepositories;
  readonly stacks: typeof stacks;
  readonly releaseParts: typeof releaseParts;
  readonly fileTrees: typeof fileTrees;
  readonly notifiers: typeof notifiers;
  readonly variableSets: typeof variableSets;
  readonly slots: typeof slots;
  readonly acceptedRisks: typeof acceptedRisks;
  readonly imagePins: typeof imagePins;
  readonly pulledImages: typeof pulledImages;
  readonly keptObjects: typeof keptObjects;
  readonly maintenances: typeof maintenances;
  readonly incidents: typeof incidents;
  readonly logPurges: typeof logPurges;
  readonly nodeCopies: typeof nodeCopies;
  readonly services: typeof services;
  readonly tasks: typeof tasks;
}

/** In the order of a snapshot: tasks come last, because they refer to the other rows. */
const registry: Registry = {
  clusters,
  authorities,
  nodes,
  networks,
  secrets,
  configs,
  attachments,
  apiTokens,
  registryLogins,
  pushedImages,
  certificates,
  volumes,
  backupRepositories,
  stacks,
  releaseParts,
  fileTrees,
  notifiers,
  variableSets,
  slots,
  acceptedRisks,
  imagePins,
  pulledImages,
  keptObjects,
  maintenances,
  incidents,
  logPurges,
  nodeCopies,
  services,
  tasks,
};

/** A table that holds rows. */
export type StoredTable = (typeof Table)[TableName];

/** A table whose rows are listed in order of id. Tasks are listed by service instead. */
export type ListedTable = Exclude<StoredTable, typeof Table.tasks>;

/** The type of each table's rows. */
export type RowOf = {
  [Name in TableName as (typeof Table)[Name]]: Parameters<Registry[Name]['toMessage']>[0];
};

/** A row of any table. */
export type AnyRow = RowOf[StoredTable];

/** A table's description with its number. The caller passes it rows and messages of that table only. */
export interface DescribedTable extends TableDescription<AnyRow> {
  readonly table: StoredTable;
}

/** Every table, in the order of a snapshot. */
export const tables: readonly DescribedTable[] = (Object.keys(registry) as TableName[]).map(
  (name) => ({
    ...(registry[name] as TableDescription<BaseRow> as TableDescription<AnyRow>),
    table: Table[name],
  }),
);

const byNumber = new Map<number, DescribedTable>(tables.map((each) => [each.table, each]));
const byKind = Object.fromEntries(tables.map((each) => [each.kind, each])) as Record<
  CreateObject['kind'],
  DescribedTable
>;

/** The description of `table`; undefined when this version does not know it. */
export function describeTable(table: number): DescribedTable | undefined {
  return byNumber.get(table);
}

/** The table whose rows an object of `kind` creates. */
export function tableOfKind(kind: CreateObject['kind']): DescribedTable {
  return byKind[kind];
}

/** The description of a facet; undefined when the table has no such facet. */
export function describeFacet(table: number, facet: Facet): FacetDescription<AnyRow> | undefined {
  return byNumber.get(table)?.facets.find((each) => each.facet === facet);
}

/** Version of `facet` in `row`, which is of `table`: 0 when it is absent, undefined when the table has no such facet. */
export function facetVersion(row: AnyRow, table: Table, facet: Facet): number | undefined {
  return facet === Facet.row ? row.rowVersion : describeFacet(table, facet)?.version(row);
}

/** Every key under which `StoreView.rowsBy` lists `row`. */
export function indexKeys(table: Table, row: AnyRow | undefined): readonly string[] {
  const described = byNumber.get(table);
  if (row === undefined || described === undefined) return [];
  return [...(described.references?.(row) ?? []), ...(described.keys?.(row) ?? [])];
}
