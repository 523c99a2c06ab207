import { encryptedTunnelDevice, tunnelDevice } from '../../../common/pure/net/data-plane.ts';
import { readRouteTable } from '../../../common/pure/net/host-networks.ts';
import { formatCidr } from '../../../common/pure/net/ipv4.ts';
import type { Change } from './entries.ts';
import { vxlanAlias, type Link } from './ip-listing.ts';
import { vni } from './nft-table.ts';
import { sendsEncrypted, tunnelMac, type NodePlan, type Tunnel } from './node-plan.ts';
import { replyRulePriority } from './reply-path.ts';

/** The start of the alias of the VXLAN device that the node owns. */
export function ownerAlias(nodeId: string): string {
  return `shoal-node-${nodeId}`;
}

/** Lines for `ip -batch` that bring the VXLAN device, the bridges and their ports to the planned state. None when they are in it. */
export function linkLines(plan: NodePlan, links: readonly Link[]): string[] {
  const bridges = new Set(plan.networks.values().map(({ bridge }) => bridge));
  return [
    ...tunnelLines(
      plan,
      links.find(({ name }) => name === tunnelDevice),
    ),
    ...links
      .filter(({ name, callsNetfilter }) => bridges.has(name) && !callsNetfilter)
      .map(({ name }) => `link set dev ${name} type bridge nf_call_iptables 1`),
  ];
}

/**
 * Lines for `ip -batch` that bring bridges up and restore their subnets' routes. Like the kernel, they replace no other route.
 * @param table the content of `routeTablePath`; empty if it cannot be read
 */
export function bridgeLines(plan: NodePlan, links: readonly Link[], table: string): string[] {
  const routes = new Set(readRouteTable(table).map((one) => `${one.subnet} dev ${one.device}`));
  return [...plan.networks.values()].flatMap(({ bridge, subnet, gateway }) => {
    const link = links.find(({ name }) => name === bridge);
    if (link?.addresses.includes(gateway) !== true) return [];
    if (!link.isUp) return [`link set dev ${bridge} up`];
    const route = `${formatCidr(subnet)} dev ${bridge}`;
    if (table === '' || routes.has(route)) return [];
    return [`route append ${route} proto kernel src ${gateway}`];
  });
}

/** Lines for `ip -batch` that let each container reach itself through a VIP or a published port. */
export function hairpinLines(plan: NodePlan, links: readonly Link[]): string[] {
  const bridges = new Set(plan.networks.values().map(({ bridge }) => bridge));
  return links
    .filter((link) => bridges.has(link.master) && !link.hasHairpin && /^[\w.-]+$/.test(link.name))
    .map(({ name }) => `link set dev ${name} type bridge_slave hairpin on`);
}

/** The sysctls that the node's network plan requires, by name. */
export function plannedSysctls({ tunnel, networks }: NodePlan): Map<string, string> {
  const settings = new Map<string, string>();
  if (tunnel !== undefined) {
    settings.set(`net.ipv4.conf.${tunnelDevice}.rp_filter`, '2');
    // firewalld trusts the device, and Shoal's table filters only IPv4.
    settings.set(`net.ipv6.conf.${tunnelDevice}.disable_ipv6`, '1');
  }
  for (const { bridge } of networks.values()) {
    settings.set(`net.ipv4.conf.${bridge}.proxy_arp`, '1');
    settings.set(`net.ipv4.neigh.${bridge}.proxy_delay`, '0');
    settings.set(`net.ipv4.conf.${bridge}.rp_filter`, '2');
  }
  return settings;
}

