import type { Change } from './entries.ts';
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
    ...Object.entries(nftCollections).map(
      ([name, type]) => `add ${type.includes(':') ? 'map' : 'set'} ${nftTable} ${name} { ${type} }`,
    ),
    ...[{ name: `${ownerPrefix}${nodeId}`, rules: [] }, ...nftChains].flatMap(chainLines),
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
