import type { Clock } from '../../../../common/ports/clock.ts';
import type {
  ContainerCreateBody,
  ContainerCreated,
  ContainerDetails,
  ContainerLogLine,
  ContainerLogsOptions,
  ContainerStats,
  ContainerSummary,
  EndpointSettings,
  EngineApi,
  EngineEvent,
  EngineFilters,
  EngineInfo,
  EngineVersion,
  EventsOptions,
  HealthStatus,
  ImageDetails,
  ManagedPlugin,
  NetworkCreateBody,
  NetworkDetails,
  PullProgress,
  RemoveContainerOptions,
} from '../../../../common/ports/engine-api.ts';
import type { StoredImage } from '../../../../common/ports/image-store.ts';
import { limits } from '../../../../common/pure/limits.ts';
import type { Random } from '../../../../common/pure/random.ts';
import { containerDetails, type FakeContainer } from './container.ts';
import { FakeContainers, type FakeContainerChange } from './containers.ts';
import { EventBus, hasLabels } from './event-bus.ts';
import { engineFailure, unreachable } from './failure.ts';
import { Gate, type FakeFaults } from './gate.ts';
import { FakeNetworks, type FakeNetwork } from './networks.ts';
import { familiarReference, type FakeImage, type FakeProgram } from './program.ts';
import { engineAnswerMs, enginePullSilenceMs } from '../../../../common/platform/engine/limits.ts';
import type { FakeVolumes } from './volumes.ts';

export interface FakeEngineOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly hostname?: string;
  readonly images?: readonly FakeImage[];
  readonly faults?: Partial<FakeFaults>;
  readonly labels?: readonly string[];
  readonly plugins?: readonly ManagedPlugin[];
  readonly cpus?: number;
  readonly memoryBytes?: number;
  readonly firstPid?: number;
}

/** Returns the error with which the engine refuses a call about a container or an image. `store` is the end of a pull, build or load. */
export type EngineVeto = (
  call: 'create' | 'start' | 'lookup' | 'pull' | 'store',
  subject: string,
) => Error | undefined;

const stuckPollMs = 1000;

interface HeldImage {
  readonly image: FakeImage;
  readonly id: string;
  isLocal: boolean;
  /** It was only pulled by its digest. */
  isUntagged?: boolean;
}

/**
 * An in-memory Docker Engine with the features that Shoal uses. A shared contract test compares its
 * behaviour and messages with the real engine. The clock and randomness are injected, so runs are
 * reproducible.
 *
 * Shoal calls the `EngineApi` methods. The other methods are for tests: they act at once and have
 * no injected faults.
 */
export class FakeEngine implements EngineApi {
  /** Without it, the engine serves no `/volumes`. */
  volumes: FakeVolumes | undefined;
  readonly vetoes = new Set<EngineVeto>();
  readonly #clock: Clock;
  readonly #options: FakeEngineOptions;
  readonly #events: EventBus;
  readonly #networks: FakeNetworks;
  readonly #containers: FakeContainers;
  readonly #gate: Gate;
  readonly #images = new Map<string, HeldImage>();
  readonly #observers = new Set<(change: FakeContainerChange) => void>();
  readonly #newId: () => string;
  /**
   * The wall time of the engine's last restart, which is reported as the creation time of its
   * default network.
   */
  #restartedAtMs = 0;
  #unpauseHung: (() => void) | undefined;
  /** The error that every image pull fails with; undefined while the registry works. */
  #registryFailure: { readonly statusCode: number; readonly message: string } | undefined;

