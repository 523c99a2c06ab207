// Shoal's rule in the iptables table `raw`. Engines from 28.2 drop packets to a container there, unless they come from its bridge or from an
// interface that the bridge trusts. Older engines do not store that option, so their bridges trust nothing after an upgrade. The rule
// is in place before any upgrade, and Shoal's own table filters what it lets through.
import { routedBridgePrefix, tunnelDevice } from '../../../common/pure/net/data-plane.ts';

const chain = 'PREROUTING';
const table = ['-t', 'raw'];
const rule = ['-i', `${tunnelDevice}+`, '-j', 'ACCEPT'];
const ruleLine = `-A ${chain} ${rule.join(' ')}`;
const removal = [...table, '-D', chain, ...rule];
const engineDrop = new RegExp(`! -i ${routedBridgePrefix}\\S+ -j DROP$`);

/** The arguments of the `iptables` call that lists the chain. */
export const trustRuleListing: readonly string[] = [...table, '-S', chain];

/** The arguments of the `iptables` calls that put the rule before the engine's drop rules. An operator's earlier rules stay first. */
export function trustRuleCalls(listing: string): string[][] {
  const rules = listing.split('\n').filter((line) => line.startsWith(`-A ${chain} `));
  const dropIndex = rules.findIndex((line) => engineDrop.test(line));
  const end = dropIndex < 0 ? rules.length : dropIndex;
  const index = rules.indexOf(ruleLine);
  if (index >= 0 && index < end) return [];
  const insertion = [...table, '-I', chain, String(end + 1), ...rule];
  return index < 0 ? [insertion] : [removal, insertion];
}

/** The arguments of the `iptables` calls that remove the rule. */
export function trustRuleRemovals(listing: string): string[][] {
  return listing.split('\n').flatMap((line) => (line === ruleLine ? [removal] : []));
}
