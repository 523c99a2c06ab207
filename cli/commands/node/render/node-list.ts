import { capitalize } from '../../../../common/pure/text/phrases.ts';
import { formatListing, isPlainTable, type Row } from '../../../render/format.ts';
import { renderTable } from '../../../render/table.ts';
import { compareNatural } from '../../../render/text.ts';
import type { NodeView } from '../../../render/views.ts';

const header = [
  'ID  ',
  'HOSTNAME',
  'STATUS',
  'AVAILABILITY',
  'MANAGER STATUS',
  'ENGINE VERSION',
  'SHOAL VERSION',
];
const headers = {
  ID: 'ID',
  Self: '',
  Hostname: 'HOSTNAME',
  Status: 'STATUS',
  Availability: 'AVAILABILITY',
  ManagerStatus: 'MANAGER STATUS',
  EngineVersion: 'ENGINE VERSION',
  ShoalVersion: 'SHOAL VERSION',
};

interface ListedNode extends NodeView {
  readonly shoalVersion: string;
}

/**
 * The table of `node ls`, sorted by host name.
 * @param selfId the id of the node that the CLI is connected to, which is marked with `*`.
 */
export function renderNodeList(
  nodes: readonly ListedNode[],
  selfId: string,
  format?: string,
): string {
  if (!isPlainTable(format)) {
    const rows = sortNodes(nodes).map((node) => nodeRow(node, selfId));
    return formatListing({ headers, rows }, format);
  }
  return renderTable(
    header,
    sortNodes(nodes).map((node) => nodeCells(node, selfId)),
  );
}

/** Sorts nodes by host name in natural order. */
export function sortNodes<Node extends NodeView>(nodes: readonly Node[]): readonly Node[] {
  return nodes.toSorted((left, right) => compareNatural(left.hostname, right.hostname));
}

function nodeRow(node: ListedNode, selfId: string): Row {
  const fields = {
    ID: node.id,
    Self: node.id === selfId,
    Hostname: node.hostname,
    Status: capitalize(node.state),
    Availability: capitalize(node.availability),
    ManagerStatus: managerText(node),
    EngineVersion: node.engineVersion,
    ShoalVersion: node.shoalVersion,
  };
  return { fields };
}

function nodeCells(node: ListedNode, selfId: string): readonly string[] {
  return [
    `${node.id} ${node.id === selfId ? '*' : ' '}`,
    node.hostname,
    capitalize(node.state),
    capitalize(node.availability),
    managerText(node),
    node.engineVersion,
    node.shoalVersion,
  ];
}

/** `Leader`, `Reachable` or `Unreachable`; empty for a worker. */
export function managerText(node: NodeView): string {
  if (node.manager === undefined) return '';
  return node.manager.isLeader ? 'Leader' : capitalize(node.manager.reachability);
}
