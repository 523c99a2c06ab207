// Finds a working manager among the addresses of a context.
import type { ManagerList } from '../../proto/http/managers.ts';
import { CliError, ConnectionError, DaemonError } from '../commands/context.ts';
import { isOutage } from '../commands/outage.ts';
import { SshError } from '../commands/ssh-port.ts';
import { printable } from '../render/text.ts';
import { knownFiles } from './known-managers.ts';
import { type AddressSources, certificateNames } from './manager-addresses.ts';
import { ManagerConnection } from './manager-connection.ts';

/** How long a group of addresses may stay silent before the next one is tried too. */
const waveMs = 3000;
/** The pause between failed logins at one address. `ufw limit` blocks a client that connects six times in 30 s. */
const loginPauseMs = 6400;

export interface Found {
  readonly connection: ManagerConnection;
  readonly list: ManagerList;
}

/** Undefined while the address has not responded. */
type Outcome = Found | CliError | undefined;

export interface SearchRequest {
  readonly sources: AddressSources;
  readonly waves: readonly (readonly string[])[];
  /** The connection in use. The search does not close it. */
  readonly current?: ManagerConnection | undefined;
  /** Which logins may ask on the terminal: none, those that fail without it, or the first one too. */
  readonly prompts: 'never' | 'on-failure' | 'at-once';
  /** The last failed login at each address, which the search updates. */
  readonly failedLogins: Map<string, { readonly atMs: number; readonly error: SshError }>;
}

const stateTexts: Readonly<Record<string, string>> = {
  'no-quorum': 'it has no quorum',
  worker: 'it is not a manager',
  inactive: 'it is in no cluster',
  pending: 'it is starting',
  locked: 'it is locked; run "shoal unlock" there',
};

/** Why a daemon in this state serves no request for its cluster. */
export function stateText(state: ManagerList['State']): string {
  return stateTexts[state] ?? 'its daemon has failed';
}

/** One search. */
export class ManagerSearch {
  readonly #request: SearchRequest;
  readonly #outcomes = new Map<string, Outcome>();
  readonly #opened: ManagerConnection[] = [];
  readonly #ready = Promise.withResolvers<void>();
  readonly #lacksQuorum = Promise.withResolvers<void>();

  constructor(request: SearchRequest) {
    this.#request = request;
  }

