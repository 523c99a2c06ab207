import { addTo } from '../../pure/counts.ts';
import { parseIpv6 } from '../../pure/net/ipv6.ts';

/** Which connection limit was reached: the total, or the one per address. */
export type QuotaRefusal = 'total' | 'address';

/** Limits concurrent connections, in total and per source address. */
export class ConnectionQuota {
  readonly #total: number;
  readonly #perAddress: number;
  readonly #counts = new Map<string, number>();
  #size = 0;

  constructor({ total, perAddress }: { readonly total: number; readonly perAddress: number }) {
    this.#total = total;
    this.#perAddress = perAddress;
  }

  /**
   * Counts a connection from `address`. Returns an idempotent release function, or the limit that
   * was reached.
   */
  enter(address: string): (() => void) | QuotaRefusal {
    const origin = originOf(address);
    const count = this.#counts.get(origin) ?? 0;
    if (count >= this.#perAddress) return 'address';
    if (this.#size >= this.#total) return 'total';
    this.#counts.set(origin, count + 1);
    this.#size += 1;
    let isHere = true;
    return () => {
      if (isHere) this.#leave(origin);
      isHere = false;
    };
  }

  #leave(origin: string): void {
    this.#size -= 1;
    addTo(this.#counts, origin, -1);
  }
}

/**
 * Returns the quota key of an address. IPv6 addresses count per /64, because one client controls
 * the whole prefix.
 */
function originOf(address: string): string {
  const groups = parseIpv6(address);
  const isOwnNetwork = groups?.slice(0, 4).some((group) => group !== 0) === true;
  return isOwnNetwork ? groups.slice(0, 4).join(':') : address;
}
