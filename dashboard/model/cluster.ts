import { capitalize } from '../../common/pure/text/phrases.ts';
import type {
  ClusterSummary,
  NodeSummary,
  ServiceSummary,
} from '../../proto/http/cluster-summary.ts';
import type { Problem } from '../../proto/http/problems.ts';
import { compareNames, sum } from './format.ts';

/** A service with its most urgent problem. */
export interface ShownService extends ServiceSummary {
  readonly problem: Problem | undefined;
}

/** The summary, sorted and indexed. Every page receives it. */
export interface Cluster {
  readonly summary: ClusterSummary;
  /** By name. */
  readonly nodes: readonly NodeSummary[];
  /** By name. */
  readonly services: readonly ShownService[];
  readonly nodeById: ReadonlyMap<string, NodeSummary>;
  readonly serviceById: ReadonlyMap<string, ShownService>;
  /** The manager's list, most urgent first. */
  readonly problems: readonly Problem[];
}

export function indexCluster(summary: ClusterSummary, problems: readonly Problem[]): Cluster {
  const bySubject = Map.groupBy(problems, ({ Subject }) => `${Subject.Type} ${Subject.ID}`);
  const services = summary.Services.map((service) => ({
    ...service,
    problem: bySubject.get(`service ${service.ID}`)?.[0],
  }));
  return {
    summary,
    problems,
    nodes: summary.Nodes.toSorted((left, right) => compareNames(left.Hostname, right.Hostname)),
    services: services.toSorted((left, right) => compareNames(left.Name, right.Name)),
    nodeById: new Map(summary.Nodes.map((node) => [node.ID, node])),
    serviceById: new Map(services.map((service) => [service.ID, service])),
  };
}

export function servicesNamed({ services }: Cluster, names: readonly string[]): ShownService[] {
  const wanted = new Set(names);
  return services.filter(({ Name }) => wanted.has(Name));
}

export function runningOn(node: NodeSummary): number {
  return sum(node.Tasks, ([, running]) => running);
}

/** The images that run. The image of an unfinished update is named as wanted. */
export function imageOf({ Image, RunningImages }: ServiceSummary): string {
  return RunningImages === undefined ? Image : `${RunningImages.join(', ')} (wanted: ${Image})`;
}

export function roleOf({ Manager, Role }: NodeSummary): string {
  return Manager === 'leader' ? 'Leader' : capitalize(Role);
}
