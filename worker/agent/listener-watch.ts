import type { Clock } from '../../common/ports/clock.ts';
import type { HostSocket, HostSockets } from '../../common/ports/host-sockets.ts';
import { limits } from '../../common/pure/limits.ts';
import { predefinedNetworkIds } from '../../common/pure/net/network-kinds.ts';
import { orUndefined } from '../../common/run/failures.ts';
import { pollDelayMs } from '../../common/run/poll-delay.ts';
import type { Assignment } from '../../proto/gen/dispatcher.ts';
import type { PortFailure } from '../../proto/gen/node.ts';
import { newHostListener, newHostListeners, type HostListeners } from '../../proto/gen/objects.ts';
import { PortProtocol, portProtocolName } from '../../proto/gen/specs.ts';
import type { ListenerReportsServer } from '../../proto/rpc/usage.ts';
import { proxyPortKey } from '../dataplane/port-plan.ts';
import type { ContainerView } from '../executor/contract.ts';
import type { NetworkState } from './sink-feeder.ts';

/** The kernel walks all connections for each read, so the short interval applies only for a while after a change. */
const eagerMs = 2000;
const calmMs = 60_000;
/** Clients bind ports from here on for a moment, and each report of one would be a write to the store. */
const firstEphemeralPort = 32_768;

export interface ListenerWatchParts {
  readonly clock: Clock;
  readonly sockets: HostSockets;
  readonly state: () => NetworkState & { readonly assignments: ReadonlyMap<string, Assignment> };
  /** The published ports that the proxy has not bound. */
  readonly failures: () => readonly PortFailure[];
  readonly inspect: (taskId: string, signal: AbortSignal) => Promise<ContainerView | undefined>;
  readonly changed: () => void;
}

interface Seen extends HostSocket {
  readonly sinceMs: number;
  /** Undefined until the owner has been looked up, and empty if it is no task. */
  serviceId?: string;
}

/** Reports the ports on which the host's programs and the tasks on the host network listen, so that no stack token publishes one. */
export class ListenerWatch implements ListenerReportsServer {
  readonly #parts: ListenerWatchParts;
  /** By inode and port. */
  #seen = new Map<string, Seen>();
  #report: HostListeners | undefined;

  constructor(parts: ListenerWatchParts) {
    this.#parts = parts;
  }

  get report(): HostListeners | undefined {
    return this.#report;
  }

  async reportListeners(): Promise<HostListeners> {
    return this.#listenersOf(await this.#read());
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, failures } = this.#parts;
    let causes = '';
    let changedAtMs = -Infinity;
    let readAtMs = -Infinity;
    for (;;) {
      await clock.sleep(pollDelayMs(clock, eagerMs), signal);
      const nowMs = clock.nowMs();
      const now = [
        ...this.#hostTasks().map(({ taskId }) => taskId),
        ...failures().map(proxyPortKey),
      ].join();
      if (now !== causes) [causes, changedAtMs] = [now, nowMs];
      if (nowMs - changedAtMs > calmMs && nowMs - readAtMs < calmMs) continue;
      readAtMs = nowMs;
      await orUndefined(this.#refresh(signal));
    }
  }

  async #refresh(signal: AbortSignal): Promise<void> {
    const { clock, sockets, inspect, changed } = this.#parts;
    const lasting = (await this.#read()).filter(
      ({ port, sinceMs }) => port < firstEphemeralPort || clock.nowMs() - sinceMs >= calmMs,
    );
    const added = lasting.filter(({ serviceId }) => serviceId === undefined);
    for (const { taskId, serviceId } of added.length > 0 ? this.#hostTasks() : []) {
      const container = await inspect(taskId, signal);
      if (container?.state !== 'running') continue;
      const inodes = await sockets.inodesOf(container.pid);
      for (const one of added) if (inodes.has(one.inode)) one.serviceId = serviceId;
    }
    // A program can listen before the engine says that its container runs.
    for (const one of added) if (clock.nowMs() - one.sinceMs >= eagerMs) one.serviceId ??= '';
    const report = this.#listenersOf(lasting, limits.hostListeners);
    if (JSON.stringify(report) === JSON.stringify(this.#report)) return;
    this.#report = report;
    changed();
  }

  async #read(): Promise<readonly Seen[]> {
    const sockets = await this.#parts.sockets.list();
    const sinceMs = this.#parts.clock.nowMs();
    // The kernel's own sockets, such as WireGuard's, all have the inode 0.
    const keyed = sockets.map((one) => [`${one.inode} ${one.port}`, one] as const);
    this.#seen = new Map(
      keyed.map(([key, one]) => [key, this.#seen.get(key) ?? { ...one, sinceMs }]),
    );
    return [...this.#seen.values()];
  }

  /** Leaves out the sockets that the proxy and the engine hold for published ports. */
  #listenersOf(sockets: readonly Seen[], max: number = Infinity): HostListeners {
    const { endpoints, assignments } = this.#parts.state();
    const published = [
      ...endpoints.values().flatMap((set) => [...set.ports, ...set.addressedPorts]),
      ...assignments.values().flatMap((one) => [...one.hostPorts, ...one.addressedHostPorts]),
    ].map((one) =>
      proxyPortKey({ port: one.publishedPort, protocol: portProtocolName(one.protocol) }),
    );
    const bound = new Set(published).difference(new Set(this.#parts.failures().map(proxyPortKey)));
    const held = sockets.filter((one) => one.serviceId || !bound.has(proxyPortKey(one)));
    const ports = [...new Map(held.map((one) => [proxyPortKey(one), one])).values()]
      .toSorted((left, right) => left.port - right.port)
      .slice(0, max)
      .map(({ port, protocol, serviceId = '' }) =>
        newHostListener({ port, protocol: PortProtocol[protocol], serviceId }),
      );
    return newHostListeners({ ports });
  }

  #hostTasks(): readonly Assignment[] {
    return [...this.#parts.state().assignments.values()].filter(({ networks }) =>
      networks.some(({ id }) => id === predefinedNetworkIds.host),
    );
  }
}
