// Where the operator's own iptables rules deny by default, INPUT first enters a chain that admits only Shoal's own devices.
import { rulesBeforeDenial } from '../../../common/pure/net/input-rules.ts';
import { chainCalls, chainRemovals, deviceRules } from './iptables-chain.ts';
import type { Openings } from './openings.ts';

const chain = 'SHOAL-LOCAL';
const jump = `INPUT -j ${chain}`;

/** The arguments of the calls that bring the chain to `openings`. Without `openings` they remove it. @param listing the output of `iptables -S` */
export function plainIptablesCalls(listing: string, openings: Openings | undefined): string[][] {
  const lines = listing.split('\n');
  if (openings === undefined) return chainRemovals(lines, chain);
  const paths = [rulesBeforeDenial(listing, 'udp'), rulesBeforeDenial(listing, 'tcp')];
  if (paths.every((rules) => rules === undefined)) return [];
  // A jump that is in effect stays where it is, because other programs also want the first place.
  const isReached = paths.every((rules) => rules?.includes(`-A ${jump}`) ?? true);
  const hook = [...(lines.includes(`-A ${jump}`) ? [`-D ${jump}`] : []), `-I ${jump}`];
  return [
    ...chainCalls(lines, chain, deviceRules(openings)),
    ...(isReached ? [] : hook.map((call) => call.split(' '))),
  ];
}
