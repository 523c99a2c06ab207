import { asId } from '../../../common/pure/ids.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { TaskState } from '../../../proto/gen/objects.ts';
import { NodeAvailability, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { nodeMatcher } from '../../specs/nodes/constraint.ts';
import type { NodeRow, ServiceRow, TaskRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import { isLive, isPlaced, isTerminal } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { adoptionOf } from './adoption.ts';
import { stopsTasks } from './changes.ts';
import { copyOn, homeName, homeNode } from './copies.ts';
import { recordedRefusal, replicaHold } from './databases/extra-replicas.ts';
import {
  adoptionHold,
  closedHomeHold,
  evictionHold,
  keepsVolumes,
  lostHomeHold,
  operationHold,
  transientHold,
  vanishedHold,
} from './holds.ts';
import type { VolumeHold } from './volume-hold.ts';
import {
  boundUses,
  firstSlotOf,
  isBound,
  needsHome,
  usesOfTask,
  type VolumeUse,
} from './mounts.ts';
import { oneOffHold } from './databases/one-offs.ts';
import { describeVolume, isHostPath } from './policy.ts';
import { rejoinRemedy } from './remedies.ts';
import { returningVolumesOfSlot } from './slots.ts';
import { tasksMounting, volumeRow } from './users.ts';
import { isFenced } from '../../standby/rules/fenced.ts';
import { isPaired } from '../../standby/rules/pairs.ts';
import { unreportedPairHold } from '../../standby/rules/stray-hold.ts';
import { firstPairHold } from '../../standby/rules/wanted.ts';
import { nodeIs } from '../../store/node-status.ts';

/** What a task's volumes require of its placement. */
export interface Gate {
  /** If set, the task is not placed. */
  readonly hold?: VolumeHold | undefined;
  /** A volume that has a home. The task runs there or not at all. */
  readonly anchor?: VolumeRow | undefined;
  /** The volumes whose home the task's node becomes. */
  readonly claims: readonly string[];
  /** A node that is tried first, because it has a copy. */
  readonly preferred?: NodeRow | undefined;
}

/**
 * Decides whether and where a task that waits for a node may be placed. This is the only place that
 * keeps two tasks of an exclusive slot apart: a task without a node cannot start, whatever its
 * desired state and however long its predecessor takes.
 *
 * @param drainedIds drained homes that still take the task
 */
export function gateOf(view: StoreView, task: TaskRow, drainedIds: readonly string[] = []): Gate {
  const uses = usesOfTask(view, task);
  const rows = homedRows(view, uses.filter(isBound));
  const anchor = rows[0] ?? returningVolume(view, task);
  const homeless = uses
    .filter((use) => needsHome(use) && volumeRow(view, use.name) === undefined)
    .map(({ name }) => ({ name, adoption: adoptionOf(view, name) }));
  const hold =
    firstOf(homeless, ({ name, adoption }) => adoptionHold(view, name, adoption)) ??
    firstOf(homedRows(view, uses), (row) => stoppedHold(view, row, task)) ??
    firstOf(rows, (row) => lostHomeHold(view, row) ?? vanishedHold(view, row)) ??
    firstOf(uses.filter(needsHome), ({ name }) => unreportedPairHold(view, name)) ??
    splitHold(view, rows) ??
    firstOf(rows, (row) => closedHomeHold(view, row, drainedIds)) ??
    firstOf(uses, (use) => firstPairHold(view, use)) ??
    replicaHold(view, task) ??
    oneOffHold(view, task) ??
    firstOf(uses, (use) => predecessorHold(view, task, use));
  const emptyCopy = firstOf(homeless, ({ adoption }) =>
    adoption.kind === 'new' ? adoption.preferred : undefined,
  );
  const claims = homeless.map(({ name }) => name);
  return { hold, anchor, claims, preferred: emptyCopy ?? lastNodeOf(view, task, uses) };
}

/** Returns why a task that should run does not, as far as its volumes are the cause. */
export function volumeHoldOf(view: StoreView, task: TaskRow): VolumeHold | undefined {
  if (!isLive(task) || usesOfTask(view, task).length === 0) return undefined;
  if (isPlaced(task)) {
    const holdOf = nodeIs(view.node(task.nodeId), 'suspect', 'down') ? lostHomeHold : vanishedHold;
    const rows = homedRows(view, boundUses(view, task));
    const ofPair = firstOf(rows.filter(isPaired), (row) => lostHomeHold(view, row));
    // A report that lags, as after a restart of the daemon, says nothing about a task that runs.
    const isLag = ofPair?.kind === 'transient' && task.reportedState === TaskState.running;
    return (isLag ? undefined : ofPair) ?? firstOf(rows, (row) => holdOf(view, row));
  }
  const { hold, anchor } = gateOf(view, task);
  return (
    hold ??
    recordedRefusal(view, task) ??
    (anchor?.operation?.automatic === true ? evictionHold(view, anchor) : undefined)
  );
}

/** The rows of those volumes that have a home. */
export function homedRows(view: StoreView, uses: readonly VolumeUse[]): readonly VolumeRow[] {
  return uses.flatMap(({ name }) => volumeRow(view, name) ?? []);
}

/**
 * A former volume of the slot that the task's image declares again. The task mounts it only after its
 * node has reported the image, and by then its new volumes have their homes on that node.
 */
function returningVolume(view: StoreView, { revision, slot }: TaskRow): VolumeRow | undefined {
  return returningVolumesOfSlot(view, revision.spec, slot)
    .flatMap(({ name }) => volumeRow(view, name) ?? [])
    .find((row) => staysAtHome(view, row, revision.spec) && homeNode(view, row) !== undefined);
}

/** False if a drain or the spec's constraints move the volume off its home, once a service uses it. */
export function staysAtHome(view: StoreView, row: VolumeRow, { task }: ServiceSpec): boolean {
  const node = homeNode(view, row);
  if (node === undefined) return true;
  const isLeft = node.spec.availability === NodeAvailability.drain && !keepsVolumes(node);
  return !isLeft && nodeMatcher(task?.placement?.constraints ?? [])(node);
}

/** The node of the slot's latest task, if the slot may have left data there. */
function lastNodeOf(
  view: StoreView,
  { serviceId, slot }: TaskRow,
  uses: readonly VolumeUse[],
): NodeRow | undefined {
  const written = uses.filter(({ isReadOnly }) => !isReadOnly);
  if (written.length === 0 || slot === 0) return undefined;
  const placed = view.tasksOfSlot(serviceId, slot).filter(isPlaced);
  const last = placed.toSorted((left, right) => left.createdAtMs - right.createdAtMs).at(-1);
  if (last === undefined) return nodeBeforeSleep(view, view.service(serviceId), slot);
  // The start-first update of an earlier release's service never aimed at the copy that is in use.
  const isOld = view.service(serviceId)?.current.spec.volumes === undefined;
  if (isOld && isLive(last)) return undefined;
  const node = view.node(last.nodeId);
  const hasRun = placed.some((task) => task.nodeId === node?.id && task.runningSinceMs > 0);
  const hasData = written.some(({ name }) => copyOn(node, name)?.empty === false);
  return hasRun || hasData ? node : undefined;
}

/** Scaling to zero removes the tasks, so only the service remembers where its first slot ran. */
function nodeBeforeSleep(
  view: StoreView,
  service: ServiceRow | undefined,
  slot: number,
): NodeRow | undefined {
  if (service?.scale === undefined || slot !== (firstSlotOf(service.current.spec) ?? 1))
    return undefined;
  return view.node(asId<'node'>(service.scale.lastNodeId));
}

/** An operation keeps every task that mounts the volume off its home, whatever the task's policy. */
function stoppedHold(view: StoreView, row: VolumeRow, task: TaskRow): VolumeHold | undefined {
  const mayLand = task.nodeId === '' || task.nodeId === row.home.nodeId;
  return mayLand && stopsTasks(row) ? operationHold(view, row) : undefined;
}

export function splitHold(view: StoreView, rows: readonly VolumeRow[]): VolumeHold | undefined {
  const [first] = rows;
  const other = rows.find(({ home }) => home.nodeId !== first?.home.nodeId);
  if (first === undefined || other === undefined) return undefined;
  const [staying, moving] = isHostPath(other.id) ? [other, first] : [first, other];
  const where = (row: VolumeRow): string =>
    `${describeVolume(row.id)} is on ${homeName(view, row)}`;
  const verb = isHostPath(moving.id) ? 'adopt' : 'move';
  const rejoin = firstOf(rows, (there) =>
    firstOf(rows, (row) => rejoinRemedy(view, row, homeNode(view, there))),
  );
  return (
    firstOf(rows, (row) => operationHold(view, row)) ?? {
      volume: moving.id,
      kind: 'waiting',
      reason: `${where(staying)}, but ${where(moving)}`,
      remedy:
        rejoin ?? `run "shoal volume ${verb} ${shellQuote(moving.id)} ${homeName(view, staying)}"`,
    }
  );
}

/**
 * An exclusive task waits for the other tasks of its slot, and for any writer at the home that was
 * told to stop, such as the task of a service that was removed and created again. A task on a lost
 * node is not waited for once an admin has given the volume another home, nor is a fenced one.
 */
function predecessorHold(view: StoreView, task: TaskRow, use: VolumeUse): VolumeHold | undefined {
  if (use.bond !== 'exclusive') return undefined;
  const row = volumeRow(view, use.name);
  const isInSlot = view
    .tasksOfSlot(task.serviceId, task.slot)
    .filter((other) => isPlaced(other) && !isTerminal(other))
    .some((other) => !nodeIs(view.node(other.nodeId), 'suspect', 'down') && !isFenced(view, other));
  const isStopping = (other: TaskRow): boolean =>
    other.desiredState > TaskState.running &&
    usesOfTask(view, other).some(({ name, isReadOnly }) => name === use.name && !isReadOnly);
  const home = row && homeNode(view, row);
  const isAtHome = home !== undefined && tasksMounting(view, use.name, home.id).some(isStopping);
  return isInSlot || isAtHome || (row !== undefined && hasDisplacedTask(view, row))
    ? transientHold(use.name, 'is still in use by the previous task')
    : undefined;
}

/** True while an exclusive task of any service has not ended on a former home that is not lost. */
function hasDisplacedTask(view: StoreView, { id: name, home }: VolumeRow): boolean {
  const mayHaveCopy = (node: NodeRow): boolean =>
    copyOn(node, name) !== undefined || node.status.description?.engineAvailable === false;
  return view
    .nodes()
    .filter(
      (node) => node.id !== home.nodeId && !nodeIs(node, 'suspect', 'down') && mayHaveCopy(node),
    )
    .flatMap(({ id }) => tasksMounting(view, name, id))
    .filter((task) => !isFenced(view, task))
    .flatMap((task) => usesOfTask(view, task))
    .some((use) => use.name === name && use.bond === 'exclusive');
}

function firstOf<Item, Result>(
  items: readonly Item[],
  find: (item: Item) => Result | undefined,
): Result | undefined {
  for (const item of items) {
    const result = find(item);
    if (result !== undefined) return result;
  }
  return undefined;
}
