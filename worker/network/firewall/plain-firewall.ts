import type { Commands } from '../../../common/ports/commands.ts';
import {
  isDeniedByDefault,
  keepRuleAdvice,
  rulesBeforeDenial,
} from '../../../common/pure/net/input-rules.ts';
import type { Openings, OpenPort } from '../../dataplane/firewall/openings.ts';
import { plainIptablesCalls } from '../../dataplane/firewall/plain-iptables.ts';
import {
  chainDenies,
  inputChainNames,
  plainNftablesLines,
  type InputChain,
} from '../../dataplane/firewall/plain-nftables.ts';
import { KernelTools } from '../kernel-tools.ts';

/** A firewall of the operator's own iptables or nftables rules. Shoal admits its own devices there, and only names the closed ports of its proxy. */
export class PlainFirewall {
  readonly #tools: KernelTools;
  #listing: string | undefined;
  #changes = 0;
  #warnings: readonly string[] = [];

  constructor(commands: Commands) {
    this.#tools = new KernelTools(commands);
  }

  /** Changes when another `write` is due. Empty until the node has a network. */
  get stamp(): string {
    return this.#listing === undefined ? '' : String(this.#changes);
  }

  get warnings(): readonly string[] {
    return this.#warnings;
  }

  iptablesListed(listing: string): void {
    const path = (text = ''): string =>
      JSON.stringify([
        rulesBeforeDenial(text, 'udp'),
        rulesBeforeDenial(text, 'tcp'),
        text.match(/^-A SHOAL-.*/gm),
      ]);
    if (listing !== this.#listing && path(listing) !== path(this.#listing)) this.mayHaveChanged();
    this.#listing = listing;
  }

  mayHaveChanged(): void {
    this.#changes += 1;
  }

  /**
   * Without `openings` it removes Shoal's rules.
   * @returns true if it has changed a rule
   * @throws ShoalError when a command fails
   */
  async write(openings: Openings | undefined, signal: AbortSignal): Promise<boolean> {
    const tools = this.#tools;
    let listing = this.#listing;
    if (listing === undefined || plainIptablesCalls(listing, openings).length > 0)
      listing = await tools.iptables(['-S'], signal);
    const calls = plainIptablesCalls(listing, openings);
    for (const args of calls) await tools.iptables(args, signal);
    // Without this, a second reload before the next listing would look like no change.
    if (calls.length > 0) this.iptablesListed(await tools.iptables(['-S'], signal));
    const chains: InputChain[] = [];
    for (const name of inputChainNames(await tools.output('nft', ['list', 'chains'], signal))) {
      const args = ['-a', '-s', 'list', 'chain', ...name.split(' ')];
      chains.push({ name, listing: await tools.output('nft', args, signal) });
    }
    this.#warnings = closedPortWarnings(listing, chains, openings?.ports ?? []);
    const lines = chains.flatMap((chain) => plainNftablesLines(chain, openings));
    await tools.script('nft', lines, signal);
    return calls.length + lines.length > 0;
  }
}

function closedPortWarnings(
  listing: string,
  chains: readonly InputChain[],
  ports: readonly OpenPort[],
): string[] {
  const ipv4 = ports.filter(({ address }) => !address.includes(':'));
  const warning = (closed: readonly OpenPort[], example: (one: OpenPort) => string): string[] => {
    if (closed[0] === undefined) return [];
    const names = new Set(closed.map(({ port, protocol }) => `${port}/${protocol}`));
    return [
      `the host's firewall has no rule for ${[...names].join(', ')} before its default denial, so it blocks the clients of routes or published ports. Add a rule that accepts or drops each port, for example with ${example(closed[0])}`,
    ];
  };
  return [
    ...warning(
      ipv4.filter((one) => isDeniedByDefault(listing, one)),
      ({ protocol, port }) =>
        `"iptables -I INPUT -p ${protocol} --dport ${port} -j ACCEPT", ${keepRuleAdvice}`,
    ),
    ...chains.flatMap((chain) =>
      warning(
        ipv4.filter((one) => chainDenies(chain, one)),
        ({ protocol, port }) =>
          `"nft insert rule ${chain.name} ${protocol} dport ${port} accept", also in /etc/nftables.conf`,
      ),
    ),
  ];
}
