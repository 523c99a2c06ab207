// An accept in Shoal's table does not override a drop in another. So each of the operator's nftables input chains that denies by default
// gets rules that admit only Shoal's own devices.
import { listsPort, type Connection } from '../../../common/pure/net/input-rules.ts';
import { devicePorts, type Openings } from './openings.ts';

export interface InputChain {
  /** Such as `inet filter input`. */
  readonly name: string;
  /** The output of `nft -a -s list chain`. */
  readonly listing: string;
}

const comment = 'comment "shoal"';
const denial =
  /^(?:(?:counter|log(?: (?:prefix ""|level \w+|flags \w+))*|ct state \S*new\S*|meta pkttype host) )*(?:drop|reject)\b/;

/** The names of the operator's input chains in the output of `nft list chains`. Those of iptables and firewalld are left to their tools. */
export function inputChainNames(output: string): string[] {
  const tables = [...output.matchAll(/^table ((?:ip|inet) [\w./-]+) \{$(.*?)^\}/gms)];
  return tables
    .flatMap(([, table = '', body = '']) =>
      [...body.matchAll(/chain ([\w./-]+) \{[^}]*type filter hook input /g)].map(
        ([, chain = '']) => `${table} ${chain}`,
      ),
    )
    .filter(
      (name) =>
        !/^(ip (floating_)?shoal|inet firewalld|ip (filter|mangle|security) INPUT$)/.test(name),
    );
}

/** Lines for `nft -f` that bring Shoal's rules in the chain to `openings`. Without `openings` they remove them. */
export function plainNftablesLines(
  { name, listing }: InputChain,
  openings: Openings | undefined,
): string[] {
  const own = [...listing.matchAll(new RegExp(`${comment} # handle (\\d+)$`, 'gm'))];
  const removals = own.map(([, handle = '']) => `delete rule ${name} handle ${handle}`);
  if (openings === undefined) return removals;
  const wanted = devicePorts(openings).map(
    ({ device, protocol, ports, isTranslated }) =>
      `iifname "${device}" ${protocol} dport ${ports.join('-')}${isTranslated ? ' ct status dnat' : ''} accept ${comment}`,
  );
  const reached = rulesBeforeDenial(listing);
  if (reached === undefined || wanted.every((rule) => reached.includes(rule))) return [];
  return [...removals, ...wanted.map((rule) => `insert rule ${name} ${rule}`)];
}

/** True if the connection ends in the chain's default denial. A rule that refers to another chain or a named set may admit it. */
export function chainDenies({ listing }: InputChain, { protocol, port }: Connection): boolean {
  const decides = (rule: string): boolean => {
    if (/\b(jump|goto) |@|!=.* accept/.test(rule)) return true;
    if (/^iif(name)? "(lo|docker|br-|sh)/.test(rule)) return false;
    const [, named, list] = /\b(tcp|udp|th) dport (\{[\d, -]+\}|[\d-]+)/.exec(rule) ?? [];
    if (list !== undefined)
      return (
        (named === 'th' || named === protocol) && listsPort(list.replaceAll(/[{ }]/g, ''), port)
      );
    if (/\bct state (?!.*new)/.test(rule)) return false;
    return /\bdport\b/.test(rule) || (/\baccept\b/.test(rule) && !/i[cg]mp|sport/.test(rule));
  };
  return rulesBeforeDenial(listing)?.some(decides) === false;
}

/** Undefined if the chain does not deny by default. */
function rulesBeforeDenial(listing: string): string[] | undefined {
  const rules = [...listing.matchAll(/^\t\t(.*) # handle \d+$/gm)].map(([, rule = '']) => rule);
  const end = rules.findIndex((rule) => denial.test(rule.replaceAll(/"[^"]*"/g, '""')));
  if (end >= 0) return rules.slice(0, end);
  return listing.includes('; policy drop;') ? rules : undefined;
}
