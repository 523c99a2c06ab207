import { encryptedTunnelDevice, tunnelTestPort } from '../../../common/pure/net/data-plane.ts';
import { diffEntries, type Entry } from './entries.ts';
import { vxlanAlias, type Link } from './ip-listing.ts';
import { listAt, parseOutput, textAt } from './json-output.ts';
import { encryptedVni } from './nft-encryption.ts';
import { tunnelMac, vxlanOverheadBytes } from './node-plan.ts';
import { replyRulePriority } from './reply-path.ts';
import type { WireGuardPlan } from './wireguard-plan.ts';

/** The routing table that leads the echoes of `TunnelTest` into WireGuard. It lies just below the reply tables. */
const testTable = '4239999';

/**
 * Lines for `ip -batch` that add or remove the route of the tunnel test.
 * @param rules the JSON output of `ip rule show`
 */
export function testRouteLines(isWanted: boolean, rules: string): string[] {
  const exists = listAt(parseOutput(rules)).some((rule) => textAt(rule, 'table') === testTable);
  const rule = `pref ${replyRulePriority} table ${testTable}`;
  if (!isWanted) return exists ? [`rule del ${rule}`] : [];
  const echoes = `iif lo ipproto 17 sport ${tunnelTestPort} dport ${tunnelTestPort}`;
  return [
    `route replace default dev ${encryptedTunnelDevice} table ${testTable}`,
    ...(exists ? [] : [`rule add ${rule} ${echoes} protocol kernel`]),
  ];
}

/** Lines for `ip -batch` that bring the WireGuard device, which must exist, to the planned state. */
export function wireGuardLinkLines(plan: WireGuardPlan, links: readonly Link[]): string[] {
  const found = links.find(({ name }) => name === plan.device);
  return settingLines({ name: plan.device, address: plan.address, mtuBytes: plan.mtuBytes }, found);
}

/** Lines for `ip -batch` that bring the VXLAN device on top of WireGuard to the planned state. The kernel deletes it with the WireGuard device. */
export function encryptedTunnelLines(plan: WireGuardPlan, links: readonly Link[]): string[] {
  const { device, address, vxlanPort } = plan;
  const name = encryptedTunnelDevice;
  const wanted = { name, address, mtuBytes: plan.mtuBytes - vxlanOverheadBytes };
  const found = links.find((link) => link.name === name);
  if (found?.vxlan?.port === vxlanPort && found.vxlan.local === address)
    return settingLines(wanted, found);
  const type = `type vxlan id ${encryptedVni} dstport ${vxlanPort} local ${address} dev ${device} nolearning`;
  return [
    ...(found === undefined ? [] : [`link del dev ${name}`]),
    `link add ${name} address ${tunnelMac(address)} ${type}`,
    `link set dev ${name} alias ${vxlanAlias('shoal', { vni: encryptedVni, port: vxlanPort, local: address })}`,
    ...settingLines(wanted, undefined),
  ];
}

/**
 * Lines for `ip -batch` and `bridge -batch` that give the VXLAN device on top of WireGuard its peers. Each forwarding entry must name the
 * WireGuard device: without `via`, the kernel follows the routing table, whichever device the VXLAN device was created on.
 */
export function encryptedPeerLines(
  plan: WireGuardPlan,
  actual: readonly Entry[],
): Record<'ip' | 'bridge', string[]> {
  const desired = plan.peers.flatMap(({ tunnelAddress }): Entry[] => [
    { collection: 'neighbour', key: tunnelAddress, value: tunnelMac(tunnelAddress) },
    { collection: 'fdb', key: tunnelMac(tunnelAddress), value: tunnelAddress },
  ]);
  const device = `dev ${encryptedTunnelDevice}`;
  const lines = { ip: [] as string[], bridge: [] as string[] };
  for (const { collection, key, after } of diffEntries(actual, desired)) {
    if (collection === 'fdb') {
      lines.bridge.push(
        after === undefined
          ? `fdb del ${key} ${device}`
          : `fdb replace ${key} ${device} dst ${after} via ${plan.device}`,
      );
    } else if (after === undefined) lines.ip.push(`neigh del ${key} ${device}`);
    else lines.ip.push(`neigh replace ${key} lladdr ${after} ${device} nud permanent`);
  }
  return lines;
}

function settingLines(
  { name, address, mtuBytes }: { name: string; address: string; mtuBytes: number },
  found: Link | undefined,
): string[] {
  const isSet = found?.isUp === true && found.mtuBytes === mtuBytes;
  return [
    ...(isSet ? [] : [`link set dev ${name} mtu ${mtuBytes} up`]),
    ...(found?.addresses.includes(address) ? [] : [`address replace ${address}/32 dev ${name}`]),
  ];
}
