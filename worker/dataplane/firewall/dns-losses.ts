import { dnsPort, routedBridgePrefix } from '../../../common/pure/data-plane.ts';
import { dnsCounters } from '../kernel/nft-dns-counters.ts';

/** A single packet may be between its two counters while they are read. */
const lostPacketsMin = 2;

const remedies = {
  queries: `accept ${dnsPort}/udp and ${dnsPort}/tcp from the devices ${routedBridgePrefix}* in its input chain`,
  responses: `accept established connections to the devices ${routedBridgePrefix}* in its output chain`,
};
const directions = ['queries', 'responses'] as const;

/** Finds from the packet counts of `dnsCounterChains` that the host's firewall keeps containers from their resolver. */
export class DnsLosses {
  #counts: ReadonlyMap<string, number> = new Map();
  /** The packets that were lost since the last one passed. */
  #lost = { queries: 0, responses: 0 };

  get warnings(): string[] {
    return directions
      .filter((direction) => this.#lost[direction] >= lostPacketsMin)
      .map(
        (direction) =>
          `its tasks resolve no names, because the host's firewall blocks their DNS ${direction}: ${remedies[direction]}, also in the rules that it loads at boot. Then run "shoal doctor"`,
      );
  }

  /** @param counts by chain */
  note(counts: ReadonlyMap<string, number>): void {
    const isNewTable = [...this.#counts].some(([chain, count]) => (counts.get(chain) ?? 0) < count);
    if (isNewTable) this.#counts = new Map();
    const added = (chain: string): number =>
      (counts.get(chain) ?? 0) - (this.#counts.get(chain) ?? 0);
    for (const direction of directions) {
      const { before, after } = dnsCounters[direction];
      this.#lost[direction] = added(after) > 0 ? 0 : this.#lost[direction] + added(before);
    }
    this.#counts = counts;
  }

  /** Call this when earlier losses no longer say anything about the firewall. */
  forget(): void {
    this.#lost = { queries: 0, responses: 0 };
  }
}
