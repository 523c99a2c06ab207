// Keeps containers from passing a route's `allow` under their node's address.
import { AddressRanges } from '../../../common/pure/net/address-ranges.ts';
import { parseIpv4 } from '../../../common/pure/net/ipv4.ts';
import type { EndpointSet } from '../../../proto/gen/dispatcher.ts';
import { RouteTls } from '../../../proto/gen/specs.ts';
import { entry, type Entry } from './entries.ts';
import type { NodePlan } from './node-plan.ts';
import { routesOf } from '../../../common/pure/routes/service-routes.ts';

export function routeHostEntries({ peers, floating }: NodePlan): Entry[] {
  return [
    ...peers.values().flatMap((peer) => [peer.dataPathAddress, ...peer.otherAddresses]),
    ...floating,
  ]
    .filter((address) => parseIpv4(address) !== undefined)
    .map((address) => entry('route_hosts', address));
}

/**
 * The ports that a route opens, and both ports if it admits this node or believes the client address that this node names.
 * A route without TLS is served on the HTTPS port too, if another route of its host has TLS.
 */
export function routePortEntries(
  set: EndpointSet,
  { routes, addresses, tunnel }: NodePlan,
): Entry[] {
  if (set.route === undefined || routes === undefined) return [];
  const ports = [routes.httpPort, routes.httpsPort].map(String);
  const opened = ports
    .slice(0, routesOf(set).every(({ tls }) => tls === RouteTls.off) ? 1 : 2)
    .map((port) => entry('route_ports', port));
  const allow = [
    ...routesOf(set).flatMap(({ guards }) => guards?.allow ?? []),
    ...(set.maintenance?.allow ?? []),
  ];
  if (allow.length === 0) return opened;
  const trusted = new AddressRanges([
    ...allow,
    ...routes.trustedProxies,
    ...routes.proxyProtocolFrom,
  ]);
  const own = [...addresses, tunnel?.dataPathAddress ?? ''];
  if (!own.some((address) => !address.startsWith('127.') && trusted.has(address))) return opened;
  return [...opened, ...ports.map((port) => entry('guarded_ports', port))];
}
