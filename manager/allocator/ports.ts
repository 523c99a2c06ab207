import { asId } from '../../common/pure/ids.ts';
import { PublishMode, type PortConfig } from '../../proto/gen/specs.ts';
import { hostListeners } from '../specs/services/host-sharing.ts';
import type { ServiceRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import type { HostPorts } from './host-ports.ts';
import { portName, portSpace, protocolName } from './spaces.ts';

/** Inclusive range from which published ports are assigned dynamically. */
export const dynamicPorts = { first: 30_000, last: 32_767 } as const;

/** A service's ports with their published port numbers, or the allocation error. */
export type PortAllocation =
  | { readonly kind: 'planned'; readonly ports: readonly PortConfig[] }
  | { readonly kind: 'refused'; readonly error: string };

/**
 * Assigns a published port number to each ingress port of the service.
 *
 * Explicit numbers come first. Next the service keeps its earlier number for the same name,
 * protocol and target port. Otherwise it gets the lowest port of the dynamic range that no service
 * publishes in either mode. The node binds host-mode ports itself.
 */
export function planPorts(
  view: StoreView,
  service: ServiceRow,
  hostPorts: HostPorts,
): PortAllocation {
  const wanted = service.current.spec.endpoint?.ports ?? [];
  const search = new PortSearch(view, service, hostPorts);
  for (const port of wanted) {
    const error = port.publishedPort === 0 ? undefined : search.reserve(port);
    if (error !== undefined) return { kind: 'refused', error };
  }
  // Keep existing numbers before assigning new ones, or a new port could take the number of a later
  // entry.
  const kept = wanted.map((port) => (isDynamic(port) ? search.keep(port) : port.publishedPort));
  const ports: PortConfig[] = [];
  for (const [at, port] of wanted.entries()) {
    const number = kept[at] ?? search.find(port);
    if (number === undefined) return { kind: 'refused', error: rangeExhausted(port) };
    ports.push({ ...port, publishedPort: number });
  }
  return { kind: 'planned', ports };
}

/** True for a port that is published on every node. */
export function isIngress(port: PortConfig): boolean {
  return port.publishMode === PublishMode.ingress;
}

/** True for an ingress port without an explicit published port number. */
function isDynamic(port: PortConfig): boolean {
  return isIngress(port) && port.publishedPort === 0;
}

class PortSearch {
  readonly #view: StoreView;
  readonly #service: ServiceRow;
  readonly #hostPorts: HostPorts;
  readonly #taken = new Set<string>();

  constructor(view: StoreView, service: ServiceRow, hostPorts: HostPorts) {
    this.#view = view;
    this.#service = service;
    this.#hostPorts = hostPorts;
  }

  /**
   * Reserves an explicit port number, in either publish mode. Returns an error message if another
   * service has that ingress port.
   */
  reserve(port: PortConfig): string | undefined {
    const owner = this.#view.claimOwner(portSpace(port.protocol), String(port.publishedPort));
    const isTaken = isIngress(port) && owner !== undefined && owner !== this.#service.id;
    if (isTaken) return this.#conflict(port, owner);
    this.#take(port, port.publishedPort);
    return undefined;
  }

  /**
   * Reserves and returns the number that the service already had for this port, if it is still
   * usable.
   */
  keep(port: PortConfig): number | undefined {
    const before = this.#service.endpoint?.ports.find(
      (old) =>
        isIngress(old) &&
        old.name === port.name &&
        old.protocol === port.protocol &&
        old.targetPort === port.targetPort &&
        this.#isFree(port, old.publishedPort),
    );
    return before === undefined ? undefined : this.#take(port, before.publishedPort);
  }

  /** Reserves and returns the lowest free port of the dynamic range on which no host listens. */
  find(port: PortConfig): number | undefined {
    const listeners = this.#view.nodes().flatMap((node) => hostListeners(this.#view, node));
    const held = new Set(
      listeners.flatMap((one) => (one.protocol === port.protocol ? one.port : [])),
    );
    for (let number = dynamicPorts.first; number <= dynamicPorts.last; number += 1) {
      if (!held.has(number) && this.#isFree(port, number)) return this.#take(port, number);
    }
    return undefined;
  }

  /**
   * True when the service may use the port. It keeps a port that it has claimed, even if another
   * service has since published it in host mode.
   */
  #isFree({ protocol }: PortConfig, number: number): boolean {
    if (number === 0 || this.#taken.has(portName(protocol, number))) return false;
    const owner = this.#view.claimOwner(portSpace(protocol), String(number));
    if (owner === undefined) return !this.#hostPorts.has(protocol, number);
    return owner === this.#service.id;
  }

  #take(port: PortConfig, number: number): number {
    this.#taken.add(portName(port.protocol, number));
    return number;
  }

  #conflict(port: PortConfig, owner: string): string {
    const name = this.#view.service(asId<'service'>(owner))?.current.spec.name ?? '';
    const use = `service '${name}' (${owner}) as an ingress port`;
    return `port '${port.publishedPort}' is already in use by ${use}`;
  }
}

function rangeExhausted(port: PortConfig): string {
  const range = `${dynamicPorts.first}-${dynamicPorts.last}`;
  return `no port is left in the dynamic range ${range} (${protocolName(port.protocol)})`;
}
