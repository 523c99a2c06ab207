import { Facet, newClusterLifecycle, type Cluster } from '../../../proto/gen/objects.ts';
import { newClusterSpec } from '../../../proto/gen/specs.ts';
import { plainTable } from '../plain-table.ts';
import type { ClusterRow } from '../rows.ts';
import type { TableDescription } from '../table-description.ts';

export const clusters: TableDescription<ClusterRow, Cluster> = plainTable({
  kind: 'cluster',
  isInRowObject: true,
  isSingle: true,
  facets: [
    {
      facet: Facet.spec,
      kind: 'clusterSpec',
      field: 'spec',
      property: 'spec',
      versionProperty: 'specVersion',
      empty: newClusterSpec,
    },
    {
      facet: Facet.lifecycle,
      kind: 'clusterLifecycle',
      field: 'lifecycle',
      property: 'lifecycle',
      versionProperty: 'lifecycleVersion',
      empty: newClusterLifecycle,
    },
  ],
});
