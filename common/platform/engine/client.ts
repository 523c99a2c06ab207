import { exportByPush } from './push-export.ts';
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
  ExecBody,
  ExecResult,
  RemoveContainerOptions,
} from '../../ports/engine-api.ts';
import { ShoalError } from '../../pure/errors.ts';
import { splitImageReference } from '../../pure/images/image-reference.ts';
import { limits } from '../../pure/limits.ts';
import type { ActivationGuard } from './activation-guard.ts';
import { refuseNewerFields } from './api-version.ts';
import {
  readContainer,
  readContainerCreated,
  readContainerSummary,
  readEvent,
  readImage,
  readInfo,
  readNetwork,
  readPlugin,
  readVersion,
} from './decode.ts';
import { finishExec } from './exec.ts';
import { missingCheckProgram, runHealthCheck, type Calls } from './health-check.ts';
import { ImageStoreClient } from './image-store-client.ts';
import { jsonLines } from './lines.ts';
import { containerLogLines } from './log-lines.ts';
import { member, numberOf, parseEngineJson, textOf } from './parse.ts';
import { readContainerStats } from './stats.ts';
import { engineError, type EngineCall } from './transport.ts';
import { pingCall, VersionedTransport, type EngineConnection } from './versioned-transport.ts';
import { EngineImageClient } from './image-client.ts';
import { EngineVolumeClient } from './volume-client.ts';
import { engineAnswerMs, enginePullSilenceMs } from './limits.ts';
import { withShortMounts } from './short-mounts.ts';
import { removeOrWait } from './container-removal.ts';

/** Idle timeout of a container log that is read without `follow`. */
const engineLogSilenceMs = 60_000;
/** To create a container, the engine may unpack its image and copy the image's files into new volumes. It reports no progress. */
const engineCreateMs = 900_000;

/** Client for the Docker Engine on a unix socket. */
export class EngineClient implements EngineApi, AsyncDisposable {
  readonly images: EngineImageClient;
  readonly imageStore: ImageStoreClient;
  readonly volumes: EngineVolumeClient;
  /** For clients of further calls. It closes with this client. */
  readonly connection: EngineConnection;
  readonly #transport: VersionedTransport;

