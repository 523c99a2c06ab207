import { strict as assert } from 'node:assert';

import { outputOf } from '../lib/clients.ts';
import type { Database } from './database.ts';

/** Swaps the roles with a drain, back with `volume move`, and again by stopping the home's engine. */
export async function swapRoles(database: Database): Promise<void> {
  const { cluster } = database;
  const { home, standby } = await database.untilInSync();
  outputOf(await cluster.shoal('node', 'drain', '--wait', home.name));
  await database.untilWritable([standby]);
  outputOf(await cluster.shoal('node', 'update', '--availability', 'active', home.name));
  outputOf(await cluster.shoal('volume', 'move', 'shop_pgdata', home.name));
  assert.equal((await database.untilInSync()).home.name, home.name);
  await home.must('systemctl stop docker.socket docker');
  await database.untilWritable([standby]);
  await home.must('systemctl start docker');
  await database.untilInSync();
  await database.assertIntact();
}
