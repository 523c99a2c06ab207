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
  #hostAddresses: ReadonlySet<string> = new Set();

  constructor(flows: Flows, value: EntryValue) {
    this.#flows = flows;
    this.#value = value;
  }

  get isDue(): boolean {
    return this.#frontends.size + this.#released.size > 0;
  }

  note(changes: readonly Change[], plan: NodePlan): void {
    this.#hostAddresses = plan.addresses;
    for (const { collection, key, before, after } of changes) {
      const head = key.slice(0, key.lastIndexOf(' . '));
      if (collection === 'self' && after === undefined) this.#released.add(head);
      if (collection === 'backends' && before !== undefined) this.#frontends.add(head);
      if (collection === 'closed_ports' && after !== undefined) this.#frontends.add(key);
      // A UDP flow that began before the port had a rule is not translated.
      if (collection === 'port_backends' && (before !== undefined || isUdp(head)))
        this.#frontends.add(head);
    }
  }

  /** @throws ShoalError when `conntrack` fails. `isDue` is then true if another call may help. */
  async delete(signal: AbortSignal): Promise<void> {
    const [frontends, released] = [this.#frontends, this.#released];
    this.#frontends = new Set();
    this.#released = new Set();
    try {
      await this.#deleteMisdirected(frontends, signal);
    } catch (error) {
      // Retry the frontends, because a UDP flow never expires while its client sends. Released
      // addresses are not retried: a new task may have them by then.
      if (!isShoalError(error, 'notFound')) this.#frontends = this.#frontends.union(frontends);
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
