import type {
  ClusterApi,
  ClusterEvent,
  ClusterView,
  Filters,
  JoinTokens,
  LogMessage,
  LogOptions,
  LogSelector,
  NetworkView,
  NodeView,
  RequestContext,
  ServiceUpdateOptions,
  ServiceView,
  TaskView,
} from '../../../proto/ports/cluster-api.ts';
import type {
  InitRequest,
  JoinRequest,
  NodeControl,
  NodeFacts,
  SwarmState,
} from '../../../proto/ports/node-control.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { EventHistory } from '../../../manager/controlapi/events/event-history.ts';
import {
  newClusterLifecycle,
  newNetworkAllocation,
  newNodeDescription,
  newNodeLifecycle,
  newNodeStatus,
  newServiceEndpoint,
  newTaskStatus,
  NodeState,
  TaskState,
} from '../../../proto/gen/objects.ts';
import {
  type ClusterSpec,
  type NetworkSpec,
  newClusterSpec,
  newNetworkSpec,
  newNodeSpec,
  newPlatform,
  newTaskSpec,
  NodeRole,
  type NodeSpec,
  type ServiceSpec,
} from '../../../proto/gen/specs.ts';
import { ControlRig } from '../manager/control-rig.ts';
import { notFaked } from './not-faked.ts';

export const fakeNodeId = 'node0000000000000000000a1';
export const fakeNetworkId = 'net00000000000000000000a1';
const fakeClusterId = 'cluster000000000000000a1a';
/**
 * The timestamp of all fake objects: 2026-01-01 00:00:01.5 UTC. The half second tests how fractions
 * are formatted.
 */
export const fakeTimeMs = 1_767_225_601_500;

/** An in-memory single-node cluster for API tests. It starts every task at once. */
export class FakeCluster implements ClusterApi {
  /**
   * The secret, config, move, route and token APIs are the production code, each over its own
   * store.
   */
  readonly files: ClusterApi['files'] = new ControlRig().api.files;
  readonly containers: ClusterApi['containers'] = new ControlRig().api.containers;
  readonly moves: ClusterApi['moves'] = new ControlRig().api.moves;
  readonly routes: ClusterApi['routes'] = new ControlRig().api.routes;
  readonly problems: ClusterApi['problems'] = new ControlRig().api.problems;
  readonly stacks: ClusterApi['stacks'] = new ControlRig().api.stacks;
  readonly history: ClusterApi['history'] = new ControlRig().api.history;
  readonly usage: ClusterApi['usage'] = new ControlRig().api.usage;
  readonly volumes: ClusterApi['volumes'] = new ControlRig().api.volumes;
  readonly standbys: ClusterApi['standbys'] = new ControlRig().api.standbys;
  readonly volumeMoves: ClusterApi['volumeMoves'] = new ControlRig().api.volumeMoves;
  readonly volumeBackups: ClusterApi['volumeBackups'] = new ControlRig().api.volumeBackups;
  readonly volumeArchives: ClusterApi['volumeArchives'] = new ControlRig().api.volumeArchives;
  readonly logins: ClusterApi['logins'] = new ControlRig().api.logins;
  readonly variables: ClusterApi['variables'] = new ControlRig().api.variables;
  readonly notifiers: ClusterApi['notifiers'] = new ControlRig().api.notifiers;
  readonly images: ClusterApi['images'] = new ControlRig().api.images;
  readonly tokens: ClusterApi['tokens'] = new ControlRig().api.tokens;
  readonly backup = notFaked('backup');
  readonly explainService = notFaked('explainService');
  readonly timeline = notFaked('timeline');
  readonly services = new Map<string, ServiceView>();
  readonly calls: string[] = [];
  /** If set, the next API call fails with this error. */
  failure: ShoalError | undefined;
  clusterSpec: ClusterSpec = newClusterSpec({ name: 'default', taskHistoryRetentionLimit: 5 });
  nodeSpec: NodeSpec = newNodeSpec({ role: NodeRole.manager });
  version = 10;
  /** The filters passed to the last `listNodes` or `listTasks` call. */
  filters: Filters | undefined;
  #nextId = 0;

