import { formatListing, isPlainTable, type Row } from './format.ts';
import { isTrueAt, type Json, pairsAt, textAt } from './json-fields.ts';
import { renderTable } from './table.ts';
import { compareNatural, shortId } from './text.ts';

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
export function sortNetworks(networks: readonly Json[]): readonly Json[] {
  return networks.toSorted((left, right) =>
    compareNatural(textAt(left, 'Name'), textAt(right, 'Name')),
  );
}

/** The id of a network as `network ls` shows it. */
export function networkIdText(network: Json, isTruncated: boolean): string {
  return isTruncated ? shortId(textAt(network, 'Id')) : textAt(network, 'Id');
}

/** The table of `network ls`. */
export function renderNetworkList(
  networks: readonly Json[],
  isTruncated: boolean,
  format?: string,
): string {
  if (!isPlainTable(format)) {
    const rows = sortNetworks(networks).map((network) => networkRow(network, isTruncated));
    return formatListing({ headers, rows }, format);
  }
  const rows = sortNetworks(networks).map((network) => [
    networkIdText(network, isTruncated),
    ...['Name', 'Driver', 'Scope'].map((field) => textAt(network, field)),
  ]);
  return renderTable(['NETWORK ID', 'NAME', 'DRIVER', 'SCOPE'], rows);
}

function networkRow(network: Json, isTruncated: boolean): Row {
  const fields = {
    ID: networkIdText(network, isTruncated),
    Name: textAt(network, 'Name'),
    Driver: textAt(network, 'Driver'),
    Scope: textAt(network, 'Scope'),
    IPv6: String(isTrueAt(network, 'EnableIPv6')),
    Internal: String(isTrueAt(network, 'Internal')),
    CreatedAt: textAt(network, 'Created'),
  };
  return { fields, labels: pairsAt(network, 'Labels') };
}
