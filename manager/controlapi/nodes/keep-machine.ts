import { refused, ShoalError } from '../../../common/pure/errors.ts';
import { olderMachineId } from '../../../common/pure/cluster/machine-verdict.ts';
import { newMachine, newNodeMachines } from '../../../proto/gen/objects.ts';
import type { Machine, NodeMachines } from '../../../proto/gen/objects.ts';
import { NodeRole } from '../../../proto/gen/specs.ts';
import { nodeName, nodeRef } from '../../specs/nodes/names.ts';
import { hasJoinedAgain, otherMachines, machinesChange } from '../../store/node-machines.ts';
import type { NodeRow } from '../../store/rows.ts';
import { findNode } from './node.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import type { StoreView } from '../../store/view.ts';
import { homeOf, readOf } from '../../store/ops.ts';
import type { Change } from '../../proposer/submit.ts';
import { isDown } from '../../store/node-status.ts';

/**
 * Gives a node to the machine with the address or id `machine`, and refuses its other machines.
 * @throws ShoalError `notFound`, `invalidArgument`, or `failedPrecondition` if there is no choice or a manager would change machines
 */
export function keepMachineChange(
  view: StoreView,
  ref: string,
  machine: string,
): Change<undefined> {
  const node = findNode(view, ref);
  const { reads, ops } = machinesChange(node, keptMachine(view, node, machine));
  const role = readOf({ ...homeOf.nodeLifecycle, key: node.id }, node.lifecycleVersion);
  const reason = reasonWith('node keep', machine);
  return { reason, reads: [...reads, role], claims: [], ops, result: undefined };
}

function keptMachine(view: StoreView, node: NodeRow, ref: string): NodeMachines {
  const name = nodeName(node);
  const others = otherMachines(node);
  if (others.length === 0)
    throw new ShoalError('failedPrecondition', `only one machine has the identity of node ${name}`);
  // The status has the former holder's address until the new one has registered.
  const isFormer = isDown(node) && others.some((one) => one.address === node.status.address);
  const address = (isFormer && node.machines?.holder?.address) || node.status.address;
  const current = newMachine({ id: olderMachineId, ...node.machines?.holder, address });
  const all = [current, ...others];
  const holder = ref === address ? current : findMachine(name, all, ref);
  if (holder !== current && hasJoinedAgain(view, node, holder))
    throw refused(
      `the machine ${ref} has joined again as another node, so it cannot run node ${name}`,
    );
  // The other machine's Raft log lacks what this member has acknowledged.
  if (holder !== current && node.lifecycle.role === NodeRole.manager)
    throw refused(
      `node ${name} is a manager, which cannot change machines: run "shoal node demote ${nodeRef(view, node)}" first, and promote it again afterwards`,
    );
  return newNodeMachines({ holder, refused: all.filter((one) => one !== holder) });
}

function findMachine(name: string, all: readonly Machine[], ref: string): Machine {
  const [found, another] = all.filter(({ id, address }) => id === ref || address === ref);
  if (found !== undefined && another === undefined) return found;
  const known = all.map(({ id, address }) => `${id} at ${address}`).join(', ');
  throw new ShoalError(
    found === undefined ? 'notFound' : 'invalidArgument',
    `${JSON.stringify(ref)} does not name one machine of node ${name}, which has ${known}`,
  );
}
