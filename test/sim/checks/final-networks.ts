// Checks invariants N6 and N7: after convergence, the kernel and the DNS zone of every node agree
// with the store.
import { parseCidr, parseIpv4, subnetContains } from '../../../common/pure/net/ipv4.ts';
import { isMember } from '../../../manager/agents/dispatcher/overlay-set.ts';
import { networkBucket } from '../../../manager/store/buckets.ts';
import type { NetworkRow, ServiceRow, TaskRow } from '../../../manager/store/rows.ts';
import { isPlaced, isTerminal } from '../../../manager/store/task-state.ts';
import type { StoreView } from '../../../manager/store/view.ts';
import { TaskState } from '../../../proto/gen/objects.ts';
import { EndpointMode } from '../../../proto/gen/specs.ts';
import { networkIdLabel } from '../../../common/pure/net/network-kinds.ts';
import type { SimNode } from '../machines/sim-node.ts';
import { withoutPrefix } from './holders.ts';
import { topologyOf } from '../../../manager/agents/dispatcher/topology.ts';

/**
 * Lists the differences between the store and a node's routes, load balancing rules and DNS
 * records.
 * @param changing ids of the networks with crash-looping tasks, which are not compared
 * @param names every name that a service has ever had
 */
export function unsettledNetworks(
  node: SimNode,
  view: StoreView,
  changing: ReadonlySet<string>,
  { stopped, names }: { readonly stopped: readonly string[]; readonly names: ReadonlySet<string> },
): string[] {
  const bridged = bridgedIds(node);
  const steady = view.networks().filter(({ id }) => !changing.has(id));
  const local = steady.filter(({ id }) => bridged.includes(id));
  const changingSubnets = view
    .networks()
    .flatMap(
      ({ id, allocation }) => (changing.has(id) && parseCidr(allocation?.subnet ?? '')) || [],
    );
  const isSteady = (line: string): boolean => {
    const address = parseIpv4(line.split(' ')[1] ?? '') ?? 0;
    return !changingSubnets.some((subnet) => subnetContains(subnet, address));
  };
  // Ignore the DNS records of stopped containers. A node drops them only while it receives reports
  // from the container's node.
  const isCertain = (line: string): boolean =>
    !stopped.some((name) => line.startsWith(`record ${name} `));
  const hasTunnel =
    bridged.length > 0 ||
    topologyOf(view).peers.some((peer) => peer.provesPaths && peer.nodeId !== node.nodeId);
  const expected = [
    ...(hasTunnel ? peerLines(node, view) : []),
    ...local.flatMap((one) => routeLines(node, view, one)),
  ];
  const idle = local.filter(
    ({ id, spec }) =>
      spec.subnet !== '' &&
      !spec.ingress &&
      view.servicesUsing(networkBucket(id)).length + view.attachmentsOfNetwork(id).length === 0 &&
      ![...view.tasks()].some(
        (task) => isMember(task) && task.addresses.some(({ networkId }) => networkId === id),
      ),
  );
  const left = bridged.filter((id) => !view.networks().some((network) => network.id === id));
  return [
    ...idle.map(({ spec }) => `N6: ${node.name} routes the unused subnet ${spec.subnet}`),
    ...left.map((id) => `N6: ${node.name} has a bridge of the removed network ${id}`),
    ...differences(`N6: ${node.name}`, hasTunnel ? [] : node.kernel.traces(), []),
    ...differences(`N6: ${node.name}`, kernelLines(node).filter(isSteady), expected),
    ...steady
      .filter(
        (one) =>
          !one.spec.ingress &&
          (node.proxy.names !== undefined || servedOn(node, view, one).length > 0),
      )
      .flatMap((one) =>
        differences(
          `N7: ${node.name}`,
          zoneLines(node, view, one, names).filter(isCertain),
          nameLines(view, one).filter(isCertain),
        ),
      ),
  ];
}

/** The ids of the cluster networks that have a bridge on the node. */
export function bridgedIds({ engine }: SimNode): string[] {
  return engine.networks().flatMap(({ labels }) => labels[networkIdLabel] ?? []);
}

function differences(who: string, found: readonly string[], expected: readonly string[]): string[] {
  return [
    ...expected.filter((line) => !found.includes(line)).map((line) => `${who} lacks ${line}`),
    ...found.filter((line) => !expected.includes(line)).map((line) => `${who} has ${line}`),
  ];
}

function kernelLines({ kernel }: SimNode): string[] {
  const { routes, neighbours, fdb } = kernel.devices;
  return [
    ...[...routes].map(([address, via]) => routeLine(address, via)),
    ...[...neighbours].map(([address, mac]) => `peer ${address} at ${fdb.get(mac)}`),
    ...[...kernel.nftables.elements('backends')].map(
      ([key, backend]) => `VIP ${key.split(' ')[0]} to ${backend}`,
    ),
    ...[...kernel.nftables.elements('vips')].map(
      ([vip, verdict]) => `VIP ${vip} among ${/\d+$/.exec(verdict)?.[0]}`,
    ),
  ];
}

function routeLine(address: string, via = ''): string {
  return via === '' ? `route ${address}` : `route ${address} via ${via}`;
}

