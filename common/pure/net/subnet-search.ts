import { firstAddress, lastAddress, subnetsOverlap, subnetSize, type Ipv4Cidr } from './ipv4.ts';

/** 10.0.0.0/8, as in swarm mode: the address pool of a cluster that was given none. */
export const defaultPool: Ipv4Cidr = { address: 10 * 2 ** 24, prefix: 8 };

/** Prefix length of subnets, unless the cluster was created with `--default-addr-pool-mask-length`. */
export const defaultSubnetPrefix = 24;

/** 10.219.0.0. Clouds and offices favour the low end of 10.0.0.0/8, and Kubernetes and VPNs the top, so the search begins between them. */
const defaultPoolStart = defaultPool.address + 219 * 2 ** 16;

/** Prefix length of the ingress subnet: 8,189 addresses, one for each published or routed service and each of its tasks. */
const ingressPrefix = 19;

/** An inclusive address range in which to search for a free subnet. */
export interface AddressSpan {
  readonly first: number;
  readonly last: number;
}

/** The spans of address pools in search order. The default pool is searched from its high start, then from its beginning. */
export function spansOf(pools: readonly Ipv4Cidr[]): readonly AddressSpan[] {
  return pools.flatMap((pool) => {
    const whole = { first: firstAddress(pool), last: lastAddress(pool) };
    return isDefaultPool(pool) ? [{ ...whole, first: defaultPoolStart }, whole] : [whole];
  });
}

export function isDefaultPool(pool: Ipv4Cidr): boolean {
  return pool.prefix === defaultPool.prefix && firstAddress(pool) === defaultPool.address;
}

/** The first subnet of length `prefix` within one of `spans` that overlaps no obstacle. */
export function firstFreeSubnet(
  spans: readonly AddressSpan[],
  prefix: number,
  obstacles: readonly Ipv4Cidr[],
): Ipv4Cidr | undefined {
  const size = subnetSize({ address: 0, prefix });
  const alignedUp = (address: number): number => Math.ceil(address / size) * size;
  const sorted = obstacles.toSorted((left, right) => firstAddress(left) - firstAddress(right));
  for (const { first, last } of spans) {
    let address = alignedUp(first);
    for (const obstacle of sorted) {
      if (subnetsOverlap(obstacle, { address, prefix }))
        address = alignedUp(lastAddress(obstacle) + 1);
    }
    if (address + size - 1 <= last) return { address, prefix };
  }
  return undefined;
}

/**
 * Chooses the ingress network's subnet: a /19, or else the largest one that is free and takes at
 * most a quarter of its pool. It is never smaller than the ordinary subnets of length `prefix`.
 */
export function freeIngressSubnet(
  pools: readonly Ipv4Cidr[],
  prefix: number,
  obstacles: readonly Ipv4Cidr[],
): Ipv4Cidr | undefined {
  for (let wide = ingressPrefix; wide < prefix; wide += 1) {
    const spans = pools.filter((pool) => pool.prefix + 2 <= wide).flatMap(highSpansOf);
    const subnet = firstFreeSubnet(spans, wide, obstacles);
    if (subnet !== undefined) return subnet;
  }
  return firstFreeSubnet(spansOf(pools), prefix, obstacles);
}

/** Searches a pool from its last quarter down, because users choose explicit subnets such as 10.0.1.0/24 at the low end. */
function highSpansOf(pool: Ipv4Cidr): readonly AddressSpan[] {
  const starts = [3, 2, 1, 0].map((n) => firstAddress(pool) + (n * subnetSize(pool)) / 4);
  return [...(isDefaultPool(pool) ? [defaultPoolStart] : []), ...starts].map((first) => ({
    first,
    last: lastAddress(pool),
  }));
}
