// Under ufw, Shoal keeps an iptables chain that INPUT enters after the operator's rules and before ufw's default policy. ufw leaves
// other chains alone when it reloads. Forwarded traffic needs nothing, because DOCKER-USER comes before ufw's chains.
import { AddressRanges } from '../../../common/pure/address-ranges.ts';
import {
  dnsPort,
  peerPort,
  routedBridgePrefix,
  standbyPorts,
  taskBridgePrefixes,
  tunnelDevice,
  tunnelTestPort,
  wireGuardPrefix,
} from '../../../common/pure/data-plane.ts';
import { listsPort, type Openings, type OpenPort } from './openings.ts';

const chain = 'SHOAL-INPUT';
const jump = `-A INPUT -j ${chain}`;

/** True while ufw is enabled. It writes this rule after the operator's, so a listing from the middle of a reload does not count. */
export function isUfwActive(listing: string): boolean {
  return /^-A ufw6?-before-input -j ufw6?-user-input$/m.test(listing);
}

/** The lines of `iptables -S` on which `ufwCalls` depends. */
export function ufwLines(listing: string): string[] {
  return listing
    .split('\n')
    .filter((line) => /^-[AN] (INPUT|SHOAL-INPUT|ufw6?-user-input)( |$)/.test(line));
}

/**
 * The arguments of the calls that bring Shoal's chain to `openings`. Without `openings` they remove the chain.
 * @param listing the output of `iptables -S` or `ip6tables -S`
 * @param otherListing that of the other address family. A rule that admits one IPv4 client must not leave the port open for IPv6.
 */
export function ufwCalls(
  listing: string,
  openings: Openings | undefined,
  otherListing = '',
): string[][] {
  const lines = ufwLines(listing);
  const input = lines.filter((line) => line.startsWith('-A INPUT '));
  const ufwIndex = input.findIndex((line) => /^-A INPUT -j ufw6?-before-input$/.test(line));
  const hasChain = lines.includes(`-N ${chain}`);
  const unhook = input.includes(jump) ? [`-D INPUT -j ${chain}`] : [];
  if (openings === undefined)
    return hasChain ? [...unhook, `-F ${chain}`, `-X ${chain}`].map(words) : [];
  if (ufwIndex < 0 || !isUfwActive(listing)) return [];
  const both = [...lines, ...ufwLines(otherListing)];
  const isIpv6 = input[ufwIndex]?.includes('ufw6') === true;
  const ports = openings.ports.filter(
    (one) => (one.address === '' || one.address.includes(':') === isIpv6) && !hasRule(both, one),
  );
  const rules = [
    ...(isIpv6
      ? []
      : [...deviceRules(openings), ...vrrpRules(openings), ...redirectRules(both, openings)]),
    ...ports.map(portRule),
  ];
  const wanted = new Set(rules.map((rule) => `${chain} ${rule} -j ACCEPT`));
  const own = lines.filter((line) => line.startsWith(`-A ${chain} `));
  // iptables prints the protocol's name where /etc/protocols has it.
  const actual = new Set(own.map((line) => line.slice('-A '.length).replace('-p vrrp', '-p 112')));
  const position = input.filter((line) => line !== jump).indexOf(input[ufwIndex] ?? '') + 2;
  return [
    ...(hasChain ? [] : [`-N ${chain}`]),
    ...[...wanted.difference(actual)].map((rule) => `-A ${rule}`),
    ...[...actual.difference(wanted)].map((rule) => `-D ${rule}`),
    ...(input.indexOf(jump) > ufwIndex ? [] : [...unhook, `-I INPUT ${position} -j ${chain}`]),
  ].map(words);
}

/** DNS, the reports and echoes of peers, and VXLAN and DRBD inside WireGuard. Shoal's nftables table has checked their addresses. */
function deviceRules({ dataPathPort }: Openings): string[] {
  return [
    ...['udp', 'tcp'].map(
      (protocol) =>
        `-i ${routedBridgePrefix}+ ${match(protocol, dnsPort)} -m conntrack --ctstate DNAT`,
    ),
    `-i ${tunnelDevice} ${match('udp', peerPort)}`,
    `-i ${tunnelDevice}+ ${match('udp', tunnelTestPort)}`,
    `-i ${wireGuardPrefix}+ ${match('udp', dataPathPort)}`,
    `-i ${wireGuardPrefix}+ ${match('tcp', `${standbyPorts.first}:${standbyPorts.last}`)}`,
  ];
}

/**
 * Shoal's nftables table may redirect a container's connection to another node's route port to the local proxy, where it keeps the
 * container's address. It passes if the operator's rules admit this node, whose address it would have had.
 */
function redirectRules(lines: readonly string[], { ports, ownAddresses = [] }: Openings): string[] {
  const admitsNode = (port: number): boolean =>
    lines.some((line) => {
      const option = (name: string): string | undefined =>
        new RegExp(` ${name} (\\S+)`).exec(line)?.[1];
      const sources = new AddressRanges([option('-s') ?? '0.0.0.0/0']);
      return (
        /^-A ufw-user-input .*-j (ACCEPT|ufw-user-limit-accept)$/.test(line) &&
        (option('-p') ?? 'tcp') === 'tcp' &&
        listsPort(option('--dports?') ?? String(port), port) &&
        ownAddresses.some((address) => sources.has(address))
      );
    });
  return ports
    .filter((one) => one.protocol === 'tcp' && hasRule(lines, one) && admitsNode(one.port))
    .flatMap(({ port }) =>
      taskBridgePrefixes.map(
        (prefix) => `-i ${prefix}+ ${match('tcp', port)} -m conntrack --ctstate DNAT`,
      ),
    );
}

function vrrpRules({ vrrpPeers = [] }: Openings): string[] {
  return vrrpPeers.map((peer) => `-s ${peer}/32 -p 112`);
}

function portRule({ port, protocol, address }: OpenPort): string {
  const destination = address === '' ? '' : `-d ${address}/${address.includes(':') ? 128 : 32} `;
  return `${destination}${match(protocol, port)}`;
}

function match(protocol: string, port: number | string): string {
  return `-p ${protocol} -m ${protocol} --dport ${port}`;
}

/** True when a rule of the operator names the port. That rule may allow only some clients. */
function hasRule(lines: readonly string[], { port, protocol }: OpenPort): boolean {
  return lines.some((line) => {
    const [, named, list = ''] = / -p (\w+) .*--dports? (\S+)/.exec(line) ?? [];
    return !line.startsWith(`-A ${chain} `) && named === protocol && listsPort(list, port);
  });
}

function words(line: string): string[] {
  return line.split(' ');
}