function peerLines(node: SimNode, view: StoreView): string[] {
  return view.nodes().flatMap(({ id, tunnel, status }) => {
    const address = withoutPrefix(tunnel?.address ?? 'no tunnel address');
    const peer = `peer ${address} at ${status.description?.dataPathAddress}`;
    return id === node.nodeId ? [] : [routeLine(address), peer];
  });
}

/**
 * The kernel state that a node should have for a network: a route to each remote container, and
 * each virtual IP with its serving tasks as backends.
 */
function routeLines(node: SimNode, view: StoreView, network: NetworkRow): string[] {
  const members = [
    ...[...view.tasks()].filter((task) => isPlaced(task) && !isTerminal(task)),
    ...view.attachments().map(({ spec, address }) => ({
      nodeId: spec.nodeId,
      addresses: address === undefined ? [] : [address],
    })),
  ];
  const routes = members.flatMap(({ nodeId, addresses }) => {
    const via = view.nodes().find(({ id }) => id === nodeId)?.tunnel?.address ?? '';
    const remote = nodeId === node.nodeId ? [] : addressesOn(network, addresses);
    return remote.map((address) => routeLine(address, withoutPrefix(via)));
  });
  const vips = servicesOn(view, network).flatMap((service) => {
    const backends = servingAddresses(view, service, network);
    return vipsOf(service, network).flatMap((vip) => [
      routeLine(vip),
      ...backends.map((backend) => `VIP ${vip} to ${backend}`),
      ...(backends.length === 0 ? [] : [`VIP ${vip} among ${backends.length}`]),
    ]);
  });
  return [...routes, ...vips];
}

/**
 * The answers that a node's DNS zone gives a container on `network`, for every name that the
 * simulation uses.
 */
function zoneLines(
  node: SimNode,
  view: StoreView,
  network: NetworkRow,
  known: ReadonlySet<string>,
): string[] {
  const zone = node.proxy.names?.zone;
  if (zone === undefined) return ['no proxy'];
  const { id } = network;
  const asked = { id, suffix: '.', subnet: undefined, isIngress: false, isInternal: false };
  const client = { networks: [asked], mayForward: false, nameservers: [] };
  const names = [
    ...[...known].flatMap((name) => [name, `tasks.${name}`]),
    ...view.attachments().map(({ spec }) => spec.containerName),
  ];
  const unanswered = servedOn(node, view, network).filter(
    (address) => zone.client(address)?.networks.some((one) => one.id === id) !== true,
  );
  return [
    ...unanswered.map((address) => `no answers for ${address}`),
    ...names.flatMap((name) => {
      const answer = zone.lookup(client, name);
      return answer.kind === 'addresses' ? recordLines(name, answer.addresses) : [];
    }),
  ];
}

/**
 * The addresses of a node's serving tasks on `network`. A node without any needs no proxy process.
 */
function servedOn(node: SimNode, view: StoreView, network: NetworkRow): string[] {
  const serving = view.tasksOfNode(node.nodeId).filter(isServing);
  return serving.flatMap(({ addresses }) => addressesOn(network, addresses));
}

function nameLines(view: StoreView, network: NetworkRow): string[] {
  const ofServices = servicesOn(view, network).flatMap((service) => {
    const { endpoint } = service.current.spec;
    const tasks = servingAddresses(view, service, network);
    const addresses = endpoint?.mode === EndpointMode.dnsrr ? tasks : vipsOf(service, network);
    // A service that still waits for its virtual IP has no DNS records.
    if (addresses.length === 0) return [];
    return namesOf(service, network.id).flatMap((name) => [
      ...recordLines(name, addresses),
      ...recordLines(`tasks.${name}`, tasks),
    ]);
  });
  const ofContainers = view
    .attachments()
    .flatMap(({ spec, address }) =>
      recordLines(spec.containerName, addressesOn(network, address ? [address] : [])),
    );
  return [...ofServices, ...ofContainers];
}

/** A service's name, and its aliases on one network or on all. */
export function namesOf({ current: { spec } }: ServiceRow, networkId?: string): string[] {
  const joined = spec.task?.networks.filter(({ target }) => target === (networkId ?? target)) ?? [];
  return [spec.name, ...joined.flatMap(({ aliases }) => aliases)];
}

function recordLines(name: string, addresses: readonly string[]): string[] {
  return addresses.map((address) => `record ${name} ${address}`);
}

function servicesOn(view: StoreView, { id }: NetworkRow): ServiceRow[] {
  return view
    .services()
    .filter(({ current }) => current.spec.task?.networks.some(({ target }) => target === id));
}

function vipsOf({ current, endpoint }: ServiceRow, network: NetworkRow): string[] {
  if (current.spec.endpoint?.mode === EndpointMode.dnsrr) return [];
  return addressesOn(network, endpoint?.virtualIps ?? []);
}

function servingAddresses(view: StoreView, { id }: ServiceRow, network: NetworkRow): string[] {
  const serving = view.tasksOfService(id).filter(isServing);
  return serving.flatMap(({ addresses }) => addressesOn(network, addresses));
}

function isServing({ desiredState, reportedState, error }: TaskRow): boolean {
  return desiredState === TaskState.running && reportedState === TaskState.running && error === '';
}

function addressesOn(
  { id }: NetworkRow,
  addresses: readonly { readonly networkId: string; readonly address: string }[],
): string[] {
  return addresses.flatMap(({ networkId, address }) =>
    networkId === id ? withoutPrefix(address) : [],
  );
}
