import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import { errorOf } from '../../common/run/failures.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import { pollDelayMs } from '../../common/run/poll-delay.ts';
import type { Endpoint, EndpointSet } from '../../proto/gen/dispatcher.ts';
import { NodeHealth, type PortFailure, type ProxyHttp } from '../../proto/gen/node.ts';
import type { RouteSettings } from '../../proto/gen/specs.ts';
import type { NodeNetworks } from '../network/node-networks.ts';
import { Serial } from '../network/serial.ts';
import type { PublishedPorts } from '../proxy/port.ts';
import { openPorts, type OpenPort } from '../dataplane/firewall/openings.ts';
import { httpListenPorts } from '../dataplane/http/listen-ports.ts';
import { isolationOf, proxyHealth, type Isolation } from '../dataplane/node-health.ts';
import { boundPorts, proxyShare, type ReservedPort } from '../dataplane/proxy-share.ts';
import type { EndpointServer } from './port-sink.ts';
import type { NetworkState } from './sink-feeder.ts';
import { withTrustedTasks } from '../dataplane/http/trusted-tasks.ts';

/** Interval at which a node checks whether the proxy has bound or lost a published port. */
export const boundPortsPollMs = 1000;

/** Within this time, managers withdraw the endpoints of a dead node, and an agent notices dead managers. */
const peersAliveAfterMs = 35_000;

export interface IngressPortsParts {
  readonly nodeId: string;
  readonly hostname: string;
  readonly proxy: Pick<PublishedPorts, 'apply' | 'drained' | 'status'>;
  readonly kernel: Pick<
    NodeNetworks,
    'whenStarted' | 'hasRoute' | 'bridgeSubnets' | 'setBoundPorts' | 'setOpenPorts' | 'drained'
  >;
  readonly reservedPorts: () => readonly ReservedPort[];
  /** The managers' network state, with the backends that this node has taken out of rotation. */
  readonly state: () => NetworkState;
  /** False once the path to a node is known to carry no traffic. */
  readonly reaches: (nodeId: string) => boolean;
  readonly hasManager: () => boolean;
  readonly clock: Clock;
  readonly log: Log;
}

/**
 * Coordinates the two data paths of published ports: the proxy and the kernel. The proxy receives
 * the endpoints that the kernel has routes to, and the kernel receives the ports that the proxy has
 * bound. The kernel's backends are updated elsewhere, so they stay current while no proxy runs.
 */
export class IngressPorts implements EndpointServer {
  readonly #parts: IngressPortsParts;
  readonly #serial = new Serial();
  readonly #changed = new Wakeup();
  #version = 0;
  #sets: readonly EndpointSet[] = [];
  #routeSettings: RouteSettings | undefined;
  #confirmedHttp: ProxyHttp | undefined;
  /**
   * The proxy's last acknowledged state: the ids of the tasks omitted as unreachable, and the ports
   * that it failed to bind.
   */
  #sent = { unreachable: '', failures: '' };
  /** Since when the node has been cut off while it has a manager. */
  #isolatedSinceMs: number | undefined;
  #hasApplied = false;
  #openPorts: readonly OpenPort[] = [];
  #haveRoutesChanged = false;
  #failures: readonly PortFailure[] = [];

  constructor(parts: IngressPortsParts) {
    this.#parts = parts;
  }

  /** The published ports that this node does not serve, and why. */
  get failures(): readonly PortFailure[] {
    return this.#failures;
  }

  /** The ports that only the proxy serves. */
  get openPorts(): readonly OpenPort[] {
    return this.#openPorts;
  }

  get routePorts(): readonly number[] {
    return httpListenPorts(this.#confirmedHttp).map(({ port }) => port);
  }

  /** One warning for each published port that this node does not serve, shown by `docker info`. */
  get warnings(): readonly string[] {
    return this.#failures.map(
      ({ port, protocol, error }) =>
        `published port ${port}/${protocol} is not served on node ${this.#parts.hostname}: ${error}`,
    );
  }

