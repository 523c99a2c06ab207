import { expect, test } from 'vitest';

import { readEngineTable } from '../../../../../worker/dataplane/kernel/engine-table.ts';
import { engineTableListing, shoalMarkMatch } from '../../../../lib/fakes/kernel/engine-table.ts';

test.each([
  [undefined, 'nftablesClosed'],
  [shoalMarkMatch, 'nftables'],
  ['0x00001000', 'nftables'],
  ['0x00001000/20', 'nftables'],
  ['& 0x00ff0000 == 0x00040000', 'nftablesClosed'],
  ['& 0x00001068 == 0x00001068', 'nftablesClosed'],
])('an engine that accepts the mark %s is %s', (match, firewall) => {
  expect(readEngineTable(engineTableListing(match))).toBe(firewall);
});

test('a table without a bridge refuses nothing', () => {
  expect(readEngineTable('table ip docker-bridges {\n}\n')).toBe('nftables');
});
