import type { ClientRequest } from 'node:http';

import { awaitSignal } from '../../common/run/await-signal.ts';
import {
  CliError,
  ConnectionError,
  DaemonError,
  usageError,
  type ApiRequest,
  type DaemonApi,
} from '../commands/context.ts';
import { isOutage } from '../commands/outage.ts';
import { SshError } from '../commands/ssh-port.ts';
import { printable } from '../render/text.ts';
import { hostsOf, type Endpoint } from './contexts.ts';
import { parseKnown, saveKnown } from './known-managers.ts';
import {
  addressesOf,
  addressWaves,
  certificateNames,
  type AddressSources,
} from './manager-addresses.ts';
import { ManagerConnection } from './manager-connection.ts';
import { ManagerDirectory } from './manager-directory.ts';
import {
  ManagerSearch,
  refuseOtherCluster,
  type Found,
  type SearchRequest,
} from './manager-search.ts';
import type { Transport } from './transport.ts';

const hint = 'This command acts on one node: name it with --host';
/** After these requests, the context means the cluster that its node is now in. */
const entersCluster = /^POST \/(?:swarm\/(?:init|join)|shoal\/restore(?:\/start)?)$/;

/** A manager that has been silent for this long is probed, because a machine without power closes no connection. */
const silenceMs = 3000;
/** A write goes only to a manager that has responded within this time. */
const freshMs = 1000;
const backoffMaxMs = 10_000;
const readAttemptsMax = 3;

/** POST requests that change nothing. */
const queries =
  /^\/shoal\/(?:stacks\/[^/]+\/(?:plan|builds\/(?:platform|find))|trees\/missing|images\/layers\/(?:find|index))$/;
/** Requests that rely on what earlier ones have left in the manager's engine. */
const enginePaths = /^(?:\/v[\d.]+)?\/(?:images|build|session|grpc|shoal\/images\/push)\b/;
/** Other requests whose effect may depend on the node. */
const nodeRequests = /^(?:GET \/shoal\/doctor|(?:POST|DELETE) \/(?:networks|volumes))\b/;

type Send<Result> = (api: DaemonApi, signal: AbortSignal) => Promise<Result>;

/** The API of a cluster, through whichever manager works. A failed read is repeated on another manager, and a write never is. */
export class ClusterClient implements DaemonApi, Disposable {
  readonly #directory: ManagerDirectory;
  readonly #notify: (text: string) => void;
  readonly #disposed = new AbortController();
  readonly #failedLogins: SearchRequest['failedLogins'] = new Map();
  readonly #watch = setInterval(() => this.#probeIfSilent(), freshMs).unref();
  #connection: ManagerConnection;
  /** Undefined until the first search has ended. */
  #nodeId: string | undefined;
  #needsSearch = true;
  /** No search has succeeded yet, or the last one failed. */
  #isUnverified = true;
  #search: Promise<void> | undefined;
  #heardAtMs = 0;
  /** How long the last search took. It delays the next probe, which spares overloaded managers. */
  #searchMs = 0;
  /** The writes and streams in progress, which a failover would break. */
  #unrepeatable = 0;
  #engineNodeId: string | undefined;
  #announced: string;
  #own: (DaemonApi & Disposable) | undefined;