  getCluster(): Promise<ClusterView> {
    return this.#do('getCluster', () => ({
      meta: this.#meta(fakeClusterId),
      spec: this.clusterSpec,
      lifecycle: newClusterLifecycle({
        trustRootPem: 'PEM',
        issuerSubject: Uint8Array.of(1, 2, 3, 4),
        issuerPublicKey: Uint8Array.of(255),
        addressPools: ['10.0.0.0/8'],
        subnetSize: 24,
        dataPathPort: 4789,
      }),
    }));
  }

  getJoinTokens(): Promise<JoinTokens> {
    return this.#do('getJoinTokens', () => ({
      worker: 'SWMTKN-1-a-w',
      manager: 'SWMTKN-1-a-m',
    }));
  }

  getUnlockKey(): Promise<string> {
    return this.#do('getUnlockKey', () => '');
  }

  updateCluster(_: RequestContext, version: number, spec: ClusterSpec): Promise<void> {
    return this.#do(`updateCluster ${version}`, () => {
      this.clusterSpec = spec;
    });
  }

  listNodes(_: RequestContext, filters: Filters): Promise<readonly NodeView[]> {
    this.filters = filters;
    return this.#do('listNodes', () => [this.#node()]);
  }

  getNode(_: RequestContext, ref: string): Promise<NodeView> {
    return this.#do(`getNode ${ref}`, () => {
      if (ref !== fakeNodeId && ref !== 'host1') throw notFound('node', ref);
      return this.#node();
    });
  }

  updateNode(_: RequestContext, ref: string, version: number, spec: NodeSpec): Promise<void> {
    return this.#do(`updateNode ${ref} ${version}`, () => {
      this.nodeSpec = spec;
    });
  }

  createService(_: RequestContext, spec: ServiceSpec): Promise<{ id: string; warnings: string[] }> {
    return this.#do('createService', () => {
      if ([...this.services.values()].some((other) => other.spec.name === spec.name)) {
        const fields = { kind: 'service', name: spec.name };
        throw new ShoalError('nameConflict', 'service name is taken', { fields });
      }
      this.#nextId += 1;
      const id = `svc${String(this.#nextId).padStart(22, '0')}`;
      this.services.set(id, {
        meta: this.#meta(id),
        spec,
        previousSpec: undefined,
        endpoint: newServiceEndpoint({ ports: spec.endpoint?.ports ?? [] }),
        lifecycle: undefined,
        status: undefined,
      });
      return { id, warnings: [] };
    });
  }

  listServices(
    _: RequestContext,
    filters: Filters,
    withStatus: boolean,
  ): Promise<readonly ServiceView[]> {
    return this.#do('listServices', () =>
      [...this.services.values()]
        .filter(
          ({ meta, spec }) =>
            (filters.get('id') ?? [meta.id]).some((id) => meta.id.startsWith(id)) &&
            (filters.get('name') ?? [spec.name]).some((name) => spec.name.startsWith(name)),
        )
        .map((service) => (withStatus ? { ...service, status: statusOf(service) } : service)),
    );
  }

  getService(_: RequestContext, ref: string): Promise<ServiceView> {
    return this.#do(`getService ${ref}`, () => this.#service(ref));
  }

  updateService(
    _: RequestContext,
    ref: string,
    version: number,
    spec: ServiceSpec,
    options?: ServiceUpdateOptions,
  ): Promise<{ warnings: string[] }> {
    return this.#do(`updateService ${ref} ${version}`, () => {
      const service = this.#service(ref);
      if (service.meta.version !== version) {
        throw new ShoalError('outOfSequence', 'update out of sequence');
      }
      const wanted = options?.rollback === true ? service.previousSpec : spec;
      if (wanted === undefined) {
        throw new ShoalError('failedPrecondition', 'service does not have a previous spec', {
          fields: { service: service.meta.id },
        });
      }
      this.services.set(service.meta.id, {
        ...service,
        meta: { ...service.meta, version: version + 1 },
        spec: wanted,
        previousSpec: service.spec,
      });
      return { warnings: [] };
    });
  }

  removeNode(_: RequestContext, ref: string, force: boolean): Promise<void> {
    return this.#do(`removeNode ${ref}${force ? ' by force' : ''}`, () => undefined);
  }

  promoteService(_: RequestContext, ref: string): Promise<string> {
    return this.#do(`promoteService ${ref}`, () => this.#service(ref).meta.id);
  }

  runJob(
    _: RequestContext,
    ref: string,
    { replace }: { readonly replace: boolean },
  ): Promise<{ id: string; iteration: number }> {
    return this.#do(`runJob ${ref}${replace ? ' replacing' : ''}`, () => {
      const { meta, job } = this.#service(ref);
      return { id: meta.id, iteration: job?.runs.length ?? 0 };
    });
  }

  removeService(_: RequestContext, ref: string): Promise<void> {
    return this.#do(`removeService ${ref}`, () => {
      this.services.delete(this.#service(ref).meta.id);
    });
  }

  listTasks(_: RequestContext, filters: Filters): Promise<readonly TaskView[]> {
    this.filters = filters;
    return this.#do('listTasks', () => {
      const wanted = filters.get('service');
      return [...this.services.values()]
        .filter(({ meta, spec }) =>
          (wanted ?? [meta.id]).some((ref) => ref === meta.id || ref === spec.name),
        )
        .flatMap((service) => this.#tasks(service));
    });
  }

  getTask(_: RequestContext, ref: string): Promise<TaskView> {
    return this.#do(`getTask ${ref}`, () => {
      const all = [...this.services.values()].flatMap((service) => this.#tasks(service));
      const task = all.find(({ meta }) => meta.id === ref);
      if (task === undefined) throw notFound('task', ref);
      return task;
    });
  }

  listNetworks(): Promise<readonly NetworkView[]> {
    return this.#do('listNetworks', () => [this.#network()]);
  }

  getNetwork(_: RequestContext, ref: string): Promise<NetworkView> {
    return this.#do(`getNetwork ${ref}`, () => {
      if (ref !== 'ingress' && !fakeNetworkId.startsWith(ref)) throw notFound('network', ref);
      return this.#network();
    });
  }

  createNetwork(_: RequestContext, spec: NetworkSpec): Promise<string> {
    return this.#do(`createNetwork ${spec.name}`, () => fakeNetworkId);
  }

  removeNetwork(_: RequestContext, ref: string): Promise<void> {
    return this.#do(`removeNetwork ${ref}`, () => undefined);
  }

  /** The messages that `logs` yields. The stream then ends, unless the caller follows it. */
  logMessages: LogMessage[] = [];
  /** The arguments of the last `logs` call. */
  logsAsked: { readonly selector: LogSelector; readonly options: LogOptions } | undefined;
  openLogs = 0;

  openStream: ClusterApi['openStream'] = () => this.channelTo();

  channelTo(): never {
    throw new ShoalError('unavailable', 'the node has no session that takes calls');
  }

  async *logs(
    { signal }: RequestContext,
    selector: LogSelector,
    options: LogOptions,
  ): AsyncGenerator<readonly LogMessage[]> {
    this.logsAsked = { selector, options };
    this.openLogs += 1;
    try {
      for (const message of this.logMessages) yield [message];
      if (!options.follow || signal.aborted) return;
      await new Promise<void>((resolve) => {
        signal.addEventListener('abort', () => resolve(), { once: true });
      });
    } finally {
      this.openLogs -= 1;
    }
  }

  #do<T>(call: string, action: () => T): Promise<T> {
    this.calls.push(call);
    const failure = this.failure;
    this.failure = undefined;
    return failure === undefined ? Promise.resolve().then(action) : Promise.reject(failure);
  }

  #service(ref: string): ServiceView {
    const found = [...this.services.values()].find(
      ({ meta, spec }) => meta.id === ref || spec.name === ref,
    );
    if (found === undefined) throw notFound('service', ref);
    return found;
  }

  #meta(id: string): ServiceView['meta'] {
    return { id, version: this.version, createdAtMs: fakeTimeMs, updatedAtMs: fakeTimeMs };
  }

  #node(): NodeView {
    return {
      meta: this.#meta(fakeNodeId),
      spec: this.nodeSpec,
      status: newNodeStatus({
        state: NodeState.nodeReady,
        address: '127.0.0.1',
        description: newNodeDescription({
          hostname: 'host1',
          platform: newPlatform({ architecture: 'x86_64', os: 'linux' }),
          nanoCpus: 2e9,
          memoryBytes: 1e9,
          engineVersion: '28.2.2',
          engineAvailable: true,
          plugins: [{ type: 'Network', name: 'bridge' }],
          trustRootPem: 'PEM',
        }),
      }),
      lifecycle: newNodeLifecycle({ role: NodeRole.manager }),
      manager: { leader: true, reachable: true, address: '127.0.0.1:2377' },
    };
  }

  #network(): NetworkView {
    return {
      meta: this.#meta(fakeNetworkId),
      spec: newNetworkSpec({ name: 'ingress', ingress: true, driver: 'overlay' }),
      allocation: newNetworkAllocation({
        subnet: '10.0.0.0/24',
        gateway: '10.0.0.1',
        vni: 4096,
      }),
    };
  }

  #tasks(service: ServiceView): TaskView[] {
    const spec = service.spec.task ?? newTaskSpec();
    return Array.from({ length: replicasOf(service) }, (_, index) => ({
      meta: this.#meta(`task${service.meta.id.slice(-8)}${String(index).padStart(13, '0')}`),
      serviceId: service.meta.id,
      serviceName: service.spec.name,
      serviceLabels: service.spec.labels,
      slot: index + 1,
      nodeId: fakeNodeId,
      spec,
      specVersion: service.meta.version,
      desiredState: TaskState.running,
      status: newTaskStatus({
        state: TaskState.running,
        message: 'started',
        timestampMs: fakeTimeMs,
        containerId: 'c0ffee',
        pid: 42,
      }),
      addresses: [{ networkId: fakeNetworkId, address: `10.0.0.${index + 2}/24` }],
    }));
  }
}

