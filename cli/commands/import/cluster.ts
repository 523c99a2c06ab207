// What an import reads from either cluster. Swarm mode and Shoal serve the same API.
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import type { CommandContext, DaemonApi } from '../context.ts';
import { apiPath, filterQuery, type Filters } from '../resources.ts';

type Labels = Readonly<Record<string, string>>;

export interface Mount {
  readonly Type: string;
  readonly Source?: string;
  readonly Target: string;
  readonly ReadOnly?: boolean;
  readonly VolumeOptions?: {
    readonly DriverConfig?: { readonly Name?: string; readonly Options?: Labels };
  };
}

export interface Port {
  readonly Protocol: string;
  readonly TargetPort: number;
  readonly PublishedPort?: number;
  readonly PublishMode: string;
}

/** The fields of a ServiceSpec that an import looks at. All others are passed on unchanged. */
export interface Spec {
  readonly Name: string;
  readonly Labels?: Labels;
  readonly Mode: {
    readonly Replicated?: { readonly Replicas: number };
    readonly Global?: object;
  };
  readonly TaskTemplate: {
    readonly ContainerSpec?: {
      readonly Image: string;
      readonly Mounts?: readonly Mount[];
      readonly Secrets?: readonly { readonly SecretID: string; readonly SecretName: string }[];
      readonly Configs?: readonly { readonly ConfigID: string; readonly ConfigName: string }[];
    };
    readonly Placement?: {
      readonly Constraints?: readonly string[];
      readonly Preferences?: readonly object[];
      readonly MaxReplicas?: number;
    };
    readonly Networks?: readonly { readonly Target: string }[];
  };
  readonly Networks?: readonly { readonly Target: string }[];
  readonly EndpointSpec?: { readonly Ports?: readonly Port[] };
}

interface Stored<Of> {
  readonly ID: string;
  readonly Version: { readonly Index: number };
  readonly Spec: Of;
}

export interface Service extends Stored<Spec> {
  readonly Endpoint?: { readonly Ports?: readonly Port[] };
  readonly UpdateStatus?: { readonly State?: string };
}

export interface Node extends Stored<{
  readonly Labels?: Labels;
  readonly Role: string;
  readonly Availability: string;
}> {
  readonly Description: {
    readonly Hostname?: string;
    readonly Platform?: { readonly OS: string; readonly Architecture: string };
    readonly Engine?: { readonly Labels?: Labels };
  };
  readonly Status: { readonly State: string };
}

export interface Task {
  readonly ID: string;
  readonly ServiceID: string;
  readonly NodeID?: string;
  readonly Slot?: number;
  readonly DesiredState: string;
  readonly Status: {
    readonly State: string;
    readonly Err?: string;
    readonly ContainerStatus?: { readonly ContainerID?: string };
  };
  readonly NetworksAttachments?: readonly {
    readonly Network: {
      readonly ID: string;
      readonly Spec: { readonly IPAMOptions?: { readonly Configs?: readonly object[] } };
    };
  }[];
}

export interface Network {
  readonly Id: string;
  readonly Name: string;
  readonly Driver: string;
  readonly Labels?: Labels | null;
  readonly Options?: Labels | null;
  readonly Internal?: boolean;
  readonly Attachable?: boolean;
  readonly Ingress?: boolean;
  readonly EnableIPv6?: boolean;
  readonly IPAM?: { readonly Config?: readonly { readonly Subnet?: string }[] | null };
}

/** A secret or a config. */
export type DataObject = Stored<{
  readonly Name: string;
  readonly Labels?: Labels;
  readonly Data?: string;
  readonly Templating?: object;
  readonly Driver?: object;
}>;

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

export function networkTargets(spec: Spec): readonly string[] {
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

export function isJob({ Mode }: Spec): boolean {
  return Mode.Replicated === undefined && Mode.Global === undefined;
}
