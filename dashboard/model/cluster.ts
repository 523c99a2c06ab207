import type {
  ClusterSummary,
  NodeSummary,
  ServiceSummary,
} from '../../proto/http/cluster-summary.ts';
import type { VolumeProblem } from '../../proto/http/volume-problem.ts';
import { capitalize, compareNames, sum } from './format.ts';

/** The summary, sorted and indexed. Every page receives it. */
export interface Cluster {
  readonly summary: ClusterSummary;
  /** By name. */
  readonly nodes: readonly NodeSummary[];
  /** By name. */
  readonly services: readonly ServiceSummary[];
  readonly nodeById: ReadonlyMap<string, NodeSummary>;
  readonly serviceById: ReadonlyMap<string, ServiceSummary>;
  readonly volumeProblems: readonly VolumeProblem[];
}

export function indexCluster(
  summary: ClusterSummary,
  volumeProblems: readonly VolumeProblem[],
): Cluster {
  return {
    summary,
    volumeProblems,
    nodes: summary.Nodes.toSorted((left, right) => compareNames(left.Hostname, right.Hostname)),
    services: summary.Services.toSorted((left, right) => compareNames(left.Name, right.Name)),
    nodeById: new Map(summary.Nodes.map((node) => [node.ID, node])),
    serviceById: new Map(summary.Services.map((service) => [service.ID, service])),
  };
}

export function runningOn(node: NodeSummary): number {
  return sum(node.Tasks, ([, running]) => running);
}

export function roleOf({ Manager, Role }: NodeSummary): string {
  return Manager === 'leader' ? 'Leader' : capitalize(Role);
}
