// Shoal's rules in the table of the engine's nftables firewall backend. That backend has no DOCKER-USER, and an accept in one table does not
// override a drop in another. Its option `bridge-accept-fwmark` needs a restart of the engine, and does not cover internal networks.
import { routedBridgePrefix, tunnelDevice } from '../../../common/pure/net/data-plane.ts';
import { acceptMark } from './nft-table.ts';

export const engineTable = 'ip docker-bridges';

/** The engine writes this chain only when it starts. */
const forwardChain = 'filter-FORWARD';
/** The engine rewrites this chain whenever a container starts or stops. */
const rawChain = 'raw-PREROUTING';
const comment = 'comment "shoal"';

/** A drop rule that exempts only the bridge itself. `nft` prints a set of one element with or without braces. */
const untrustingRule = new RegExp(
  `iifname != (?:\\{ )?"(${routedBridgePrefix}[^"]+)"(?: \\})? .*drop`,
);

/**
 * The bridges whose containers the engine shields from the tunnel. An engine before 28.2 created them, and did not store their trusted interfaces.
 * @param listing the output of `nft -a list table` for `engineTable`
 */
export function untrustingBridges(listing: string): string[] {
  const rules = rulesOf(listing, rawChain)?.filter((rule) => !rule.includes(`"${tunnelDevice}"`));
  return [...new Set(rules?.flatMap((rule) => untrustingRule.exec(rule)?.[1] ?? []))];
}

/** The `nft` commands that insert the rules that the listing lacks. */
export function engineTableLines(listing: string): string[] {
  const wanted = new Map([[forwardChain, `meta mark & ${acceptMark} == ${acceptMark}`]]);
  if (untrustingBridges(listing).length > 0) wanted.set(rawChain, `iifname "${tunnelDevice}*"`);
  return [...wanted]
    .filter(([chain]) => rulesOf(listing, chain)?.some(isOwn) === false)
    .map(([chain, match]) => `insert rule ${engineTable} ${chain} ${match} accept ${comment}`);
}

/** The `nft` commands that remove Shoal's rules. */
export function engineTableRemovals(listing: string): string[] {
  return [forwardChain, rawChain].flatMap((chain) =>
    (rulesOf(listing, chain) ?? [])
      .filter(isOwn)
      .map(
        (rule) => `delete rule ${engineTable} ${chain} ${rule.slice(rule.lastIndexOf('handle'))}`,
      ),
  );
}

function isOwn(rule: string): boolean {
  return rule.includes(comment);
}

/** @returns undefined when the table has no such chain */
function rulesOf(listing: string, chain: string): string[] | undefined {
  const start = listing.indexOf(`\tchain ${chain} {`);
  if (start < 0) return undefined;
  return listing.slice(start, listing.indexOf('\n\t}', start)).split('\n').slice(1);
}
