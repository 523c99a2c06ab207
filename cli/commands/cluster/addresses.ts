import {
  formatCidr,
  type Ipv4Cidr,
  parseCidr,
  subnetContains,
} from '../../../common/pure/net/ipv4.ts';
import type { HostAddress } from './host-facts.ts';

/** The blocks of RFC 1918, then the shared one of RFC 6598, which VPNs such as Tailscale use. */
const privateBlocks = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', '100.64.0.0/10'].flatMap(
  (text) => parseCidr(text) ?? [],
);

export function isPrivate(address: number): boolean {
  return privateBlocks.some((block) => subnetContains(block, address));
}

/**
 * Chooses the address of each host for the traffic between nodes. In order of preference, they are all in one private
 * subnet, all in one private block, which routers may connect, or all public.
 * @param hosts the addresses that each host may use
 * @returns undefined if the hosts have no such addresses
 */
export function sharedAddresses(
  hosts: readonly (readonly HostAddress[])[],
): readonly HostAddress[] | undefined {
  const all = hosts.flat();
  const usable = hosts.map((own) => {
    // A private address beside a public one on the same device is often an alias that only the provider reaches.
    const isAlias = ({ device }: HostAddress): number =>
      Number(own.some((other) => other.device === device && !isPrivate(other.address)));
    const others = all.filter((address) => !own.includes(address));
    return own
      .filter(({ address }) => !others.some((other) => other.address === address))
      .toSorted((left, right) => isAlias(left) - isAlias(right))
      .map((address) => ({ ...address, isAlias: isAlias(address) === 1 }));
  });
  const within =
    (subnet: Ipv4Cidr) =>
    ({ address }: HostAddress): boolean =>
      subnetContains(subnet, address);
  const subnets = usable.flat().filter(({ address, isAlias }) => isPrivate(address) && !isAlias);
  const rules = [
    ...[...subnets, ...privateBlocks].map(within),
    ({ address }: HostAddress): boolean => !isPrivate(address),
  ];
  return rules
    .map((rule) => usable.flatMap((own) => own.find(rule) ?? []))
    .find((chosen) => chosen.length === hosts.length);
}

export function addressList(addresses: readonly HostAddress[]): string {
  return addresses.map(formatCidr).join(', ') || 'none';
}
