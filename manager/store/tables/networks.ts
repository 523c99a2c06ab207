import { Facet, type Network } from '../../../proto/gen/objects.ts';
import { newNetworkSpec } from '../../../proto/gen/specs.ts';
import { nameKey } from '../buckets.ts';
import { plainTable } from '../plain-table.ts';
import type { NetworkRow } from '../rows.ts';
import type { TableDescription } from '../table-description.ts';

export const networks: TableDescription<NetworkRow, Network> = plainTable({
  kind: 'network',
  isInRowObject: true,
  facets: [
    {
      facet: Facet.spec,
      kind: 'networkSpec',
      field: 'spec',
      property: 'spec',
      versionProperty: 'specVersion',
      empty: newNetworkSpec,
    },
    {
      facet: Facet.network,
      kind: 'networkAllocation',
      field: 'network',
      property: 'allocation',
      versionProperty: 'networkVersion',
      isDeletable: true,
    },
  ],
  keys: (row) => [nameKey(row.spec.name)],
});
