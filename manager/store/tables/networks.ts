import { Facet, type Network, type NetworkAllocation } from '../../../proto/gen/objects.ts';
import { newNetworkSpec, type NetworkSpec } from '../../../proto/gen/specs.ts';
import { nameKey } from '../buckets.ts';
import { featureLevel, levelNeeded } from '../levels.ts';
import { plainTable } from '../plain-table.ts';
import type { NetworkRow } from '../rows.ts';
import type { TableDescription } from '../table-description.ts';

export const networks: TableDescription<NetworkRow, Network> = plainTable({
  kind: 'network',
  level: featureLevel.base,
  // At cluster level 1 the only network is the ingress network created at init.
  createLevel: featureLevel.networks,
  facets: [
    {
      facet: Facet.spec,
      kind: 'networkSpec',
      field: 'spec',
      property: 'spec',
      versionProperty: 'specVersion',
      empty: newNetworkSpec,
      levelOf: ({ ipRange }: NetworkSpec) => levelNeeded({ networks: ipRange !== '' }),
    },
    {
      facet: Facet.network,
      kind: 'networkAllocation',
      field: 'network',
      property: 'allocation',
      versionProperty: 'networkVersion',
      isDeletable: true,
      levelOf: ({ guarded }: NetworkAllocation) => levelNeeded({ networks: guarded }),
    },
  ],
  keys: (row) => [nameKey(row.spec.name)],
});
