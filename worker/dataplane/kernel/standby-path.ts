// How DRBD's connections between two tunnel addresses stay inside WireGuard, at every stage of the cluster's encryption. Routing rules lead them
// into the device, and nftables drops them on any other. DRBD authenticates nobody, so only the kernel of a port's own peer may reach that port.
import { standbyPorts, wireGuardPrefix } from '../../../common/pure/net/data-plane.ts';
import { listAt, parseOutput, textAt } from './json-output.ts';
import { replyRulePriority } from './reply-path.ts';

/** The routing table of the replication. It lies just below that of the tunnel test. */
const table = '4239998';
const ports = `${standbyPorts.first}-${standbyPorts.last}`;
const wireGuard = `"${wireGuardPrefix}*"`;
const ends = ['sport', 'dport'];

export const standbyInputRules: readonly string[] = [
  `iifname ${wireGuard} ip daddr @tunnels ip saddr . tcp dport @standbys accept`,
  `ip daddr @tunnels tcp dport ${ports} drop`,
  `iifname != ${wireGuard} ip saddr . tcp sport @standbys drop`,
];

export const standbyOutputRules: readonly string[] = [
  ...ends.map((end) => `ip daddr @tunnels tcp ${end} ${ports} goto standby_output`),
  // A firewall's rejection quotes the segment, and would take the clear tunnel.
  ...['@th,224,16', '@th,240,16'].map(
    (port) => `ip daddr @tunnels icmp type 3 icmp code != 4 @th,136,8 6 ${port} ${ports} drop`,
  ),
];

export const standbyOutputChain: { name: string; rules: string[] } = {
  name: 'standby_output',
  rules: [
    // This matches every process. A socket of the kernel has no owner.
    'meta skuid >= 0 drop',
    ...ends.map((end) => `oifname ${wireGuard} ip daddr . tcp ${end} @standbys accept`),
    'drop',
  ],
};

/**
 * Lines for `ip -batch` that add or remove the routes of the replication. A former peer's route stays until all go, because DRBD may still call it.
 * @param peers tunnel addresses; undefined when the node has no standby links
 * @param rules the JSON output of `ip rule show`
 */
export function standbyRouteLines(
  device: string,
  peers: readonly string[] | undefined,
  rules: string,
): string[] {
  const found = listAt(parseOutput(rules)).filter((rule) => textAt(rule, 'table') === table);
  const rule = `pref ${replyRulePriority} table ${table}`;
  if (peers === undefined)
    return found.length === 0
      ? []
      : [`route flush table ${table}`, ...found.map(() => `rule del ${rule}`)];
  if (peers.length === 0) return [];
  const missing = ends.filter((end) => found.every((one) => textAt(one, `${end}_start`) === ''));
  return [
    ...peers.flatMap((peer) => [
      `route replace ${peer} dev ${device} table ${table}`,
      // The first route vanishes with the device, and the lookup must not continue in the main table.
      `route replace unreachable ${peer} metric 1 table ${table} protocol kernel`,
    ]),
    ...missing.map((end) => `rule add ${rule} iif lo ipproto 6 ${end} ${ports} protocol kernel`),
  ];
}
