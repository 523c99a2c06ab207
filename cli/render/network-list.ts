import { type Json, textAt } from './reading.ts';
import { renderTable } from './table.ts';
import { compareNatural, shortId } from './text.ts';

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
export function renderNetworkList(networks: readonly Json[], isTruncated: boolean): string {
  const rows = sortNetworks(networks).map((network) => [
    networkIdText(network, isTruncated),
    ...['Name', 'Driver', 'Scope'].map((field) => textAt(network, field)),
  ]);
  return renderTable(['NETWORK ID', 'NAME', 'DRIVER', 'SCOPE'], rows);
}
