// What an import reads from either cluster. Swarm mode and Shoal serve the same API.
import type {
  DataObject,
  Network,
  Node,
  Service,
  Task,
} from '../../../proto/http/docker-objects.ts';
import type { ServiceSpec } from '../../../proto/http/docker-specs.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import type { CommandContext, DaemonApi } from '../context.ts';
import { apiPath, filterQuery, type Filters } from '../resources.ts';

export interface Cluster {
  readonly nodes: readonly Node[];
  readonly services: readonly Service[];
  readonly tasks: readonly Task[];
  readonly networks: readonly Network[];
  readonly secrets: readonly DataObject[];
  readonly configs: readonly DataObject[];
}

/** One run of the command. `api` is Shoal's. */
export interface Import extends CommandContext {
  /** The engine of a swarm manager. */
  readonly swarm: DaemonApi;
  /** How long tasks may take to stop, and to start. */
  readonly timeoutMs: number;
  readonly say: (line: string) => void;
}

export async function list<Kind extends keyof Cluster>(
  api: DaemonApi,
  kind: Kind,
  filters: Filters,
  signal: AbortSignal,
): Promise<Cluster[Kind]> {
  const request = { method: 'GET', path: `/${kind}`, query: filterQuery(filters) } as const;
  return (await api.call(request, signal)) as Cluster[Kind];
}

export async function readCluster(api: DaemonApi, signal: AbortSignal): Promise<Cluster> {
  const [nodes, services, tasks, listed, secrets, configs] = await Promise.all([
    list(api, 'nodes', {}, signal),
    list(api, 'services', {}, signal),
    list(api, 'tasks', {}, signal),
    list(api, 'networks', { scope: ['swarm'] }, signal),
    list(api, 'secrets', {}, signal),
    list(api, 'configs', {}, signal),
  ]);
  const networks = [...listed];
  // The list omits the cluster's ids of `host` and `bridge`.
  for (const id of new Set(services.flatMap(({ Spec }) => networkTargets(Spec)))) {
    if (networks.some(({ Id }) => Id === id)) continue;
    const request = { method: 'GET', path: apiPath('networks', id) } as const;
    networks.push({ ...((await api.call(request, signal)) as Network), Id: id });
  }
  return { nodes, services, tasks, networks, secrets, configs };
}

export function networkTargets(spec: ServiceSpec): readonly string[] {
  return (spec.TaskTemplate.Networks ?? spec.Networks ?? []).map(({ Target }) => Target);
}

/** The name by which a service is imported: that of its stack, or else its own. */
export function groupOf({ Spec: { Name, Labels } }: Service): string {
  return Labels?.[stackNamespaceLabel] ?? Name;
}

export function hostnameOf(node: Node | undefined): string {
  return node?.Description.Hostname ?? node?.ID ?? 'a removed node';
}

export function isRunning({ DesiredState, Status }: Task): boolean {
  return DesiredState === 'running' && Status.State === 'running';
}

/** True unless the task is known to have no container that runs or may start. */
export function mayRun({ NodeID, DesiredState, Status }: Task): boolean {
  if (['complete', 'shutdown', 'failed', 'rejected'].includes(Status.State)) return false;
  return NodeID !== undefined || !['shutdown', 'remove'].includes(DesiredState);
}

export function isJob({ Mode }: ServiceSpec): boolean {
  return Mode.Replicated === undefined && Mode.Global === undefined;
}
