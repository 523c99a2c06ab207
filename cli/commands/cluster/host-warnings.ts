/** What `cluster up` finds wrong with a host that it can still use, and does not repair. */
import { oldPackages } from '../../../common/pure/host/host-programs.ts';
import { isDeniedByDefault, keepRuleAdvice } from '../../../common/pure/net/input-rules.ts';
import { formatIpv4 } from '../../../common/pure/net/ipv4.ts';
import type { Opening } from './firewall.ts';
import type { HostFacts } from './host-facts.ts';

export function hostWarnings(host: HostFacts, opening: Opening): readonly string[] {
  return [
    ...oldPackages(host.versions).map(({ problem }) => problem),
    ...plainFirewallWarnings(host, opening),
  ].map((text) => `${host.destination}: ${text}`);
}

function plainFirewallWarnings(
  { iptables }: HostFacts,
  { peers, ports }: Opening,
): readonly string[] {
  const commands = ports.flatMap(({ protocol, first }) => {
    const isDenied = (source: string): boolean =>
      [first, first + 1].some((port) => isDeniedByDefault(iptables, { protocol, port, source }));
    const sources = peers.map(formatIpv4).filter(isDenied).join();
    if (sources === '') return [];
    return `"iptables -I INPUT -s ${sources} -p ${protocol} --dport ${first}:${first + 1} -j ACCEPT"`;
  });
  if (commands.length === 0) return [];
  return [
    `its iptables rules block the other nodes, and Shoal opens no port in them. Admit the nodes first, with ${commands.join(' and ')}, ${keepRuleAdvice}`,
  ];
}
