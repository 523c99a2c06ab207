// The life cycle table: what becomes of a task, given its node and what ties it there.
import { TaskState } from '../../proto/gen/objects.ts';
import { NodeAvailability, RestartCondition, UpdateOrder } from '../../proto/gen/specs.ts';
import { awaitedByDrain } from '../operations/turns.ts';
import { asksToPrepare, isRebooting, isPatientDrain } from '../specs/nodes/reboot.ts';
import { deadTasksOf, isDown } from '../store/node-status.ts';
import type { NodeRow, TaskRow } from '../store/rows.ts';
import { isLive, isPlaced, isTerminal } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';
import { awaitsGroup } from '../volumes/rules/groups/group-node.ts';
import { isExcludedBy, isUnfit } from './fitness.ts';
import { hasOtherNode, keepsContainer, restartsInPlace } from './in-place.ts';
import { keptDatabase } from './kept-database.ts';
import { mayMigrate, tieOf, type Tie } from './tie.ts';
import { healthOf, isStalled } from './node-health.ts';
import { isSticky } from './sticky-node.ts';
import { isGrouped, membersWith } from '../volumes/rules/groups/groups.ts';
import { isBelowFloor } from '../store/levels.ts';
import { isJobSpec } from '../store/job.ts';
import { mustStayUp } from '../specs/tasks/serving.ts';
import { haveDied } from '../specs/tasks/dead-tasks.ts';

/**
 * Why a task must leave its node: the node has left the cluster, is down, is draining, or no longer
 * meets the constraints; or a volume of the task is being moved or restored, or has another home.
 * With `reboot` it stops, and its successor waits for the same node.
 */
export type NodeLoss = 'gone' | 'down' | 'drained' | 'unfit' | 'volume' | 'reboot';

/**
 * - `stay`: nothing is in the task's way, or with `work` a drain waits for a release or a job. With `database`, its container holds one.
 * - `restartHere`: the container does not run now, and its node will start it again.
 * - `wait`: the node is of no use to the task, which keeps its place all the same. Meanwhile the move decider
 *   starts a stand-in for a `suspect` or `dead` one, and looks for a healthy node for an `impaired` one.
 * - `replace`: the task ends, and the restart policy decides on a successor.
 */
export type Course =
  | { readonly action: 'stay'; readonly cause: 'none' | 'home' | 'stopsLast' | 'work' | 'database' }
  | { readonly action: 'restartHere'; readonly cause: 'reboot' | 'onlyNode' }
  | {
      readonly action: 'wait';
      readonly cause: 'home' | 'group' | 'unrecorded' | 'refused' | 'suspect' | 'impaired' | 'dead';
    }
  | { readonly action: 'replace'; readonly cause: NodeLoss };

interface Case {
  readonly view: StoreView;
  readonly task: TaskRow;
  readonly node: NodeRow;
  readonly tie: Tie;
}

type Row = readonly [Course, applies: (one: Case) => boolean];

/** The first row that applies decides. */
const table: readonly Row[] = [
  [{ action: 'stay', cause: 'stopsLast' }, (one) => !isDown(one.node) && stopsLast(one)],
  [{ action: 'restartHere', cause: 'reboot' }, (one) => hasStarted(one) && sleepsForReboot(one)],
  [{ action: 'stay', cause: 'database' }, staysForDatabase],
  [
    { action: 'replace', cause: 'reboot' },
    ({ node, task, tie }) => tie.writes && isPlaced(task) && isRebooting(node),
  ],
  [{ action: 'replace', cause: 'volume' }, ({ tie }) => tie.home === 'displaced'],
  [{ action: 'wait', cause: 'home' }, ({ tie, node }) => tie.home !== 'free' && isDown(node)],
  [{ action: 'stay', cause: 'home' }, ({ tie }) => tie.home === 'anchored'],
  [
    { action: 'wait', cause: 'group' },
    ({ view, node, task, tie }) => tie.home === 'free' && awaitsGroup(view, task, node),
  ],
  [
    { action: 'wait', cause: 'unrecorded' },
    (one) => one.tie.isUnrecorded && isDown(one.node) && hasStarted(one) && one.task.slot > 0,
  ],
  [{ action: 'wait', cause: 'refused' }, mayWriteOnRefusedNode],
  [{ action: 'restartHere', cause: 'onlyNode' }, (one) => isDown(one.node) && hasOnlyNode(one)],
  [
    { action: 'wait', cause: 'suspect' },
    (one) => healthOf(one.node) === 'suspect' && hasStarted(one) && !isTerminal(one.task),
  ],
  [{ action: 'replace', cause: 'down' }, ({ node }) => isDown(node)],
  [{ action: 'stay', cause: 'work' }, isKeptForWork],
  [{ action: 'replace', cause: 'drained' }, isDrained],
  [{ action: 'replace', cause: 'unfit' }, breaksConstraints],
  [
    { action: 'wait', cause: 'impaired' },
    (one) => healthOf(one.node) === 'impaired' && mayStartElsewhere(one),
  ],
  [{ action: 'wait', cause: 'dead' }, (one) => isDead(one) && mayRunElsewhere(one)],
];

const stays: Course = { action: 'stay', cause: 'none' };

export function courseOf(view: StoreView, task: TaskRow): Course {
  if (task.nodeId === '') return stays;
  const node = view.node(task.nodeId);
  if (node === undefined) return { action: 'replace', cause: 'gone' };
  const one = { view, task, node, tie: tieOf(view, task) };
  return table.find(([, applies]) => applies(one))?.[0] ?? stays;
}

