// Whether two tasks of a slot may run at once, and which task a successor must wait for.
import { ComposeLabel, MoveLabel } from '../../common/pure/labels/labels.ts';
import {
  MountType,
  RestartCondition,
  UpdateOrder,
  type Mount,
  type ServiceSpec,
} from '../../proto/gen/specs.ts';
import { hasBehaviour } from '../specs/services/behaviours.ts';
import { asksToStopFirst } from '../specs/services/move-labels.ts';
import { awaitsEngine, deadTasksOf, isDown } from '../store/node-status.ts';
import { replicasOf } from '../store/replicas.ts';
import type { ServiceRow, TaskRow } from '../store/rows.ts';
import { isPlaced, isTerminal } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';
import { isGrouped } from '../volumes/rules/groups/groups.ts';
import { isExclusive, stopsFirst } from '../volumes/rules/mounts.ts';
import { hasImageVolumes } from '../volumes/rules/slots.ts';
import { isLeftBehind } from '../standby/rules/fenced.ts';
import { nodeLoss } from './course.ts';
import { keptDatabase } from './kept-database.ts';
import { tieOf } from './tie.ts';
import { mustStayUp } from '../specs/tasks/serving.ts';
import { isDeployed } from '../stacks/rules/deployed.ts';
import { isJobSpec } from '../store/job.ts';

/**
 * Returns why the service must not run one more task than it has replicas, or undefined if that is
 * safe: it updates start-first, or has several replicas and no volume or bind mount.
 */
function whyNoExtraTask(view: StoreView, service: ServiceRow): string | undefined {
  const { spec } = service.current;
  const mode = spec.mode?.mode;
  if (mode?.kind !== 'replicated') return mode?.kind === 'global' ? 'global service' : 'job';
  if (asksToStopFirst(spec)) return `label ${MoveLabel.drain}=stop-first`;
  if (hasBehaviour(spec, ComposeLabel.sticky)) return `label ${ComposeLabel.sticky}`;
  if (spec.task?.restart?.condition === RestartCondition.restartNone)
    return 'restart condition is none';
  if (hasImageVolumes(view, spec)) return 'a volume of its image';
  if (spec.update?.order === UpdateOrder.startFirst && !stopsFirst(view, spec)) return undefined;
  return firstMountOf(spec) ?? ((replicasOf(service) ?? 0) > 1 ? undefined : 'single replica');
}

/** Returns why the task must have stopped before a move starts its replacement, or undefined. */
export function whyNoOverlap(view: StoreView, task: TaskRow): string | undefined {
  const service = view.service(task.serviceId);
  if (service === undefined) return 'service removed';
  const why = whyNoExtraTask(view, service);
  if (why !== undefined) return why;
  if (tieOf(view, task).home === 'free' && nodeLoss(view, task) !== 'reboot') return undefined;
  return firstMountOf(task.revision.spec) ?? 'a volume of another service';
}

/**
 * Returns why no rebalance moves the tasks of this service, or undefined. Unlike a drain, a
 * rebalance never takes a task away from the data on its node.
 */
export function whyNeverMoved(view: StoreView, service: ServiceRow): string | undefined {
  if (isGrouped(view, service)) return 'placement group';
  if (view.tasksOfService(service.id).some((task) => keptDatabase(view, task)))
    return 'a database in its container';
  return whyNoExtraTask(view, service) ?? firstMountOf(service.current.spec);
}

/**
 * True when a second task may start while the first one's node is only suspect. A second run of a job cannot be undone,
 * nor can a second writer of data that is meant to have one.
 */
export function mayHaveStandIn(view: StoreView, service: ServiceRow, task: TaskRow): boolean {
  const { spec } = service.current;
  if (spec.mode?.mode?.kind !== 'replicated' || asksToStopFirst(spec)) return false;
  const { writes, writesRemotely } = tieOf(view, task);
  if (!writes && !writesRemotely) return true;
  // A template may give each slot a volume of its own.
  const isPerSlot = spec.task?.container?.mounts.some(({ source }) => source.includes('{{'));
  return (replicasOf(service) ?? 0) > 1 && !isExclusive(spec) && isPerSlot !== true;
}

/** True for the only replica of a release's service without a port, such as a bot. Its program may refuse a second instance. */
export function mayBeSingleton(view: StoreView, service: ServiceRow): boolean {
  const { spec } = service.current;
  return replicasOf(service) === 1 && !mustStayUp(spec) && isDeployed(view, spec);
}

/** True when the task may still be running on a node that can report when it has stopped. */
export function mustStop(view: StoreView, task: TaskRow): boolean {
  if (isTerminal(task) || !isPlaced(task)) return false;
  const node = view.node(task.nodeId);
  if (
    awaitsEngine(node?.status) &&
    deadTasksOf(node).includes(task.id) &&
    !isJobSpec(task.revision.spec)
  )
    return false;
  return !isDown(node) && !isLeftBehind(view, task);
}

/** Names the spec's first volume or bind mount, such as `volume pgdata`. */
function firstMountOf(spec: ServiceSpec): string | undefined {
  const mount = spec.task?.container?.mounts.find(({ type }) => type !== MountType.tmpfs);
  return mount && describeMount(mount);
}

function describeMount({ type, source, target }: Mount): string {
  return `${type === MountType.bind ? 'bind mount' : 'volume'} ${source || target}`;
}
