import { isIP } from 'node:net';
import type { NetworkInterfaceInfo } from 'node:os';

import { isShoalDevice } from '../../common/pure/net/data-plane.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import { protectedRange, type HostNetworkLike } from '../../common/pure/net/host-networks.ts';
import { defaultManagerPort, nodeAddress } from '../../common/pure/net/node-address.ts';
import type { Identity } from '../roles/identity.ts';
import { formatCidr, parseCidr, parseIpv4, subnetsOverlap } from '../../common/pure/net/ipv4.ts';
import type { Ipv4Cidr } from '../../common/pure/net/ipv4.ts';
import {
  defaultPool,
  defaultSubnetPrefix,
  freeIngressSubnet,
} from '../../common/pure/net/subnet-search.ts';

/** Address pools from which a cluster allocates network subnets. */
export const maxAddressPools = 256;

/** The host's network interfaces, as `os.networkInterfaces` returns them. */
export type Interfaces = Readonly<Record<string, readonly NetworkInterfaceInfo[] | undefined>>;

/** Highest manager port: Raft listens on the next port. */
const managerPortMax = 65_534;
const dataPathPortMin = 1024;
const dataPathPortMax = 49_151;
/** A subnet holds at least 8 addresses. */
const subnetPrefixMax = 29;

/** Interfaces created by container engines or by Shoal. Their addresses are never advertised. */
const ownInterfaces = /^(?:docker|br-|veth|shoal|shb-|shvx|virbr|cni|flannel)/;

/** A listen or advertise address. */
export interface HostPort {
  readonly host: string;
  readonly port: number;
}

/** Formats an address as `host:port`, with brackets around an IPv6 host. */
export function hostPortText({ host, port }: HostPort): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/**
 * Reads `--listen-addr`: an address or interface, with an optional port.
 * @throws ShoalError `invalidArgument {field}`
 */
export function parseListenAddress(text: string, interfaces: Interfaces): HostPort {
  if (text === '') throw invalidField('ListenAddr', 'invalid ListenAddr "": invalid empty address');
  const parsed = splitHostPort(text);
  const host = parsed === undefined ? undefined : (addressOf(parsed.host, interfaces) ?? undefined);
  if (parsed === undefined || host === undefined) {
    throw invalidField(
      'ListenAddr',
      'listen address must be an IP address or network interface (with optional port number)',
    );
  }
  if (parsed.port !== undefined && parsed.port > managerPortMax) {
    throw invalidField(
      'ListenAddr',
      `listen port ${String(parsed.port)} is too high: managers use the next port too, so give one up to ${String(managerPortMax)}`,
    );
  }
  return { host, port: parsed.port ?? defaultManagerPort };
}

/**
 * Returns the address that a manager binds. Every client sends `0.0.0.0` by default, so on a node
 * that advertises IPv6 it means both address families.
 */
export function bindAddress({ listenAddress, advertiseAddress }: Place): HostPort {
  const listen = readHostPort(listenAddress);
  const isIpv6 = isIP(readHostPort(advertiseAddress).host) === 6;
  return isIpv6 && listen.host === '0.0.0.0' ? { host: '::', port: listen.port } : listen;
}

/** Returns a manager's Raft address: the same host, the next port. */
export function consensusHostPort(manager: HostPort): HostPort {
  return { host: manager.host, port: manager.port + 1 };
}

/** Parses the output of `hostPortText`. @throws ShoalError `corrupt` */
export function readHostPort(text: string): HostPort {
  const parsed = splitHostPort(text);
  if (parsed?.port === undefined)
    throw new ShoalError('corrupt', 'an address in the identity cannot be read', {
      fields: { address: text },
    });
  return { host: parsed.host, port: parsed.port };
}

/** Reads the address of a manager to join: a host, with an optional port. @throws ShoalError `invalidArgument {field}` */
export function parseRemoteAddress(text: string): HostPort {
  const parsed = splitHostPort(text);
  if (parsed === undefined) {
    throw invalidField(
      'RemoteAddrs',
      `invalid remoteAddr ${JSON.stringify(text)}: give host:port of a manager, such as 10.0.0.1:${String(defaultManagerPort)}`,
    );
  }
  return { host: parsed.host, port: parsed.port ?? defaultManagerPort };
}