  constructor(options: FakeEngineOptions) {
    this.#options = options;
    this.#clock = options.clock;
    const ids = options.random.fork('ids');
    this.#newId = () => Array.from({ length: 64 }, () => ids.below(16).toString(16)).join('');
    this.#events = new EventBus(options.clock);
    this.#networks = new FakeNetworks(this.#newId);
    this.#gate = new Gate(options.clock, options.random.fork('faults'), options.faults ?? {});
    this.#containers = new FakeContainers({
      clock: options.clock,
      events: this.#events,
      networks: this.#networks,
      newId: this.#newId,
      firstPid: options.firstPid ?? 1000,
      onChange: (change) => {
        for (const observe of this.#observers) observe(change);
      },
    });
    for (const image of options.images ?? []) this.addImage(image);
  }

  // Methods that tests use to set up and disturb the fake engine.

  addImage(image: FakeImage): void {
    const held = { image, id: `sha256:${this.#newId()}`, isLocal: image.isLocal ?? true };
    this.#images.set(familiarReference(image.reference), held);
  }

  /** Deletes the engine's local copy of an image. A pull can fetch it again. */
  dropImage(reference: string): void {
    const held = this.#localImage(reference);
    if (held !== undefined) held.isLocal = false;
  }

  localImages(): readonly StoredImage[] {
    return [...this.#images.values()]
      .filter(({ isLocal }) => isLocal)
      .map(({ id, image, isUntagged }) => ({
        id,
        names: [...(isUntagged ? [] : [image.reference]), ...(image.repoDigests ?? [])],
      }));
  }

  imageId(reference: string): string | undefined {
    return this.#localImage(reference)?.id;
  }

  registryDigest(reference: string): string | undefined {
    return this.#image(reference)?.image.registryDigest;
  }

  refusal(...call: Parameters<EngineVeto>): Error | undefined {
    return this.vetoes
      .values()
      .map((veto) => veto(...call))
      .find(Boolean);
  }

  /** Makes each unpause call `hung` and hang, until a thaw or the returned function ends that. Undefined if they hang already. */
  hangUnpauses(hung: () => void): (() => void) | undefined {
    if (this.#unpauseHung !== undefined) return undefined;
    this.#unpauseHung = hung;
    return () => {
      this.#unpauseHung = undefined;
      for (const container of this.#containers.all())
        if (container.stuck) this.#containers.setPaused(container, false);
    };
  }

  /** Makes every later image pull fail with `failure`. Pass undefined to make pulls work again. */
  failPulls(failure: { readonly statusCode: number; readonly message: string } | undefined): void {
    this.#registryFailure = failure;
  }

  /** Force-removes the container, as an operator might. */
  dropContainer(container: string): void {
    this.#containers.remove(this.#containers.find(container), true);
  }

  /** Disconnects the container from a network, as an operator might. */
  disconnectNetwork(network: string, container: string): void {
    this.#containers.disconnect(this.#containers.find(container), network);
  }

  /** All containers in order of creation. Read only. */
  containers(): readonly Readonly<FakeContainer>[] {
    return this.#containers.all();
  }

  networks(): readonly Readonly<FakeNetwork>[] {
    return this.#networks.all();
  }

  /**
   * Calls `observer` synchronously when a container starts or stops. Returns the unsubscribe
   * function.
   */
  observe(observer: (change: FakeContainerChange) => void): () => void {
    this.#observers.add(observer);
    return () => {
      this.#observers.delete(observer);
    };
  }

  /** Makes a container's process exit by itself with `exitCode`. */
  exitContainer(container: string, exitCode: number, isOutOfMemory = false): void {
    this.#containers.exit(this.#containers.find(container), exitCode, isOutOfMemory);
  }

  killChild(container: string): void {
    this.#containers.killChild(this.#containers.find(container));
  }

  /** Appends a line to a container's log, adding the newline. */
  write(container: string, text: string, source: 'stdout' | 'stderr' = 'stdout'): void {
    const found = this.#containers.find(container);
    found.log.write({ source, wallMs: this.#clock.wallMs(), text: `${text}\n`, details: '' });
  }

  setHealth(container: string, health: HealthStatus): void {
    this.#containers.setHealth(this.#containers.find(container), health);
  }

  /**
   * Stops the engine. Its containers exit with code 137, unless `containersSurvive` simulates live
   * restore.
   */
  stop(containersSurvive = false): void {
    this.#gate.close();
    this.#events.breakStreams(true);
    if (containersSurvive) return;
    for (const container of this.#containers.all()) this.#containers.exit(container, 137);
    this.#events.breakStreams(true);
  }

  /** Starts the engine again after `stop`. */
  start(): void {
    this.#restartedAtMs = this.#clock.wallMs();
    this.#gate.open();
  }

  /**
   * Makes the engine accept calls without responding, until `resume` or `stop`. Event streams stay
   * open.
   */
  hang(): void {
    this.#gate.hang();
  }

  resume(): void {
    this.#gate.open();
  }

  /** Breaks all event streams and drops the event history. */
  breakEvents(): void {
    this.#events.breakStreams(true);
  }

  /** How often a call (`create`, `start`, `inspect`, `pull`, ...) reached the engine. */
  callCount(call: string): number {
    return this.#gate.count(call);
  }

  setFaults(faults: Partial<FakeFaults>): void {
    this.#gate.setFaults(faults);
  }

  /** Runs a call that another fake serves, with this engine's faults. */
  pass<T>(call: string, limitMs: number, signal: AbortSignal, action: () => T): Promise<T> {
    return this.#gate.pass(call, limitMs, signal, action);
  }

  // The `EngineApi` methods, which Shoal calls.

  async ping(signal: AbortSignal): Promise<void> {
    await this.#gate.pass('ping', limits.enginePingMs, signal, () => undefined);
  }

  async version(signal: AbortSignal): Promise<EngineVersion> {
    return await this.#answer('version', signal, () => ({
      Version: '20.10.24',
      ApiVersion: '1.41',
      MinAPIVersion: '1.12',
      Os: 'linux',
      Arch: 'amd64',
    }));
  }

  async info(signal: AbortSignal): Promise<EngineInfo> {
    return await this.#answer('info', signal, () => ({
      ID: 'FAKE:ENGINE',
      Name: this.#options.hostname ?? 'fake',
      ServerVersion: '20.10.24',
      OSType: 'linux',
      Architecture: 'x86_64',
      NCPU: this.#options.cpus ?? 4,
      MemTotal: this.#options.memoryBytes ?? 8 * 1024 ** 3,
      Labels: this.#options.labels ?? [],
      Plugins: {
        Volume: ['local'],
        Network: ['bridge', 'host', 'null'],
        Authorization: [],
        Log: ['json-file', 'local'],
      },
    }));
  }

  async listPlugins(signal: AbortSignal): Promise<readonly ManagedPlugin[]> {
    return await this.#answer('info', signal, () => this.#options.plugins ?? []);
  }

  async createContainer(
    name: string,
    body: ContainerCreateBody,
    signal: AbortSignal,
  ): Promise<ContainerCreated> {
    return await this.#work('create', signal, () => {
      const held = this.#localImage(body.Image);
      if (held === undefined) throw engineFailure(404, `No such image: ${body.Image}`);
      this.requireAllowed('create', name);
      const container = this.#containers.create(name, withImageHealth(body, held));
      container.imageVolumes = held.image.volumes ?? [];
      return { Id: container.id, Warnings: [] };
    });
  }

  async inspectContainer(container: string, signal: AbortSignal): Promise<ContainerDetails> {
    return await this.#answer('inspect', signal, () =>
      containerDetails(this.#containers.find(container)),
    );
  }

  async runHealthCheck(container: string, signal: AbortSignal): Promise<boolean | undefined> {
    return await this.#answer('exec', signal, () => {
      const { id, status, isPaused, health, passesCheck } = this.#containers.find(container);
      if (health === 'none') return undefined;
      if (isPaused || status !== 'running')
        throw engineFailure(409, `Container ${id} is ${isPaused ? 'paused' : 'not running'}`);
      return passesCheck ?? health === 'healthy';
    });
  }

  /** Every running container uses a quarter of a core and 8 MiB. */
  async containerStats(container: string, signal: AbortSignal): Promise<ContainerStats> {
    return await this.#answer('stats', signal, () => {
      if (this.#containers.find(container).status !== 'running')
        return { cpuNs: 0, systemCpuNs: 0, cpus: 0, memoryBytes: 0 };
      const nowNs = (Math.round(this.#clock.nowMs()) + 1) * 1e6;
      return { cpuNs: nowNs / 4, systemCpuNs: nowNs * 2, cpus: 2, memoryBytes: 8 * 2 ** 20 };
    });
  }

  async startContainer(container: string, signal: AbortSignal): Promise<void> {
    await this.#work('start', signal, () => {
      const found = this.#containers.find(container);
      if (found.status === 'running') return;
      this.#containers.start(found, this.#programOf(found), this.refusal('start', found.id));
    });
  }

  async setPaused(
    container: string,
    isPaused: boolean,
    limitMs: number,
    signal: AbortSignal,
  ): Promise<void> {
    await this.#gate.pass(isPaused ? 'pause' : 'unpause', limitMs, signal, () => {
      const found = this.#containers.find(container);
      if (isPaused || !found.isPaused || found.cgroup || this.#unpauseHung === undefined)
        return this.#containers.setPaused(found, isPaused);
      if (!found.stuck) this.#unpauseHung();
      found.stuck ??= Promise.withResolvers();
    });
    await this.#whileStuck(container, limitMs, signal);
    if (!isPaused && this.#containers.find(container).cgroup === 'thawed')
      this.#containers.setPaused(this.#containers.find(container), false);
  }

  async stopContainer(container: string, graceSeconds: number, signal: AbortSignal): Promise<void> {
    const found = await this.#end('stop', container, signal, () => {
      const target = this.#containers.find(container);
      if (target.status !== 'running') return undefined;
      if (graceSeconds > 0) {
        this.#containers.signal(target, target.body.StopSignal ?? 'SIGTERM');
      }
      return target;
    });
    if (found === undefined) return;
    if (found.status === 'running') await this.#waitForEnd(found, graceSeconds * 1000, signal);
    if (found.status === 'running') this.#containers.signal(found, 'SIGKILL');
    this.#containers.publishStop(found);
  }

  async killContainer(container: string, signalName: string, signal: AbortSignal): Promise<void> {
    await this.#end('kill', container, signal, () => {
      const found = this.#containers.find(container);
      if (found.status !== 'running') {
        const text = `Container ${found.id} is not running`;
        throw engineFailure(409, `Cannot kill container: ${container}: ${text}`);
      }
      this.#containers.signal(found, signalName);
    });
  }

  async renameContainer(container: string, name: string, signal: AbortSignal): Promise<void> {
    await this.#work('rename', signal, () =>
      this.#containers.rename(this.#containers.find(container), name),
    );
  }

  async removeContainer(
    container: string,
    options: RemoveContainerOptions,
    signal: AbortSignal,
  ): Promise<void> {
    await this.#end('remove', container, signal, () => {
      this.#containers.remove(this.#containers.find(container), options.force);
    });
  }

  async containerLogs(
    container: string,
    options: ContainerLogsOptions,
    signal: AbortSignal,
  ): Promise<AsyncIterable<readonly ContainerLogLine[]>> {
    const found = await this.#gate.pass('logs', limits.engineLogMs, signal, () =>
      this.#containers.find(container),
    );
    const isOver = (): boolean => found.status !== 'running';
    return found.log.read(options, isOver, () => this.#gate.checkOpen(), signal);
  }

  async listContainers(
    filters: EngineFilters,
    signal: AbortSignal,
  ): Promise<readonly ContainerSummary[]> {
    return await this.#answer('list', signal, () =>
      this.#containers
        .all()
        .filter((container) => matchesContainer(container, filters))
        .map((container) => ({
          Id: container.id,
          Names: [`/${container.name}`],
          State: container.status,
          Labels: container.body.Labels ?? {},
          FixedAddresses: Object.fromEntries(
            [...container.networks].flatMap(([name, { IPAMConfig: fixed }]) =>
              fixed === undefined ? [] : [[name, fixed.IPv4Address]],
            ),
          ),
        })),
    );
  }

  async inspectImage(reference: string, signal: AbortSignal): Promise<ImageDetails> {
    return await this.#answer('inspectImage', signal, () => {
      const held = this.#localImage(reference);
      if (held === undefined) throw engineFailure(404, `No such image: ${reference}`);
      return {
        Id: held.id,
        Architecture: held.image.architecture ?? 'amd64',
        Os: 'linux',
        RepoTags: [familiarReference(held.image.reference)],
        RepoDigests: held.image.repoDigests ?? [],
        ...(held.image.volumes?.length ? { Volumes: held.image.volumes } : {}),
        ...(held.image.database ? { Database: held.image.database } : {}),
        ...(held.image.pgdata ? { Pgdata: held.image.pgdata } : {}),
      };
    });
  }

  async *pullImage(
    reference: string,
    _registryAuth: string,
    signal: AbortSignal,
  ): AsyncGenerator<PullProgress, void> {
    const familiar = familiarReference(reference);
    const held = await this.#work('pull', signal, () => this.#pullable(familiar));
    yield { status: `Pulling from ${familiar}`, id: '', current: 0, total: 0 };
    const pullMs = held.image.pullMs ?? 0;
    if (pullMs > 0) await this.#clock.sleep(pullMs, signal);
    await this.#gate.pass('pull', enginePullSilenceMs, signal, () => {
      if (!held.isLocal) this.requireAllowed('store', familiar);
      held.isUntagged = familiar.includes('@') && (!held.isLocal || held.isUntagged);
      held.isLocal = true;
      this.#events.publish('image', 'pull', familiar, { name: familiar });
    });
    yield {
      status: `Status: Downloaded newer image for ${familiar}`,
      id: '',
      current: 0,
      total: 0,
    };
  }

  async createNetwork(body: NetworkCreateBody, signal: AbortSignal): Promise<void> {
    await this.newNetwork(body, signal);
  }

  /** Like `createNetwork`, with the engine's response. */
  async newNetwork(body: NetworkCreateBody, signal: AbortSignal): Promise<{ Id: string }> {
    return await this.#work('createNetwork', signal, () => {
      const network = this.#networks.create(this.#newId(), body);
      this.#events.publish('network', 'create', network.id, { name: network.name });
      return { Id: network.id };
    });
  }

  async inspectNetwork(network: string, signal: AbortSignal): Promise<NetworkDetails> {
    return await this.#answer('inspectNetwork', signal, () => {
      const found = this.#networks.find(network);
      return { ...networkDetails(found), Containers: endpointsOf(found) };
    });
  }

  async removeNetwork(network: string, signal: AbortSignal): Promise<void> {
    await this.#work('removeNetwork', signal, () => {
      const found = this.#networks.find(network);
      this.#networks.remove(found);
      this.#events.publish('network', 'destroy', found.id, { name: found.name });
    });
  }

  async connectNetwork(
    network: string,
    container: string,
    endpoint: EndpointSettings,
    signal: AbortSignal,
  ): Promise<void> {
    await this.#work('connect', signal, () => {
      const found = this.#containers.find(container);
      this.#containers.connect(found, network, endpoint.IPAMConfig?.IPv4Address);
    });
  }

  async forceDisconnect(network: string, container: string, signal: AbortSignal): Promise<void> {
    await this.#work('disconnect', signal, () => {
      this.disconnectNetwork(this.#networks.find(network).name, container);
    });
  }

  async listNetworks(
    filters: EngineFilters,
    signal: AbortSignal,
  ): Promise<readonly NetworkDetails[]> {
    return await this.#answer('listNetworks', signal, () =>
      this.#networks
        .all()
        .filter((network) => matchesNetwork(network, filters))
        .map(networkDetails)
        .map((network) =>
          network.Name === 'bridge'
            ? { ...network, Created: new Date(this.#restartedAtMs).toISOString() }
            : network,
        ),
    );
  }

  async events(options: EventsOptions, signal: AbortSignal): Promise<AsyncIterable<EngineEvent>> {
    return await this.#gate.pass('events', limits.enginePingMs, signal, () =>
      this.#events.subscribe(
        options.sinceMs,
        options.filters,
        () => this.#gate.eventDelayMs(),
        signal,
      ),
    );
  }

  async #answer<T>(name: string, signal: AbortSignal, action: () => T): Promise<T> {
    return await this.#gate.pass(name, engineAnswerMs, signal, action);
  }

  async #work<T>(name: string, signal: AbortSignal, action: () => T): Promise<T> {
    return await this.#gate.pass(name, limits.engineWorkMs, signal, action);
  }

  /** A call that ends a container. */
  #end<T>(name: string, container: string, signal: AbortSignal, action: () => T): Promise<T> {
    const work = (): Promise<T> => this.#work(name, signal, action);
    if (!this.#isStuck(container)) return work();
    return this.#whileStuck(container, limits.engineWorkMs, signal).then(work);
  }

  #isStuck(container: string): boolean {
    if (this.#unpauseHung === undefined) return false;
    return this.containers().some((one) => one.stuck && [one.id, one.name].includes(container));
  }

  async #whileStuck(container: string, limitMs: number, signal: AbortSignal): Promise<void> {
    for (let waitedMs = 0; this.#isStuck(container); waitedMs += stuckPollMs) {
      if (waitedMs >= limitMs) throw unreachable('the engine does not answer');
      await this.#clock.sleep(stuckPollMs, signal);
      this.#gate.checkOpen();
    }
  }

  requireAllowed(...call: Parameters<EngineVeto>): void {
    const refusal = this.refusal(...call);
    if (refusal !== undefined) throw refusal;
  }

  /** Finds an image by its tag, or by one of its `repoDigests`. */
  #image(reference: string): HeldImage | undefined {
    const familiar = familiarReference(reference);
    const untagged = familiar.replace(/:[^:/@]+@/, '@');
    const hasDigest = ({ image }: HeldImage) => image.repoDigests?.includes(untagged);
    return this.#images.get(familiar) ?? this.#images.values().find(hasDigest);
  }

  #localImage(reference: string): HeldImage | undefined {
    const held = this.#image(reference);
    if (held?.isLocal === true) return held;
    return [...this.#images.values()].find((item) => item.isLocal && item.id === reference);
  }

  #pullable(familiar: string): HeldImage {
    const held = this.#image(familiar);
    const broken = this.#registryFailure;
    if (broken !== undefined) throw engineFailure(broken.statusCode, broken.message);
    if (held === undefined) {
      const name = familiar.replace(/[:@][^/]*$/, '');
      const text = `pull access denied for ${name}, repository does not exist or may require 'docker login'`;
      throw engineFailure(404, `${text}: denied: requested access to the resource is denied`);
    }
    this.requireAllowed('pull', familiar);
    const failure = held.image.pullError;
    if (failure !== undefined) throw engineFailure(failure.statusCode, failure.message);
    return held;
  }

  #programOf(container: FakeContainer): FakeProgram {
    const program = this.#image(container.body.Image)?.image.program ?? {};
    if (typeof program !== 'function') return program;
    return program({
      name: container.name,
      entrypoint: container.body.Entrypoint ?? [],
      env: container.body.Env ?? [],
      labels: container.body.Labels ?? {},
      starts: container.starts + 1,
    });
  }

  async #waitForEnd(container: FakeContainer, limitMs: number, signal: AbortSignal): Promise<void> {
    const waiting = new AbortController();
    const wake = (): void => {
      waiting.abort(new Error('container is over'));
    };
    container.waiters.add(wake);
    signal.addEventListener('abort', wake, { once: true });
    try {
      await this.#clock.sleep(limitMs, waiting.signal);
    } catch (error) {
      signal.throwIfAborted();
      if (container.status === 'running') throw error;
    } finally {
      container.waiters.delete(wake);
      signal.removeEventListener('abort', wake);
    }
    this.#gate.checkOpen();
  }
}

