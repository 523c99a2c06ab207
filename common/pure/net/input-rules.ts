// Reads from the output of `iptables -S` what a firewall of plain rules does with new connections to the host.
import { AddressRanges } from './address-ranges.ts';

export interface Connection {
  readonly protocol: 'tcp' | 'udp';
  readonly port: number;
  /** Without it, a rule for any source counts, since that may be a load balancer. */
  readonly source?: string;
}

/** A rule whose only conditions are the protocol and the connection's state. */
const catchAll = /^-A \S+(?: -[pm] (?:tcp|udp|state|conntrack)| --(?:ct)?state \S+)* -[jg] /;

/**
 * The rules that a new connection meets before the rule or policy that denies all the rest.
 * Undefined if there is no such denial, or if ufw or firewalld decides first.
 */
export function rulesBeforeDenial(
  listing: string,
  protocol: Connection['protocol'],
): string[] | undefined {
  const lines = listing.replaceAll(/ -m comment --comment ("(\\.|[^"\\])*"|\S+)/g, '').split('\n');
  const rules = lines.filter((line) => line.startsWith('-A '));
  const chains = Map.groupBy(rules, (rule) => rule.split(' ', 2)[1]);
  const met: string[] = [];
  const verdicts = new Map<string, boolean | undefined>();
  /** Undefined if the connection returns from the chain. */
  const denies = (chain: string): boolean | undefined => {
    if (['ACCEPT', 'DROP', 'REJECT'].includes(chain)) return chain !== 'ACCEPT';
    if (chain === 'INPUT_direct' || (chain === 'ufw-before-input' && chains.has(chain)))
      return false;
    for (const rule of (chains.get(chain) ?? []).filter((one) => concerns(one, protocol))) {
      const target = option(rule, '-[jg]') ?? '';
      met.push(rule);
      if (!verdicts.has(target)) verdicts.set(target, denies(target));
      const verdict = verdicts.get(target);
      if (catchAll.test(rule) && (verdict !== undefined || target === 'RETURN')) return verdict;
    }
    return undefined;
  };
  return (denies('INPUT') ?? lines.includes('-P INPUT DROP')) ? met : undefined;
}

/** True if the connection ends in the firewall's default denial: no earlier rule names its port, or may admit it. */
export function isDeniedByDefault(
  listing: string,
  { protocol, port, source }: Connection,
): boolean {
  const decides = (rule: string): boolean => {
    if (/(?<!!) (-i (lo|docker|br-|sh)|--sports? |-[ds] (127|224)\.)/.test(rule)) return false;
    const ports = option(rule, '--dports?');
    const sources = option(rule, '-s');
    if (source && sources && !new AddressRanges([sources]).has(source)) return false;
    if (ports !== undefined) return listsPort(ports, port);
    return !catchAll.test(rule) && / -j (ACCEPT|RETURN)$/.test(rule);
  };
  return rulesBeforeDenial(listing, protocol)?.some(decides) === false;
}

/** True when `list`, such as `80,8000:8010` or `8000-8010`, contains `port`. */
export function listsPort(list: string, port: number): boolean {
  return list.split(',').some((range) => {
    const [first = NaN, last = first] = range.split(/[:-]/).map(Number);
    return first <= port && port <= last;
  });
}

/** Follows the advice to add a rule. */
export const keepRuleAdvice =
  'also in the rules that the host loads at boot, such as /etc/iptables/rules.v4';

function concerns(rule: string, protocol: string): boolean {
  const states = option(rule, '--(?:ct)?state') ?? 'NEW';
  return (option(rule, '-p') ?? protocol) === protocol && states.includes('NEW');
}

/** A negated option counts as absent. */
function option(rule: string, name: string): string | undefined {
  return new RegExp(`(?<!!) ${name} (\\S+)`).exec(rule)?.[1];
}
