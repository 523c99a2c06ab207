import { Facet, newNodeLifecycle, newNodeStatus, type Node } from '../../../proto/gen/objects.ts';
import { newNodeSpec } from '../../../proto/gen/specs.ts';
import { plainTable } from '../plain-table.ts';
import type { NodeRow } from '../rows.ts';
import type { TableDescription } from '../table-description.ts';

export const nodes: TableDescription<NodeRow, Node> = plainTable({
  kind: 'node',
  level: 1,
  facets: [
    {
      facet: Facet.spec,
      kind: 'nodeSpec',
      field: 'spec',
      property: 'spec',
      versionProperty: 'specVersion',
      empty: newNodeSpec,
    },
    {
      facet: Facet.network,
      kind: 'nodeTunnel',
      field: 'network',
      property: 'tunnel',
      versionProperty: 'networkVersion',
      level: 2,
      isDeletable: true,
    },
    {
      facet: Facet.status,
      kind: 'nodeStatus',
      field: 'status',
      property: 'status',
      versionProperty: 'statusVersion',
      empty: newNodeStatus,
    },
    {
      facet: Facet.lifecycle,
      kind: 'nodeLifecycle',
      field: 'lifecycle',
      property: 'lifecycle',
      versionProperty: 'lifecycleVersion',
      empty: newNodeLifecycle,
    },
  ],
});