/**
 * Returns the advertise address of a joining node, or undefined to let the manager use the
 * connection's source address.
 * @throws ShoalError `invalidArgument {field}` if the given address is unusable
 */
export function chooseJoinAddress(
  text: string,
  listen: HostPort,
  interfaces: Interfaces,
): HostPort | undefined {
  if (text === '' && isUnspecified(listen.host)) return undefined;
  return chooseAdvertiseAddress(text, listen, interfaces);
}

/**
 * Reads `--advertise-addr`, or finds the machine's only address.
 * @throws ShoalError `invalidArgument {field}` when it is not usable, or when the machine has several addresses to choose from
 */
export function chooseAdvertiseAddress(
  text: string,
  listen: HostPort,
  interfaces: Interfaces,
): HostPort {
  if (text !== '') return parseAdvertiseAddress(text, listen, interfaces);
  if (!isUnspecified(listen.host)) return listen;
  const [first, second] = candidates(interfaces);
  if (first === undefined) {
    throw invalidField(
      'AdvertiseAddr',
      "could not find the system's IP address - specify one with --advertise-addr",
    );
  }
  if (second !== undefined) {
    const where =
      first.name === second.name
        ? `interface ${first.name} (${first.address} and ${second.address})`
        : `different interfaces (${first.address} on ${first.name} and ${second.address} on ${second.name})`;
    throw invalidField(
      'AdvertiseAddr',
      `could not choose an IP address to advertise since this system has multiple addresses on ${where}: give --advertise-addr, or start the daemon with --default-advertise-addr`,
    );
  }
  return { host: first.address, port: listen.port };
}

function parseAdvertiseAddress(text: string, listen: HostPort, interfaces: Interfaces): HostPort {
  const parsed = splitHostPort(text);
  const host = nodeAddress(addressOf(parsed?.host ?? '', interfaces) ?? '');
  if (parsed === undefined || host === undefined) {
    throw invalidField(
      'AdvertiseAddr',
      'advertise address must be a non-zero IP address or network interface (with optional port number)',
    );
  }
  if (parsed.port !== undefined && parsed.port > managerPortMax) {
    throw invalidField(
      'AdvertiseAddr',
      `advertise port ${String(parsed.port)} is too high: managers use the next port too, so give one up to ${String(managerPortMax)}`,
    );
  }
  return { host, port: parsed.port ?? listen.port };
}

/** The address fields of a node's identity. */
export type Place = Pick<
  Identity,
  'advertiseAddress' | 'listenAddress' | 'advertiseInterface' | 'dataPath'
>;

/**
 * Computes the node's current addresses. In order of preference: the daemon's `--advertise-addr`,
 * the stored address if the host still has it, or the address that replaced it on the same
 * interface. Returns undefined if nothing changed.
 * @param asked the daemon's `--advertise-addr`; empty if not given
 */
export function currentPlace(
  place: Place,
  asked: string,
  interfaces: Interfaces,
): Place | undefined {
  const before = readHostPort(place.advertiseAddress);
  const given = splitHostPort(asked);
  const advertiseInterface = followedInterface(place, given?.host ?? '', interfaces);
  const host =
    given !== undefined && isIP(given.host) !== 0
      ? given.host
      : (hostOn(interfaces[advertiseInterface], before.host) ?? before.host);
  const advertiseAddress = hostPortText({ host, port: given?.port ?? before.port });
  const isSame =
    advertiseAddress === place.advertiseAddress && advertiseInterface === place.advertiseInterface;
  if (isSame) return undefined;
  const listen = readHostPort(place.listenAddress);
  // A listen or data path address that the host has lost follows the advertise address.
  const isGone = interfaceWith(before.host, interfaces) === '';
  const listenAddress =
    isGone && listen.host === before.host
      ? hostPortText({ host, port: listen.port })
      : place.listenAddress;
  const dataPath = isGone && place.dataPath === before.host ? { dataPath: host } : {};
  return { advertiseAddress, listenAddress, advertiseInterface, ...dataPath };
}

/**
 * True if the node follows an interface, and that interface no longer has the advertise address.
 */
export function isLost(
  { advertiseAddress, advertiseInterface = '' }: Place,
  interfaces: Interfaces,
): boolean {
  const { host } = readHostPort(advertiseAddress);
  const isThere = interfaces[advertiseInterface]?.some(({ address }) => address === host);
  return advertiseInterface !== '' && isThere !== true;
}

