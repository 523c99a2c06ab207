// The comparison of the two copies, and what bars a takeover.
import { strict as assert } from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';

import { until } from './cluster.ts';
import type { Database } from './database.ts';
import { assertEqualImages, imageChecksum, linkLost, loggedAtMs } from './drbd.ts';

const server = (machine) => machine.must('pgrep -ox postgres');

/** Upgrades a cluster of 0.4.0 while a client writes. Its pair counts only once it is verified. */
export async function upgradeAndVerify(database: Database): Promise<void> {
  const { cluster } = database;
  const { home, standby } = await database.untilInSync();
  const before = await server(home);
  const sinceMs = Date.now();
  await cluster.upgrade();
  await until('the pair is verified', async () =>
    /^Compared +equal /m.test(await cluster.must('volume', 'inspect', 'shop_pgdata')),
  );
  assert.doesNotMatch((await cluster.shoal('status')).stdout, /could not take over/);
  assert.equal(await server(home), before, 'the server has restarted');
  assert.equal(await loggedAtMs(home, linkLost, sinceMs), undefined, 'the link broke');
  for (const machine of [home, standby])
    await machine.must('grep before-resync-target /run/shoal-standby/copies/*/drbd.conf');
}

/** Changes a free block of the standby behind DRBD's back, while a client writes. */
export async function findChangedBlock(database: Database): Promise<void> {
  const { cluster } = database;
  const { home, standby } = await database.untilInSync();
  const before = await server(home);
  const image = await standby.must(`set -- /var/lib/docker/shoal/standby/*/image; [ $# = 1 ]
    dd if=/dev/urandom of=$1 bs=4096 seek=130000 count=1 oflag=direct conv=notrunc status=none; echo $1`);
  const { code, stderr } = await cluster.shoal('volume', 'standby', 'verify', 'shop_pgdata');
  assert.equal(code, 1);
  assert.match(stderr, /differ/);
  await cluster.untilStatus(/shop_pgdata cannot fail over.* differ[^]*standby promote/);
  await until('the standby disconnects', () => standby.must('grep cs:StandAlone /proc/drbd'));
  const kept = await imageChecksum(standby);
  await database.assertIntact();

  await cluster.must('volume', 'standby', 'promote', '--yes', 'shop_pgdata', home.name);
  await assertEqualImages(await database.untilInSync());
  assert.equal(await standby.must(`cksum <${image}`), kept);
  assert.equal(await server(home), before, 'the server has restarted');
}

/** Freezes the home for a minute and a half, while the service could not run on the standby. */
export async function freezeBesidePausedStandby(database: Database): Promise<void> {
  const { cluster } = database;
  const { home, standby } = await database.untilInSync();
  const before = await server(home);
  await cluster.must('node', 'update', '--availability', 'pause', standby.name);
  {
    using _frozen = home.freeze();
    await Promise.all([
      cluster.untilStatus(/is down, and .*cannot take over.*paused/),
      sleep(90_000),
    ]);
  }
  await database.untilWritable([home]);
  assert.equal(await server(home), before, 'the server has restarted');
  // The kernel writes again before the daemon has a session, and an active standby takes over from a home that counts as down.
  await cluster.untilReady(home);
  await cluster.must('node', 'update', '--availability', 'active', standby.name);
  assert.equal((await database.untilInSync()).home, home);
  await database.assertIntact();
}
