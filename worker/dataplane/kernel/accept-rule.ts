// Shoal's rule in the iptables table `filter`. The engine's chains drop routed traffic between its bridges and other devices, and an accept in one table does not
// override a drop in another, so DOCKER-USER has to accept what the nftables table has marked.
import { acceptMark } from './nft-table.ts';

const chain = 'DOCKER-USER';
const rule = ['-m', 'mark', '--mark', `${acceptMark}/${acceptMark}`, '-j', 'ACCEPT'];
const ruleLine = `-A ${chain} ${rule.join(' ')}`;
const removal = ['-D', chain, ...rule];

/** True when the output of `iptables -S` has the engine's DOCKER-USER chain. */
export function hasUserChain(listing: string): boolean {
  return listing.split('\n').includes(`-N ${chain}`);
}

/** True when the output of `iptables -S` shows the engine's iptables backend at work. */
export function jumpsToEngine(listing: string): boolean {
  return /^-A FORWARD .*-j DOCKER(?!-USER$)/m.test(listing);
}

/**
 * The arguments of the `iptables` calls that make the rule the last effective one of DOCKER-USER, so that an operator's rules come first.
 * @param listing the output of `iptables -S`
 */
export function acceptRuleCalls(listing: string): string[][] {
  if (!hasUserChain(listing)) return [];
  const lines = listing.split('\n');
  const jump = lines.includes(`-A FORWARD -j ${chain}`) ? [] : [['-I', 'FORWARD', '-j', chain]];
  const rules = lines.filter((line) => line.startsWith(`-A ${chain} `));
  // Older engines end the chain with an unconditional RETURN.
  const returnIndex = rules.indexOf(`-A ${chain} -j RETURN`);
  const end = returnIndex < 0 ? rules.length : returnIndex;
  const index = rules.indexOf(ruleLine);
  if (index >= 0 && index === end - 1) return jump;
  const insertion = ['-I', chain, String(end + 1), ...rule];
  if (index < 0) return [...jump, insertion];
  // `iptables -D` deletes the first match. If the old rule is in effect, insert the new one first
  // so that no traffic is dropped.
  return index < end ? [...jump, insertion, removal] : [...jump, removal, insertion];
}

/** The arguments of the `iptables` calls that remove the rule. */
export function acceptRuleRemovals(listing: string): string[][] {
  return listing.split('\n').flatMap((line) => (line === ruleLine ? [removal] : []));
}
