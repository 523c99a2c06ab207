import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import { backoffMs } from '../../common/pure/backoff.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import type { Random } from '../../common/pure/random.ts';
import type { TaskGroup } from '../../common/run/task-group.ts';
import {
  newPortConnections,
  newPortFailure,
  type PortConnections,
  type PortFailure,
} from '../../proto/gen/node.ts';
import type { BalancedEndpoint } from '../dataplane/balancer.ts';
import {
  comparePorts,
  proxyPortKey,
  type ProxyPortPlan,
  type PublishedPort,
} from '../dataplane/port-plan.ts';
import { PortListener, type BoundSocket, type Listen } from './port-listener.ts';

/** Backoff before a failed port bind is retried. */
const bindBackoff = { firstMs: 250, maxMs: 10_000 };
/** How soon a port opens on a floating address that arrives for the first time. The socket outlasts later moves. */
const addressPollMs = 250;

export interface PortTableParts {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly group: TaskGroup;
  readonly listen: Listen;
  readonly addresses: () => readonly string[];
  /** File descriptors that all listening sockets together may take. */
  readonly filesMax: number;
  /** Called when `failures` has changed between two plans. */
  readonly failuresChanged: () => void;
}

/** The published ports of this node: binds them, retries those that fail, and closes them. */
export class PortTable {
  readonly #parts: PortTableParts;
  readonly #ports = new Map<string, PortListener>();
  /** Closed ports whose connections have not all ended. */
  readonly #closedPorts = new Set<PortListener>();
  #planFailures: readonly PortFailure[] = [];
  #files = 0;

  constructor(parts: PortTableParts) {
    this.#parts = parts;
  }

  /** The ports that are not served, sorted by port and protocol. */
  get failures(): readonly PortFailure[] {
    const unbound = [...this.#ports.values()].flatMap(({ port, protocol, error, errno }) =>
      error === undefined ? [] : [newPortFailure({ port, protocol, error, errno })],
    );
    return [...this.#planFailures, ...unbound].toSorted(comparePorts);
  }

  /** The counts of the ports that have had a connection. */
  get connections(): readonly PortConnections[] {
    return [...this.#ports.values()]
      .filter(({ accepted }) => accepted > 0)
      .map(({ serviceName, port, protocol, accepted }) =>
        newPortConnections({ serviceName, port, protocol, accepted }),
      );
  }

  /** Every endpoint with open TCP connections, also through ports that are closed. */
  *busy(): Generator<BalancedEndpoint> {
    for (const ports of [this.#ports.values(), this.#closedPorts])
      for (const port of ports) if (port.protocol === 'tcp') yield* port.balancer.busy();
  }

  /** New connections use the plan's targets at once. Listeners are closed and bound afterwards. */
  async follow(plan: ProxyPortPlan): Promise<void> {
    const gone = new Map(this.#ports);
    const fresh: PortListener[] = [];
    for (const published of plan.ports) {
      const key = listenerKey(published);
      let port = this.#ports.get(key);
      if (port === undefined) {
        port = new PortListener(published, this.#parts.random.fork(`port ${key}`), this.#listen);
        this.#ports.set(key, port);
        fresh.push(port);
      }
      gone.delete(key);
      port.options = published.options;
      port.serviceName = published.serviceName;
      port.balancer.follow(published.targets);
    }
    this.#planFailures = plan.failures;
    await this.#close([...gone.values()]);
    await this.#bind(fresh);
    this.#retryLater(fresh.filter((port) => !port.isSettled));
  }

  async closeAll(): Promise<void> {
    await this.#close([...this.#ports.values()]);
  }

  /** Keeps the listeners within `filesMax`, so that connections and the control socket still get file descriptors. */
  readonly #listen = async (port: PortListener, host: string): Promise<BoundSocket> => {
    const files = port.protocol === 'udp' && host === '' ? 2 : 1;
    if (this.#files + files > this.#parts.filesMax) {
      throw new ShoalError(
        'limitExceeded',
        'too many published ports for the limit of open files: raise it for the daemon (LimitNOFILE)',
      );
    }
    this.#files += files;
    try {
      const socket = await this.#parts.listen(port, host);
      return {
        close: () => {
          this.#files -= files;
          return socket.close();
        },
      };
    } catch (error) {
      this.#files -= files;
      throw error;
    }
  };

  async #close(ports: readonly PortListener[]): Promise<void> {
    for (const closed of this.#closedPorts) {
      if (!closed.balancer.isBusy) this.#closedPorts.delete(closed);
    }
    for (const port of ports) {
      this.#ports.delete(listenerKey(port));
      this.#closedPorts.add(port);
      port.balancer.follow([]);
    }
    await Promise.all(ports.map((port) => port.close()));
  }

  /** @returns true when the error of some port has changed */
  async #bind(ports: readonly PortListener[]): Promise<boolean> {
    const { log } = this.#parts;
    let listed: readonly string[] | undefined;
    const addresses = (): readonly string[] => (listed ??= this.#parts.addresses());
    const changes = ports.map(async (listener) => {
      const { port, protocol, error: before } = listener;
      await listener.bind(addresses);
      const reason = listener.error;
      if (reason === before) return false;
      if (reason === undefined) log.at('info', 'published port is now bound', { port, protocol });
      else log.at('warn', 'published port cannot be bound', { port, protocol, reason });
      return true;
    });
    return (await Promise.all(changes)).includes(true);
  }

  /** Sleeps for `durationMs`, or until an awaited address arrives. One port tests each address for all. */
  async #pause(
    ports: readonly PortListener[],
    durationMs: number,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock } = this.#parts;
    const samples = new Map(ports.map((port) => [port.awaited, port]));
    samples.delete('');
    const stepMs = samples.size === 0 ? durationMs : addressPollMs;
    for (let sleptMs = 0; sleptMs < durationMs; sleptMs += stepMs) {
      await clock.sleep(stepMs, signal);
      const unbound = [...samples.values()].filter((port) => !port.isSettled);
      if (await this.#bind(unbound)) this.#parts.failuresChanged();
      if (samples.entries().some(([awaited, port]) => port.awaited !== awaited)) return;
    }
  }

  /** One job retries all ports of a plan, so that a whole range is reported in one message. */
  #retryLater(ports: readonly PortListener[]): void {
    if (ports.length === 0) return;
    this.#parts.group.spawn('bind', async (signal) => {
      let waiting = ports;
      for (let retries = 0; waiting.length > 0; retries += 1) {
        await this.#pause(waiting, backoffMs(bindBackoff, retries), signal);
        waiting = waiting.filter((port) => !port.isSettled);
        if (await this.#bind(waiting)) this.#parts.failuresChanged();
      }
    });
  }
}

/** A port whose addresses change gets a new listener, after the old one has closed. */
function listenerKey(port: PortListener | PublishedPort): string {
  return [proxyPortKey(port), ...port.addresses].join(' ');
}
