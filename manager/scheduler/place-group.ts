import { newTaskSpec, type GenericResource, type ServiceSpec } from '../../proto/gen/specs.ts';
import type { Budget } from '../store/decider.ts';
import type { NodeRow, TaskRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { Candidate } from './candidate.ts';
import { neededCapabilities } from './filters/capabilities.ts';
import type { Demand } from './filters/filter.ts';
import { FilterPipeline } from './filters/pipeline.ts';
import { neededPlugins } from './filters/plugins.ts';
import { neededAddresses } from './filters/port-addresses.ts';
import { hostPortsOf } from './host-port.ts';
import type { NodeLoad } from './node-index.ts';
import { arrange } from './spread.ts';
import { reluctanceOf, reluctances, type NodeScore } from './node-score.ts';
import type { UnplacedGroup } from './unplaced-tasks.ts';
import { failoverOf, imageHolders } from '../lifecycle/image-holders.ts';
import { healthOf } from '../lifecycle/node-health.ts';

/** The assignment of a task to a node. */
export interface Placed {
  readonly task: TaskRow;
  readonly node: NodeRow;
  readonly genericResources: readonly GenericResource[];
  /** Only for a task with local volumes: those whose home the node becomes. */
  readonly homes?: readonly string[];
}

/** The result of scheduling one group of tasks. */
export interface GroupPlacement {
  /** The tasks that got a node; always a prefix of the group. */
  readonly placed: readonly Placed[];
  /**
   * Why the remaining tasks fit on no node. Empty if all were placed, or the rest needs another decision.
   */
  readonly explanation: string;
}

/** The nodes and their load, as seen while scheduling one service. */
export interface Nodes extends Pick<Demand, 'drainedIds'> {
  readonly view: StoreView;
  /** Lazily yields all nodes, best first for tasks of the given spec version. */
  inOrder(specVersion: number): Iterable<NodeScore>;
  scoreOf(nodeId: string): NodeScore | undefined;
  loadOf(nodeId: string): NodeLoad;
}

/**
 * Schedules tasks that have no preassigned node, lowest slot first, spreading them as evenly as the
 * placement preferences and filters allow.
 */
export function placeGroup(
  nodes: Nodes,
  tasks: UnplacedGroup['tasks'],
  budget: Budget,
): GroupPlacement {
  const [first] = tasks.rows();
  if (first === undefined) return { placed: [], explanation: '' };
  const atHolder = placeAtHolder(nodes, first);
  if (atHolder !== undefined) return atHolder;
  const demand = demandAmong(nodes, first);
  const pipeline = new FilterPipeline(demand);
  const preferences = demand.spec.placement?.spreadPreferences ?? [];
  const root = arrange(nodes.inOrder(first.revision.version), preferences, {
    offer: (score) => new Candidate(score, nodes.loadOf(score.row.id), demand),
    admits: (candidate) => pipeline.admits(candidate),
    stillAdmits: (candidate) => pipeline.stillAdmits(candidate),
  });
  const placed: Placed[] = [];
  for (const task of tasks.rows()) {
    let candidate: Candidate | undefined;
    for (const tolerated of reluctances) candidate ??= root.place(tolerated);
    if (candidate === undefined) return { placed, explanation: pipeline.explain() };
    placed.push({ task, node: candidate.row, genericResources: candidate.picked });
    if (!budget.spend(1)) break;
  }
  return { placed, explanation: '' };
}

/**
 * Places a task that should not depend on a registry on a node that has its image. Until a pull has failed, that applies only to a
 * service's last replica and to nodes that are not avoided, so that replicas spread as usual.
 */
function placeAtHolder(nodes: Nodes, task: TaskRow): GroupPlacement | undefined {
  const failover = failoverOf(nodes.view, task);
  if (failover === undefined) return undefined;
  const scores = [...nodes.inOrder(task.revision.version)].filter(
    (score) => reluctanceOf(score) <= (failover === 'pullFailed' ? 2 : 0),
  );
  const hasReplica = ({ row, serviceTasks }: NodeScore): boolean =>
    serviceTasks > 0 && healthOf(row) === 'healthy';
  if (failover === 'nodeLost' && scores.some(hasReplica)) return undefined;
  const holders = imageHolders(nodes.view, task);
  return scores
    .values()
    .filter(({ row }) => holders.has(row.id))
    .map(({ row }) => confirm(nodes, task, row.id))
    .find(({ placed }) => placed.length > 0);
}

/** Confirms a task on one node, by default its preassigned one, or explains why the node cannot run it. */
export function confirm(nodes: Nodes, task: TaskRow, nodeId: string = task.nodeId): GroupPlacement {
  const score = nodes.scoreOf(nodeId);
  const demand = demandAmong(nodes, task);
  const pipeline = new FilterPipeline(demand);
  const candidate = score && new Candidate(score, nodes.loadOf(nodeId), demand);
  if (candidate === undefined || !pipeline.admits(candidate))
    return { placed: [], explanation: pipeline.explain() };
  candidate.place();
  const placed = { task, node: candidate.row, genericResources: candidate.picked };
  return { placed: [placed], explanation: '' };
}

function demandAmong({ view, drainedIds }: Nodes, { serviceId, revision }: TaskRow): Demand {
  return { ...demandOf(view, serviceId, revision.spec), drainedIds };
}

/** Returns the placement requirements of a task with the given spec. */
export function demandOf(view: StoreView, serviceId: string, spec: ServiceSpec): Demand {
  const task = spec.task ?? newTaskSpec();
  return {
    serviceId,
    spec: task,
    plugins: neededPlugins(view, task),
    hostPorts: hostPortsOf(spec),
    addresses: neededAddresses(view, spec),
    capabilities: neededCapabilities(view, spec),
  };
}