  /** @param notify receives the lines that report a failover */
  constructor(endpoint: Endpoint, notify: (text: string) => void) {
    this.#directory = new ManagerDirectory(endpoint);
    this.#notify = notify;
    this.#announced = endpoint.host;
    const host = this.#directory.known.preferred || endpoint.host;
    const names = certificateNames(this.#directory, host);
    this.#connection = new ManagerConnection({ ...endpoint, host }, { names });
  }

  /** Its requests go to the manager in use, so a call must have chosen one. */
  get transport(): Transport {
    const { host, agent } = this.#connection.client.transport;
    return { host, agent, request: (options) => this.#relay(options) };
  }

  call(request: ApiRequest, signal: AbortSignal): Promise<unknown> {
    return this.#send(request, signal, (api, inner) => api.call(request, inner));
  }

  stream: DaemonApi['stream'] = async (request, signal) =>
    this.#follow(await this.#send(request, signal, (api, inner) => api.stream(request, inner)));

  attach: DaemonApi['attach'] = async (request, input, signal) =>
    this.#follow(
      await this.#send(request, signal, (api, inner) => api.attach(request, input, inner)),
    );

  ownNode(): DaemonApi {
    return (this.#own ??= openOwnNode(this.#directory));
  }

  managerAddresses(): ReadonlyMap<string, readonly string[]> {
    const { managers } = this.#directory.known;
    return new Map(managers.map((one) => [one.ID, addressesOf(this.#directory, one)]));
  }

  canFailOver(): boolean {
    return addressWaves(this.#directory, this.#connection.host).length > 1;
  }

  [Symbol.dispose](): void {
    clearInterval(this.#watch);
    this.#disposed.abort();
    this.#connection[Symbol.dispose]();
    this.#own?.[Symbol.dispose]();
  }

  async #send<Result>(
    request: ApiRequest,
    signal: AbortSignal,
    send: Send<Result>,
  ): Promise<Result> {
    const { method, path } = request;
    const isWrite = method !== 'GET' && !queries.test(path);
    const choose = (): Promise<void> => awaitSignal(this.#choose('at-once'), signal);
    if (this.#needsSearch || (isWrite && this.#isSilentFor(freshMs))) await choose();
    for (let attempt = 1; ; attempt += 1) {
      const connection = this.#connection;
      const refusal = this.#bindToNode(method, path);
      if (refusal !== undefined) throw refusal;
      this.#unrepeatable += Number(isWrite);
      try {
        const result = await send(connection.client, AbortSignal.any([signal, connection.closed]));
        this.#heardAtMs = performance.now();
        return result;
      } catch (error) {
        if (signal.aborted || !mayBeManagerFault(error)) throw error;
        if (connection === this.#connection) this.#needsSearch = true;
        if (isWrite) throw withUnknownOutcome(error);
        if (attempt === readAttemptsMax || !this.canFailOver()) throw error;
        if (this.#needsSearch) await choose();
        if (connection === this.#connection && error instanceof DaemonError) throw error;
      } finally {
        this.#unrepeatable -= Number(isWrite);
      }
    }
  }

  async *#follow(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    this.#unrepeatable += 1;
    try {
      yield* pieces;
    } catch (error) {
      this.#needsSearch ||= isOutage(error);
      throw error;
    } finally {
      this.#unrepeatable -= 1;
    }
  }

  #relay(options: Parameters<Transport['request']>[0]): ClientRequest {
    const { client, closed } = this.#connection;
    const refusal = this.#isUnverified
      ? new ConnectionError('no manager is available')
      : this.#bindToNode(options.method ?? 'GET', options.path ?? '');
    const stop = refusal === undefined ? closed : AbortSignal.abort(refusal);
    const signal = options.signal === undefined ? stop : AbortSignal.any([stop, options.signal]);
    const { addAbortSignal } = process.getBuiltinModule('node:stream');
    return client.transport.request({ ...options, signal }).on('upgrade', (_, socket) =>
      addAbortSignal(
        closed,
        socket.on('error', () => undefined),
      ),
    );
  }

  /** Names the node if the request depends on it. Returns an error if the command has used another node's engine. */
  #bindToNode(method: string, path: string): CliError | undefined {
    const isEngine = enginePaths.test(path);
    if (isEngine || nodeRequests.test(`${method} ${path}`)) this.#announce();
    if (!isEngine || (this.#engineNodeId ??= this.#nodeId) === this.#nodeId) return undefined;
    return new CliError(
      "lost the manager whose engine has this command's images: run the command again",
    );
  }

  #announce(cause?: string): void {
    const { host } = this.#connection;
    if (host === this.#announced && cause === undefined) return;
    this.#announced = host;
    this.#notify(
      `Using the manager at ${printable(host)}${cause === undefined ? '' : ` (${cause})`}\n`,
    );
  }

  #isSilentFor(durationMs: number): boolean {
    return (
      performance.now() - this.#heardAtMs >= durationMs &&
      (this.#isUnverified || this.canFailOver())
    );
  }

  #probeIfSilent(): void {
    // After a failure, the next request searches again and reports the cause.
    if (
      this.#nodeId !== undefined &&
      this.#search === undefined &&
      this.#isSilentFor(silenceMs + this.#searchMs)
    )
      this.#choose('never').catch(() => undefined);
  }

  #choose(prompts: SearchRequest['prompts']): Promise<void> {
    const startMs = performance.now();
    return (this.#search ??= this.#runSearch(prompts).finally(() => {
      this.#search = undefined;
      this.#searchMs = Math.min(performance.now() - startMs, backoffMaxMs);
      this.#heardAtMs = performance.now();
    }));
  }

  async #runSearch(prompts: SearchRequest['prompts']): Promise<void> {
    const sources = this.#directory;
    const current = this.#connection;
    const waves = addressWaves(sources, current.host);
    const search = new ManagerSearch({
      sources,
      waves,
      current,
      prompts,
      failedLogins: this.#failedLogins,
    });
    const found = await search.run(this.#disposed.signal).catch((error: unknown) => {
      this.#needsSearch = true;
      this.#isUnverified = true;
      throw error;
    });
    if (found.connection !== current) {
      if (!this.#mayLeaveFor(found)) {
        found.connection[Symbol.dispose]();
        return;
      }
      this.#connection = found.connection;
      this.#announce(search.causeAt(current.host));
      current[Symbol.dispose]();
    }
    this.#nodeId = found.list.NodeID;
    this.#needsSearch = false;
    this.#isUnverified = false;
    await sources.learn(found);
  }

  /** A probe is also slow behind a large upload, so work in progress is given up only if the cluster misses the manager too. */
  #mayLeaveFor({ list }: Found): boolean {
    if (this.#needsSearch || (this.#unrepeatable === 0 && this.#engineNodeId === undefined))
      return true;
    const isReachable = list.Managers.some(({ ID, Reachable }) => ID === this.#nodeId && Reachable);
    return list.State === 'ready' && !isReachable;
  }
}

function mayBeManagerFault(error: unknown): error is CliError {
  if (error instanceof DaemonError) return error.status >= 500 && error.code !== 'outOfSequence';
  return error instanceof ConnectionError || error instanceof SshError;
}

/** Keeps the error's class, by which callers recognise an outage. Other requests may share the object, so it is copied. */
function withUnknownOutcome(error: CliError): CliError {
  if (error instanceof DaemonError || !isOutage(error)) return error;
  const advice =
    'The request may or may not have taken effect, and was not sent again: check before you repeat it.';
  return new ConnectionError(`${error.message}\n${advice}`, undefined, error);
}

/** The daemon at a context's own address, without failover. @throws CliError if it has several addresses */
function openOwnNode(sources: AddressSources): DaemonApi & Disposable {
  const { endpoint, known } = sources;
  if (hostsOf(endpoint).length > 1) throw usageError(`several addresses are given. ${hint}`);
  const connection = new ManagerConnection(endpoint);
  let isChecked = known.clusterId === '';
  const checked = async (signal: AbortSignal): Promise<DaemonApi> => {
    try {
      if (!isChecked) refuseOtherCluster(sources, endpoint.host, await connection.probe(signal));
    } catch (error) {
      if (!(error instanceof CliError) || !isOutage(error) || known.managers.length < 2)
        throw error;
      throw new CliError(`${error.message}\n${hint}`, undefined, error);
    }
    isChecked = true;
    return connection.client;
  };
  return {
    call: async (request, signal) => {
      const result = await (await checked(signal)).call(request, signal);
      if (entersCluster.test(`${request.method} ${request.path}`))
        await saveKnown(endpoint, parseKnown());
      return result;
    },
    stream: async (request, signal) => (await checked(signal)).stream(request, signal),
    attach: async (request, input, signal) =>
      (await checked(signal)).attach(request, input, signal),
    [Symbol.dispose]: () => connection[Symbol.dispose](),
  };
}
