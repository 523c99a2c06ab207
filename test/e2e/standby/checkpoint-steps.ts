import { strict as assert } from 'node:assert';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import type { Database, Say } from './database.ts';
import { assertEqualImages } from './drbd.ts';

/** Takes a checkpoint while a client writes. Only the node that took it can return to it, and the standby follows. The survivor of a takeover can undo that. */
export async function returnToCheckpoint(database: Database, say: Say): Promise<void> {
  const { cluster, acknowledged } = database;
  const { directory } = cluster.manager.node;
  const file = join(directory, 'next.yaml');
  const deployed = await readFile(join(directory, 'compose.yaml'), 'utf8');
  await writeFile(file, deployed.replace('restart: always', '$&\n    environment: [VERSION=2]'));
  const { home, standby } = await database.untilInSync();
  const earlier = acknowledged.map(({ id }) => id);
  say(await cluster.must('deploy', '--yes', '--checkpoint', '-f', file, 'shop'));
  const deployedMs = Date.now();

  const number = JSON.parse(await cluster.must('stack', 'wait', '--json', 'shop')).Release;
  const rollback = ['stack', 'rollback', `--accept=data/${number}`, '--data', 'shop'];
  await cluster.must('volume', 'move', 'shop_pgdata', standby.name);
  await assert.rejects(cluster.must(...rollback), /has moved to .*shoal volume move shop_pgdata/);
  await cluster.must('volume', 'move', 'shop_pgdata', home.name);
  await database.assertIntact();
  const later = acknowledged.filter(({ sentMs }) => sentMs > deployedMs).map(({ id }) => id);

  say(await cluster.must(...rollback));
  const missing = new Set((await database.missingRows()).map(({ id }) => id));
  assert.deepEqual(
    [...earlier, ...later].filter((id) => missing.has(id)),
    later,
  );
  await database.untilInSync();
  await home.powerOff();
  await database.untilWritable([standby]);
  say(await cluster.must(...rollback, '--undo', `--accept=data/${number + 1}`));
  assert.deepEqual(
    (await database.missingRows()).filter(({ id }) => later.includes(id)),
    [],
  );
  await home.powerOn();
  await database.untilInSync();
  await cluster.must('volume', 'prune', '--yes');
  await assertEqualImages(await database.untilInSync());
}
