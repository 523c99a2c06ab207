import {
  dnsPort,
  peerPort,
  routedBridgePrefix,
  standbyPorts,
  tunnelDevice,
  tunnelTestPort,
  wireGuardPrefix,
} from '../../../common/pure/net/data-plane.ts';
import type { EndpointSet } from '../../../proto/gen/dispatcher.ts';
import type { PortFailure, ProxyHttp } from '../../../proto/gen/node.ts';
import { httpListenPorts } from '../http/listen-ports.ts';
import { planProxyPorts, proxyPortKey } from '../port-plan.ts';

/** A port of the proxy that clients must reach through the host firewall. */
export interface OpenPort {
  readonly port: number;
  readonly protocol: 'tcp' | 'udp';
  /** The host address that the port is bound to; empty for all. */
  readonly address: string;
}

/** What a member of a cluster needs from its host firewall, besides the cluster's ports between nodes. */
export interface Openings {
  readonly dataPathPort: number;
  readonly ports: readonly OpenPort[];
  /** The IPv4 addresses of the nodes that share a floating address with this one. */
  readonly vrrpPeers?: readonly string[];
  /** The addresses under which other nodes see this node and its containers. */
  readonly ownAddresses?: readonly string[];
}

/**
 * The ports that only the proxy serves. A port of the kernel path is left out, because its IPv4 clients never pass `INPUT`. So is a port
 * that the proxy failed to bind, because another program holds it.
 */
export function openPorts(
  sets: readonly EndpointSet[],
  http: ProxyHttp | undefined,
  failures: readonly PortFailure[],
): OpenPort[] {
  const published = planProxyPorts(sets).ports.flatMap(({ port, protocol, addresses, options }) => {
    const hosts = addresses.length === 0 && options.proxy ? [''] : addresses.filter(isExternal);
    return hosts.map((address) => ({ port, protocol, address }));
  });
  const failed = new Set(failures.map(proxyPortKey));
  const isBound = (port: Pick<PortFailure, 'port' | 'protocol'>): boolean =>
    !failed.has(proxyPortKey(port));
  const routes = httpListenPorts(http).filter(isBound);
  return [
    ...routes.map(({ port }) => ({ port, protocol: 'tcp', address: '' }) as const),
    ...published.filter(isBound),
  ];
}

function isExternal(address: string): boolean {
  return /^[\d.:a-f]+$/i.test(address) && !address.startsWith('127.') && address !== '::1';
}

/** A port, or the first and last of a range, that must be open on devices of Shoal. */
interface DevicePort {
  /** A name, or a prefix and `*`. */
  readonly device: string;
  readonly protocol: 'tcp' | 'udp';
  readonly ports: readonly number[];
  /** Only for packets whose destination Shoal has translated. */
  readonly isTranslated?: boolean;
}

/** DNS, the reports and echoes of peers, and VXLAN and DRBD inside WireGuard. Shoal's nftables table has checked their addresses. */
export function devicePorts({ dataPathPort }: Openings): DevicePort[] {
  const bridges = `${routedBridgePrefix}*`;
  const wireGuard = `${wireGuardPrefix}*`;
  return [
    { device: bridges, protocol: 'udp', ports: [dnsPort], isTranslated: true },
    { device: bridges, protocol: 'tcp', ports: [dnsPort], isTranslated: true },
    { device: tunnelDevice, protocol: 'udp', ports: [peerPort] },
    { device: `${tunnelDevice}*`, protocol: 'udp', ports: [tunnelTestPort] },
    { device: wireGuard, protocol: 'udp', ports: [dataPathPort] },
    { device: wireGuard, protocol: 'tcp', ports: [standbyPorts.first, standbyPorts.last] },
  ];
}