/** Lines for `ip -batch` that make the changes of routes, routing rules and neighbours. */
export function routeLines(changes: readonly Change[]): string[] {
  return changes.flatMap(({ collection, key, before, after }) => {
    const device = `dev ${collection === 'encrypted_route' ? encryptedTunnelDevice : tunnelDevice}`;
    if (collection === 'reply_rule') {
      const rule = `pref ${replyRulePriority} table ${key}`;
      // The new rule comes first, so that no reply misses both. `rule del` takes the older one.
      return [
        ...(after === undefined ? [] : [`rule add ${rule} fwmark ${after}`]),
        ...(before === undefined ? [] : [`rule del ${rule}`]),
      ];
    }
    if (collection === 'reply_route') {
      if (after === undefined) return [`route del default ${device} table ${key}`];
      return [`route replace default via ${after} ${device} onlink table ${key}`];
    }
    if (collection === 'neighbour') {
      if (after === undefined) return [`neigh del ${key} ${device}`];
      return [`neigh replace ${key} lladdr ${after} ${device} nud permanent`];
    }
    if (collection !== 'route' && collection !== 'encrypted_route') return [];
    if (after === undefined) return [`route del ${key} ${device}`];
    return [`route replace ${key} ${after === '' ? device : `via ${after} ${device} onlink`}`];
  });
}

/** Lines for `bridge -batch` that make the changes of the forwarding database. */
export function fdbLines(changes: readonly Change[]): string[] {
  return changes
    .filter(({ collection }) => collection === 'fdb')
    .map(({ key, after }) =>
      after === undefined
        ? `fdb del ${key} dev ${tunnelDevice}`
        : `fdb replace ${key} dev ${tunnelDevice} dst ${after}`,
    );
}

/**
 * Lines for `ip -batch` that change the source address of an existing VXLAN device. Peers accept the tunnel address only inside WireGuard, so
 * it must be set after the forwarding entries have moved there, and be gone before they move back.
 */
export function sourceLines(plan: NodePlan, links: readonly Link[]): string[] {
  const found = links.find(({ name }) => name === tunnelDevice);
  if (plan.tunnel === undefined || found === undefined || !isSameTunnel(found, plan.tunnel))
    return [];
  const source = sourceAddress(plan, plan.tunnel);
  if (found.vxlan?.local === source) return [];
  const alias = vxlanAlias(ownerAlias(plan.nodeId), { vni, port: plan.tunnel.port, local: source });
  // Each forwarding entry caches its route with the source address.
  return [
    `link set dev ${tunnelDevice} type vxlan local ${source || '0.0.0.0'}`,
    'route flush cache',
    `link set dev ${tunnelDevice} alias ${alias}`,
  ];
}

/** Empty when the kernel chooses. Inside WireGuard the source must be unique, which a data path address behind NAT is not. */
function sourceAddress(plan: NodePlan, tunnel: Tunnel): string {
  if (sendsEncrypted(plan)) return tunnel.address;
  return tunnel.isBound ? tunnel.dataPathAddress : '';
}

function tunnelLines(plan: NodePlan, found: Link | undefined): string[] {
  const { nodeId, tunnel } = plan;
  const removal = found === undefined ? [] : [`link del dev ${tunnelDevice}`];
  if (tunnel === undefined) return removal;
  const { address, mtuBytes, port } = tunnel;
  const alias = ownerAlias(nodeId);
  const bringUp = (local = ''): string =>
    `link set dev ${tunnelDevice} mtu ${mtuBytes} alias ${vxlanAlias(alias, { vni, port, local })} up`;
  const addAddress = `address replace ${address}/32 dev ${tunnelDevice}`;
  if (found !== undefined && isSameTunnel(found, tunnel)) {
    return [
      ...(found.isUp && found.mtuBytes === mtuBytes && found.alias === alias
        ? []
        : [bringUp(found.vxlan?.local)]),
      ...(found.addresses.includes(address) ? [] : [addAddress]),
    ];
  }
  const source = sourceAddress(plan, tunnel);
  const local = source === '' ? '' : ` local ${source}`;
  const type = `type vxlan id ${vni} dstport ${port}${local} nolearning`;
  const creation = `link add ${tunnelDevice} address ${tunnelMac(address)} ${type}`;
  return [...removal, creation, bringUp(source), addAddress];
}

function isSameTunnel({ vxlan, mac }: Link, tunnel: Tunnel): boolean {
  return vxlan?.vni === vni && vxlan.port === tunnel.port && mac === tunnelMac(tunnel.address);
}
