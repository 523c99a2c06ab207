import { strict as assert } from 'node:assert';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';

import { outsideAddress } from '../../integration/testbed/network.ts';
import { outputOf } from '../lib/clients.ts';
import { seconds, type Database, type Say } from './database.ts';

const port = '8053';

/** Backs the database up on its standby while a client writes, and restores that snapshot. */
export async function backUpAndRestore(database: Database, say: Say): Promise<void> {
  const { cluster } = database;
  const volume = async (...args: string[]): Promise<string> =>
    outputOf(await cluster.shoal('volume', ...args));
  const [program = '', ...prefix] = cluster.bed.outside;
  const script = join(import.meta.dirname, 'storage', 'main.ts');
  using storage = spawn(program, [...prefix, process.execPath, script, outsideAddress, port]);
  await once(storage.stdout, 'data');
  await volume('repository', 'set', `rest:http://${outsideAddress}:${port}/`);

  const { home, standby } = await database.untilInSync();
  const startedMs = Date.now();
  const output = await volume('backup', 'shop_pgdata');
  assert.match(output, /Writes were held for .* on the standby/);
  say(`${output}\nThe client waited at most ${seconds(database.longestPauseMs(startedMs))}.`);
  await standby.must('! dmsetup table | grep snapshot');

  // An emulated CPU is slower than the link, so the kernel's encryption would starve the daemon until its stream times out.
  await using undo = new AsyncDisposableStack();
  await home.must('tc qdisc replace dev eth0 root tbf rate 2mbit burst 64k latency 400ms');
  undo.defer(async () => {
    await home.sh('tc qdisc delete dev eth0 root');
  });
  await volume('restore', 'shop_pgdata', '--yes');
  await database.untilInSync();
  const lost = (await database.missingRows()).filter(({ atMs }) => atMs < startedMs);
  assert.deepEqual(lost, []);
}
