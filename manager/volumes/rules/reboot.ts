// The drain of `shoal cluster reboot`: a task that writes to its node's disk stops there, and its successor waits for the node.
import { keepVolumesLabel } from '../../../common/pure/labels.ts';
import { showsHost } from '../../../common/pure/volume-options.ts';
import {
  MountType,
  NodeAvailability,
  type Mount,
  type NodeSpec,
  type ServiceSpec,
} from '../../../proto/gen/specs.ts';
import { nodeMatcher } from '../../specs/constraint.ts';
import { lastPlaced } from '../../specs/succession.ts';
import { hasFeature } from '../../store/levels.ts';
import type { NodeRow, TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { isDown } from './copies.ts';

/** Host paths that hold sockets and devices, and no data. */
const systemPaths = /^\/(?:var\/run|run|proc|sys|dev)(?:\/|$)/;

export function asksForReboot({ availability, labels }: NodeSpec): boolean {
  const value = labels.get(keepVolumesLabel)?.trim().toLowerCase();
  return availability === NodeAvailability.drain && value === 'reboot';
}

/** True while the node is drained for a reboot. */
export function isRebooting(view: StoreView, node: NodeRow | undefined): boolean {
  return node !== undefined && asksForReboot(node.spec) && hasFeature(view, 'reboots');
}

/** True when a task writes to a named local volume or a host path, whatever its volume policy. */
export function writesLocally(spec: ServiceSpec): boolean {
  return spec.task?.container?.mounts.some(isWrittenLocally) === true;
}

function isWrittenLocally(mount: Mount): boolean {
  const { type, source, readOnly, volumeDriver, volumeDriverOptions } = mount;
  if (readOnly || source === '') return false;
  if (type === MountType.bind) return !systemPaths.test(source);
  const isRemote =
    volumeDriverOptions.has('device') && !showsHost(Object.fromEntries(volumeDriverOptions));
  return type === MountType.volume && ['', 'local'].includes(volumeDriver) && !isRemote;
}

/**
 * The node to which an unplaced task must return after a reboot. The task is free again if the node
 * is removed, is drained in the ordinary way, is down after the reboot, or no longer meets the constraints.
 */
export function returnNodeOf(view: StoreView, task: TaskRow): NodeRow | undefined {
  if (task.slot === 0) return undefined;
  const last = lastPlaced(view.tasksOfSlot(task.serviceId, task.slot));
  const node = last && view.node(last.nodeId);
  if (last === undefined || node === undefined || !writesLocally(task.revision.spec))
    return undefined;
  const isBack = !isDown(node) && node.spec.availability !== NodeAvailability.drain;
  const isDue = isRebooting(view, node) || (last.move?.returns === true && isBack);
  const constraints = task.revision.spec.task?.placement?.constraints ?? [];
  // A node that has just booted may not have reported its engine's labels yet.
  const isUnknown = node.status.description?.engineAvailable !== true;
  return isDue && (isUnknown || nodeMatcher(constraints)(node)) ? node : undefined;
}
