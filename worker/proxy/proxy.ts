import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import type { ByteStream, Net } from '../../common/ports/net.ts';
import type { Random } from '../../common/pure/random.ts';
import { invariant } from '../../common/pure/invariant.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import { unlessCode } from '../../common/run/failures.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import type { EndpointSet } from '../../proto/gen/dispatcher.ts';
import {
  newProxyAcknowledge,
  newProxyStats,
  newTaskConnections,
  type ProxyAcknowledge,
  type ProxyCertificates,
  type ProxyHttp,
  type ProxyStats,
  type TaskConnections,
} from '../../proto/gen/node.ts';
import type { TrafficReport } from '../../proto/gen/traffic.ts';
import type { BalancedEndpoint } from '../dataplane/balancer.ts';
import { planProxyPorts } from '../dataplane/port-plan.ts';
import { Connection, type ConnectionOwner } from './connection.ts';
import type { Datagrams } from './datagrams.ts';
import { DialDeadlines } from './dial-deadlines.ts';
import { HttpProxy } from './http/http-proxy.ts';
import type { HttpPlatform } from './http/platform.ts';
import type { BoundSocket, PortListener } from './port-listener.ts';
import { PortTable } from './port-table.ts';
import type { ProxyStatus, PublishedPorts } from './port.ts';
import { UdpFlows } from './udp-flows.ts';

/** Concurrent connections through the proxy. Further connections are reset. */
const maxProxyConnections = 50_000;
/** Concurrent UDP flows through the proxy. A further flow evicts the one idle longest. */
const maxProxyUdpFlows = 8_192;
/** Bytes that the proxy relays between two garbage collections of its read buffers. */
const proxyCollectBytes = 4_194_304;

export interface ProxyDependencies {
  readonly net: Net;
  readonly datagrams: Datagrams;
  readonly http: HttpPlatform;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** Lists the machine's interface addresses, for a port that cannot be bound on the wildcard address. */
  readonly addresses?: () => readonly string[];
  /** The process's limit of open files. Listeners take at most half of it and UDP flows a quarter. */
  readonly openFilesMax?: number;
  /**
   * Frees the buffers of relayed data; called after every `proxyCollectBytes`. The garbage
   * collector sees only their small handles and would otherwise let them accumulate.
   */
  readonly collect?: () => void;
}

/** The callers that are waiting for one task's connections to close. */
interface Drain {
  /** Notified when a connection to the task has closed. */
  readonly closed: Wakeup;
  waiting: number;
}

/**
 * The userland proxy. It listens on published ports and forwards each TCP connection and UDP flow
 * to one of the service's tasks. Its `HttpProxy` serves the HTTP routes.
 *
 * When a backend refuses or times out, the proxy transparently tries another, each at most once. If
 * no backend accepts, the client is reset.
 */
export class Proxy implements PublishedPorts, AsyncDisposable {
  /** Called when a request is the first to wait for its service. */
  onHeld: (() => void) | undefined;
  readonly #dependencies: ProxyDependencies;
  readonly #group = new TaskGroup();
  readonly #ports: PortTable;
  readonly #flows: UdpFlows;
  readonly #http: HttpProxy;
  readonly #connections = new Set<Connection>();
  readonly #owner: ConnectionOwner;
  /** Notified when the number of open connections falls to zero. */
  readonly #idle = new Wakeup();
  readonly #drains = new Map<string, Drain>();
  readonly #onFailures = new Set<(acknowledge: ProxyAcknowledge) => void>();
  readonly #counts = { accepted: 0, open: 0, connectFailures: 0, bytesUp: 0, bytesDown: 0 };
  #version = 0;
  #applied: Promise<void> = Promise.resolve();
  #isStopped = false;
  #uncollectedBytes = 0;

