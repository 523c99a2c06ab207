// Tells NAT from a firewall. A node accepts VXLAN only from its peers' data path addresses, so no firewall rule repairs a translated path.
import { parseCidr, parseIpv4, subnetContains } from '../../../common/pure/ipv4.ts';
import { shortList } from '../../../proto/http/doctor-report.ts';
import { fail, type NodeObservation, type Verdict } from './observation.ts';

/** RFC 1918, and the shared address space of RFC 6598. */
const privateRanges = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', '100.64.0.0/10'].flatMap(
  (text) => parseCidr(text) ?? [],
);

const remedy =
  'join the nodes again with --advertise-addr and --data-path-addr on one network without NAT: all private, all public, or a VPN';

/** True for one private and one public IPv4 address. */
export function isMixed(left: string, right: string): boolean {
  const [one, other] = [left, right].map((text) => {
    const address = parseIpv4(text);
    return address === undefined
      ? undefined
      : privateRanges.some((range) => subnetContains(range, address));
  });
  return one !== undefined && other !== undefined && one !== other;
}

/** Explains a sender's lost probes by NAT; undefined when nothing points to it. */
export function natVerdict(
  { dataPathAddress }: NodeObservation,
  receiver: NodeObservation,
  nodes: readonly NodeObservation[],
): Verdict | undefined {
  const { sources = [] } = receiver;
  if (sources.includes(dataPathAddress)) return undefined;
  const known = new Set(nodes.map((node) => node.dataPathAddress));
  const strangers = sources.filter((source) => !known.has(source));
  if (strangers.length > 0)
    return fail(`NAT changes the source address to ${shortList(strangers.toSorted())}`, remedy);
  if (!isMixed(dataPathAddress, receiver.dataPathAddress)) return undefined;
  return fail(
    'one address is public and the other private, so NAT is the likely cause',
    `${remedy}; if the addresses are routed to each other, open the port in every firewall on the way`,
  );
}
