// Decides which machine runs as a node, when a copy of its disk has given several the same identity.
import {
  olderMachineId,
  type MachineRefusal,
} from '../../../common/pure/cluster/machine-verdict.ts';
import { newNodeMachines, NodeState } from '../../../proto/gen/objects.ts';
import type { Machine, NodeMachines } from '../../../proto/gen/objects.ts';
import { otherMachines } from '../../store/node-machines.ts';
import type { NodeRow } from '../../store/rows.ts';

/** The length of each list of machines in a node's row. */
const listedMax = 8;

/** What one manager knows beside the store. */
export interface MachineEvidence {
  /** The node has a session with some manager. That of a dead machine may linger. */
  readonly hasSession: boolean;
  /** The node has sent a heartbeat between two requests of the machine, so there are two machines. */
  readonly hasOverlapped: boolean;
  /** The machine is this manager's own, which therefore is part of the quorum. */
  readonly isOwn: boolean;
  /** True if the machine with this id has asked for the node lately. */
  readonly isPresent: (id: string) => boolean;
}

export interface MachineVerdict {
  /** Absent if the machine holds the node. */
  readonly refusal?: MachineRefusal;
  /** The record to store first. */
  readonly next?: NodeMachines;
}

/** Judges a machine that asks to run as `node`. */
export function judgeMachine(
  node: NodeRow,
  machine: Machine,
  evidence: MachineEvidence,
): MachineVerdict {
  const { machines = newNodeMachines() } = node;
  for (const refusal of ['refused', 'undecided'] as const)
    if (machines[refusal].some(({ id }) => id === machine.id)) return { refusal };
  const holderId = machines.holder?.id ?? olderMachineId;
  if (machine.id === holderId) return judgeBoot(node, machine, evidence);
  const isUpgraded = holderId === olderMachineId && machine.hasRun;
  if (isUpgraded || mayTakeOver(node, machine, evidence))
    return { next: { ...machines, holder: machine, formerBoot: '' } };
  const isSecond = evidence.hasOverlapped || hasTwoMachines(node, machine);
  return isSecond ? listed(machines, machine, evidence) : { refusal: 'wait' };
}

/** True if the managers have seen two machines before, or `machine` and the holder have each run as the node. */
function hasTwoMachines(node: NodeRow, { hasRun, address }: Machine): boolean {
  const holder = node.machines?.holder;
  const haveBothRun = hasRun && holder?.hasRun === true && address !== holder.address;
  return haveBothRun || otherMachines(node).length > 0;
}

/** A new boot with the holder's id is a reboot, or a copy whose hardware has the same ids. */
function judgeBoot(
  { machines, status }: NodeRow,
  machine: Machine,
  { hasSession, hasOverlapped }: MachineEvidence,
): MachineVerdict {
  if (machines?.holder === undefined) return {};
  if (machine.boot === machines.holder.boot)
    return machine.hasRun && !machines.holder.hasRun
      ? { next: { ...machines, holder: machine } }
      : {};
  if (machine.boot === machines.formerBoot) return { refusal: 'twin' };
  const isInPlace = [status.address, machines.holder.address].includes(machine.address);
  if (hasSession && !isInPlace) return { refusal: hasOverlapped ? 'twin' : 'wait' };
  return { next: { ...machines, holder: machine, formerBoot: machines.holder.boot } };
}

/** A machine replaces a holder that is gone, unless the node has two machines. */
function mayTakeOver(node: NodeRow, machine: Machine, evidence: MachineEvidence): boolean {
  if (evidence.hasSession) return false;
  // Without this manager there may be no quorum, and then no admin could choose it.
  if (evidence.isOwn) return true;
  const isGone =
    node.status.state === NodeState.nodeDown || node.status.address === machine.address;
  return isGone && !hasTwoMachines(node, machine);
}

/** Records a second machine. One that has run as the node may have data that the holder lacks. */
function listed(
  machines: NodeMachines,
  machine: Machine,
  { isPresent }: MachineEvidence,
): MachineVerdict {
  const refusal = machine.hasRun ? 'undecided' : 'refused';
  const all = machines[refusal];
  const dropped = all.length < listedMax ? undefined : all.find(({ id }) => !isPresent(id));
  const kept = all.filter((one) => one !== dropped);
  if (kept.length >= listedMax) return { refusal };
  return { refusal, next: { ...machines, [refusal]: [...kept, machine] } };
}

/** False if another machine holds the node, so that this one must not change the node's address or Raft id. */
export function mayActAs(node: NodeRow, machineId: string, hasSession: boolean): boolean {
  const holderId = node.machines?.holder?.id ?? olderMachineId;
  if (holderId === machineId) return true;
  // Managers that were all restored on new machines must find each other before any can be judged.
  return otherMachines(node).length === 0 && (holderId === olderMachineId || !hasSession);
}
