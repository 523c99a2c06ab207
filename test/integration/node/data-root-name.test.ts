/** Shows that a node whose data is in a directory with a misread name never starts empty. */
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';

import { expect, test } from 'vitest';

import { parseDaemonConfig } from '../../../node/daemon/config.ts';
import { DataRoot } from '../../../node/dataroot/data-root.ts';

const configOf = (SHOAL_DATA_ROOT: string) => parseDaemonConfig([], { SHOAL_DATA_ROOT }, 'box');

async function create(path: string): Promise<void> {
  await using _ = await DataRoot.open(path);
}

test.each([
  ['lib/shoal\r', String.raw`lib/shoal\r`],
  ['lib/shoal/\r', String.raw`lib/shoal/\r`],
  ['lib\r/shoal', String.raw`lib\r/shoal`],
  ['lib/shoal\u00A0', String.raw`lib/shoal\u00a0`],
])('data in %j stays in use, and the corrected option is refused', async (name, shown) => {
  using folder = mkdtempDisposableSync(`${tmpdir()}/shoal-`);
  const typed = `${folder.path}/${name}`;
  const clean = `${folder.path}/lib/shoal`;
  await create(typed);
  const kept = { dataRoot: typed, warnings: [expect.stringContaining(`${shown}" holds this`)] };
  expect(configOf(typed)).toMatchObject(kept);
  expect(() => configOf(clean)).toThrow(`holds no data, but "${folder.path}/${shown}" does`);
  // With data in both, each spelling keeps the directory that it had.
  await create(clean);
  expect(configOf(typed)).toMatchObject(kept);
  expect(configOf(clean)).toMatchObject({ dataRoot: clean, warnings: [] });
});
