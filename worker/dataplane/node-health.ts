// Decides whether a load balancer or a floating address should send clients to this node.
import type { Endpoint, EndpointSet } from '../../proto/gen/dispatcher.ts';
import { NodeHealth, type PortFailure, type ProxyHttp } from '../../proto/gen/node.ts';

/** The text of each verdict, which the health path sends as its body. */
export const healthTexts: Readonly<Record<NodeHealth, string>> = {
  [NodeHealth.serving]: 'ok',
  [NodeHealth.drained]: 'the node is drained',
  [NodeHealth.starting]: 'the node has not loaded its routes yet',
  [NodeHealth.cutOff]: 'the node cannot reach the tasks on any other node',
  [NodeHealth.noCertificates]: 'the node has not received its certificates and users yet',
  [NodeHealth.portClosed]: 'the node cannot listen on a port of the routes',
};

/** Whether a node that is cut off still serves some services from its own tasks (`partial`), or nothing (`total`). */
export type Isolation = 'none' | 'partial' | 'total';

/**
 * A node is cut off when it reaches no backend on any other node, and has lost a service by that. A node with backends of its own must have
 * lost at least two peers: a single peer has more likely died, and the survivor must stay in service.
 */
export function isolationOf(
  nodeId: string,
  sets: Iterable<EndpointSet>,
  reaches: (endpoint: Endpoint) => boolean,
): Isolation {
  const lostPeers = new Set<string>();
  let hasOwnBackend = false;
  let hasLostService = false;
  for (const { endpoints } of sets) {
    const remote = endpoints.filter((endpoint) => endpoint.nodeId !== nodeId);
    if (remote.some(reaches)) return 'none';
    for (const endpoint of remote) lostPeers.add(endpoint.nodeId);
    if (remote.length < endpoints.length) hasOwnBackend = true;
    else if (remote.length > 0) hasLostService = true;
  }
  if (!hasLostService) return 'none';
  if (!hasOwnBackend) return 'total';
  return lostPeers.size > 1 ? 'partial' : 'none';
}

/** Adds what only the proxy knows to the daemon's verdict in `http`. The health path gives no `failures`: a check speaks for the port on which it arrives. */
export function proxyHealth(
  { health, routes }: ProxyHttp,
  hasCertificates: boolean,
  failures: readonly PortFailure[] = [],
): NodeHealth {
  if (health !== NodeHealth.serving) return health;
  if (failures.some(({ protocol }) => protocol === 'http' || protocol === 'https'))
    return NodeHealth.portClosed;
  const isWaiting =
    !hasCertificates && routes.some(({ tls, guards }) => tls || guards?.authSecretId);
  return isWaiting ? NodeHealth.noCertificates : NodeHealth.serving;
}
