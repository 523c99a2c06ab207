// The table of the engine's nftables firewall backend. That backend has no DOCKER-USER: it drops routed traffic to its bridges unless the
// option `bridge-accept-fwmark` matches the packet's mark. The engine's API does not report the option, so Shoal reads the rules.
import { acceptMark } from './nft-table.ts';

export const engineTable = 'ip docker-bridges';

/** The engine's firewall backend. `nftablesClosed` drops the packets that Shoal has marked. */
export type EngineFirewall = 'iptables' | 'nftables' | 'nftablesClosed';

/** `nft` prints a mask as `& MASK ==`, as a prefix length, or not at all. */
const markRule = /meta mark (?:& (0x\w+) == )?(0x\w+)(?:\/(\d+))? .*"ALLOW FW MARK"/;

/** @param listing the output of `nft list table` for `engineTable` */
export function readEngineTable(listing: string): EngineFirewall {
  // The engine writes its rules for each bridge, so a table without a bridge does not show the option.
  if (!listing.includes('"UNPUBLISHED PORT DROP"')) return 'nftables';
  const [, mask, value, prefixBits = '32'] = markRule.exec(listing) ?? [];
  const bits = mask === undefined ? -1 << (32 - Number(prefixBits)) : Number(mask);
  return (Number(acceptMark) & bits) === Number(value) ? 'nftables' : 'nftablesClosed';
}
