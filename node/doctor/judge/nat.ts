// Tells NAT from a firewall. A node accepts VXLAN only from its peers' data path addresses, so no firewall rule repairs a translated path.
import { addressRealm, natRemedy } from '../../../common/pure/net/path-diagnosis.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import { fail, type NodeObservation, type CheckResult } from './observation.ts';

/** True for one private and one public IPv4 address. */
export function isMixed(left: string, right: string): boolean {
  const [one, other] = [left, right].map(addressRealm);
  return one !== undefined && other !== undefined && (one === 'public') !== (other === 'public');
}

/** Explains a sender's lost probes by NAT; undefined when nothing points to it. */
export function natVerdict(
  { dataPathAddress }: NodeObservation,
  receiver: NodeObservation,
  nodes: readonly NodeObservation[],
): CheckResult | undefined {
  const { sources = [] } = receiver;
  if (sources.includes(dataPathAddress)) return undefined;
  const known = new Set(nodes.map((node) => node.dataPathAddress));
  const strangers = sources.filter((source) => !known.has(source));
  if (strangers.length > 0)
    return fail(`NAT changes the source address to ${shortList(strangers.toSorted())}`, natRemedy);
  if (!isMixed(dataPathAddress, receiver.dataPathAddress)) return undefined;
  return fail(
    'one address is public and the other private, so NAT is the likely cause',
    `${natRemedy}; if the addresses are routed to each other, open the port in every firewall on the way`,
  );
}
