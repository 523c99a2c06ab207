// What `shoal doctor` and `shoal status` both say about a path between nodes.
import { parseCidr, parseIpv4, subnetContains } from './ipv4.ts';
import { mtuOption } from './network-kinds.ts';

/** RFC 1918, and the shared address space of RFC 6598. */
const privateRanges = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', '100.64.0.0/10'];

/** The private range of an IPv4 address, or `public`. Undefined for any other text. */
export function addressRealm(text: string): string | undefined {
  const address = parseIpv4(text);
  if (address === undefined) return undefined;
  const contains = (range: string): boolean => {
    const cidr = parseCidr(range);
    return cidr !== undefined && subnetContains(cidr, address);
  };
  return privateRanges.find(contains) ?? 'public';
}

export const natRemedy =
  'run "shoal encryption on", whose tunnels pass NAT, or join the nodes again with --advertise-addr and --data-path-addr on one network without NAT';

export function portRemedy(port: number): string {
  return `allow ${port}/udp between the nodes in every firewall on the way, for example "ufw allow from <node> to any port ${port} proto udp"`;
}

export function networkMtuRemedy(mtuBytes: number): string {
  return `create every overlay network, ingress included, with "-o ${mtuOption}=${mtuBytes}"`;
}
