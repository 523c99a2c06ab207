import type { Machine } from '../../../proto/gen/objects.ts';
import { nodeName, nodeRef } from '../../specs/nodes/names.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { nodeSubject, type Finding, type ProblemSources } from './finding.ts';
import { hasJoinedAgain, otherMachines } from '../../store/node-machines.ts';
import { isDown } from '../../store/node-status.ts';

/** Nodes whose identity a second machine has. */
export function machineFindings({ view, isMachinePresent }: ProblemSources): readonly Finding[] {
  return view.nodes().flatMap((node) => {
    const { undecided = [], refused = [] } = node.machines ?? {};
    const present = refused.filter(
      (one) => isMachinePresent?.(node.id, one.id) === true && !hasJoinedAgain(view, node, one),
    );
    return [
      ...undecided.map((other) => disputeOf(view, node, other)),
      ...present.map((other) => cloneOf(view, node, other)),
    ];
  });
}

function disputeOf(view: StoreView, node: NodeRow, other: Machine): Finding {
  const { address } = node.status;
  return {
    kind: 'node-disputed',
    subject: nodeSubject(node),
    cause: `two machines have run as node ${nodeName(node)}, and either may have the newer data: ${address} holds the node, and ${other.address} waits. The node gets no new task with data`,
    remedy: `compare their data, then keep the holder with ${keep(view, node, address)}, or the other with ${keep(view, node, refOf(node, other))}`,
  };
}

function cloneOf(view: StoreView, node: NodeRow, other: Machine): Finding {
  const { address } = node.status;
  return {
    kind: 'node-cloned',
    subject: nodeSubject(node),
    cause: `a second machine, at ${other.address}, has the identity of node ${nodeName(node)} (${address}), and is refused`,
    remedy: isDown(node)
      ? `bring back the first machine. If it is gone for good, let the second take over with ${keep(view, node, refOf(node, other))}`
      : `switch the second machine off, or run "shoal leave --force" on it and join it under a host name of its own. To use it instead of the first, run ${keep(view, node, refOf(node, other))}`,
  };
}

/** A machine's address if no other machine of the node has it, otherwise its id. */
function refOf(node: NodeRow, { id, address }: Machine): string {
  const all = [node.status, ...otherMachines(node)];
  return all.filter((one) => one.address === address).length === 1 ? address : id;
}

function keep(view: StoreView, node: NodeRow, machine: string): string {
  return `"shoal node keep ${nodeRef(view, node)} ${machine}"`;
}
