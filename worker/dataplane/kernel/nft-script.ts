import type { Change } from './entries.ts';
import type { TableListing } from './nft-listing.ts';
import {
  isNftCollection,
  layoutStamp,
  nftChains,
  nftCollections,
  nftTable,
  ownerPrefix,
  picker,
  pickerChain,
  type NftChain,
} from './nft-table.ts';

/** Lines for `nft -f` that replace the table, if there is one, by one without elements. */
export function emptyTableLines(nodeId: string): string[] {
  return [
    `add table ${nftTable}`,
    `delete table ${nftTable}`,
    `add table ${nftTable}`,
    ...collectionLines([]),
    ...fixedChains(nodeId).flatMap(chainLines),
  ];
}

/**
 * Lines for `nft -f` that give a table this release's layout, and keep its elements and hooks.
 *
 * Replacing the table is not atomic for packets, even in one transaction: the new rules can apply before the new sets match. A packet
 * that misses its conntrack zone in that moment gets another source port, and the task resets the connection.
 */
export function layoutLines(table: TableListing): string[] {
  if (table.isIntact) return [];
  const pickers = table.entries.filter(({ collection }) => collection === 'picker');
  const chains = [...fixedChains(table.owner), ...pickers.map(({ key }) => picker(key))];
  return [
    `flush table ${nftTable}`,
    ...table.collections
      .filter((name) => !isNftCollection(name))
      .map((name) => `delete set ${nftTable} ${name}`),
    ...table.chains
      .filter((name) => !chains.some((chain) => chain.name === name))
      .map((name) => `delete chain ${nftTable} ${name}`),
    ...collectionLines(table.collections),
    ...chains.flatMap(chainLines),
  ];
}

/** Lines for `nft -f` that apply those of `changes` that concern the nftables table. */
export function nftLines(changes: readonly Change[]): string[] {
  const pickers = changes.filter(({ collection }) => collection === 'picker');
  const elements = changes.filter(({ collection }) => isNftCollection(collection));
  const deleted = elements.filter(({ before }) => before !== undefined);
  const added = elements.filter(({ after }) => after !== undefined);
  return [
    ...pickers.flatMap(({ key, after }) => (after === undefined ? [] : chainLines(picker(key)))),
    ...elementLines('delete', deleted, ({ key }) => key),
    ...elementLines('add', added, ({ key, after = '' }) =>
      after === '' ? key : `${key} : ${after}`,
    ),
    ...pickers.flatMap(({ key, after }) => {
      const chain = `chain ${nftTable} ${pickerChain(key)}`;
      return after === undefined ? [`flush ${chain}`, `delete ${chain}`] : [];
    }),
  ];
}

function collectionLines(existing: readonly string[]): string[] {
  return Object.entries(nftCollections)
    .filter(([name]) => !existing.includes(name))
    .map(
      ([name, type]) => `add ${type.includes(':') ? 'map' : 'set'} ${nftTable} ${name} { ${type} }`,
    );
}

function fixedChains(nodeId: string): NftChain[] {
  return [{ name: `${ownerPrefix}${nodeId}`, rules: [] }, ...nftChains];
}

function chainLines({ name, hook, rules }: NftChain): string[] {
  return [
    `add chain ${nftTable} ${name}${hook === undefined ? '' : ` { ${hook} }`}`,
    ...rules.map((rule) => `add rule ${nftTable} ${name} ${rule} comment "${layoutStamp}"`),
  ];
}

function elementLines(
  verb: 'add' | 'delete',
  changes: readonly Change[],
  text: (change: Change) => string,
): string[] {
  return [...Map.groupBy(changes, ({ collection }) => collection)].map(
    ([name, group]) => `${verb} element ${nftTable} ${name} { ${group.map(text).join(', ')} }`,
  );
}
