// Which nodes have a task's image, and which tasks should start there rather than wait for a registry.
import { digestOf } from '../../common/pure/images/image-reference.ts';
import { isMissingImage } from '../../common/pure/cluster/older-texts.ts';
import { Table } from '../../proto/gen/objects.ts';
import { NodeAvailability, type ServiceSpec } from '../../proto/gen/specs.ts';
import { pinnedImage } from '../images/rules/image-pin.ts';
import { isSameVersion } from '../specs/tasks/same-container.ts';
import { lastPlaced } from '../specs/tasks/succession.ts';
import type { NodeRow, ServiceRow, TaskRow } from '../store/rows.ts';
import { isUp } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';
import { healthOf } from './node-health.ts';
import { asId } from '../../common/pure/ids.ts';
import { nodeMatcher } from '../specs/nodes/constraint.ts';
import { hasOtherNode } from './in-place.ts';
import { tieOf } from './tie.ts';

type Failover = 'nodeLost' | 'pullFailed';

/** Why the task's predecessor in its slot does not run. Undefined for an ordinary start, a drain or an update. */
export function failoverOf(view: StoreView, task: TaskRow): Failover | undefined {
  if (task.slot === 0) return undefined;
  const last = lastPlaced(
    view.tasksOfSlot(task.serviceId, task.slot).filter((one) => one.createdAtMs < task.createdAtMs),
  );
  if (last === undefined) return undefined;
  const failover = failoverAfter(view, last);
  return failover && isSameVersion(last.revision.spec, task.revision.spec) ? failover : undefined;
}

/** The nodes with a spare copy of the task's image, and those on which its service runs that image. */
export function imageHolders(
  view: StoreView,
  { serviceId, revision }: TaskRow,
): ReadonlySet<string> {
  const image = revision.spec.task?.container?.image;
  const running = view
    .tasksOfService(serviceId)
    .filter((task) => isUp(task) && task.revision.spec.task?.container?.image === image);
  return new Set([...storedHolders(view, revision.spec), ...running.map(({ nodeId }) => nodeId)]);
}

/** True if the task fails over to a node whose copy of a tag is the one that ran before. A node never pulls a digest twice. */
export function keepsImage(view: StoreView, task: TaskRow): boolean {
  const { spec } = task.revision;
  return (
    digestOf(pinnedImage(view, spec)) === '' &&
    storedHolders(view, spec).includes(task.nodeId) &&
    failoverOf(view, task) !== undefined
  );
}

/** Counts the services that fail over and have their image on the node. */
export function imagesForFailover(
  view: StoreView,
  services: readonly ServiceRow[],
  node: NodeRow,
): number {
  return services.filter(({ id, current }) => {
    if (!storedHolders(view, current.spec).includes(node.id)) return false;
    const last = lastPlaced(view.tasksOfService(id));
    return last !== undefined && failoverAfter(view, last) !== undefined;
  }).length;
}

/** For a task whose pull has failed: the other nodes that have its image, whatever their state. */
export function otherHolders(view: StoreView, task: TaskRow): readonly NodeRow[] {
  if (!isMissingImage(task.error) || tieOf(view, task).home !== 'free') return [];
  const { spec } = task.revision;
  const matches = nodeMatcher(spec.task?.placement?.constraints ?? []);
  return storedHolders(view, spec)
    .flatMap((id) => view.node(asId(id)) ?? [])
    .filter((node) => node.id !== task.nodeId && matches(node));
}

/** True if one of those nodes may have become able to take the task since the scheduler placed it. */
export function hasHolderReturned(view: StoreView, task: TaskRow): boolean {
  const hasReturned = (node: NodeRow): boolean =>
    node.updatedAtMs > task.placedAtMs &&
    healthOf(node) === 'healthy' &&
    node.spec.availability === NodeAvailability.active;
  return otherHolders(view, task).some(hasReturned) && hasOtherNode(view, task);
}

function storedHolders(view: StoreView, spec: ServiceSpec): readonly string[] {
  return view.row(Table.pulledImages, pinnedImage(view, spec))?.status.holders ?? [];
}

function failoverAfter(view: StoreView, { error, nodeId }: TaskRow): Failover | undefined {
  if (isMissingImage(error)) return 'pullFailed';
  return healthOf(view.node(nodeId)) === 'healthy' ? undefined : 'nodeLost';
}
