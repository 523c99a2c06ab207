// An iptables chain of Shoal that INPUT enters. `lines` are those of `iptables -S`, and each result lists the arguments of calls.
import { devicePorts, type Openings } from './openings.ts';

/** Makes the chain accept exactly what `rules` match. */
export function chainCalls(
  lines: readonly string[],
  chain: string,
  rules: readonly string[],
): string[][] {
  const wanted = new Set(rules.map((rule) => `${chain} ${rule} -j ACCEPT`));
  const own = lines.filter((line) => line.startsWith(`-A ${chain} `));
  // iptables prints the protocol's name where /etc/protocols has it.
  const actual = new Set(own.map((line) => line.slice('-A '.length).replace('-p vrrp', '-p 112')));
  return [
    ...(lines.includes(`-N ${chain}`) ? [] : [`-N ${chain}`]),
    ...[...wanted.difference(actual)].map((rule) => `-A ${rule}`),
    ...[...actual.difference(wanted)].map((rule) => `-D ${rule}`),
  ].map((call) => call.split(' '));
}

export function chainRemovals(lines: readonly string[], chain: string): string[][] {
  if (!lines.includes(`-N ${chain}`)) return [];
  const jumps = lines.filter((line) => line === `-A INPUT -j ${chain}`);
  return [...jumps.map(() => ['-D', 'INPUT', '-j', chain]), ['-F', chain], ['-X', chain]];
}

export function deviceRules(openings: Openings): string[] {
  return devicePorts(openings).map(
    ({ device, protocol, ports, isTranslated }) =>
      `-i ${device.replace('*', '+')} ${portMatch(protocol, ports.join(':'))}${isTranslated ? ' -m conntrack --ctstate DNAT' : ''}`,
  );
}

export function portMatch(protocol: string, port: number | string): string {
  return `-p ${protocol} -m ${protocol} --dport ${port}`;
}
