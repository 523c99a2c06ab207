import { readKernelFile } from '../../common/platform/host-gauges.ts';

import { isShoalDevice } from '../../common/pure/net/data-plane.ts';
import { readRouteTable, routeTablePath } from '../../common/pure/net/host-networks.ts';
import { parseIpv4 } from '../../common/pure/net/ipv4.ts';
import { newHostNetwork, type HostNetwork } from '../../proto/gen/objects.ts';
import type { Interfaces } from './addresses.ts';
import { addressDescription } from '../../common/pure/host/host-formats.ts';

/**
 * Files that list the host's DNS servers. The second names those behind systemd-resolved's loopback
 * stub.
 */
const resolverFiles = ['/etc/resolv.conf', '/run/systemd/resolve/resolv.conf'];

/** Where the host's networks are read from. */
export interface HostSources {
  readonly interfaces: Interfaces;
  /** The content of /proc/net/route. */
  readonly routes: string;
  /** The content of resolv.conf. */
  readonly resolvers: string;
}

/** Reads the host's current routes, addresses and DNS resolvers. */
export function readHostNetworks(interfaces: Interfaces): readonly HostNetwork[] {
  const resolvers = resolverFiles.map(readKernelFile).join('\n');
  return hostNetworksOf({ interfaces, routes: readKernelFile(routeTablePath), resolvers });
}

/**
 * Lists the host's address ranges that no overlay subnet may overlap, without duplicates. Default
 * routes, loopback and Shoal's own devices are left out.
 */
export function hostNetworksOf({
  interfaces,
  routes,
  resolvers,
}: HostSources): readonly HostNetwork[] {
  const all = [...routesOf(routes), ...addressesOf(interfaces), ...resolversOf(resolvers)];
  const bySubnet = new Map<string, HostNetwork>();
  for (const network of all) {
    const { subnet } = network;
    if (!subnet.startsWith('127.') && !bySubnet.has(subnet)) bySubnet.set(subnet, network);
  }
  return [...bySubnet.values()];
}

function routesOf(table: string): HostNetwork[] {
  return readRouteTable(table).flatMap(({ subnet, device }) =>
    isShoalDevice(device) || subnet.endsWith('/0')
      ? []
      : newHostNetwork({ subnet, description: `route ${subnet} dev ${device}` }),
  );
}

function addressesOf(interfaces: Interfaces): HostNetwork[] {
  return Object.entries(interfaces)
    .filter(([device]) => !isShoalDevice(device))
    .flatMap(([device, addresses = []]) =>
      addresses.flatMap(({ address }) => single(address, addressDescription(address, device))),
    );
}

function resolversOf(text: string): HostNetwork[] {
  return [...text.matchAll(/^\s*nameserver\s+([\d.]+)/gm)].flatMap(([, address = '']) =>
    single(address, `resolver ${address}`),
  );
}

/** Returns an IPv4 address as a /32 network, and nothing for any other address. */
function single(address: string, description: string): HostNetwork[] {
  if (parseIpv4(address) === undefined) return [];
  return [newHostNetwork({ subnet: `${address}/32`, description })];
}