  /** Returns a manager with a quorum, or else a daemon that can say what is wrong. @throws CliError with the cause at each address */
  async run(outer: AbortSignal): Promise<Found> {
    const over = new AbortController();
    const signal = AbortSignal.any([outer, over.signal]);
    let found: Found | undefined;
    try {
      await this.#race(signal);
      await this.#promptUser(signal);
      signal.throwIfAborted();
      found = this.#inState('ready') ?? this.#inState('no-quorum') ?? this.#onlyNode();
      if (found === undefined) throw this.#failure();
      return found;
    } finally {
      over.abort();
      for (const one of this.#opened) if (one !== found?.connection) one[Symbol.dispose]();
    }
  }

  /** Says why an address was passed over. */
  causeAt(host: string): string {
    const outcome = this.#outcomes.get(host);
    const cause = (text: string): string => `${printable(host)}: ${text}`;
    if (outcome === undefined) return cause('no response');
    if (outcome instanceof SshError) return cause(outcome.reason);
    if (outcome instanceof DaemonError) return cause(outcome.detail);
    if (outcome instanceof CliError) return outcome.message;
    return cause(stateText(outcome.list.State));
  }

  async #race(signal: AbortSignal): Promise<void> {
    const { setTimeout: sleep } = process.getBuiltinModule('node:timers/promises');
    const pause = (): Promise<void> => sleep(waveMs, undefined, { signal }).catch(() => undefined);
    const { waves, prompts } = this.#request;
    const attempts: Promise<void>[] = [];
    for (const [index, wave] of waves.entries()) {
      if (this.#inState('ready') !== undefined || signal.aborted) return;
      const mayPrompt = index === 0 && prompts === 'at-once';
      attempts.push(...wave.map((host) => this.#try(host, mayPrompt, signal)));
      const limit = index < waves.length - 1 ? pause() : this.#lacksQuorum.promise.then(pause);
      await Promise.race([this.#ready.promise, Promise.all(attempts), limit]);
    }
  }

  /** Repeats the logins that need a password or the user's word on a host key, one at a time. */
  async #promptUser(signal: AbortSignal): Promise<void> {
    const { prompts } = this.#request;
    if (prompts === 'never' || !process.getBuiltinModule('node:tty').isatty(2)) return;
    for (const [host, outcome] of [...this.#outcomes].slice(prompts === 'at-once' ? 1 : 0)) {
      if (this.#inState('ready') !== undefined) return;
      if (!(outcome instanceof SshError)) continue;
      if (!['refusedKey', 'unknownHostKey'].includes(outcome.failure)) continue;
      this.#request.failedLogins.delete(host);
      await this.#try(host, true, signal);
    }
  }

  async #try(host: string, mayPrompt: boolean, signal: AbortSignal): Promise<void> {
    const { sources, failedLogins } = this.#request;
    const last = failedLogins.get(host);
    const isPaused = last !== undefined && performance.now() - last.atMs < loginPauseMs;
    this.#outcomes.set(host, isPaused ? last.error : undefined);
    if (isPaused) return;
    try {
      const connection = this.#connect(host, mayPrompt);
      const list = await connection.probe(signal);
      refuseOtherCluster(sources, host, list);
      this.#outcomes.set(host, { connection, list });
      if (list.State === 'ready') this.#ready.resolve();
      if (list.State === 'no-quorum') this.#lacksQuorum.resolve();
    } catch (error) {
      if (signal.aborted) return;
      if (!(error instanceof CliError)) throw error;
      this.#outcomes.set(host, error);
      if (error instanceof SshError && !['noDaemon', 'lost'].includes(error.failure))
        failedLogins.set(host, { atMs: performance.now(), error });
    }
  }

  #connect(host: string, mayPrompt: boolean): ManagerConnection {
    const { sources, current } = this.#request;
    if (current?.host === host) return current;
    const options = { isBatch: !mayPrompt, names: certificateNames(sources, host) };
    const connection = new ManagerConnection({ ...sources.endpoint, host }, options);
    this.#opened.push(connection);
    return connection;
  }

  #inState(state: ManagerList['State']): Found | undefined {
    return [...this.#outcomes.values()].filter(isFound).find(({ list }) => list.State === state);
  }

  /** A context with one address may lead to a worker, or to a node in no cluster. */
  #onlyNode(): Found | undefined {
    return this.#outcomes.size === 1 ? [...this.#outcomes.values()].find(isFound) : undefined;
  }

  #failure(): CliError {
    const outcomes = [...this.#outcomes.values()];
    const final =
      outcomes.length === 1
        ? outcomes[0]
        : outcomes.find((one) => one instanceof DaemonError && one.status === 401);
    if (final instanceof CliError) return final;
    const { context } = this.#request.sources.endpoint;
    const whose = context === undefined ? '' : ` of context "${printable(context)}"`;
    const causes = [...this.#outcomes.keys()].map((host) => `\n  ${this.causeAt(host)}`);
    const mayPass = outcomes.some((one) => isFound(one) || isOutage(one));
    return new (mayPass ? ConnectionError : CliError)(
      `no manager${whose} is available:${causes.join('')}`,
    );
  }
}

function isFound(outcome: Outcome): outcome is Found {
  return outcome !== undefined && !(outcome instanceof CliError);
}

/** @throws CliError if the daemon at `host` belongs to another cluster than the known one */
export function refuseOtherCluster(
  { endpoint, known }: Pick<AddressSources, 'endpoint' | 'known'>,
  host: string,
  { ClusterID }: ManagerList,
): void {
  if (known.clusterId === '' || ClusterID === '' || ClusterID === known.clusterId) return;
  const remedy =
    endpoint.context === undefined
      ? `remove ${knownFiles(endpoint).join('')}`
      : `run "shoal context update ${endpoint.context} ${host}"`;
  throw new CliError(
    printable(`${host}: it belongs to another cluster. If you rebuilt the cluster, ${remedy}`),
  );
}
