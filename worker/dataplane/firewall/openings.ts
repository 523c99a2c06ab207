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

/** True when `list`, such as `80,8000:8010` or `8000-8010`, contains `port`. */
export function listsPort(list: string, port: number): boolean {
  return list.split(',').some((range) => {
    const [first = NaN, last = first] = range.split(/[:-]/).map(Number);
    return first <= port && port <= last;
  });
}
