// Which nodes have a task's image, and which tasks should start there rather than wait for a registry.
import { digestOf } from '../../common/pure/image-reference.ts';
import { isMissingImage } from '../../common/pure/older-texts.ts';
import { Table } from '../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../proto/gen/specs.ts';
import { pinnedImage } from '../specs/image-pin.ts';
import { isSameVersion } from '../specs/same-container.ts';
import { lastPlaced } from '../specs/succession.ts';
import type { NodeRow, ServiceRow, TaskRow } from '../store/rows.ts';
import { isUp } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';
import { healthOf } from './node-health.ts';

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

function storedHolders(view: StoreView, spec: ServiceSpec): readonly string[] {
  return view.row(Table.pulledImages, pinnedImage(view, spec))?.status.holders ?? [];
}

function failoverAfter(view: StoreView, { error, nodeId }: TaskRow): Failover | undefined {
  if (isMissingImage(error)) return 'pullFailed';
  return healthOf(view.node(nodeId)) === 'healthy' ? undefined : 'nodeLost';
}
