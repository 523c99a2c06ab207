import {
  firstAddress,
  formatCidr,
  formatIpv4,
  lastAddress,
  parseCidr,
  parseIpv4,
  subnetContains,
  subnetSize,
  type Ipv4Cidr,
} from '../../common/pure/net/ipv4.ts';
import type { NetworkRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { addressSpace } from './spaces.ts';

/**
 * Allocates free addresses of one network during one decision.
 *
 * The search starts after the last allocated address and wraps around. It therefore rarely hits a
 * used address, and a freshly released address is reused last. The network, gateway and broadcast
 * addresses are never allocated.
 */
export class AddressSource {
  readonly #view: StoreView;
  readonly #space: string;
  readonly #subnet: Ipv4Cidr;
  /** The range to allocate from: `--ip-range`, or the whole subnet. */
  readonly #range: Ipv4Cidr;
  readonly #gateway: number | undefined;
  readonly #taken = new Set<number>();
  #cursor: number;
  #isExhausted = false;

  /** @param lastGiven the most recently allocated address; undefined starts at the lowest one. */
  constructor(
    view: StoreView,
    network: NetworkRow,
    subnet: Ipv4Cidr,
    lastGiven: number | undefined,
  ) {
    this.#view = view;
    this.#space = addressSpace(network.id);
    this.#subnet = subnet;
    this.#gateway = parseIpv4(network.allocation?.gateway ?? '');
    this.#range = parseCidr(network.spec.ipRange) ?? subnet;
    const isInRange = lastGiven !== undefined && subnetContains(this.#range, lastGiven);
    this.#cursor = isInRange ? lastGiven : lastAddress(this.#range);
  }

  /** Returns a free address in CIDR notation, or undefined if the range is exhausted. */
  next(): string | undefined {
    const size = subnetSize(this.#subnet);
    if (this.#isExhausted || this.#view.claimCount(this.#space) >= size - 2) return undefined;
    for (let step = 0; step < subnetSize(this.#range); step += 1) {
      this.#cursor = this.#following(this.#cursor);
      if (this.#isFree(this.#cursor)) return this.give(this.#cursor);
    }
    this.#isExhausted = true;
    return undefined;
  }

  /** True when `address`, in CIDR form, belongs to this network and `owner` holds it. */
  holds(address: string, owner: string): boolean {
    const cidr = parseCidr(address);
    return (
      cidr !== undefined &&
      cidr.prefix === this.#subnet.prefix &&
      subnetContains(this.#subnet, cidr.address) &&
      this.#view.claimOwner(this.#space, formatIpv4(cidr.address)) === owner
    );
  }

  /** Withholds `address` from `next`, and returns it in CIDR notation. */
  give(address: number): string {
    this.#taken.add(address);
    return formatCidr({ address, prefix: this.#subnet.prefix });
  }

  #following(address: number): number {
    return address >= lastAddress(this.#range) ? firstAddress(this.#range) : address + 1;
  }

  #isFree(address: number): boolean {
    if (address === this.#gateway || this.#taken.has(address)) return false;
    if (address <= firstAddress(this.#subnet) || address >= lastAddress(this.#subnet)) return false;
    return this.#view.claimOwner(this.#space, formatIpv4(address)) === undefined;
  }
}

/** Returns how many addresses the network can give to tasks, services and containers. */
export function addressCapacity({ spec, allocation }: NetworkRow): number {
  const subnet = parseCidr(allocation?.subnet ?? '');
  if (subnet === undefined) return 0;
  const range = parseCidr(spec.ipRange) ?? subnet;
  const reserved = [
    firstAddress(subnet),
    lastAddress(subnet),
    parseIpv4(allocation?.gateway ?? ''),
  ];
  const unusable = reserved.filter(
    (address) => address !== undefined && subnetContains(range, address),
  );
  return subnetSize(range) - unusable.length;
}

/** Strips the prefix length: `10.0.0.5/24` becomes `10.0.0.5`. */
export function bareAddress(cidr: string): string {
  const slash = cidr.indexOf('/');
  return slash < 0 ? cidr : cidr.slice(0, slash);
}
