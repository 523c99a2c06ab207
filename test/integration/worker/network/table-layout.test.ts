// Runs the real nft in a network namespace of its own.
import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';

import { diffEntries, entry } from '../../../../worker/dataplane/kernel/entries.ts';
import { readTable } from '../../../../worker/dataplane/kernel/nft-listing.ts';
import {
  emptyTableLines,
  layoutLines,
  nftLines,
} from '../../../../worker/dataplane/kernel/nft-script.ts';

function listingAfter(...transactions: string[][]): string {
  const script = 'for lines; do echo "$lines" | nft -f -; done; nft -j list table ip shoal';
  const texts = transactions.map((lines) => lines.join('\n'));
  return String(execFileSync('unshare', ['--net', 'sh', '-ec', script, 'sh', ...texts]));
}

/** The objects that give a packet its conntrack zone, with their handles. */
function zoneObjects(listing: string): unknown[] {
  return JSON.parse(listing)
    .nftables.flatMap(Object.values)
    .filter(({ name }) => ['shoal', 'ingress', 'peer_zones', 'reply_zone'].includes(name));
}

test("another release's table gets the new layout, and keeps what open connections need", () => {
  const entriesWith = (count: number) => [
    entry('ingress', '10.49.0.0/24'),
    entry('peer_zones', '02:53:0a:c8:00:02', '8194'),
    entry('nets', `10.5${count}.0.0/24`),
    entry('picker', 'port_1'),
    entry('picker', String(count)),
    entry('vips', '10.50.0.200', `goto pick_${count}`),
  ];
  const older = [
    ...emptyTableLines('node1').filter((line) => !/isolated|dns_asked/.test(line)),
    ...nftLines(diffEntries([], entriesWith(1))),
    'add chain ip shoal old',
    'add map ip shoal olds { type ipv4_addr : verdict; elements = { 10.0.0.1 : goto old }; }',
    'add rule ip shoal overlay ip saddr vmap @olds',
  ];
  const before = listingAfter(older);
  const table = readTable(before);
  const wanted = [...entriesWith(2), entry('isolated', '10.50.0.7')];
  const changes = diffEntries(table.entries, wanted);
  const after = listingAfter(older, [...layoutLines(table), ...nftLines(changes)]);
  expect(readTable(after)).toMatchObject({ owner: 'node1', isIntact: true });
  expect(diffEntries(readTable(after).entries, wanted)).toEqual([]);
  expect(zoneObjects(before)).toHaveLength(4);
  expect(zoneObjects(after)).toEqual(zoneObjects(before));
});
