import { isJobSpec } from '../store/job.ts';
import { replicasOf } from '../store/replicas.ts';
import type { NodeRow, ServiceRow } from '../store/rows.ts';
import { isPlaced, isTerminal } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';
import { Candidate } from './candidate.ts';
import type { Demand } from './filters/filter.ts';
import { FilterPipeline } from './filters/pipeline.ts';
import { hostPortKey } from './host-port.ts';
import { noLoad, withTasks, type NodeLoad } from './node-index.ts';
import { demandOf } from './place-group.ts';
import type { Room } from '../lifecycle/destination.ts';
import { healthOf } from '../lifecycle/node-health.ts';
import { imagesForFailover } from '../lifecycle/image-holders.ts';

const idle = { occupants: 0, serviceTasks: 0, totalTasks: 0, failures: 0, failedAtMs: 0 };
/** Replicas of one service that are tried. */
const replicasMax = 1000;

/** Returns why the node cannot run all replicas of the services at once, or undefined. A job gives its room back. */
export function whyNotTogether(
  view: StoreView,
  services: readonly ServiceRow[],
  row: NodeRow,
): string | undefined {
  const ids = new Set(services.map(({ id }) => id));
  const tasks = view.tasksOfNode(row.id).filter((task) => isPlaced(task) && !isTerminal(task));
  let load = withTasks(
    noLoad,
    tasks.filter(({ serviceId }) => !ids.has(serviceId)),
  );
  for (const service of services) {
    const { spec } = service.current;
    const demand = demandOf(view, service.id, spec);
    const pipeline = new FilterPipeline(demand);
    const candidate = new Candidate({ ...idle, row }, load, demand);
    const replicas = Math.min(replicasOf(service) ?? 1, replicasMax);
    for (let index = 0; index < replicas; index += 1) {
      if (!pipeline.admits(candidate)) return `${pipeline.reasons()} for ${spec.name}`;
      candidate.place();
    }
    if (!isJobSpec(spec) && replicas > 0) load = withDemand(load, demand, replicas);
  }
  return undefined;
}

/** Lets the choice of a group's node consider the scheduler's filters and the nodes' health. */
export function roomFacts(view: StoreView): Room {
  return {
    fits: (services, node) => whyNotTogether(view, services, node) === undefined,
    isHealthy: (node) => healthOf(node) === 'healthy',
    images: (services, node) => imagesForFailover(view, services, node),
  };
}

/** Adds tasks that do not exist yet to a node's load. */
export function withDemand(load: NodeLoad, demand: Demand, tasks: number): NodeLoad {
  const { nanoCpus = 0, memoryBytes = 0 } = demand.spec.reservations ?? {};
  const ports = demand.hostPorts.map((port) => [hostPortKey(port), 1] as const);
  return {
    ...load,
    tasks: load.tasks + tasks,
    nanoCpus: load.nanoCpus + tasks * nanoCpus,
    memoryBytes: load.memoryBytes + tasks * memoryBytes,
    hostPorts: new Map([...load.hostPorts, ...ports]),
  };
}
