// A task sees its client's address, so its replies would follow the default route. They must return to the node that translated the request.
// The table marks each connection with the peer that it came from, and a routing rule for each peer sends marked replies there.
import { parseIpv4 } from '../../../common/pure/net/ipv4.ts';
import { entry, type Entry } from './entries.ts';

/**
 * The mark bit that is set for connections from every peer. The marks of Tailscale, kube-proxy and
 * wg-quick do not use it.
 */
export const replyFlag = 0x2000;

/** Tunnel addresses share a /20, so their last 12 bits identify a peer. */
const peerBits = 0xfff;

/** The bits of a mark that the routing rules compare. */
export const replyMask: number = replyFlag | peerBits;

/**
 * Priority of the reply routing rules. They must come before the catch-all rules of VPN software.
 */
export const replyRulePriority = 500;

const firstTable = 4_240_000;

/** The entries that send replies back to the peer with that tunnel address. */
export function replyEntries(tunnelAddress: string, mac: string): Entry[] {
  const peer = (parseIpv4(tunnelAddress) ?? 0) & peerBits;
  const mark = replyFlag | peer;
  const table = String(firstTable + peer);
  return [
    entry('peer_zones', mac, String(mark)),
    entry('peer_marks', mac, String(mark)),
    // When systemd-networkd starts, it deletes the rules of every other protocol.
    entry(
      'reply_rule',
      table,
      `0x${mark.toString(16)}/0x${replyMask.toString(16)} protocol kernel`,
    ),
    entry('reply_route', table, tunnelAddress),
  ];
}

/** @param table as `ip` prints it */
export function isReplyTable(table: string): boolean {
  return Number(table) >= firstTable && Number(table) <= firstTable + peerBits;
}
