// Which new node takes the place of each lost one.
import {
  keepVolumesLabel,
  rebootLabel,
  replacesLabel,
} from '../../../common/pure/labels/labels.ts';
import { NodeAvailability, NodeRole, type NodeSpec } from '../../../proto/gen/specs.ts';
import { replacedBy } from '../../specs/nodes/constraint.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { compareText } from '../../store/order.ts';
import type { NodeRow } from '../../store/rows.ts';

export interface LostNode {
  readonly row: NodeRow;
  readonly wasManager: boolean;
}

/**
 * Maps the id of each lost node to the node with its host name, or else with its address. The rest
 * are spread over the nodes, preferably those with the same role. A survivor starts with its own load.
 */
export function chooseSuccessors(
  lost: readonly LostNode[],
  present: readonly NodeRow[],
  survivorIds: readonly string[],
): ReadonlyMap<string, string> {
  const chosen = new Map<string, string>();
  const active = present.filter(({ spec }) => spec.availability === NodeAvailability.active);
  const nodes = (active.length > 0 ? active : present).toSorted(byName);
  const loadOf = ({ id }: NodeRow): number =>
    [...survivorIds, ...chosen.values()].filter((one) => one === id).length;
  const leastLoaded = (among: readonly NodeRow[]): NodeRow | undefined =>
    among.toSorted((left, right) => loadOf(left) - loadOf(right))[0];
  const withRole = ({ wasManager }: LostNode): readonly NodeRow[] =>
    nodes.filter(({ spec }) => (spec.role === NodeRole.manager) === wasManager);
  const rules: readonly ((one: LostNode) => NodeRow | undefined)[] = [
    ({ row }) => nodes.find((node) => nodeName(node) === nodeName(row)),
    ({ row }) =>
      nodes.find((node) => node.status.address === row.status.address && loadOf(node) === 0),
    (one) => withRole(one).find((node) => loadOf(node) === 0),
    (one) => leastLoaded([...withRole(one), ...nodes]),
  ];
  for (const rule of rules) {
    for (const one of lost.toSorted((left, right) => byName(left.row, right.row))) {
      const node = chosen.has(one.row.id) ? undefined : rule(one);
      if (node !== undefined) chosen.set(one.row.id, node.id);
    }
  }
  return chosen;
}

/** The successor's spec with the labels that it lacks, and with the names by which constraints know the lost node. */
export function inheritedSpec(successor: NodeRow, lost: NodeRow): NodeSpec {
  const passed = [...lost.spec.labels].filter(
    ([name]) => ![keepVolumesLabel, rebootLabel, replacesLabel].includes(name),
  );
  const conflicts = passed
    .filter(([name, value]) => (successor.spec.labels.get(name) ?? value) !== value)
    .map((label) => label.join('='))
    .filter((text) => !text.includes(','));
  const names = [
    ...replacedBy(successor),
    nodeName(lost),
    lost.id,
    lost.status.address,
    ...conflicts,
    ...replacedBy(lost),
  ];
  const replaces = [...new Set(names)].filter(Boolean).join(',');
  const labels = new Map([...passed, ...successor.spec.labels]).set(replacesLabel, replaces);
  return { ...successor.spec, labels };
}

function byName(left: NodeRow, right: NodeRow): number {
  return compareText(nodeName(left), nodeName(right));
}
