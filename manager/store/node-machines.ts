import type { Machine, NodeMachines } from '../../proto/gen/objects.ts';
import type { Op, Read } from '../../proto/gen/changeset.ts';
import { homeOf, putOp, readOf } from './ops.ts';
import type { NodeRow } from './rows.ts';
import type { StoreView } from './view.ts';

/** True while two machines have each run as the node, and no admin has chosen one. */
export function isDisputed(node: NodeRow): boolean {
  return (node.machines?.undecided.length ?? 0) > 0;
}

/** The id of the machine that holds the node; empty if the managers have not recorded one. */
export function holderId({ machines }: NodeRow): string {
  return machines?.holder?.id ?? '';
}

/** The machines that have the node's identity and do not hold the node. */
export function otherMachines({ machines }: NodeRow): readonly Machine[] {
  return [...(machines?.undecided ?? []), ...(machines?.refused ?? [])];
}

/** Replaces the node's machines, unless they have changed since `node` was read. */
export function machinesChange(
  { id: key, placementVersion }: NodeRow,
  value: NodeMachines,
): { readonly reads: readonly Read[]; readonly ops: readonly Op[] } {
  const facet = { ...homeOf.nodeMachines, key };
  return {
    reads: [readOf(facet, placementVersion)],
    ops: [putOp(facet, { kind: 'nodeMachines', value })],
  };
}

/** True for a machine that has left `node`, and holds a later one. */
export function hasJoinedAgain(view: StoreView, node: NodeRow, { id }: Machine): boolean {
  return view.nodes().some((one) => one.createdAtMs > node.createdAtMs && holderId(one) === id);
}
