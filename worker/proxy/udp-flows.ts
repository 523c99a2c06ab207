import type { Clock } from '../../common/ports/clock.ts';
import type { TaskGroup } from '../../common/run/task-group.ts';
import type { BalancedEndpoint } from '../dataplane/balancer.ts';
import type {
  DatagramConnection,
  DatagramListener,
  Datagrams,
  DatagramSink,
  UdpAddress,
} from './datagrams.ts';
import type { PortListener } from './port-listener.ts';
import { maxProxyDialAttempts } from './limits.ts';

/** Idle timeout of a UDP flow. */
export const proxyUdpIdleMs = 60_000;

/** How often expired flows are closed. */
const sweepMs = 1_000;
/** How long replies of a removed task still reach the client. */
const lingerMs = 2_000;
/** The largest datagram that is kept, to be sent to another task if the first one refuses it. */
const resendBytesMax = 1_500;

export interface FlowParts {
  readonly datagrams: Datagrams;
  readonly clock: Clock;
  readonly group: TaskGroup;
  readonly flowsMax: number;
  readonly traffic: { carriedUp(bytes: number): void; carriedDown(bytes: number): void };
}

/** Where the datagrams of one flow come from. */
export interface FlowSource {
  readonly port: PortListener;
  /** The address that the listener is bound to; empty for all addresses. */
  readonly host: string;
  readonly listener: DatagramListener;
  readonly client: UdpAddress;
}

/**
 * Relays the datagrams of all published UDP ports. Each client address and port is one flow, with a socket of its own to one task.
 *
 * A flow ends after `proxyUdpIdleMs` without a datagram. When the table is full, a new flow replaces the one idle longest.
 */
export class UdpFlows {
  readonly #parts: FlowParts;
  /** The active UDP flows, least recently used first. */
  readonly #flows = new Map<string, Flow>();
  /** Flows to removed tasks, which only deliver late replies, and when each ends. */
  readonly #lingering = new Map<Flow, number>();
  #isSweeping = false;

  constructor(parts: FlowParts) {
    this.#parts = parts;
  }

  /** Sends a client's datagram to its task. Drops it when the port has no task. */
  relay(data: Uint8Array, source: FlowSource): void {
    // The task group accepts no new jobs after an unexpected error has aborted it.
    if (this.#parts.group.signal.aborted) return;
    const { port, host, client } = source;
    const key = `${String(port.port)} ${host} ${client.host} ${String(client.port)}`;
    const flow = this.#flows.get(key) ?? this.#open(key, source);
    if (flow === undefined) return;
    // The port may have been bound again since the flow began.
    flow.source = source;
    this.touch(flow);
    flow.send(data);
    this.#parts.traffic.carriedUp(data.length);
  }

  /** Retires the flows whose task has left its port's endpoints: the client's next datagram starts a new flow. */
  leaveRemovedTasks(): void {
    const endMs = this.#parts.clock.nowMs() + lingerMs;
    for (const flow of this.#flows.values()) {
      if (!flow.isStale) continue;
      this.#flows.delete(flow.key);
      this.#lingering.set(flow, endMs);
    }
  }

  closeAll(): void {
    for (const flow of [...this.#flows.values(), ...this.#lingering.keys()]) this.end(flow);
  }

  /** Called by a flow when a datagram has passed. */
  touch(flow: Flow): void {
    if (this.#lingering.has(flow)) return;
    flow.activeMs = this.#parts.clock.nowMs();
    this.#flows.delete(flow.key);
    this.#flows.set(flow.key, flow);
  }

  /** Removes the flow from the table and closes its socket. */
  end(flow: Flow): void {
    if (!this.#lingering.delete(flow)) this.#flows.delete(flow.key);
    flow.close();
  }

  #open(key: string, source: FlowSource): Flow | undefined {
    source.port.accepted += 1;
    const flow = new Flow(this, this.#parts, key, source);
    if (!flow.connectNext()) return undefined;
    if (this.#flows.size + this.#lingering.size >= this.#parts.flowsMax) {
      const oldest = this.#lingering.keys().next().value ?? this.#flows.values().next().value;
      if (oldest !== undefined) this.end(oldest);
    }
    if (!this.#isSweeping) this.#parts.group.spawn('udp flows', (signal) => this.#sweep(signal));
    this.#isSweeping = true;
    return flow;
  }

  async #sweep(signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    do {
      await clock.sleep(sweepMs, signal);
      const nowMs = clock.nowMs();
      for (const [flow, endMs] of this.#lingering) if (endMs <= nowMs) this.end(flow);
      for (const flow of this.#flows.values()) {
        if (nowMs - flow.activeMs < proxyUdpIdleMs) break;
        this.end(flow);
      }
    } while (this.#flows.size + this.#lingering.size > 0);
    this.#isSweeping = false;
  }
}

class Flow implements DatagramSink {
  readonly key: string;
  source: FlowSource;
  activeMs = 0;
  readonly #table: UdpFlows;
  readonly #parts: FlowParts;
  /** Endpoints that have refused this flow since its last reply. */
  readonly #tried = new Set<BalancedEndpoint>();
  #task: { readonly endpoint: BalancedEndpoint; readonly socket: DatagramConnection } | undefined;
  /** The client's last datagram, until a reply comes. */
  #unanswered: Uint8Array | undefined;
  #isAnswered = false;

  constructor(table: UdpFlows, parts: FlowParts, key: string, source: FlowSource) {
    this.#table = table;
    this.#parts = parts;
    this.key = key;
    this.source = source;
  }

  get isStale(): boolean {
    return this.#task?.endpoint.removed ?? true;
  }

  /** Connects the UDP flow to the next untried backend. @returns false when none is left */
  connectNext(): boolean {
    if (this.#tried.size >= maxProxyDialAttempts) return false;
    const { port, client } = this.source;
    const affinity = port.options.clientAffinity ? client.host : undefined;
    const endpoint = port.balancer.pick(this.#tried, this.#parts.clock.nowMs(), affinity);
    if (endpoint === undefined) return false;
    const { address: host, port: targetPort } = endpoint.target;
    const socket = this.#parts.datagrams.connect({ host, port: targetPort }, this);
    this.#task = { endpoint, socket };
    this.#isAnswered = false;
    return true;
  }

  send(data: Uint8Array): void {
    this.#unanswered = data.length <= resendBytesMax ? data : undefined;
    this.#task?.socket.send(data);
  }

  received(data: Uint8Array): void {
    const { port, listener, client } = this.source;
    if (!this.#isAnswered && this.#task !== undefined) {
      port.balancer.connected(this.#task.endpoint);
      this.#tried.clear();
    }
    this.#isAnswered = true;
    this.#unanswered = undefined;
    this.#table.touch(this);
    listener.send(data, client);
    this.#parts.traffic.carriedDown(data.length);
  }

  failed(): void {
    if (this.#task === undefined) return;
    const { endpoint, socket } = this.#task;
    this.#task = undefined;
    socket.close();
    this.#tried.add(endpoint);
    this.source.port.balancer.failed(endpoint, this.#parts.clock.nowMs());
    if (!this.connectNext()) this.#table.end(this);
    else if (this.#unanswered !== undefined) this.send(this.#unanswered);
  }

  close(): void {
    if (this.#task === undefined) return;
    this.#task.socket.close();
    this.source.port.balancer.closed(this.#task.endpoint);
    this.#task = undefined;
  }
}