  /** @param socketPath path of the socket, without `unix://`. Connects when first used. */
  constructor(socketPath: string, guard?: ActivationGuard) {
    this.#transport = new VersionedTransport(socketPath, guard);
    this.connection = { transport: this.#transport, socketPath };
    this.images = new EngineImageClient(this.#transport, exportByPush);
    this.imageStore = new ImageStoreClient(this.#transport);
    this.volumes = new EngineVolumeClient(this.#transport);
  }

  async ping(signal: AbortSignal): Promise<void> {
    await this.#transport.request(pingCall, signal);
  }

  async version(signal: AbortSignal): Promise<EngineVersion> {
    return readVersion(await this.#get('/version', signal));
  }

  async info(signal: AbortSignal): Promise<EngineInfo> {
    return readInfo(await this.#get('/info', signal));
  }

  async listPlugins(signal: AbortSignal): Promise<readonly ManagedPlugin[]> {
    return asList(await this.#get('/plugins', signal)).map(readPlugin);
  }

  async createContainer(
    name: string,
    body: ContainerCreateBody,
    signal: AbortSignal,
  ): Promise<ContainerCreated> {
    const version = await this.#transport.version(signal);
    refuseNewerFields(body, version);
    const sent = withShortMounts(body, version);
    const path = `/containers/create?name=${encodeURIComponent(name)}`;
    const call: EngineCall = {
      method: 'POST',
      path,
      body: sent,
      pool: 'wait',
      limitMs: engineCreateMs,
    };
    return readContainerCreated(await this.#request(call, signal));
  }

  async inspectContainer(container: string, signal: AbortSignal): Promise<ContainerDetails> {
    return readContainer(await this.#get(`${containerPath(container)}/json`, signal));
  }

  async startContainer(container: string, signal: AbortSignal): Promise<void> {
    await this.#work('POST', `${containerPath(container)}/start`, signal);
  }

  async stopContainer(container: string, graceSeconds: number, signal: AbortSignal): Promise<void> {
    const call: EngineCall = {
      method: 'POST',
      path: `${containerPath(container)}/stop?t=${graceSeconds}`,
      pool: 'wait',
      limitMs: limits.engineWorkMs + graceSeconds * 1000,
      accept: [304],
    };
    await this.#request(call, signal);
  }

  async runHealthCheck(container: string, signal: AbortSignal): Promise<boolean | undefined> {
    return await runHealthCheck(this.#calls(signal), containerPath(container));
  }

  async missingCheckProgram(container: string, signal: AbortSignal): Promise<string> {
    return await missingCheckProgram(this.#calls(signal), containerPath(container));
  }

  async createExec(container: string, body: ExecBody, signal: AbortSignal): Promise<string> {
    const attached = { ...body, AttachStdout: true, AttachStderr: true };
    return readContainerCreated(
      await this.#work('POST', `${containerPath(container)}/exec`, signal, attached),
    ).Id;
  }

  async finishExec(execId: string, signal: AbortSignal): Promise<ExecResult> {
    const path = `/exec/${encodeURIComponent(execId)}`;
    const start: EngineCall = {
      method: 'POST',
      path: `${path}/start`,
      body: {},
      pool: 'log',
      limitMs: limits.engineWorkMs,
    };
    return await finishExec({
      inspect: () => this.#get(`${path}/json`, signal),
      start: () => this.#transport.stream(start, 0, signal),
    });
  }

  #calls(signal: AbortSignal): Calls {
    return {
      get: (path) => this.#get(path, signal),
      post: (path, body) => this.#work('POST', path, signal, body),
    };
  }

  async renameContainer(container: string, name: string, signal: AbortSignal): Promise<void> {
    const path = `${containerPath(container)}/rename?name=${encodeURIComponent(name)}`;
    await this.#work('POST', path, signal);
  }

  async removeContainer(
    container: string,
    options: RemoveContainerOptions,
    signal: AbortSignal,
  ): Promise<void> {
    const query = `force=${options.force ? 1 : 0}&v=${options.volumes ? 1 : 0}`;
    const path = `${containerPath(container)}?${query}`;
    await removeOrWait(() => this.#work('DELETE', path, signal), signal);
  }

  async containerLogs(
    container: string,
    options: ContainerLogsOptions,
    signal: AbortSignal,
  ): Promise<AsyncIterable<readonly ContainerLogLine[]>> {
    const call: EngineCall = {
      method: 'GET',
      path: `${containerPath(container)}/logs?${logsQuery(options)}`,
      pool: 'log',
      limitMs: limits.engineLogMs,
    };
    const silenceMs = options.follow ? 0 : engineLogSilenceMs;
    return containerLogLines(await this.#transport.stream(call, silenceMs, signal), options.tty);
  }

  async containerStats(container: string, signal: AbortSignal): Promise<ContainerStats> {
    const path = `${containerPath(container)}/stats?stream=false&one-shot=true`;
    const call: EngineCall = { method: 'GET', path, pool: 'stats', limitMs: engineAnswerMs };
    return readContainerStats(await this.#request(call, signal));
  }

  async listContainers(
    filters: EngineFilters,
    signal: AbortSignal,
  ): Promise<readonly ContainerSummary[]> {
    const body = await this.#get(`/containers/json?all=1&${filtersQuery(filters)}`, signal);
    return asList(body).map(readContainerSummary);
  }

  async inspectImage(reference: string, signal: AbortSignal): Promise<ImageDetails> {
    const path = `/images/${encodePath(reference)}/json`;
    const { text, headers } = await this.#transport.request(
      { method: 'GET', path, pool: 'call', limitMs: engineAnswerMs },
      signal,
    );
    return readImage(parseEngineJson(text), textOf(headers, 'api-version'));
  }

  async *pullImage(
    reference: string,
    registryAuth: string,
    signal: AbortSignal,
  ): AsyncGenerator<PullProgress, void> {
    const { name, tag } = splitImageReference(reference);
    const call: EngineCall = {
      method: 'POST',
      path: `/images/create?fromImage=${encodeURIComponent(name)}&tag=${encodeURIComponent(tag)}`,
      pool: 'wait',
      limitMs: enginePullSilenceMs,
      relaysRegistry: true,
      ...(registryAuth === '' ? {} : { headers: { 'x-registry-auth': registryAuth } }),
    };
    const chunks = await this.#transport.stream(call, enginePullSilenceMs, signal);
    for await (const line of jsonLines(chunks)) {
      const failure = textOf(member(line, 'errorDetail'), 'message') || textOf(line, 'error');
      if (failure !== '') throw pullError(line, failure);
      yield pullProgress(line);
    }
  }

  async createNetwork(body: NetworkCreateBody, signal: AbortSignal): Promise<void> {
    await this.#work('POST', '/networks/create', signal, body);
  }

  async inspectNetwork(network: string, signal: AbortSignal): Promise<NetworkDetails> {
    return readNetwork(await this.#get(networkPath(network), signal));
  }

  async removeNetwork(network: string, signal: AbortSignal): Promise<void> {
    await this.#work('DELETE', networkPath(network), signal);
  }

  async connectNetwork(
    network: string,
    container: string,
    endpoint: EndpointSettings,
    signal: AbortSignal,
  ): Promise<void> {
    const body = { Container: container, EndpointConfig: endpoint };
    await this.#work('POST', `${networkPath(network)}/connect`, signal, body);
  }

  async forceDisconnect(network: string, container: string, signal: AbortSignal): Promise<void> {
    const body = { Container: container, Force: true };
    await this.#work('POST', `${networkPath(network)}/disconnect`, signal, body);
  }

  async listNetworks(
    filters: EngineFilters,
    signal: AbortSignal,
  ): Promise<readonly NetworkDetails[]> {
    return asList(await this.#get(`/networks?${filtersQuery(filters)}`, signal)).map(readNetwork);
  }

  async events(options: EventsOptions, signal: AbortSignal): Promise<AsyncIterable<EngineEvent>> {
    const since = (options.sinceMs / 1000).toFixed(3);
    const call: EngineCall = {
      method: 'GET',
      path: `/events?since=${since}&${filtersQuery(options.filters)}`,
      pool: 'stream',
      limitMs: limits.enginePingMs,
    };
    return this.#endlessEvents(await this.#transport.stream(call, 0, signal));
  }

  /** Closes all connections. Calls in flight fail with `engineUnavailable`. */
  async close(): Promise<void> {
    await this.#transport.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  async #get(path: string, signal: AbortSignal): Promise<unknown> {
    return await this.#request(
      { method: 'GET', path, pool: 'call', limitMs: engineAnswerMs },
      signal,
    );
  }

  async #work(
    method: 'POST' | 'DELETE',
    path: string,
    signal: AbortSignal,
    body?: unknown,
  ): Promise<unknown> {
    const limitMs = limits.engineWorkMs;
    return await this.#request(
      { method, path, pool: 'call', limitMs, accept: [304], body },
      signal,
    );
  }

  async #request(call: EngineCall, signal: AbortSignal): Promise<unknown> {
    const { text } = await this.#transport.request(call, signal);
    return text === '' ? undefined : parseEngineJson(text);
  }

  async *#endlessEvents(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<EngineEvent, void> {
    try {
      for await (const line of jsonLines(chunks)) yield readEvent(line);
      throw new ShoalError('engineUnavailable', 'the event stream of the engine ended');
    } catch (error) {
      this.#transport.noteLoss(error);
    }
  }
}

function pullProgress(line: unknown): PullProgress {
  const detail = member(line, 'progressDetail');
  const current = numberOf(detail, 'current');
  const total = numberOf(detail, 'total');
  return { status: textOf(line, 'status'), id: textOf(line, 'id'), current, total };
}

/**
 * Builds the error for a pull that failed after the response headers. The status code, if any, is
 * in the progress line.
 */
function pullError(line: unknown, message: string): ShoalError {
  const code = member(member(line, 'errorDetail'), 'code');
  return engineError(typeof code === 'number' ? code : 500, message, true);
}

function containerPath(container: string): string {
  return `/containers/${encodeURIComponent(container)}`;
}

function networkPath(network: string): string {
  return `/networks/${encodeURIComponent(network)}`;
}

/**
 * URL-encodes each segment of an image reference, and keeps the slashes for the engine's router.
 */
function encodePath(reference: string): string {
  return reference.split('/').map(encodeURIComponent).join('/');
}

/**
 * Builds the query for container logs. It always requests timestamps and details, so that every
 * line has the same format.
 */
function logsQuery({ stdout, stderr, follow, since, tail }: ContainerLogsOptions): string {
  const flag = (isSet: boolean): string => (isSet ? '1' : '0');
  const flags = `stdout=${flag(stdout)}&stderr=${flag(stderr)}&follow=${flag(follow)}`;
  const from = since === '' ? '' : `&since=${since}`;
  return `${flags}&timestamps=1&details=1&tail=${tail ?? 'all'}${from}`;
}

function filtersQuery(filters: EngineFilters): string {
  return `filters=${encodeURIComponent(JSON.stringify(filters))}`;
}

function asList(body: unknown): readonly unknown[] {
  return Array.isArray(body) ? body : [];
}
