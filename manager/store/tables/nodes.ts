import {
  encodeNodeDescription,
  Facet,
  newNodeDescription,
  newNodeLifecycle,
  newNodeStatus,
  type Node,
  type NodeDescription,
} from '../../../proto/gen/objects.ts';
import { newNodeSpec } from '../../../proto/gen/specs.ts';
import { plainTable } from '../plain-table.ts';
import type { NodeRow } from '../rows.ts';
import type { TableDescription } from '../table-description.ts';

export const nodes: TableDescription<NodeRow, Node> = plainTable({
  kind: 'node',
  isInRowObject: true,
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
      facet: Facet.placement,
      kind: 'nodeMachines',
      field: 'placement',
      property: 'machines',
      versionProperty: 'placementVersion',
      isDeletable: true,
    },
    {
      facet: Facet.network,
      kind: 'nodeTunnel',
      field: 'network',
      property: 'tunnel',
      versionProperty: 'networkVersion',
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
  checksumForm: (row) => {
    const { description } = row.status;
    if (description === undefined) return row;
    return { ...row, status: { ...row.status, description: asLevelOneHoldsIt(description) } };
  },
});

/** The fields that the description had at level 1, at their defaults. */
const levelOneFields = {
  hostname: '',
  platform: undefined,
  nanoCpus: 0,
  memoryBytes: 0,
  engineVersion: '',
  engineLabels: new Map<string, string>(),
  plugins: [],
  trustRootPem: '',
  issuerSubject: new Uint8Array(),
  issuerPublicKey: new Uint8Array(),
  engineAvailable: false,
  levelMin: 0,
  levelMax: 0,
  warnings: [],
} satisfies Partial<NodeDescription>;

/**
 * Returns a node description in the form that every release hashes. The first release kept later
 * fields as `unknown` bytes and hashed those, and stored checksums depend on that.
 */
function asLevelOneHoldsIt(description: NodeDescription): NodeDescription {
  const known = Object.entries(description).filter(([name]) => name in levelOneFields);
  const unknown = encodeNodeDescription({ ...description, ...levelOneFields });
  return newNodeDescription({ ...Object.fromEntries(known), unknown });
}
