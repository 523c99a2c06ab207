import { isShoalError } from '../../common/pure/errors.ts';
import type { Change, Collection } from '../dataplane/kernel/entries.ts';
import { backendKey, portKey, protocolNumbers } from '../dataplane/kernel/nft-table.ts';
import type { NodePlan } from '../dataplane/kernel/node-plan.ts';
import type { Flow, FlowFilter, Flows } from './flows.ts';

/** Looks up the desired value of a route or nftables element. */
export type EntryValue = (collection: Collection, key: string) => string | undefined;

/**
 * Deletes the conntrack entries that a backend change has made stale. The next packet of such a
 * flow is load-balanced again.
 */
export class StaleFlows {
  readonly #flows: Flows;
  readonly #value: EntryValue;
  /** VIPs and keys of ports whose backends have changed. */
  #frontends = new Set<string>();
  /** Addresses that local containers have released. */
  #released = new Set<string>();
  /** Released addresses whose outbound UDP flows have yet to be deleted. */
  #silenced = new Set<string>();
  #hostAddresses: ReadonlySet<string> = new Set();

  constructor(flows: Flows, value: EntryValue) {
    this.#flows = flows;
    this.#value = value;
  }

  get isDue(): boolean {
    return this.#frontends.size + this.#released.size + this.#silenced.size > 0;
  }

  note(changes: readonly Change[], plan: NodePlan): void {
    this.#hostAddresses = plan.addresses;
    const headOf = (key: string): string => key.slice(0, key.lastIndexOf(' . '));
    // A new backend moves others to the next index, and their flows stay valid.
    const kept = new Set(changes.map((one) => `${one.collection} ${headOf(one.key)} ${one.after}`));
    for (const { collection, key, before, after } of changes) {
      const head = headOf(key);
      const hasLeft = before !== undefined && !kept.has(`${collection} ${head} ${before}`);
      if (collection === 'self' && after === undefined) this.#released.add(head);
      if (collection === 'backends' && hasLeft) this.#frontends.add(head);
      if (collection === 'closed_ports' && after !== undefined) this.#frontends.add(key);
      // A UDP flow that began before the port had a rule is not translated.
      if (collection === 'port_backends' && (hasLeft || isUdp(head))) this.#frontends.add(head);
    }
  }

  /** @throws ShoalError when `conntrack` fails. `isDue` is then true if another call may help. */
  async delete(signal: AbortSignal): Promise<void> {
    const frontends = this.#frontends;
    const released = this.#released;
    const silenced = this.#silenced.union(released);
    this.#silenced = new Set();
    this.#frontends = new Set();
    this.#released = new Set();
    try {
      await this.#deleteMisdirected(frontends, signal);
      await this.#deleteReversed(frontends, silenced, signal);
    } catch (error) {
      // Retry these, because a UDP flow never expires while its client sends. The connections of
      // released addresses are not retried: a new task may have the address by then.
      if (isShoalError(error, 'notFound')) throw error;
      this.#frontends = this.#frontends.union(frontends);
      this.#silenced = silenced;
      throw error;
    }
    // Delete the connections of released addresses. Otherwise the next task with the same address
    // would wait for them to drain when it stops.
    if (released.size > 0)
      await this.#deleteWhere(
        { protocol: 'tcp', state: 'ESTABLISHED' },
        ({ backend }) => released.has(backend),
        signal,
      );
  }

  async #deleteMisdirected(frontends: ReadonlySet<string>, signal: AbortSignal): Promise<void> {
    const isMisdirected =
      (protocol: FlowFilter['protocol']) =>
      (flow: Flow): boolean =>
        this.#isMisdirected(flow, protocol, frontends);
    if (frontends.values().some((key) => !key.startsWith(`${protocolNumbers.tcp} `)))
      await this.#deleteWhere({ protocol: 'udp' }, isMisdirected('udp'), signal);
    // An unanswered SYN would be repeated to the same backend, and so would a later one from the same source port.
    if (frontends.values().some((key) => !isUdp(key)))
      await this.#deleteWhere({ protocol: 'tcp', state: 'SYN_SENT' }, isMisdirected('tcp'), signal);
  }

  /**
   * A datagram that a task sends from its published port is masqueraded to the same port of the
   * node. The client's datagrams then count as replies, and reach that task without load balancing.
   */
  async #deleteReversed(
    frontends: ReadonlySet<string>,
    silenced: ReadonlySet<string>,
    signal: AbortSignal,
  ): Promise<void> {
    if (silenced.size === 0 && !frontends.values().some(isUdp)) return;
    const stale = new Map<string, FlowFilter>();
    for (const { source, sourcePort, nodePort } of await this.#flows.listOutbound(signal)) {
      const port = portKey('udp', Number(nodePort));
      const socket = `${source} . ${sourcePort}`;
      if (silenced.has(source)) stale.set(source, { protocol: 'udp', source });
      else if (frontends.has(port) && !this.#hasBackend('port_backends', port, socket))
        stale.set(socket, { protocol: 'udp', source, sourcePort });
    }
    for (const filter of stale.values()) await this.#flows.delete(filter, signal);
  }

  async #deleteWhere(
    filter: FlowFilter,
    isStale: (flow: Flow) => boolean,
    signal: AbortSignal,
  ): Promise<void> {
    for (const flow of await this.#flows.list(filter, signal))
      if (isStale(flow)) await this.#flows.delete({ ...filter, ...flow }, signal);
  }

  #isMisdirected(
    flow: Flow,
    protocol: FlowFilter['protocol'],
    frontends: ReadonlySet<string>,
  ): boolean {
    const { destination, destinationPort, backend, backendPort } = flow;
    if (frontends.has(destination)) return !this.#hasBackend('backends', destination, backend);
    const port = portKey(protocol, Number(destinationPort));
    const isPublished = this.#hostAddresses.has(destination) && !destination.startsWith('127.');
    if (!isPublished || !frontends.has(port)) return false;
    // Port 53 of a gateway leads to the DNS server, and its other ports to the proxy.
    if (this.#value('dns', destination) !== undefined) return false;
    return !this.#hasBackend('port_backends', port, `${backend} . ${backendPort}`);
  }

  #hasBackend(collection: Collection, frontend: string, target: string): boolean {
    for (let index = 0; ; index += 1) {
      const value = this.#value(collection, backendKey(frontend, index));
      if (value === undefined || value === target) return value === target;
    }
  }
}

function isUdp(frontend: string): boolean {
  return frontend.startsWith(`${protocolNumbers.udp} `);
}
