import { protectedRange } from '../../common/pure/net/host-networks.ts';
import { asId } from '../../common/pure/ids.ts';
import { firstAddress, formatCidr, parseCidr, type Ipv4Cidr } from '../../common/pure/net/ipv4.ts';
import type { HostNetwork } from '../../proto/gen/objects.ts';
import type { NodeRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { subnetSpace } from './spaces.ts';

/** A subnet that is allocated in the cluster. */
export interface UsedSubnet {
  /** The subnet's owner as shown in error messages, for example `network web`. */
  readonly user: string;
  readonly subnet: Ipv4Cidr;
}

/** The pool of the nodes' tunnel addresses: the one subnet that the cluster itself holds. */
export function tunnelPool(view: StoreView): Ipv4Cidr | undefined {
  const claim = view.claimsOf(view.clusterId() ?? '').find(({ space }) => space === subnetSpace);
  return parseCidr(claim?.key ?? '');
}

/** The subnets of all networks but `exceptId`, and the tunnel pool. */
export function usedSubnets(view: StoreView, exceptId = ''): readonly UsedSubnet[] {
  const used: UsedSubnet[] = [];
  for (const { id, spec, allocation } of view.networks()) {
    // The ingress subnet is chosen at cluster init, before the allocator runs.
    const subnet = parseCidr(allocation?.subnet ?? (spec.ingress ? spec.subnet : ''));
    if (id !== exceptId && subnet !== undefined)
      used.push({ user: `network ${spec.name}`, subnet });
  }
  const pool = tunnelPool(view);
  if (pool !== undefined) used.push({ user: "the nodes' tunnel addresses", subnet: pool });
  return used;
}

/** Returns the host networks that a node reports, plus its own addresses, which those may not cover. */
export function reportedHostNetworks({ status }: NodeRow): readonly HostNetwork[] {
  const addresses = [status.address, status.description?.dataPathAddress ?? ''];
  return [
    ...(status.description?.hostNetworks ?? []),
    ...addresses.map((address) => ({ subnet: `${address}/32`, description: `address ${address}` })),
  ];
}

/** Returns the address ranges in use on the hosts of all nodes. */
export function hostRanges(view: StoreView): readonly Ipv4Cidr[] {
  return view
    .nodes()
    .flatMap(reportedHostNetworks)
    .flatMap((hostNetwork) => protectedRange(hostNetwork) ?? []);
}

/**
 * Returns the subnets of removed networks that still have tasks. Their bridges stay on the nodes
 * until those containers are removed.
 */
export function lingeringSubnets(view: StoreView): readonly Ipv4Cidr[] {
  const subnets = new Map<string, Ipv4Cidr>();
  for (const task of view.tasks()) {
    for (const { networkId, address } of task.addresses) {
      if (view.network(asId<'network'>(networkId)) !== undefined) continue;
      const cidr = parseCidr(address);
      if (cidr === undefined) continue;
      const subnet = { address: firstAddress(cidr), prefix: cidr.prefix };
      subnets.set(formatCidr(subnet), subnet);
    }
  }
  return [...subnets.values()];
}
