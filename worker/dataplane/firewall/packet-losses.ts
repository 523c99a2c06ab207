import { dnsPort, routedBridgePrefix } from '../../../common/pure/net/data-plane.ts';
import { counters } from '../kernel/nft-counters.ts';
import { acceptMark } from '../kernel/nft-table.ts';

/** A single packet may be between its two counters while they are read. */
const lostPacketsMin = 2;

const noNames = "resolve no names, because the host's firewall blocks their DNS";
const texts = {
  queries: `${noNames} queries: accept ${dnsPort}/udp and ${dnsPort}/tcp from the devices ${routedBridgePrefix}* in its input chain`,
  responses: `${noNames} responses: accept established connections to the devices ${routedBridgePrefix}* in its output chain`,
  connections: `cannot reach other tasks, because the host's firewall blocks their connections: begin its forward chain with "meta mark & ${acceptMark} != 0 accept"`,
};
const kinds = ['queries', 'responses', 'connections'] as const;
const noLosses = { queries: 0, responses: 0, connections: 0 };

/** Finds from the packet counts of `counterChains` that the host's firewall keeps containers from their resolver or from each other. */
export class PacketLosses {
  #counts: ReadonlyMap<string, number> = new Map();
  /** The packets that were lost since the last one passed. */
  #lost = { ...noLosses };

  get warnings(): string[] {
    return kinds
      .filter((kind) => this.#lost[kind] >= lostPacketsMin)
      .map(
        (kind) =>
          `its tasks ${texts[kind]}, also in the rules that it loads at boot. Then run "shoal doctor"`,
      );
  }

  /** @param counts by chain */
  note(counts: ReadonlyMap<string, number>): void {
    const isNewTable = [...this.#counts].some(([chain, count]) => (counts.get(chain) ?? 0) < count);
    if (isNewTable) this.#counts = new Map();
    const added = (chain: string): number =>
      (counts.get(chain) ?? 0) - (this.#counts.get(chain) ?? 0);
    for (const kind of kinds) {
      const { before, after } = counters[kind];
      this.#lost[kind] = added(after) > 0 ? 0 : this.#lost[kind] + added(before);
    }
    this.#counts = counts;
  }

  /** Call this when earlier losses no longer say anything about the firewall. */
  forget(): void {
    this.#lost = { ...noLosses };
  }
}
