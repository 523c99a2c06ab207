import { newTaskSpec, type GenericResource, type ServiceSpec } from '../../proto/gen/specs.ts';
import type { Budget } from '../store/decider.ts';
import type { NodeRow, TaskRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { Candidate } from './candidate.ts';
import { neededCapabilities } from './filters/capabilities.ts';
import type { Demand } from './filters/filter.ts';
import { FilterPipeline } from './filters/pipeline.ts';
import { neededPlugins } from './filters/plugins.ts';
import { hostPortsOf } from './host-port.ts';
import type { NodeLoad } from './node-index.ts';
import { arrange } from './spread.ts';
import type { NodeScore } from './node-score.ts';
import type { UnplacedGroup } from './unplaced-tasks.ts';

/** A node for a task. */
export interface Placed {
  readonly task: TaskRow;
  readonly node: NodeRow;
  readonly genericResources: readonly GenericResource[];
}

/** What became of one group of tasks. */
export interface GroupPlacement {
  /** The first tasks of the group, each with its node. */
  readonly placed: readonly Placed[];
  /** Why the rest fits nowhere; empty when nothing is left, or the budget ended before that was known. */
  readonly explanation: string;
}

/** The cluster as the placement of one service sees it. */
export interface Nodes {
  readonly view: StoreView;
  /** All nodes, those that are better for tasks of that spec first, made as they are asked for. */
  inOrder(specVersion: number): Iterable<NodeScore>;
  scoreOf(nodeId: string): NodeScore | undefined;
  loadOf(nodeId: string): NodeLoad;
}

/** Places tasks that ask for any node, the lower slots first, as even as the spread preferences and the filters allow. */
export function placeGroup(
  nodes: Nodes,
  tasks: UnplacedGroup['tasks'],
  budget: Budget,
): GroupPlacement {
  const [first] = tasks.rows();
  if (first === undefined) return { placed: [], explanation: '' };
  const demand = demandOf(nodes.view, first.serviceId, first.revision.spec);
  const pipeline = new FilterPipeline(demand);
  const preferences = demand.spec.placement?.spreadPreferences ?? [];
  const root = arrange(nodes.inOrder(first.revision.version), preferences, {
    offer: (score) => new Candidate(score, nodes.loadOf(score.row.id), demand),
    admits: (candidate) => pipeline.admits(candidate),
    stillAdmits: (candidate) => pipeline.stillAdmits(candidate),
  });
  const placed: Placed[] = [];
  for (const task of tasks.rows()) {
    const candidate = root.place(false) ?? root.place(true);
    if (candidate === undefined) return { placed, explanation: pipeline.explain() };
    placed.push({ task, node: candidate.row, genericResources: candidate.picked });
    if (!budget.spend(1)) break;
  }
  return { placed, explanation: '' };
}

/** Places a task on the node that it was made for, or says why that does not take it. */
export function confirm(nodes: Nodes, task: TaskRow): GroupPlacement {
  const score = nodes.scoreOf(task.nodeId);
  const demand = demandOf(nodes.view, task.serviceId, task.revision.spec);
  const pipeline = new FilterPipeline(demand);
  const candidate = score && new Candidate(score, nodes.loadOf(task.nodeId), demand);
  if (candidate === undefined || !pipeline.admits(candidate))
    return { placed: [], explanation: pipeline.explain() };
  candidate.place();
  const placed = { task, node: candidate.row, genericResources: candidate.picked };
  return { placed: [placed], explanation: '' };
}

/** What a task of `spec` asks of a node. */
export function demandOf(view: StoreView, serviceId: string, spec: ServiceSpec): Demand {
  const task = spec.task ?? newTaskSpec();
  return {
    serviceId,
    spec: task,
    plugins: neededPlugins(view, task),
    hostPorts: hostPortsOf(spec),
    capabilities: neededCapabilities(view, spec),
  };
}