function replicasOf({ spec }: ServiceView): number {
  const mode = spec.mode?.mode;
  return mode?.kind === 'replicated' ? mode.value.replicas : 1;
}

function statusOf(service: ServiceView): NonNullable<ServiceView['status']> {
  const replicas = replicasOf(service);
  return { runningTasks: replicas, desiredTasks: replicas, completedTasks: 0 };
}

function notFound(kind: string, ref: string): ShoalError {
  return new ShoalError('notFound', `${kind} not found`, { fields: { kind, ref } });
}

/** A fake node for API tests. `init` makes it the manager of a `FakeCluster` at once. */
export class FakeNodeControl implements NodeControl {
  readonly api: FakeCluster = new FakeCluster();
  state: SwarmState = 'inactive';
  controlAvailable = false;
  warnings: string[] = [];
  lastInit: InitRequest | undefined;
  lastJoin: JoinRequest | undefined;
  /** If set, `join` fails with this error. Otherwise the node joins as a worker. */
  joinFailure: ShoalError | undefined;
  readonly memory: EventHistory = new EventHistory();
  readonly #ended = new AbortController();

  /** Creates a fake node that is already an active manager. */
  static manager(): FakeNodeControl {
    const control = new FakeNodeControl();
    control.state = 'active';
    control.controlAvailable = true;
    return control;
  }

