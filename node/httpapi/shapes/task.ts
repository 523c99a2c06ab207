import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { type TaskAddress, taskStateName, type TaskStatus } from '../../../proto/gen/objects.ts';
import type * as Docker from '../../../proto/http/docker-objects.ts';
import { writeMeta } from '../../../proto/http/meta.ts';
import type { SparseFields } from '../../../proto/http/sparse.ts';
import { type ShownNetwork, writeAttachedNetwork } from './network.ts';
import { omit } from '../../../proto/http/omit.ts';
import { writePort } from './service-spec-writer.ts';
import { writeGenericResources } from './generic-resources.ts';
import type { TaskView } from '../../../proto/ports/cluster-api.ts';

/** A task as the cluster knows it, without its spec, which many tasks share. */
export type ShownTask = Omit<TaskView, 'serviceName' | 'serviceLabels' | 'spec' | 'specVersion'>;

/**
 * A Task of the Docker API as JSON text.
 * @param specJson its spec, already encoded: it is the same for all tasks of one spec.
 * @param networkJson the network of an id, already encoded: it is the same for all tasks in it.
 */
export function taskJson(
  task: ShownTask,
  specJson: string,
  networkJson: (id: string) => string,
): string {
  const head = JSON.stringify({ ...writeMeta(task.meta), Labels: {} });
  const middle = JSON.stringify({
    ServiceID: omit.text(task.serviceId),
    Slot: omit.zero(task.slot),
    NodeID: omit.text(task.nodeId),
    Status: writeStatus(task.status),
    DesiredState: taskStateName(task.desiredState),
    GenericResources: writeGenericResources(task.genericResources ?? []),
    JobIteration:
      task.jobIteration === undefined ? undefined : { Index: omit.zero(task.jobIteration) },
  });
  const attachments = attachmentsJson(task.addresses, networkJson);
  return `${head.slice(0, -1)},"Spec":${specJson},${middle.slice(1, -1)}${attachments}}`;
}

/**
 * Encodes a network for a task's attachments. The network may be missing: a task keeps its
 * addresses on removed networks.
 */
export function attachedNetworkJson(id: string, network: ShownNetwork | undefined): string {
  return JSON.stringify(network === undefined ? { ID: id } : writeAttachedNetwork(network));
}

function attachmentsJson(
  addresses: readonly TaskAddress[],
  networkJson: (id: string) => string,
): string {
  if (addresses.length === 0) return '';
  const items = addresses.map(({ networkId, address }) => {
    const shown = address === '' ? '' : `,"Addresses":[${JSON.stringify(address)}]`;
    return `{"Network":${networkJson(networkId)}${shown}}`;
  });
  return `,"NetworksAttachments":[${items.join(',')}]`;
}

function writeStatus(status: TaskStatus): SparseFields<Docker.TaskStatus> {
  const hasContainer = status.containerId !== '';
  return {
    Timestamp: formatRfc3339(status.timestampMs),
    State: taskStateName(status.state),
    Message: omit.text(status.message),
    Err: omit.text(status.error),
    ContainerStatus: hasContainer
      ? { ContainerID: status.containerId, PID: status.pid, ExitCode: status.exitCode }
      : undefined,
    PortStatus: { Ports: omit.empty(status.ports.map(writePort)) },
    Restarts: writeRestarts(status),
    Output: omit.text(status.output),
  };
}

/** Shoal's addition for a container that its node restarts in place. */
function writeRestarts({
  restart,
  localRestarts,
}: TaskStatus): SparseFields<Docker.TaskStatus['Restarts']> | undefined {
  if (restart === undefined) return undefined;
  return {
    Count: localRestarts,
    LastExitCode: restart.exits === 0 ? undefined : restart.exitCode,
    LastErr: omit.text(restart.error),
  };
}
