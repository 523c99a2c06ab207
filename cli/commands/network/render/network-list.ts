import { shortId } from '../../../../common/pure/ids.ts';
import type { Network } from '../../../../proto/http/docker-objects.ts';
import type { Sparse } from '../../../../proto/http/sparse.ts';
import { formatListing, isPlainTable, type Row } from '../../../render/format.ts';
import { renderTable } from '../../../render/table.ts';
import { compareNatural, sortedPairs } from '../../../render/text.ts';

const headers = {
  ID: 'NETWORK ID',
  Name: 'NAME',
  Driver: 'DRIVER',
  Scope: 'SCOPE',
  IPv6: 'IPV6',
  Internal: 'INTERNAL',
  CreatedAt: 'CREATED AT',
};

/** Sorts networks by name. */
export function sortNetworks(networks: readonly Sparse<Network>[]): readonly Sparse<Network>[] {
  return networks.toSorted((left, right) => compareNatural(left?.Name ?? '', right?.Name ?? ''));
}

/** The id of a network as `network ls` shows it. */
export function networkIdText(network: Sparse<Network>, isTruncated: boolean): string {
  return isTruncated ? shortId(network?.Id ?? '') : (network?.Id ?? '');
}

/** The table of `network ls`. */
export function renderNetworkList(
  networks: readonly Sparse<Network>[],
  isTruncated: boolean,
  format?: string,
): string {
  if (!isPlainTable(format)) {
    const rows = sortNetworks(networks).map((network) => networkRow(network, isTruncated));
    return formatListing({ headers, rows }, format);
  }
  const rows = sortNetworks(networks).map((network) => [
    networkIdText(network, isTruncated),
    ...[network?.Name, network?.Driver, network?.Scope].map((cell) => cell ?? ''),
  ]);
  return renderTable(['NETWORK ID', 'NAME', 'DRIVER', 'SCOPE'], rows);
}

function networkRow(network: Sparse<Network>, isTruncated: boolean): Row {
  const fields = {
    ID: networkIdText(network, isTruncated),
    Name: network?.Name ?? '',
    Driver: network?.Driver ?? '',
    Scope: network?.Scope ?? '',
    IPv6: String(network?.EnableIPv6 === true),
    Internal: String(network?.Internal === true),
    CreatedAt: network?.Created ?? '',
  };
  return { fields, labels: sortedPairs(network?.Labels) };
}
