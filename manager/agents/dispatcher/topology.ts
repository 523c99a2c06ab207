import { equalBytes } from '../../../common/pure/text/bytes.ts';
import { isWireGuardKey } from '../../../common/pure/net/data-plane.ts';
import { firstAddress, formatCidr, parseCidr, parseIpv4 } from '../../../common/pure/net/ipv4.ts';
import { newPeer, newTopology, type Peer, type Topology } from '../../../proto/gen/dispatcher.ts';
import {
  encodeRouteSettings,
  newRouteSettings,
  NodeAvailability,
  type RouteSettings,
} from '../../../proto/gen/specs.ts';
import { dataPathPortOf, meshOf } from '../../specs/nodes/mesh.ts';
import { floatingGroups } from '../../specs/nodes/floating.ts';
import { routeSettingsOf } from '../../specs/routes/routes.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { nodeNetworkOf } from './assignment.ts';
import { provesPaths } from '../../specs/nodes/paths.ts';
import { deployTokens, hostAddresses } from '../../specs/services/host-sharing.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { forLastRelease } from '../../../common/pure/cluster/last-release.ts';

/** Addresses of a node, besides its data path address, that are sent to the other nodes. */
const maxPeerAddresses = 8;

/** The overlay networks of the cluster and the nodes that carry them. */
export function topologyOf(view: StoreView): Topology {
  const nodes = view.nodes();
  const tunnel = parseCidr(nodes.find((node) => node.tunnel?.address)?.tunnel?.address ?? '');
  return newTopology({
    networks: view
      .networks()
      .filter(({ allocation }) => allocation?.subnet)
      .map(nodeNetworkOf),
    peers: nodes.flatMap((node) => peerOf(node) ?? []),
    dataPathPort: dataPathPortOf(view),
    routes: nodeRouteSettings(routeSettingsOf(view)),
    drainedNodes: nodes.filter(isDrained).map(({ id }) => id),
    floating: floatingGroups(view),
    ...forLastRelease.topology,
    tokenStacks: [...new Set(deployTokens(view).flatMap(({ stacks }) => stacks))],
    logPurges: view
      .rows(Table.logPurges)
      .map(({ id, spec }) => ({ stack: id, revision: spec.revision })),
    meshStage: meshOf(view).stage,
    meshRound: meshOf(view).round,
    tunnelSubnet: tunnel ? formatCidr({ ...tunnel, address: firstAddress(tunnel) }) : '',
  });
}

/** True if both versions of the route settings are the same for the nodes. */
export function isSameRouteSettings(
  before: RouteSettings | undefined,
  after: RouteSettings | undefined,
): boolean {
  const bytesOf = (settings = newRouteSettings()): Uint8Array =>
    encodeRouteSettings(nodeRouteSettings(settings));
  return equalBytes(bytesOf(before), bytesOf(after));
}

/** Keeps only the settings that the proxies need. */
function nodeRouteSettings(settings: RouteSettings): RouteSettings {
  const { httpPort, httpsPort, trustedProxies, accessLog } = settings;
  const { proxyProtocolFrom, clientConnections, trustedServices } = settings;
  return newRouteSettings({
    httpPort,
    httpsPort,
    trustedProxies,
    trustedServices,
    accessLog,
    proxyProtocolFrom,
    clientConnections,
  });
}

/** True if both versions of a node's row yield the same peer in the topology. */
export function isSamePeer(before: NodeRow | undefined, after: NodeRow | undefined): boolean {
  const was = before && peerOf(before);
  const is = after && peerOf(after);
  return (
    isDrained(before) === isDrained(after) &&
    was?.dataPathAddress === is?.dataPathAddress &&
    was?.tunnelAddress === is?.tunnelAddress &&
    was?.localIngressOnly === is?.localIngressOnly &&
    was?.provesPaths === is?.provesPaths &&
    was?.wireguardKey === is?.wireguardKey &&
    was?.otherAddresses.join() === is?.otherAddresses.join()
  );
}

function isDrained(node: NodeRow | undefined): boolean {
  return node?.spec.availability === NodeAvailability.drain;
}

export function peerOf(node: NodeRow): Peer | undefined {
  const { id, tunnel, status } = node;
  const tunnelAddress = tunnel?.address.split('/')[0] ?? '';
  const { dataPathAddress = '', localIngressOnly = false } = status.description ?? {};
  // Validate the addresses: a node writes its own description, and other nodes put it into kernel
  // commands.
  if (tunnelAddress === '' || parseIpv4(dataPathAddress) === undefined) return undefined;
  const key = status.description?.wireguardKey ?? '';
  const wireguardKey = isWireGuardKey(key) ? key : '';
  const otherAddresses = hostAddresses(node)
    .filter((address) => address !== dataPathAddress && parseIpv4(address) !== undefined)
    .slice(0, maxPeerAddresses);
  return newPeer({
    nodeId: id,
    dataPathAddress,
    tunnelAddress,
    localIngressOnly,
    wireguardKey,
    otherAddresses,
    provesPaths: provesPaths(node),
  });
}
