import { strict as assert } from 'node:assert';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { outputOf } from '../lib/clients.ts';
import type { Database } from './database.ts';

/** Removes the deployed database's standby, adds a smaller one, and lets the label grow it, all while a client writes. */
export async function removeAddAndGrow(database: Database): Promise<void> {
  const { cluster } = database;
  const shoal = async (...args: string[]): Promise<string> =>
    outputOf(await cluster.shoal(...args));
  const standby = (verb: string, ...args: string[]): Promise<string> =>
    shoal('volume', 'standby', verb, 'shop_pgdata', ...args);
  const { directory } = cluster.manager.node;
  const labelled = join(directory, 'compose.yaml');
  const plain = join(directory, 'plain.yaml');
  await writeFile(plain, (await readFile(labelled, 'utf8')).replace(/shoal\.standby: \w+/, ''));
  await database.untilInSync();
  await shoal('deploy', '--yes', '-f', plain, 'shop');
  assert.match(await standby('rm', '--yes'), /is a plain volume/);
  await database.assertIntact();
  await shoal('volume', 'prune', '--yes');
  assert.match(await standby('add', '--size', '384M'), /is in sync/);
  await database.assertIntact();
  const tasks = await shoal('service', 'ps', '-q', 'shop_db');
  assert.match(await standby('grow', '448M'), /has 448MiB now/);
  await shoal('deploy', '--yes', '-f', labelled, 'shop');
  assert.match(await shoal('volume', 'inspect', 'shop_pgdata'), /512MiB on each node/);
  assert.equal(await shoal('service', 'ps', '-q', 'shop_db'), tasks);
  await shoal('volume', 'prune', '--yes');
  await database.assertIntact();
}