  constructor(dependencies: ProxyDependencies) {
    this.#dependencies = dependencies;
    this.#owner = this.#newOwner();
    const { datagrams, clock, random, log, openFilesMax = Infinity } = dependencies;
    const group = this.#group;
    const listenerParts = {
      clock,
      random,
      log,
      group,
      addresses: dependencies.addresses ?? (() => []),
      failuresChanged: () => {
        for (const listener of this.#onFailures) listener(this.#acknowledge());
      },
    };
    this.#ports = new PortTable({
      ...listenerParts,
      listen: (port, host) => this.#listen(port, host),
      filesMax: openFilesMax / 2,
    });
    this.#http = new HttpProxy({
      ...listenerParts,
      random: random.fork('http'),
      net: dependencies.net,
      platform: dependencies.http,
      deadlines: this.#owner.deadlines,
      traffic: this.#owner,
      openFilesMax,
      onTaskIdle: (taskId) => this.#drains.get(taskId)?.closed.notify(),
      onHeld: () => this.onHeld?.(),
      onIdle: () => {
        this.#idle.notify();
      },
    });
    const flowsMax = Math.min(maxProxyUdpFlows, openFilesMax / 4);
    this.#flows = new UdpFlows({ datagrams, clock, group, flowsMax, traffic: this.#owner });
  }

  /** Aborts when the proxy is disposed of, or with the unexpected error that stopped it. */
  get ended(): AbortSignal {
    return this.#group.signal;
  }

  /** Replaces the certificates, ACME challenges and users of the HTTP routes. */
  setCertificates(value: ProxyCertificates): void {
    const { router, guards } = this.#http.context;
    router.certificates.replace(value);
    guards.auth.replace(value.userLists);
  }

  async apply(
    version: number,
    sets: readonly EndpointSet[],
    signal: AbortSignal,
    http?: ProxyHttp,
  ): Promise<ProxyAcknowledge> {
    const turn = Promise.withResolvers<void>();
    const previous = this.#applied;
    this.#applied = turn.promise;
    try {
      await previous;
      signal.throwIfAborted();
      if (!this.#isStopped) await this.#follow(sets, http);
      this.#version = version;
      return this.#acknowledge();
    } finally {
      turn.resolve();
    }
  }

  /** Total bytes relayed in both directions since the proxy started. */
  get carriedBytes(): number {
    return this.#counts.bytesUp + this.#counts.bytesDown;
  }

  get hasHttpRoutes(): boolean {
    return this.#http.isListening;
  }

  stats(signal: AbortSignal): Promise<ProxyStats> {
    signal.throwIfAborted();
    const { accepted, open, connectFailures, bytesUp, bytesDown } = this.#counts;
    return Promise.resolve(
      newProxyStats({
        connectionsAccepted: accepted,
        connectionsOpen: open,
        connectFailures,
        bytesUp,
        bytesDown,
        tasks: this.#openByTask(),
        ports: this.#ports.connections,
        http: this.#http.context.router.table.stats(),
        refusals: this.#http.context.router.refusals.stats(),
        heldRequests: this.#http.context.held.count,
      }),
    );
  }

  nextTraffic(isFirst: boolean, signal: AbortSignal): Promise<TrafficReport> {
    return this.#http.nextTraffic(isFirst, signal);
  }

  async drained(taskId: string, signal: AbortSignal): Promise<void> {
    const drain = this.#drains.get(taskId) ?? { closed: new Wakeup(), waiting: 0 };
    this.#drains.set(taskId, drain);
    drain.waiting += 1;
    try {
      while (this.#openTo(taskId) > 0) await drain.closed.next(signal);
    } finally {
      drain.waiting -= 1;
      if (drain.waiting === 0) this.#drains.delete(taskId);
    }
  }

  async stop(graceMs: number, signal: AbortSignal): Promise<void> {
    this.#isStopped = true;
    await this.#applied;
    await this.#closePorts();
    const deadline = { clock: this.#dependencies.clock, durationMs: graceMs, signal };
    const idle = withDeadline(deadline, async (inner) => {
      while (this.#counts.open + this.#http.openConnections > 0) await this.#idle.next(inner);
    });
    await unlessCode('timeout', idle);
    this.#dropConnections();
  }

  status(): ProxyStatus {
    const { version, failures, hasCertificates } = this.#acknowledge();
    return {
      running: !this.#isStopped,
      pid: 0,
      version,
      failures,
      ...(hasCertificates && { hasCertificates }),
    };
  }

  /** Calls `listener` when the failed ports change between two calls of `apply`, as when a retry has bound one. */
  onFailuresChanged(listener: (acknowledge: ProxyAcknowledge) => void): () => void {
    this.#onFailures.add(listener);
    return () => {
      this.#onFailures.delete(listener);
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await this.#applied;
    await this.#closePorts();
    this.#dropConnections();
    await this.#group[Symbol.asyncDispose]();
  }

  #openByTask(): TaskConnections[] {
    const byTask = new Map<string, number>();
    for (const [taskId, open] of this.#busy()) byTask.set(taskId, (byTask.get(taskId) ?? 0) + open);
    return [...byTask].map(([taskId, open]) => newTaskConnections({ taskId, open }));
  }

  #openTo(taskId: string): number {
    let count = 0;
    for (const [id, open] of this.#busy()) if (id === taskId) count += open;
    return count;
  }

  /** Yields the open connections or requests in flight of each backend that has any. */
  *#busy(): Generator<[taskId: string, open: number]> {
    for (const { target, open } of this.#ports.busy()) yield [target.taskId, open];
    for (const { target, load } of this.#http.context.backends.busy()) yield [target.taskId, load];
  }

  async #follow(sets: readonly EndpointSet[], http: ProxyHttp | undefined): Promise<void> {
    this.#http.setRoutes(http);
    const following = this.#ports.follow(planProxyPorts(sets));
    this.#flows.leaveRemovedTasks();
    await following;
    await this.#http.listenFor(http);
  }

  async #closePorts(): Promise<void> {
    await Promise.all([this.#ports.closeAll(), this.#http.listenFor(undefined)]);
    this.#flows.closeAll();
  }

  async #listen(port: PortListener, host: string): Promise<BoundSocket> {
    const { net, datagrams } = this.#dependencies;
    if (port.protocol === 'udp') {
      return await datagrams.listen({ host, port: port.port }, (data, client, listener) => {
        this.#flows.relay(data, { port, host, listener, client });
      });
    }
    return await net.listen({ kind: 'tcp', host, port: port.port }, (client) => {
      this.#accept(client, port);
    });
  }

  #acknowledge(): ProxyAcknowledge {
    const failures = [...this.#ports.failures, ...this.#http.failures];
    const hasCertificates = this.#http.context.router.certificates.isLoaded;
    return newProxyAcknowledge({ version: this.#version, failures, hasCertificates });
  }

  #accept(client: ByteStream, port: PortListener): void {
    if (this.#counts.open >= maxProxyConnections || this.#group.signal.aborted) {
      client.destroy();
      return;
    }
    port.accepted += 1;
    this.#counts.accepted += 1;
    this.#counts.open += 1;
    const connection = new Connection(this.#owner, port, client);
    this.#connections.add(connection);
    connection.begin();
  }

  #newOwner(): ConnectionOwner {
    const { net, clock } = this.#dependencies;
    return {
      net,
      deadlines: new DialDeadlines(clock, this.#group),
      nowMs: () => clock.nowMs(),
      dialFailed: (endpoint) => {
        this.#counts.connectFailures += 1;
        this.#gaveBack(endpoint);
      },
      carriedUp: (bytes) => {
        this.#counts.bytesUp += bytes;
        this.#carried(bytes);
      },
      carriedDown: (bytes) => {
        this.#counts.bytesDown += bytes;
        this.#carried(bytes);
      },
      connectionClosed: (connection, endpoint) => {
        this.#connections.delete(connection);
        if (endpoint !== undefined) this.#gaveBack(endpoint);
        this.#countClosed();
      },
    };
  }

  #gaveBack({ target }: BalancedEndpoint): void {
    this.#drains.get(target.taskId)?.closed.notify();
  }

  #carried(bytes: number): void {
    this.#uncollectedBytes += bytes;
    if (this.#uncollectedBytes < proxyCollectBytes) return;
    this.#uncollectedBytes = 0;
    this.#dependencies.collect?.();
  }

  #countClosed(): void {
    invariant(this.#counts.open > 0, 'a connection must be counted as closed only once');
    this.#counts.open -= 1;
    if (this.#counts.open === 0) this.#idle.notify();
  }

  #dropConnections(): void {
    for (const connection of this.#connections) connection.destroy();
    this.#http.dropConnections();
  }
}
