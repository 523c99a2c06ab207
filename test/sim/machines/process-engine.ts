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
  ImageDetails,
  ManagedPlugin,
  NetworkCreateBody,
  NetworkDetails,
  PullProgress,
  RemoveContainerOptions,
} from '../../../common/ports/engine-api.ts';
import type { Incarnation } from './incarnation.ts';

/** Hooks that observe a daemon's image pulls and its engine calls that change containers. */
export interface EngineHooks {
  /** Called before a container-changing call reaches the engine. */
  readonly before: (call: string, container: string) => void;
  /** Called after the engine call has succeeded or failed, before the process gets the result. */
  readonly after: (call: string) => void;
  readonly pulls: (image: string, registryAuth: string) => void;
}

/**
 * Wraps the engine for one process. Calls of a dead process still take effect, but their responses
 * are dropped.
 */
export class ProcessEngine implements EngineApi {
  readonly #engine: EngineApi;
  readonly #life: Incarnation;
  readonly #hooks: EngineHooks;

  constructor(engine: EngineApi, life: Incarnation, hooks: EngineHooks) {
    this.#engine = engine;
    this.#life = life;
    this.#hooks = hooks;
  }

  ping(signal: AbortSignal): Promise<void> {
    return this.#life.hold(this.#engine.ping(signal));
  }

  version(signal: AbortSignal): Promise<EngineVersion> {
    return this.#life.hold(this.#engine.version(signal));
  }

  listPlugins(signal: AbortSignal): Promise<readonly ManagedPlugin[]> {
    return this.#life.hold(this.#engine.listPlugins(signal));
  }

  info(signal: AbortSignal): Promise<EngineInfo> {
    return this.#life.hold(this.#engine.info(signal));
  }

  createContainer(
    name: string,
    body: ContainerCreateBody,
    signal: AbortSignal,
  ): Promise<ContainerCreated> {
    return this.#change('create', name, () => this.#engine.createContainer(name, body, signal));
  }

  inspectContainer(container: string, signal: AbortSignal): Promise<ContainerDetails> {
    return this.#life.hold(this.#engine.inspectContainer(container, signal));
  }

  containerStats(container: string, signal: AbortSignal): Promise<ContainerStats> {
    return this.#life.hold(this.#engine.containerStats(container, signal));
  }

  async containerLogs(
    container: string,
    options: ContainerLogsOptions,
    signal: AbortSignal,
  ): Promise<AsyncIterable<readonly ContainerLogLine[]>> {
    return this.#each(
      await this.#life.hold(this.#engine.containerLogs(container, options, signal)),
    );
  }

  runHealthCheck(container: string, signal: AbortSignal): Promise<boolean | undefined> {
    return this.#life.hold(this.#engine.runHealthCheck(container, signal));
  }

  /** Every simulated image has the program of its health check. */
  missingCheckProgram(): Promise<string> {
    return this.#life.hold(Promise.resolve(''));
  }

  startContainer(container: string, signal: AbortSignal): Promise<void> {
    return this.#change('start', container, () => this.#engine.startContainer(container, signal));
  }

  stopContainer(container: string, graceSeconds: number, signal: AbortSignal): Promise<void> {
    return this.#change('stop', container, () =>
      this.#engine.stopContainer(container, graceSeconds, signal),
    );
  }

  renameContainer(container: string, name: string, signal: AbortSignal): Promise<void> {
    return this.#change('rename', container, () =>
      this.#engine.renameContainer(container, name, signal),
    );
  }

  removeContainer(
    container: string,
    options: RemoveContainerOptions,
    signal: AbortSignal,
  ): Promise<void> {
    return this.#change('remove', container, () =>
      this.#engine.removeContainer(container, options, signal),
    );
  }

  listContainers(
    filters: EngineFilters,
    signal: AbortSignal,
  ): Promise<readonly ContainerSummary[]> {
    return this.#life.hold(this.#engine.listContainers(filters, signal));
  }

  inspectImage(reference: string, signal: AbortSignal): Promise<ImageDetails> {
    return this.#life.hold(this.#engine.inspectImage(reference, signal));
  }

  pullImage(
    reference: string,
    registryAuth: string,
    signal: AbortSignal,
  ): AsyncIterable<PullProgress> {
    this.#hooks.pulls(reference, registryAuth);
    return this.#each(this.#engine.pullImage(reference, registryAuth, signal));
  }

  createNetwork(body: NetworkCreateBody, signal: AbortSignal): Promise<void> {
    return this.#life.hold(this.#engine.createNetwork(body, signal));
  }

  inspectNetwork(network: string, signal: AbortSignal): Promise<NetworkDetails> {
    return this.#life.hold(this.#engine.inspectNetwork(network, signal));
  }

  removeNetwork(network: string, signal: AbortSignal): Promise<void> {
    return this.#life.hold(this.#engine.removeNetwork(network, signal));
  }

  connectNetwork(
    network: string,
    container: string,
    endpoint: EndpointSettings,
    signal: AbortSignal,
  ): Promise<void> {
    return this.#change('connect', container, () =>
      this.#engine.connectNetwork(network, container, endpoint, signal),
    );
  }

  forceDisconnect(network: string, container: string, signal: AbortSignal): Promise<void> {
    return this.#life.hold(this.#engine.forceDisconnect(network, container, signal));
  }

  listNetworks(filters: EngineFilters, signal: AbortSignal): Promise<readonly NetworkDetails[]> {
    return this.#life.hold(this.#engine.listNetworks(filters, signal));
  }

  async events(options: EventsOptions, signal: AbortSignal): Promise<AsyncIterable<EngineEvent>> {
    return this.#each(await this.#life.hold(this.#engine.events(options, signal)));
  }

  async #change<T>(call: string, container: string, work: () => Promise<T>): Promise<T> {
    if (!this.#life.isDead) this.#hooks.before(call, container);
    const done = work().finally(() => {
      this.#hooks.after(call);
    });
    return await this.#life.hold(done);
  }

  async *#each<Item>(items: AsyncIterable<Item>): AsyncGenerator<Item, void> {
    try {
      for await (const item of items) {
        await this.#life.pass();
        yield item;
      }
    } finally {
      await this.#life.pass();
    }
  }
}
