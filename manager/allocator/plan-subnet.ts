import { shadowedBy } from '../../common/pure/net/host-networks.ts';
import {
  firstAddress,
  formatCidr,
  formatIpv4,
  parseCidr,
  subnetsOverlap,
  type Ipv4Cidr,
} from '../../common/pure/net/ipv4.ts';
import {
  defaultPool,
  defaultSubnetPrefix,
  firstFreeSubnet,
  freeIngressSubnet,
  spansOf,
} from '../../common/pure/net/subnet-search.ts';
import type { Claim } from '../../proto/gen/changeset.ts';
import { newNetworkAllocation, type NetworkAllocation } from '../../proto/gen/objects.ts';
import { take } from '../store/ops.ts';
import type { NetworkRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import {
  reportedHostNetworks,
  hostRanges,
  lingeringSubnets,
  usedSubnets,
  type UsedSubnet,
} from './obstacles.ts';
import { subnetSpace, vniSpace } from './spaces.ts';

/** The lowest VXLAN network identifier, as in swarm mode. */
const firstVni = 4096;

/**
 * Allocates a subnet, a gateway and a VXLAN id for an overlay network. The subnet is the requested
 * one, or the first free one in the address pools. On failure the result has an `error`.
 */
export function planSubnet(
  view: StoreView,
  { id, spec }: Pick<NetworkRow, 'id' | 'spec'>,
): NetworkAllocation {
  const used = usedSubnets(view, id);
  const subnet =
    spec.subnet === '' ? freeSubnet(view, used, spec.ingress) : askedSubnet(spec.subnet, used);
  if (typeof subnet === 'string') return newNetworkAllocation({ error: subnet });
  const gateway = spec.gateway || formatIpv4(firstAddress(subnet) + 1);
  return newNetworkAllocation({
    subnet: formatCidr(subnet),
    gateway,
    vni: freeVni(view),
    guarded: true,
  });
}

/** The claims that a network takes with its allocation. */
export function subnetClaims(networkId: string, { subnet, vni }: NetworkAllocation): Claim[] {
  if (subnet === '') return [];
  return [take(subnetSpace, subnet, networkId), take(vniSpace, String(vni), networkId)];
}

/** Returns an error message if `subnet` would shadow a route on some node, otherwise undefined. */
export function shadowError(view: StoreView, subnet: string): string | undefined {
  for (const node of view.nodes()) {
    const shadowed = shadowedBy(subnet, reportedHostNetworks(node));
    if (shadowed === undefined) continue;
    const name = node.status.description?.hostname || node.id;
    return `subnet ${subnet} would shadow ${shadowed.description} on node ${name}: choose another subnet`;
  }
  return undefined;
}

/** The cluster's address pools. */
export function addressPools(view: StoreView): readonly Ipv4Cidr[] {
  const configured = view.cluster()?.lifecycle.addressPools ?? [];
  return configured.length > 0
    ? configured.flatMap((text) => parseCidr(text) ?? [])
    : [defaultPool];
}

function askedSubnet(text: string, used: readonly UsedSubnet[]): Ipv4Cidr | string {
  const asked = parseCidr(text);
  if (asked === undefined) return `subnet ${text} is not an IPv4 subnet`;
  const subnet = { address: firstAddress(asked), prefix: asked.prefix };
  const other = used.find((candidate) => subnetsOverlap(candidate.subnet, subnet));
  if (other === undefined) return subnet;
  return `subnet ${text} overlaps with ${formatCidr(other.subnet)} of ${other.user}`;
}

function freeSubnet(
  view: StoreView,
  used: readonly UsedSubnet[],
  isIngress: boolean,
): Ipv4Cidr | string {
  const pools = addressPools(view);
  const prefix = view.cluster()?.lifecycle.subnetSize || defaultSubnetPrefix;
  const obstacles = [...used.map(({ subnet }) => subnet), ...hostRanges(view)];
  const search = (taken: readonly Ipv4Cidr[]): Ipv4Cidr | undefined =>
    isIngress
      ? freeIngressSubnet(pools, prefix, taken)
      : firstFreeSubnet(spansOf(pools), prefix, taken);
  return (
    search([...obstacles, ...lingeringSubnets(view)]) ??
    search(obstacles) ??
    'no free subnet is left in the address pools'
  );
}

function freeVni(view: StoreView): number {
  let vni = firstVni;
  while (view.claimOwner(vniSpace, String(vni)) !== undefined) vni += 1;
  return vni;
}
