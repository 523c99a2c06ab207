// Where a task that waits for a node must run, or should, because of what ties its slot.
import type { Op } from '../../proto/gen/changeset.ts';
import { CopyState, TaskState } from '../../proto/gen/objects.ts';
import { NodeAvailability } from '../../proto/gen/specs.ts';
import { nodeMatcher } from '../specs/nodes/constraint.ts';
import { nodeName } from '../specs/nodes/names.ts';
import { isRebooting } from '../specs/nodes/reboot.ts';
import { lastPlaced } from '../specs/tasks/succession.ts';
import type { UnplacedCode } from '../specs/tasks/task-code.ts';
import { isDown, isReporting } from '../store/node-status.ts';
import type { NodeRow, ServiceRow, TaskRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { setHome } from '../volumes/rules/changes.ts';
import { copyOn, homeName } from '../volumes/rules/copies.ts';
import { homeRefusal } from '../volumes/rules/databases/extra-replicas.ts';
import { gateOf, homedRows, volumeHoldOf } from '../volumes/rules/gate.ts';
import { groupNodeOf } from '../volumes/rules/groups/group-node.ts';
import { isGrouped } from '../volumes/rules/groups/groups.ts';
import { holdText } from '../volumes/rules/holds.ts';
import { firstSlotOf, isBound, needsHome, usesOfTask } from '../volumes/rules/mounts.ts';
import { oneOffHold } from '../volumes/rules/databases/one-offs.ts';
import { describeVolume } from '../volumes/rules/policy.ts';
import { droppedVolumesOf, hasImageVolumes } from '../volumes/rules/slots.ts';
import type { VolumeHold } from '../volumes/rules/volume-hold.ts';
import { isSticky, stickyNodeOf } from './sticky-node.ts';
import { tieOf } from './tie.ts';
import { isTerminal } from '../store/task-state.ts';

/** Why a task gets no node now. */
export interface Refusal {
  readonly explanation: string;
  readonly explanationCode: UnplacedCode;
}

/** The task runs on this node or not at all. */
export interface Pin {
  readonly nodeId: string;
  /** Opens the explanation if the node does not fit; empty for a preassigned task. */
  readonly why: string;
}

/** The task may run on any node that fits. */
export interface Choice {
  /** Is tried first. */
  readonly preferred: NodeRow | undefined;
  /** The slot's old task still holds room on `preferred`, so the task waits for that node. */
  readonly awaitsPreferred: boolean;
  /** Nodes that are used only if no other fits. */
  readonly avoided: ReadonlySet<string>;
  /** Says why the node must not be used; undefined if it may. */
  readonly whyNot: (node: NodeRow) => string | undefined;
}

export interface Destination {
  readonly place: Refusal | Pin | Choice;
  /** The volumes whose home the task's node becomes. */
  readonly homes: readonly string[];
}

export interface Room {
  readonly isHealthy: (node: NodeRow) => boolean;
  /** True when the services have room on the node together. */
  readonly fits: (services: readonly ServiceRow[], node: NodeRow) => boolean;
  /** How many of the services fail over and have their image on the node. */
  readonly images: (services: readonly ServiceRow[], node: NodeRow) => number;
}

/** The first that applies: a hold, the volumes' home, the preassigned node, the node that has rebooted, the sticky node, the group's node. */
export function destinationOf(
  view: StoreView,
  task: TaskRow,
  room: Room,
  drainedIds?: readonly string[],
): Destination {
  const { hold, anchor, preferred, claims: homes } = gateOf(view, task, drainedIds);
  if (hold !== undefined) return { place: refusalOf(hold), homes };
  const atHome = anchor && {
    nodeId: anchor.home.nodeId,
    why: `${describeVolume(anchor.id)} is on ${homeName(view, anchor)}`,
  };
  return { place: atHome ?? pinOf(view, task, room) ?? choiceOf(view, task, preferred), homes };
}

/** Returns why the task must not start on the node that the scheduler has found. */
export function refusalAt(view: StoreView, task: TaskRow, node: NodeRow): Refusal | undefined {
  const hold = homeRefusal(view, task, node.id);
  return hold && refusalOf(hold);
}

/** Says what keeps a task from running, as far as its volumes are the cause. */
export function dataHoldOf(view: StoreView, task: TaskRow): string | undefined {
  const hold = volumeHoldOf(view, task);
  return hold && holdText(hold);
}

export function dataHoldKindOf(view: StoreView, task: TaskRow): VolumeHold['kind'] | undefined {
  return volumeHoldOf(view, task)?.kind;
}

/** False when none of `tasks`, which have one spec, needs `destinationOf`. */
export function mayBeTied(view: StoreView, first: TaskRow, tasks: Iterable<TaskRow>): boolean {
  if (usesOfTask(view, first).length > 0 || bindsOthers(view, first)) return true;
  const { spec } = first.revision;
  if (hasImageVolumes(view, spec) || droppedVolumesOf(view, spec).length > 0) return true;
  if (oneOffHold(view, first)) return true;
  const returns = (task: TaskRow): boolean => returnNodeOf(view, task) !== undefined;
  return tieOf(view, first).writes && Iterator.from(tasks).some(returns);
}

/** True when the task's node decides where other tasks may run. */
export function bindsOthers(view: StoreView, task: TaskRow): boolean {
  const service = view.service(task.serviceId);
  return isSticky(service) || isGrouped(view, service) || usesOfTask(view, task).some(needsHome);
}

/** Makes `node` the home of the volumes. */
export function claimHomes(
  view: StoreView,
  { node, homes = [] }: { readonly node: NodeRow; readonly homes?: readonly string[] },
  clusterMs: number,
): readonly Op[] {
  return homes.map((name) => setHome(view, name, node, clusterMs));
}

function refusalOf(hold: VolumeHold): Refusal {
  const explanationCode = hold.isExtraReplica ? 'extra-replica' : 'held';
  return { explanation: holdText(hold), explanationCode };
}

function pinOf(view: StoreView, task: TaskRow, room: Room): Pin | undefined {
  if (task.nodeId !== '') return { nodeId: task.nodeId, why: '' };
  const at = (node: NodeRow | undefined, why: (name: string) => string): Pin | undefined =>
    node && { nodeId: node.id, why: why(nodeName(node)) };
  return (
    at(
      returnNodeOf(view, task),
      (name) => `the task returns to its data on ${name} after the reboot`,
    ) ??
    at(
      stickyNodeOf(view, task),
      (name) => `the service stays on ${name} until a constraint excludes that node`,
    ) ??
    at(
      groupNodeOf(view, view.service(task.serviceId), room),
      (name) => `the service runs with its placement group on ${name}`,
    )
  );
}

function choiceOf(view: StoreView, task: TaskRow, last: NodeRow | undefined): Choice {
  const uses = usesOfTask(view, task);
  // The further replicas of a service that is exclusive by default keep off the first one's home.
  const spec = view.service(task.serviceId)?.current.spec;
  const homed = spec === undefined || firstSlotOf(spec) === undefined ? [] : homedRows(view, uses);
  const avoided = new Set(homed.map(({ home }) => home.nodeId));
  // A node refuses a per-node task while its copy is incomplete.
  const whyNot = (node: NodeRow): string | undefined => {
    const partial = uses.find(
      (use) => !isBound(use) && copyOn(node, use.name)?.record?.state === CopyState.copyIncoming,
    );
    return partial && `${nodeName(node)} has an incomplete copy of volume ${partial.name}`;
  };
  const preferred = last && !avoided.has(last.id) && whyNot(last) === undefined ? last : undefined;
  const isStopping = (old: TaskRow): boolean =>
    old.nodeId === preferred?.id && old.desiredState > TaskState.running && !isTerminal(old);
  const awaitsPreferred =
    isReporting(preferred) && view.tasksOfSlot(task.serviceId, task.slot).some(isStopping);
  return { preferred, awaitsPreferred, avoided, whyNot };
}

/**
 * The node to which an unplaced task must return after a reboot. The task is free again if the node
 * is removed, is drained in the ordinary way, is down after the reboot, or no longer meets the constraints.
 */
function returnNodeOf(view: StoreView, task: TaskRow): NodeRow | undefined {
  if (task.slot === 0) return undefined;
  const last = lastPlaced(view.tasksOfSlot(task.serviceId, task.slot));
  const node = last && view.node(last.nodeId);
  if (last === undefined || node === undefined || !tieOf(view, task).writes) return undefined;
  const isBack = !isDown(node) && node.spec.availability !== NodeAvailability.drain;
  const isDue = isRebooting(node) || (last.move?.returns === true && isBack);
  const constraints = task.revision.spec.task?.placement?.constraints ?? [];
  // A node that has just booted may not have reported its engine's labels yet.
  const isUnknown = node.status.description?.engineAvailable !== true;
  return isDue && (isUnknown || nodeMatcher(constraints)(node)) ? node : undefined;
}