/**
 * Applies the daemon's `--advertise-addr`, if given, to an init, join or recovery request.
 * @throws ShoalError `invalidArgument {field}` if the request names a different address
 */
export function withAdvertise<Request extends { readonly advertiseAddress: string }>(
  request: Request,
  asked: string,
): Request {
  if (asked === '') return request;
  if (request.advertiseAddress === '' || request.advertiseAddress === asked)
    return { ...request, advertiseAddress: asked };
  throw invalidField(
    'AdvertiseAddr',
    `this daemon was started with --advertise-addr ${asked}: give the same here, or none`,
  );
}

/**
 * Applies the daemon's `--default-advertise-addr` to an init, join or restore request that names no
 * address.
 * @throws ShoalError `invalidArgument {field}` if the default is needed and is an interface without
 *   an address
 */
export function withDefaultAdvertise<Request extends { readonly advertiseAddress: string }>(
  request: Request,
  fallback: string,
  interfaces: Interfaces,
): Request {
  if (request.advertiseAddress !== '' || fallback === '') return request;
  if (addressOf(splitHostPort(fallback)?.host ?? '', interfaces) !== undefined)
    return { ...request, advertiseAddress: fallback };
  throw invalidField(
    'AdvertiseAddr',
    `this daemon was started with --default-advertise-addr ${fallback}, but that interface is missing or has no address: bring it up, or give --advertise-addr`,
  );
}

/**
 * Returns the interface whose address the node advertises. Empty if the operator gave an IP
 * address, which may belong to a NAT router.
 */
function followedInterface(place: Place, given: string, interfaces: Interfaces): string {
  if (given !== '') return isIP(given) === 0 ? given : '';
  const { host } = readHostPort(place.advertiseAddress);
  return interfaceWith(host, interfaces) || (place.advertiseInterface ?? '');
}

/** Returns the name of the interface that has the address `host`, or an empty string. */
function interfaceWith(host: string, interfaces: Interfaces): string {
  const found = Object.entries(interfaces).find(([, addresses]) =>
    addresses?.some(({ address }) => address === host),
  );
  return found?.[0] ?? '';
}

/**
 * Returns the previous address if the interface still has it, otherwise its first address of the
 * same family that is not link-local.
 */
function hostOn(addresses: Interfaces[string], before: string): string | undefined {
  const usable = (addresses ?? [])
    .filter(
      ({ address }) => isIP(address) === isIP(before) && !/^(?:169\.254\.|fe80:)/.test(address),
    )
    .map(({ address }) => address);
  return usable.find((address) => address === before) ?? usable[0];
}

/**
 * Checks `--data-path-addr` and `--data-path-port`.
 * @throws ShoalError `invalidArgument {field}`
 */
export function checkDataPath(address: string, port: number, interfaces: Interfaces): void {
  const host = address === '' ? undefined : addressOf(address, interfaces);
  if (address !== '' && (host === undefined || isUnspecified(host))) {
    throw invalidField(
      'DataPathAddr',
      'data path address must be a non-zero IP address or network interface (without a port number)',
    );
  }
  if (port !== 0 && (port < dataPathPortMin || port > dataPathPortMax)) {
    throw invalidField(
      'DataPathPort',
      `Datapath port number is not in valid range (${String(dataPathPortMin)}-${String(dataPathPortMax)}) : ${String(port)}`,
    );
  }
}

function candidates(interfaces: Interfaces): readonly (NetworkInterfaceInfo & { name: string })[] {
  const all = Object.entries(interfaces)
    .filter(([name]) => !ownInterfaces.test(name))
    .flatMap(([name, addresses = []]) => addresses.map((info) => ({ ...info, name })));
  return preferIpv4(all.filter(({ internal }) => !internal));
}

/** Returns the IPv4 addresses or, if there are none, the IPv6 addresses that are not link-local. */
function preferIpv4<Info extends NetworkInterfaceInfo>(
  addresses: readonly Info[],
): readonly Info[] {
  const ipv4 = addresses.filter(({ family }) => family === 'IPv4');
  return ipv4.length > 0 ? ipv4 : addresses.filter(({ address }) => !address.startsWith('fe80:'));
}

/**
 * Resolves an interface name to its first address, preferring IPv4. An IP address is returned
 * unchanged.
 */
