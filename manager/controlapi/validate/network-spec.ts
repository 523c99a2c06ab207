import { ShoalError } from '../../../common/pure/errors.ts';
import {
  firstAddress,
  formatCidr,
  lastAddress,
  parseCidr,
  parseIpv4,
  subnetContains,
  subnetsOverlap,
  type Ipv4Cidr,
} from '../../../common/pure/net/ipv4.ts';
import { encryptedOption, isEncrypted, isOverlay } from '../../../common/pure/net/network-kinds.ts';
import { encodeNetworkSpec, type NetworkSpec } from '../../../proto/gen/specs.ts';
import { refuse } from './refuse.ts';
import { checkName } from './service-spec.ts';
import { checkSpecSize } from './spec-size.ts';

/** Names that mean a network mode to the engine. Lookups ignore case, so `Host` would make `host` ambiguous. */
const reservedNames: ReadonlySet<string> = new Set(['bridge', 'default', 'host', 'none']);
/** A /30 holds the gateway and one more address. */
const subnetPrefixMax = 30;
/**
 * Ranges that a subnet must not overlap: "this network", loopback, link-local, multicast and
 * reserved.
 */
const unusableRanges = ['0.0.0.0/8', '127.0.0.0/8', '169.254.0.0/16', '224.0.0.0/3'] as const;

/**
 * Validates the spec of a new network.
 * @throws ShoalError `invalidSpec {field}`, `invalidArgument {field}` for its addresses, `permissionDenied` for a reserved name, `notImplemented {field}`
 */
export function checkNetworkSpec(spec: NetworkSpec): void {
  if (reservedNames.has(spec.name.toLowerCase())) {
    // Docker's text, with its trailing space.
    const message = `operation is not permitted on predefined ${spec.name} network `;
    throw new ShoalError('permissionDenied', message);
  }
  checkName(spec.name);
  if (spec.ipv6Enabled || spec.subnet.includes(':')) notYet('EnableIPv6', 'IPv6');
  if (isOverlay(spec)) checkOverlay(spec);
  else checkNodeLocal(spec);
  checkAddresses(spec);
  const bytes = encodeNetworkSpec(spec).length;
  checkSpecSize({ kind: 'network', bytes, fields: 'Labels or Options' });
}

function checkOverlay(spec: NetworkSpec): void {
  const { driverOptions, ingress, attachable, internal } = spec;
  // Other unknown options are ignored, but ignoring this one would leave the traffic in clear.
  const misspelt = driverOptions
    .keys()
    .find((key) => key !== encryptedOption && /^\W*encrypt/i.test(key));
  if (misspelt !== undefined)
    refuse(
      'Options',
      `unknown option ${JSON.stringify(misspelt)}: to encrypt the network, use "${encryptedOption}"`,
    );
  if (ingress && isEncrypted(spec)) {
    const message =
      'an encrypted ingress network is not supported: run "shoal encryption on" to encrypt all traffic between nodes';
    throw new ShoalError('notImplemented', message, { fields: { field: 'Options.encrypted' } });
  }
  if (ingress && attachable) refuse('Attachable', 'ingress network cannot be attachable');
  if (ingress && internal) refuse('Internal', 'ingress network cannot be internal');
}

function checkNodeLocal({ driver, ingress, ipRange }: NetworkSpec): void {
  if (ingress) refuse('Driver', 'only overlay driver is currently supported for ingress network');
  if (driver === 'host' || driver === 'null')
    throw new ShoalError('permissionDenied', `only one instance of "${driver}" network is allowed`);
  if (ipRange !== '') notYet('IPAM.Config.IPRange', `an IP range with the driver ${driver}`);
}

function checkAddresses({ subnet: text, gateway, ipRange }: NetworkSpec): void {
  if (text === '' && gateway === '' && ipRange === '') return;
  const subnet = checkSubnet(text);
  if (ipRange !== '') {
    const range =
      parseCidr(ipRange) ?? refuseIpam(`invalid ip-range ${ipRange}: invalid CIDR block notation`);
    if (range.prefix < subnet.prefix || !subnetContains(subnet, range.address))
      refuseIpam(`invalid ip-range ${ipRange}: parent subnet ${text} doesn't contain ip-range`);
  }
  if (gateway === '') return;
  const address = parseIpv4(gateway) ?? refuseIpam(`invalid gateway ${gateway}: invalid address`);
  if (address <= firstAddress(subnet) || address >= lastAddress(subnet))
    refuseIpam(`invalid gateway ${gateway}: parent subnet ${text} doesn't contain this address`);
}

function checkSubnet(text: string): Ipv4Cidr {
  const subnet =
    parseCidr(text) ?? refuseIpam(`invalid subnet ${text}: invalid CIDR block notation`);
  if (subnet.address !== firstAddress(subnet)) {
    const meant = formatCidr({ ...subnet, address: firstAddress(subnet) });
    refuseIpam(`invalid subnet ${text}: it should be ${meant}`);
  }
  if (subnet.prefix > subnetPrefixMax)
    refuseIpam(`subnet ${text} is too small: use a /${subnetPrefixMax} or a larger one`);
  const unusable = unusableRanges.find((reserved) => {
    const range = parseCidr(reserved);
    return range !== undefined && subnetsOverlap(range, subnet);
  });
  if (unusable !== undefined)
    refuseIpam(`subnet ${text} overlaps with the reserved range ${unusable}`);
  return subnet;
}

function refuseIpam(message: string): never {
  throw new ShoalError('invalidArgument', `invalid network config:\n${message}`, {
    fields: { field: 'IPAM.Config' },
  });
}

function notYet(field: string, what: string): never {
  throw new ShoalError('notImplemented', `${what} is not supported yet on a swarm network`, {
    fields: { field },
  });
}
