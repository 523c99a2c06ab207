import {
  Facet,
  newRegistryLoginSpec,
  type RegistryLogin,
  type RegistryLoginSpec,
} from '../../../proto/gen/objects.ts';
import { nameKey } from '../buckets.ts';
import { plainTable } from '../plain-table.ts';
import type { BaseRow, TableDescription } from '../table-description.ts';

/** The cluster's credentials for one registry. */
export interface RegistryLoginRow extends BaseRow {
  readonly spec: RegistryLoginSpec;
  readonly specVersion: number;
  readonly unknown: Uint8Array | undefined;
}

export const registryLogins: TableDescription<RegistryLoginRow, RegistryLogin> = plainTable({
  kind: 'registryLogin',
  facets: [
    {
      facet: Facet.spec,
      kind: 'registryLoginSpec',
      field: 'spec',
      property: 'spec',
      versionProperty: 'specVersion',
      empty: newRegistryLoginSpec,
    },
  ],
  keys: ({ spec }) => [nameKey(spec.registry)],
});
