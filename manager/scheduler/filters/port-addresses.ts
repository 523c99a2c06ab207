import { PublishMode, type ServiceSpec } from '../../../proto/gen/specs.ts';
import type { StoreView } from '../../store/view.ts';
import { countNodes, type Filter } from './filter.ts';
import { hasAddress } from '../../specs/nodes/paths.ts';

/** The addresses of the spec's host-mode ports that some node reports. The engine judges the others. */
export function neededAddresses(view: StoreView, spec: ServiceSpec): readonly string[] {
  return (spec.endpoint?.ports ?? [])
    .flatMap(({ publishMode, addresses }) => (publishMode === PublishMode.host ? addresses : []))
    .filter((address) => view.nodes().some((node) => hasAddress(node, address)));
}

/** Filter that accepts nodes that have every address to which a host-mode port is bound. */
export const portAddressesFilter: Filter = {
  kind: 'portAddresses',
  isDynamic: false,
  check: ({ addresses = [] }, { row }) => addresses.every((address) => hasAddress(row, address)),
  explain: (nodes) => `address of a host-mode port missing on ${countNodes(nodes)}`,
};
