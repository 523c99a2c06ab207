import { Table } from '../../../proto/gen/objects.ts';
import { addressCapacity } from '../../allocator/address-source.ts';
import { addressSpace } from '../../allocator/spaces.ts';
import type { NetworkRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import type { Finding, ProblemSources } from './finding.ts';

/** The share of a network's addresses from which it is nearly full. */
const nearlyFull = 0.9;

/** Networks without a subnet, and those that are about to run out of addresses. */
export function networkFindings({ view }: ProblemSources): readonly Finding[] {
  return view.rows(Table.networks).flatMap((network) => findingOf(view, network) ?? []);
}

function findingOf(view: StoreView, network: NetworkRow): Finding | undefined {
  const { id, spec, allocation } = network;
  const subject = { Type: 'network', ID: id, Name: spec.name } as const;
  if (allocation?.error) {
    const cause = `network ${spec.name} has no subnet: ${allocation.error}`;
    const remedy = 'remove the network, and create it again with a free --subnet';
    return { kind: 'allocation-failed', subject, cause, remedy };
  }
  const total = addressCapacity(network);
  if (total === 0) return undefined;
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
