import { parseCidr, subnetSize } from '../../common/pure/ipv4.ts';
import { Table } from '../../proto/gen/objects.ts';
import { addressSpace } from '../allocator/spaces.ts';
import type { NetworkRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import type { Finding, ProblemSources } from './finding.ts';

/** The share of a network's addresses from which it is nearly full. */
const nearlyFull = 0.9;
/** The network, gateway and broadcast addresses. */
const reservedAddresses = 3;

/** Networks without a subnet, and those that are about to run out of addresses. */
export function networkFindings({ view }: ProblemSources): readonly Finding[] {
  return view.rows(Table.networks).flatMap((network) => findingOf(view, network) ?? []);
}

function findingOf(view: StoreView, { id, spec, allocation }: NetworkRow): Finding | undefined {
  const subject = { Type: 'network', ID: id, Name: spec.name } as const;
  if (allocation?.error) {
    const cause = `network ${spec.name} has no subnet: ${allocation.error}`;
    const remedy = 'remove the network, and create it again with a free --subnet';
    return { kind: 'allocation-failed', subject, cause, remedy };
  }
  const subnet = parseCidr(allocation?.subnet ?? '');
  if (subnet === undefined) return undefined;
  const range = parseCidr(spec.ipRange) ?? subnet;
  const total = Math.min(subnetSize(range), subnetSize(subnet) - reservedAddresses);
  const used = view.claimCount(addressSpace(id));
  if (used < total * nearlyFull) return undefined;
  return {
    kind: 'network-nearly-full',
    subject,
    cause: `network ${spec.name} uses ${used} of its ${total} addresses, and new tasks cannot start without one`,
    remedy: spec.ingress
      ? 'scale down services that publish ports or have routes, or replace the ingress network by one with a larger --subnet'
      : 'move services to a network with a larger --subnet',
  };
}
