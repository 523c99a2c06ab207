// Under ufw, Shoal keeps an iptables chain that INPUT enters after the operator's rules and before ufw's default policy. ufw leaves
// other chains alone when it reloads. Forwarded traffic needs nothing, because DOCKER-USER comes before ufw's chains.
import { AddressRanges } from '../../../common/pure/net/address-ranges.ts';
import { taskBridgePrefixes } from '../../../common/pure/net/data-plane.ts';
import { listsPort } from '../../../common/pure/net/input-rules.ts';
import { chainCalls, chainRemovals, deviceRules, portMatch } from './iptables-chain.ts';
import type { Openings, OpenPort } from './openings.ts';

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
  const unhook = input.includes(jump) ? [`-D INPUT -j ${chain}`] : [];
  if (openings === undefined) return chainRemovals(lines, chain);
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
  const position = input.filter((line) => line !== jump).indexOf(input[ufwIndex] ?? '') + 2;
  const hook =
    input.indexOf(jump) > ufwIndex ? [] : [...unhook, `-I INPUT ${position} -j ${chain}`];
  return [...chainCalls(lines, chain, rules), ...hook.map((call) => call.split(' '))];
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
        (prefix) => `-i ${prefix}+ ${portMatch('tcp', port)} -m conntrack --ctstate DNAT`,
      ),
    );
}

function vrrpRules({ vrrpPeers = [] }: Openings): string[] {
  return vrrpPeers.map((peer) => `-s ${peer}/32 -p 112`);
}

function portRule({ port, protocol, address }: OpenPort): string {
  const destination = address === '' ? '' : `-d ${address}/${address.includes(':') ? 128 : 32} `;
  return `${destination}${portMatch(protocol, port)}`;
}

/** True when a rule of the operator names the port. That rule may allow only some clients. */
function hasRule(lines: readonly string[], { port, protocol }: OpenPort): boolean {
  return lines.some((line) => {
    const [, named, list = ''] = / -p (\w+) .*--dports? (\S+)/.exec(line) ?? [];
    return !line.startsWith(`-A ${chain} `) && named === protocol && listsPort(list, port);
  });
}
