import { parseIpv4 } from '../../common/pure/net/ipv4.ts';
import { Table } from '../../proto/gen/objects.ts';
import { releaseKey } from '../store/tables/stacks.ts';
import type { StoreView } from '../store/view.ts';

/**
 * The fixed VIPs in a network that an active release, or its rollback, is yet to claim. A release
 * writes its services one by one, and the earlier ones must leave these addresses free.
 */
export function promisedAddresses(view: StoreView, networkId: string): readonly number[] {
  return view
    .rows(Table.stacks)
    .flatMap(({ releases }) => releases.history.slice(-1))
    .filter(({ endedAtMs }) => endedAtMs === 0)
    .flatMap(({ id }) => view.rowsBy(Table.releaseParts, releaseKey(id)))
    .flatMap(({ spec, before }) => [spec.service, before])
    .flatMap((spec) => parseIpv4(spec?.fixedVips.get(networkId) ?? '') ?? []);
}