/** Returns why the task must leave its node, or undefined if it keeps its place or is unassigned. */
export function nodeLoss(view: StoreView, task: TaskRow): NodeLoss | undefined {
  const course = courseOf(view, task);
  return course.action === 'replace' ? course.cause : undefined;
}

/** True while the task keeps its place, and another task is to serve for it. */
export function needsStandIn(view: StoreView, task: TaskRow): boolean {
  const { cause } = courseOf(view, task);
  return cause === 'suspect' || cause === 'dead';
}

/** True for a global service's task that keeps its container while its node is down or reboots. The service does not miss it. */
export function isParked(view: StoreView, task: TaskRow): boolean {
  if (task.slot !== 0) return false;
  const { action, cause } = courseOf(view, task);
  if (['suspect', 'stopsLast', 'work', 'database'].includes(cause)) return true;
  return action === 'restartHere' && task.reportedState === TaskState.running;
}

/** True for a task whose container stops and stays while its node is drained for a reboot. The node may be ahead of the task's last report. */
export function isSuspended(view: StoreView, task: TaskRow): boolean {
  const node = view.node(task.nodeId);
  const one = node && { view, task, node, tie: tieOf(view, task) };
  return one !== undefined && sleepsForReboot(one) && !stopsLast(one);
}

function stopsLast(one: Case): boolean {
  const { task, node, tie } = one;
  if (!asksToPrepare(node.spec)) return false;
  return isPlaced(task) && tie.home !== 'displaced' && waitsForReboot(one);
}

/** A move that the drain has begun is left to finish. */
function isKeptForWork({ view, task, node }: Case): boolean {
  if (!isPatientDrain(node) || !isPlaced(task) || task.move !== undefined) return false;
  return awaitedByDrain(view, node.id, view.service(task.serviceId)) !== undefined;
}

function sleepsForReboot(one: Case): boolean {
  const { view, task, node } = one;
  if (!isRebooting(node)) return false;
  if (keptDatabase(view, task)) return keepsContainer(view, task);
  return restartsInPlace(view, task) && waitsForReboot(one);
}

/** Only a node that keeps the container can bring its database back after an outage. */
function staysForDatabase(one: Case): boolean {
  const { view, task, node, tie } = one;
  if (tie.home === 'displaced' || keptDatabase(view, task) === undefined) return false;
  if (isDown(node) && !keepsContainer(view, task)) return false;
  return isDrained(one) || breaksConstraints(one);
}

function waitsForReboot({ view, task, tie }: Case): boolean {
  return tie.writes || tie.home !== 'free' || !hasOtherNode(view, task);
}

/** A node below the floor gets no session, so it is down while its containers run. A drain gives it up. */
function mayWriteOnRefusedNode(one: Case): boolean {
  const { view, task, node } = one;
  if (!isBelowFloor(node.status.description) || !isDown(node) || isDrained(one)) return false;
  return task.slot > 0 && hasStarted(one) && mayMigrate(view, task);
}

function hasOnlyNode(one: Case): boolean {
  const { view, task } = one;
  const hasContainer =
    task.slot > 0 ? hasStarted(one) : task.reportedState === TaskState.running && !isDrained(one);
  return hasContainer && restartsInPlace(view, task) && !hasOtherNode(view, task);
}

/** The node may start the task before it learns of the move, so a job and a writer stay. */
function mayStartElsewhere(one: Case): boolean {
  const { view, task, tie } = one;
  // A stalled node cannot stop a container that has started.
  const mayOverlap = task.revision.spec.update?.order === UpdateOrder.startFirst;
  const isTooLate =
    mayOverlap && isStalled(one.node) ? task.reportedState > TaskState.starting : hasStarted(one);
  if (task.slot === 0 || !isPlaced(task) || isTooLate) return false;
  if (tie.home !== 'free' || tie.writes || tie.writesRemotely || isJobSpec(task.revision.spec))
    return false;
  const service = view.service(task.serviceId);
  return !isGrouped(view, service) && !isSticky(service);
}

function isDead({ view, task, node }: Case): boolean {
  if (deadTasksOf(node).length === 0 && task.move?.standIn !== true) return false;
  const service = view.service(task.serviceId);
  if (service !== undefined && isGrouped(view, service))
    return haveDied(
      node,
      membersWith(view, service).flatMap(({ id }) => view.tasksOfService(id)),
    );
  // Only the engine knows the exit code, so a task that may have finished its work must not run again.
  const { spec } = task.revision;
  const { condition = RestartCondition.restartAny } = spec.task?.restart ?? {};
  return (condition === RestartCondition.restartAny || mustStayUp(spec)) && haveDied(node, [task]);
}

function mayRunElsewhere({ view, task, tie }: Case): boolean {
  if (!isLive(task) || isJobSpec(task.revision.spec)) return false;
  return !mayMigrate(view, task) && !tie.isUnrecorded && hasOtherNode(view, task);
}

/** No move will bring a stranded task's data along, so no update can replace the task either. */
function breaksConstraints({ view, task, node, tie }: Case): boolean {
  const current = tie.home === 'stranded' ? view.service(task.serviceId)?.current : undefined;
  return (current !== undefined && isExcludedBy(current, node)) || isUnfit(view, task, node);
}

function hasStarted({ task }: Case): boolean {
  return task.reportedState >= TaskState.starting;
}

function isDrained({ node }: Case): boolean {
  return node.spec.availability === NodeAvailability.drain;
}
