// A frontend is what clients connect to: a VIP or a published port.
import type { EndpointSet } from '../../../proto/gen/dispatcher.ts';
import { PortProtocol, PublishMode, type PortConfig } from '../../../proto/gen/specs.ts';
import { entry, type Entry } from './entries.ts';
import { backendKey, pickerChain, pickerKey, portKey } from './nft-table.ts';

/**
 * The kernel entries of one VIP. Its route makes the bridge answer ARP for the VIP. Without
 * backends the VIP has only that route, and nftables rejects its packets.
 */
export function vipEntries(set: EndpointSet, vip: string, backends: readonly string[]): Entry[] {
  const route = entry('route', vip);
  return backends.length === 0
    ? [route]
    : [route, ...balanced(set, 'vips', vip, backends.toSorted())];
}

/** @param boundPorts the keys of the ports that the proxy has bound. Any other port may belong to a program of the host. */
export function portEntries(
  set: EndpointSet,
  backends: readonly string[],
  boundPorts: ReadonlySet<string>,
): Entry[] {
  if (set.balancing?.proxy === true) return [];
  const sorted = backends.toSorted();
  return translatedPorts(set).flatMap((config) => {
    const key = publishedKey(config);
    if (key === undefined || !boundPorts.has(key)) return [];
    const gate = entry(config.admitsContainers ? 'container_ports' : 'counted_ports', key);
    if (sorted.length === 0) return [gate, entry('closed_ports', key)];
    const targets = sorted.map((address) => `${address} . ${config.targetPort}`);
    return [gate, ...balanced(set, 'ports', key, targets)];
  });
}

/** The ports that the kernel may translate. The proxy alone serves the others. */
export function translatedPorts({ ports, addressedPorts }: EndpointSet): readonly PortConfig[] {
  return [...ports, ...addressedPorts.filter(({ admitsContainers }) => admitsContainers)];
}

/** The nftables key of a published port; undefined for a port that the kernel cannot translate. */
export function publishedKey({
  protocol,
  publishMode,
  publishedPort,
  targetPort,
}: PortConfig): string | undefined {
  if (publishMode !== PublishMode.ingress || !isPort(publishedPort) || !isPort(targetPort))
    return undefined;
  if (protocol === PortProtocol.tcp) return portKey('tcp', publishedPort);
  return protocol === PortProtocol.udp ? portKey('udp', publishedPort) : undefined;
}

function balanced(
  set: EndpointSet,
  map: 'vips' | 'ports',
  frontend: string,
  targets: readonly string[],
): Entry[] {
  const hasAffinity = set.balancing?.clientAffinity === true && targets.length > 1;
  const picker = pickerKey({ backends: targets.length, isPort: map === 'ports', hasAffinity });
  const backends = map === 'ports' ? 'port_backends' : 'backends';
  return [
    entry('picker', picker),
    entry(map, frontend, `goto ${pickerChain(picker)}`),
    ...targets.map((target, index) => entry(backends, backendKey(frontend, index), target)),
  ];
}

function isPort(port: number): boolean {
  return port > 0 && port <= 0xffff;
}
