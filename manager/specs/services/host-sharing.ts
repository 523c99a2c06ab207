// What all stacks on a host have in common. A stack token is refused a new use of it, and an existing use is a risk.
import { dnsPort, tunnelTestPort, wireGuardPort } from '../../../common/pure/net/data-plane.ts';
import { asId } from '../../../common/pure/ids.ts';
import { predefinedNetworkIds } from '../../../common/pure/net/network-kinds.ts';
import { Table, type HostListener } from '../../../proto/gen/objects.ts';
import {
  PortProtocol,
  PublishMode,
  type ApiTokenSpec,
  type PortConfig,
  type ServiceSpec,
} from '../../../proto/gen/specs.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { dataPathPortOf } from '../nodes/mesh.ts';

/** The usual ports of the engine, the remote API, the cluster and VXLAN. */
const clusterPorts: ReadonlySet<number> = new Set([2375, 2376, 2377, 2378, 4789]);
const metricsPort = 9323;

/**
 * Matches a host address in a node's description. Addresses of Docker bridges are excluded: they
 * change often and never leave the host.
 */
const hostAddress = /^address (\S+) of (?!docker|br-)/;

/** The addresses that a node reports. Its containers have one of them when they connect to another machine. */
export function hostAddresses({ status: { description: host } }: NodeRow): readonly string[] {
  const others = host?.hostNetworks.flatMap((one) => hostAddress.exec(one.description)?.[1] ?? []);
  return [host?.dataPathAddress ?? '', ...(others ?? [])];
}

/** The stack tokens that may deploy. */
export function deployTokens(view: StoreView): readonly ApiTokenSpec[] {
  return view
    .rows(Table.apiTokens)
    .flatMap(({ spec }) => (spec.role === 'operator' && spec.stacks.length > 0 ? spec : []));
}

/** True if the engine puts the container on its default bridge, for want of any other network. */
export function isOnDefaultBridge({ task, endpoint, route }: ServiceSpec): boolean {
  return (
    task?.networks.length === 0 &&
    route === undefined &&
    endpoint?.ports.some(({ publishMode }) => publishMode === PublishMode.ingress) !== true &&
    task.container?.shares.some(({ kind }) => kind === 'network') !== true
  );
}

/** True for a port that Shoal may need on any node, even while nothing listens on it. */
export function isShoalPort(
  view: StoreView,
  { publishedPort: port, protocol }: PortConfig,
): boolean {
  const vxlan = dataPathPortOf(view);
  const own =
    protocol === PortProtocol.udp ? [vxlan, wireGuardPort(vxlan), tunnelTestPort] : [metricsPort];
  return clusterPorts.has(port) || port === dnsPort || own.includes(port);
}

/**
 * The ports that a node's programs hold. A service on the host network keeps each port that it has had, because a restarted task opens them one by one.
 * @param fresh what the node has just reported; without it, the stored report counts
 */
export function hostListeners(
  view: StoreView,
  node: Pick<NodeRow, 'status'>,
  fresh?: readonly HostListener[],
): readonly HostListener[] {
  const stored = node.status.description?.listeners?.ports ?? [];
  const keyOf = (one: HostListener): string => `${one.serviceId} ${one.port} ${one.protocol}`;
  const listening = new Set(fresh?.map(keyOf));
  const kept = stored.filter((one) => {
    if (one.serviceId === '') return fresh === undefined;
    const spec = view.service(asId(one.serviceId))?.current.spec;
    return (
      spec && !listening.has(keyOf(one)) && networksOf(spec).includes(predefinedNetworkIds.host)
    );
  });
  return [...kept, ...(fresh ?? [])];
}

export function listensOn(listeners: readonly HostListener[], wanted: PortConfig): boolean {
  return listeners.some(
    ({ port, protocol }) => port === wanted.publishedPort && protocol === wanted.protocol,
  );
}

export function networksOf({ task }: ServiceSpec): readonly string[] {
  return task?.networks.map(({ target }) => target) ?? [];
}

/** The DNS names that a service has on a network. */
export function namesOn({ name, task, oneOff }: ServiceSpec, network: string): readonly string[] {
  const attachment = task?.networks.find(({ target }) => target === network);
  if (attachment === undefined) return [];
  const hostname = oneOff === undefined ? task?.container?.hostname : '';
  return [name, ...attachment.aliases, hostname || name].map((one) => one.toLowerCase());
}
