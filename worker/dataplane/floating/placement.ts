// Decides on which interface a node holds a floating address.
import { isShoalDevice } from '../../../common/pure/net/data-plane.ts';
import {
  firstAddress,
  lastAddress,
  parseCidr,
  parseIpv4,
  subnetContains,
} from '../../../common/pure/net/ipv4.ts';

/** An IPv4 address of an interface that is up. */
export interface HostAddress {
  /** The device's name, or an alias such as `eth0:1`. */
  readonly label: string;
  readonly address: string;
  readonly cidr: string;
}

export interface Placement {
  readonly device: string;
  /** The node's own address on that device. */
  readonly source: string;
  /** The floating address lies in the subnet of `source`. */
  readonly isOnLink: boolean;
}

const labelSuffix = ':shoal';
const labelLengthMax = 15;

/** The label that tells a floating address from the host's own. */
export function floatingLabel(device: string): string {
  return device.slice(0, labelLengthMax - labelSuffix.length) + labelSuffix;
}

export function isFloatingLabel(label: string): boolean {
  return label.endsWith(labelSuffix);
}

/** Returns the placement, or why the node has none. VRRP for a provider's address uses the data path address. */
export function placeAddress(
  { address, provider }: { readonly address: string; readonly provider: boolean },
  addresses: readonly HostAddress[],
  dataPathAddress: string,
): Placement | string {
  const own = addresses.filter(({ label }) => isUplink(label));
  const onLink = own.filter(({ cidr }) => isWithin(cidr, address));
  const isDataPath = (one: HostAddress): boolean => one.address === dataPathAddress;
  const chosen = provider ? own.find(isDataPath) : (onLink.find(isDataPath) ?? onLink[0]);
  if (chosen === undefined)
    return provider
      ? 'no interface has its data path address, and VRRP does not pass NAT'
      : `it has no interface in the subnet of ${address}`;
  const [device = ''] = chosen.label.split(':');
  return { device, source: chosen.address, isOnLink: onLink.length > 0 };
}

/** Why a host with these addresses rules out the floating address, or empty. */
export function addressClash(address: string, addresses: readonly HostAddress[]): string {
  for (const one of addresses.filter(({ label }) => !isFloatingLabel(label))) {
    if (one.address === address) return `it is the node's own address on ${one.label}`;
    const subnet = parseCidr(one.cidr);
    if (subnet === undefined || !isWithin(one.cidr, address)) continue;
    if (!isUplink(one.label)) return `it lies in the subnet of ${one.label}`;
    const ends = subnet.prefix < 31 ? [firstAddress(subnet), lastAddress(subnet)] : [];
    if (ends.includes(parseIpv4(address) ?? 0))
      return `it is the network or broadcast address of ${one.label}`;
  }
  return '';
}

function isUplink(label: string): boolean {
  if (isFloatingLabel(label) || isShoalDevice(label)) return false;
  return /^[\w.:-]+$/.test(label) && !/^(?:lo$|lo:|docker|br-[\da-f]{12}$)/.test(label);
}

function isWithin(cidr: string, address: string): boolean {
  const subnet = parseCidr(cidr);
  return subnet !== undefined && subnetContains(subnet, parseIpv4(address) ?? 0);
}