  /** Whether this node should hold a floating address. It is stricter than the health path, because the address stays if all nodes fail. */
  get health(): NodeHealth {
    // This is first read before the agent exists, so it must not call `hasManager`.
    if (this.#isDrained()) return NodeHealth.drained;
    if (this.#isolation() !== 'none') return NodeHealth.cutOff;
    if (!this.#hasApplied) return NodeHealth.starting;
    const health = NodeHealth.serving;
    if (this.#confirmedHttp === undefined) return health;
    const { running, hasCertificates = false, failures } = this.#parts.proxy.status();
    if (!running) return NodeHealth.starting;
    return proxyHealth({ ...this.#confirmedHttp, health }, hasCertificates, failures);
  }

  async apply(
    version: number,
    sets: readonly EndpointSet[],
    signal: AbortSignal,
    routeSettings?: RouteSettings,
  ): Promise<void> {
    await this.#parts.kernel.whenStarted(signal);
    this.#version = version;
    this.#sets = sets;
    this.#routeSettings = routeSettings;
    await this.#serial.run(() => this.#send(signal), signal);
    this.#changed.notify();
  }

  /** True when the proxy has confirmed a route for `host`, and listens on the HTTP port. */
  servesHost(host: string): boolean {
    if (this.#failures.some(({ protocol }) => protocol === 'http')) return false;
    return this.#confirmedHttp?.routes.some(({ hosts }) => hosts.includes(host)) === true;
  }

  async drained(taskId: string, signal: AbortSignal): Promise<void> {
    await this.#parts.proxy.drained(taskId, signal);
    await this.#parts.kernel.drained(taskId, signal);
  }

  routesChanged(): void {
    this.#haveRoutesChanged = true;
    this.#changed.notify();
  }

  /**
   * Reconciles changes to the kernel's routes and the proxy's listeners between manager updates,
   * until `signal` aborts.
   */
  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    while (!signal.aborted) {
      const durationMs = pollDelayMs(clock, boundPortsPollMs);
      if (this.#sets.length === 0) await this.#changed.wait(signal);
      else await this.#changed.waitUpTo({ clock, durationMs, signal });
      const sending = this.#serial.run(async () => {
        if (this.#isOutdated()) await this.#send(signal);
      }, signal);
      if ((await errorOf(sending, signal)) !== undefined) this.#haveRoutesChanged = true;
    }
  }

  /** A node that still serves something may be the last survivor, so it fails only once the managers show that its peers live. */
  #daemonHealth(): NodeHealth {
    const { clock, hasManager } = this.#parts;
    const isolation = this.#isolation();
    const nowMs = clock.nowMs();
    this.#isolatedSinceMs =
      isolation !== 'none' && hasManager() ? (this.#isolatedSinceMs ?? nowMs) : undefined;
    if (this.#isDrained()) return NodeHealth.drained;
    const arePeersAlive = nowMs - (this.#isolatedSinceMs ?? nowMs) >= peersAliveAfterMs;
    return isolation === 'total' || arePeersAlive ? NodeHealth.cutOff : NodeHealth.serving;
  }

  #isDrained(): boolean {
    const { nodeId, state } = this.#parts;
    return state().topology?.drainedNodes.includes(nodeId) === true;
  }

  #isolation(): Isolation {
    const { nodeId, kernel, state } = this.#parts;
    const reaches = (endpoint: Endpoint): boolean =>
      this.#parts.reaches(endpoint.nodeId) && kernel.hasRoute(endpoint.address);
    return isolationOf(nodeId, state().endpoints.values(), reaches);
  }

  #isOutdated(): boolean {
    if (this.#sets.length === 0) return false;
    if (this.#confirmedHttp && this.#confirmedHttp.health !== this.#daemonHealth()) return true;
    const subnets = this.#confirmedHttp?.containerSubnets;
    if (subnets && subnets.join() !== this.#containerSubnets().join()) return true;
    const { running, failures } = this.#parts.proxy.status();
    if (running && JSON.stringify(failures) !== this.#sent.failures) return true;
    if (!this.#haveRoutesChanged) return false;
    return this.#share().unreachable.join() !== this.#sent.unreachable;
  }

  /** The topology names a network before its bridge exists. */
  #containerSubnets(): readonly string[] {
    const { kernel, state } = this.#parts;
    const overlays = state().topology?.networks.map(({ subnet }) => subnet) ?? [];
    return [...overlays, ...kernel.bridgeSubnets];
  }

  #share(): ReturnType<typeof proxyShare> {
    const { nodeId, kernel, reservedPorts, state } = this.#parts;
    this.#haveRoutesChanged = false;
    return proxyShare(
      this.#sets,
      reservedPorts(),
      (endpoint) => endpoint.nodeId === nodeId || kernel.hasRoute(endpoint.address),
      withTrustedTasks(this.#routeSettings, state().endpoints.values(), nodeId),
    );
  }

  async #send(signal: AbortSignal): Promise<void> {
    const { proxy, kernel } = this.#parts;
    const { sets, http: routes, unreachable, refused } = this.#share();
    const containerSubnets = this.#containerSubnets();
    const http = routes && { ...routes, containerSubnets, health: this.#daemonHealth() };
    const { failures } = await proxy.apply(this.#version, sets, signal, http);
    this.#confirmedHttp = http;
    this.#sent = { unreachable: unreachable.join(), failures: JSON.stringify(failures) };
    this.#noteFailures([...refused, ...failures]);
    this.#openPorts = openPorts(sets, http, failures);
    kernel.setOpenPorts(this.#openPorts);
    await kernel.setBoundPorts(boundPorts(sets, failures), signal);
    this.#hasApplied = true;
  }

  #noteFailures(failures: readonly PortFailure[]): void {
    const { log, hostname } = this.#parts;
    const known = new Set(this.#failures.map((failure) => JSON.stringify(failure)));
    for (const failure of failures) {
      if (!known.has(JSON.stringify(failure)))
        log.at('warn', 'published port could not be bound', { ...failure, node: hostname });
    }
    this.#failures = failures;
  }
}