function withImageHealth(body: ContainerCreateBody, held: HeldImage): ContainerCreateBody {
  if (held.image.hasHealthcheck !== true || (body.Healthcheck?.Test ?? []).length > 0) return body;
  return { ...body, Healthcheck: { ...body.Healthcheck, Test: ['CMD', '/health'] } };
}

function matchesContainer(container: FakeContainer, filters: EngineFilters): boolean {
  return Object.entries(filters).every(([key, values]) => {
    if (key === 'label') return hasLabels(container.body.Labels ?? {}, values);
    if (key === 'name') return values.some((value) => `/${container.name}`.includes(value));
    if (key === 'id') return values.some((value) => container.id.startsWith(value));
    if (key === 'status') return values.includes(container.status);
    if (key === 'network') return values.some((value) => container.networks.has(value));
    return true;
  });
}

function matchesNetwork(network: FakeNetwork, filters: EngineFilters): boolean {
  return Object.entries(filters).every(([key, values]) => {
    if (key === 'label') return hasLabels(network.labels, values);
    if (key === 'name') return values.some((value) => network.name.includes(value));
    return true;
  });
}

function networkDetails(network: FakeNetwork): NetworkDetails {
  const { subnet, gateway } = network;
  return {
    Id: network.id,
    Name: network.name,
    Driver: network.driver,
    Scope: 'local',
    IPAM: { Config: subnet === '' ? [] : [{ Subnet: subnet, Gateway: gateway }] },
    Options: network.options,
    Labels: network.labels,
    Containers: {},
  };
}

function endpointsOf(network: FakeNetwork): NetworkDetails['Containers'] {
  const prefix = network.subnet.split('/')[1] ?? '';
  return Object.fromEntries(
    [...network.endpoints.values()].map((endpoint) => [
      endpoint.containerId,
      { Name: endpoint.name, IPv4Address: `${endpoint.address}/${prefix}` },
    ]),
  );
}