  facts(): NodeFacts {
    const isActive = this.state === 'active';
    return {
      swarmState: this.state,
      controlAvailable: this.controlAvailable,
      nodeId: isActive ? fakeNodeId : '',
      nodeAddress: isActive ? '127.0.0.1' : '',
      error: '',
      managers: this.controlAvailable ? [{ nodeId: fakeNodeId, address: '127.0.0.1:2377' }] : [],
      warnings: this.warnings,
    };
  }

  init(_: RequestContext, request: InitRequest): Promise<string> {
    if (this.state !== 'inactive') {
      return Promise.reject(new ShoalError('alreadyInSwarm', 'already in a swarm'));
    }
    this.lastInit = request;
    this.state = 'active';
    this.controlAvailable = true;
    return Promise.resolve(fakeNodeId);
  }

  join(_: RequestContext, request: JoinRequest): Promise<void> {
    if (this.state !== 'inactive') {
      return Promise.reject(new ShoalError('alreadyInSwarm', 'already in a swarm'));
    }
    this.lastJoin = request;
    if (this.joinFailure !== undefined) return Promise.reject(this.joinFailure);
    this.state = 'active';
    return Promise.resolve();
  }

  leave(_: RequestContext, force: boolean): Promise<readonly string[]> {
    if (this.state === 'inactive') {
      return Promise.reject(new ShoalError('notInSwarm', 'not in a swarm'));
    }
    if (!force && this.controlAvailable) {
      const fields = { managers: 1 };
      return Promise.reject(new ShoalError('failedPrecondition', 'last manager', { fields }));
    }
    this.state = 'inactive';
    this.controlAvailable = false;
    return Promise.resolve([]);
  }

  readonly restore = notFaked('restore');

  unlock(): Promise<void> {
    if (this.state === 'inactive')
      return Promise.reject(new ShoalError('notSwarmManager', 'this node is no manager'));
    return Promise.reject(new ShoalError('conflict', 'swarm is not locked'));
  }

  /** Ends all current and future event streams after they have delivered the stored events. */
  endEvents(): void {
    this.#ended.abort();
  }

  async *events(signal: AbortSignal): AsyncGenerator<readonly ClusterEvent[]> {
    yield* this.memory.read(AbortSignal.any([signal, this.#ended.signal]));
  }

  cluster(): ClusterApi {
    if (this.controlAvailable) return this.api;
    throw new ShoalError('notSwarmManager', 'this node is no manager');
  }
}
