import type { Entry } from './entries.ts';
import { at, listAt, parseOutput, textAt } from './json-output.ts';
import {
  isNftCollection,
  layoutStamp,
  nftChains,
  nftCollections,
  ownerPrefix,
  pickerPrefix,
  protocolNumbers,
} from './nft-table.ts';

/** Shoal's nftables table as read from the kernel. */
export interface TableListing {
  /** The id of the node that wrote the table; empty when the table has no owner chain. */
  readonly owner: string;
  /** False when a set, chain or rule is missing or foreign: the layout must be written again. */
  readonly isIntact: boolean;
  readonly chains: readonly string[];
  /** The names of the sets and maps. */
  readonly collections: readonly string[];
  readonly entries: readonly Entry[];
  /** The packet count of each chain that has a counter. */
  readonly counts: ReadonlyMap<string, number>;
}

/** Reads the output of `nft -j list table`. */
export function readTable(output: string): TableListing {
  const objects = listAt(parseOutput(output), 'nftables');
  const ofKind = (kind: string): unknown[] => objects.flatMap((one) => at(one, kind) ?? []);
  const chains = ofKind('chain').map((chain) => textAt(chain, 'name'));
  const collections = [...ofKind('set'), ...ofKind('map')];
  const pickers = chains.filter((name) => new RegExp(`^${pickerPrefix}\\w+$`).test(name));
  const owner = chains.find((name) => name.startsWith(ownerPrefix)) ?? '';
  const expectedRules = [
    ...nftChains.flatMap(({ name, rules }) => rules.map(() => name)),
    ...pickers,
  ].map((chain) => `${chain} ${layoutStamp}`);
  const rules = ofKind('rule').map((rule) => `${textAt(rule, 'chain')} ${textAt(rule, 'comment')}`);
  const names = collections.map((collection) => textAt(collection, 'name'));
  return {
    owner: owner.slice(ownerPrefix.length),
    isIntact: isSameList(rules, expectedRules) && isSameList(names, Object.keys(nftCollections)),
    chains,
    collections: names,
    entries: [
      ...pickers.map((name): Entry => ({
        collection: 'picker',
        key: name.slice(pickerPrefix.length),
        value: '',
      })),
      ...collections.flatMap(elementsOf),
    ],
    counts: new Map(ofKind('rule').flatMap(countsOf)),
  };
}

/** Reads the packet count of each element from the output of `nft -j list set`. */
export function readCounters(output: string): Map<string, number> {
  const elements = listAt(parseOutput(output), 'nftables').flatMap((one) =>
    listAt(one, 'set', 'elem'),
  );
  return new Map(
    elements.map((one) => [textOf(one), Number(textAt(one, 'elem', 'counter', 'packets'))]),
  );
}

function countsOf(rule: unknown): [string, number][] {
  const packets = textAt(listAt(rule, 'expr').at(-1), 'counter', 'packets');
  return packets === '' ? [] : [[textAt(rule, 'chain'), Number(packets)]];
}

function elementsOf(listed: unknown): Entry[] {
  const collection = textAt(listed, 'name');
  if (!isNftCollection(collection)) return [];
  return listAt(listed, 'elem').map((element) =>
    Array.isArray(element)
      ? { collection, key: textOf(element[0]), value: textOf(element[1]) }
      : { collection, key: textOf(element), value: '' },
  );
}

/** Converts a key or value from `nft`'s JSON output to `nft` script syntax. */
function textOf(value: unknown): string {
  if (value === 'tcp' || value === 'udp') return protocolNumbers[value];
  if (at(value, 'concat') !== undefined) return listAt(value, 'concat').map(textOf).join(' . ');
  if (at(value, 'range') !== undefined) return listAt(value, 'range').map(textOf).join('-');
  if (at(value, 'elem') !== undefined) return textOf(at(value, 'elem', 'val'));
  if (at(value, 'goto') !== undefined) return `goto ${textAt(value, 'goto', 'target')}`;
  if (at(value, 'prefix') === undefined) return textAt(value);
  return `${textAt(value, 'prefix', 'addr')}/${textAt(value, 'prefix', 'len')}`;
}

function isSameList(left: readonly string[], right: readonly string[]): boolean {
  return left.toSorted().join() === right.toSorted().join();
}
