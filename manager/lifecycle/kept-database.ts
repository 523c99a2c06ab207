// A database that lies in a task's container, outside every volume. Only a user's consent ends that container.
import { ShoalError } from '../../common/pure/errors.ts';
import { asId, type NodeId } from '../../common/pure/ids.ts';
import { Table, type NodeDescription } from '../../proto/gen/objects.ts';
import { riskId } from '../../proto/http/risks.ts';
import { deployedStack } from '../stacks/rules/deployed.ts';
import type { ServiceRow, TaskRow } from '../store/rows.ts';
import { isLive, isTerminal } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';
import {
  containerDatabases,
  type ContainerDatabase,
} from '../volumes/rules/databases/seen-databases.ts';

/** True once an admin has accepted the risk, and for a preview, whose data expires anyway. */
export function mayLoseContainers(view: StoreView, { id, current: { spec } }: ServiceRow): boolean {
  return (
    view.row(Table.acceptedRisks, riskOf(spec.name))?.spec.instance === id ||
    deployedStack(view, spec)?.releases.preview !== undefined
  );
}

/** The database for which the task keeps its container and its node. */
export function keptDatabase(view: StoreView, task: TaskRow): ContainerDatabase | undefined {
  const seen = view.node(task.nodeId)?.status.description?.volumes?.databases ?? [];
  const own = seen.filter(({ taskId, isServer }) => taskId === task.id && !isServer);
  const service = own.length > 0 && isLive(task) ? view.service(task.serviceId) : undefined;
  if (service === undefined || mayLoseContainers(view, service)) return undefined;
  return containerDatabases(view, service, service.current.spec, own).find(({ mount }) => !mount);
}

/** Says why the task keeps its container, with the command that ends that. */
export function whyKept(view: StoreView, task: TaskRow): string | undefined {
  const found = keptDatabase(view, task);
  const { name } = task.revision.spec;
  return (
    found &&
    `the container of ${name} holds the ${found.database} data in ${found.path}, outside every volume; if that data may be lost, run "${acceptCommand(name)}"`
  );
}

/** Guards a removal that keeps the volumes. @throws ShoalError `failedPrecondition` */
export function checkContainersMayGo(view: StoreView, services: readonly ServiceRow[]): void {
  const tasks = services.flatMap(({ id }) => view.tasksOfService(id));
  const reasons = new Set(tasks.flatMap((task) => whyKept(view, task) ?? []));
  if (reasons.size > 0)
    throw new ShoalError('failedPrecondition', `nothing was removed: ${[...reasons].join('; ')}`);
}

export function acceptCommand(service: string): string {
  return `shoal risk accept ${riskOf(service)}`;
}

function riskOf(service: string): string {
  return riskId('database-no-volume', service);
}

/** Adds the files that the node has reported earlier in containers that still exist. A daemon that has just started has searched none yet. */
export function withEarlierFiles(
  view: StoreView,
  nodeId: NodeId,
  description: NodeDescription | undefined,
): NodeDescription | undefined {
  if (description?.volumes === undefined) return description;
  const reported = description.volumes.databases;
  const known = new Set(reported.filter(({ isServer }) => !isServer).map(({ taskId }) => taskId));
  const earlier = view.node(nodeId)?.status.description?.volumes?.databases ?? [];
  const kept = earlier.filter(({ taskId, isServer }) => {
    const task = view.task(asId<'task'>(taskId));
    return !isServer && !known.has(taskId) && task !== undefined && !isTerminal(task);
  });
  return { ...description, volumes: { ...description.volumes, databases: [...reported, ...kept] } };
}