export function addressOf(host: string, interfaces: Interfaces): string | undefined {
  if (isIP(host) !== 0) return host;
  const addresses = Object.hasOwn(interfaces, host) ? interfaces[host] : undefined;
  return preferIpv4(addresses ?? [])[0]?.address;
}

function isUnspecified(host: string): boolean {
  return host === '0.0.0.0' || host === '::';
}

function splitHostPort(
  text: string,
): { readonly host: string; readonly port: number | undefined } | undefined {
  if (isIP(text) !== 0) return { host: text, port: undefined };
  const match = /^(?:\[([^\]]+)\]|([^:]+))(?::(\d{1,5}))?$/.exec(text);
  const host = match?.[1] ?? match?.[2];
  if (match === null || host === undefined) return undefined;
  const port = match[3] === undefined ? undefined : Number(match[3]);
  return port !== undefined && (port < 1 || port > 65_535) ? undefined : { host, port };
}

/** Default address pools for network subnets, the same as in swarm mode. */
export const defaultPools: readonly string[] = [formatCidr(defaultPool)];

/**
 * Picks the ingress network's subnet: one in the pools that overlaps no route, address or DNS
 * resolver of this host.
 * @throws ShoalError `invalidArgument {field}` if there are too many pools, a pool is invalid, or
 *   no subnet is free
 */
export function chooseIngressSubnet(
  pools: readonly string[],
  prefix: number,
  hostNetworks: readonly HostNetworkLike[],
): string {
  if (pools.length > 0 && prefix > subnetPrefixMax)
    throw invalidField('SubnetSize', `subnet size is out of range: ${String(prefix)}`);
  if (pools.length > maxAddressPools)
    throw invalidField(
      'DefaultAddrPool',
      `more than ${String(maxAddressPools)} default address pools: give fewer and larger ones`,
    );
  const mine = hostNetworks.flatMap((hostNetwork) => protectedRange(hostNetwork) ?? []);
  // Validate every pool, not just the one used here: the cluster stores them all.
  const parsed = (pools.length > 0 ? pools : defaultPools).map((text) =>
    parsePool(text, prefix === 0 ? defaultSubnetPrefix : prefix),
  );
  const subnet = freeIngressSubnet(parsed, prefix || defaultSubnetPrefix, mine);
  if (subnet !== undefined) return formatCidr(subnet);
  throw invalidField(
    'DefaultAddrPool',
    'every subnet of the address pools overlaps with a network of this machine: give another --default-addr-pool',
  );
}

function parsePool(text: string, prefix: number): Ipv4Cidr {
  const pool = parseCidr(text);
  if (pool === undefined)
    throw invalidField(
      'DefaultAddrPool',
      `invalid CIDR format for default address pool ${JSON.stringify(text)}`,
    );
  if (pool.prefix > prefix || prefix > 29) {
    throw invalidField(
      'SubnetSize',
      `subnet size ${prefix} does not fit address pool ${text}: it must be between ${pool.prefix} and 29`,
    );
  }
  return pool;
}

/**
 * Returns the interface whose network overlaps `subnet`, or undefined if the subnet is usable on
 * this host.
 */
export function interfaceWithin(subnet: string, interfaces: Interfaces): string | undefined {
  const wanted = parseCidr(subnet);
  if (wanted === undefined) return undefined;
  const found = machineSubnets(interfaces).find((own) => subnetsOverlap(own.subnet, wanted));
  return found?.name;
}

interface MachineSubnet {
  /** The interface's name. */
  readonly name: string;
  readonly subnet: Ipv4Cidr;
}

/**
 * Lists the host's IPv4 subnets. Shoal's own devices are skipped: they belong to this cluster or to
 * one that is gone.
 */
function machineSubnets(interfaces: Interfaces): readonly MachineSubnet[] {
  const subnets: MachineSubnet[] = [];
  for (const [name, addresses] of Object.entries(interfaces)) {
    if (isShoalDevice(name)) continue;
    for (const { cidr, address } of addresses ?? []) {
      const subnet = parseIpv4(address) === undefined ? undefined : parseCidr(cidr ?? '');
      if (subnet !== undefined) subnets.push({ name, subnet });
    }
  }
  return subnets;
}

export function invalidField(field: string, message: string): ShoalError {
  return new ShoalError('invalidArgument', message, { fields: { field } });
}
