// Power cuts around a resync. The database is idle then, because each replicated write makes the standby flush its disk.
import { strict as assert } from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';

import type { Random } from '../../../common/pure/random.ts';
import { until, type MachineCluster } from './cluster.ts';
import { Database, query, seconds, type Pair, type Say } from './database.ts';
import { assertEqualImages, loggedAtMs } from './drbd.ts';

const rows = 3000;
const data = 'cd /run/shoal-standby/mounts/*/_data';
const cuts = [
  ['standby', 'during'],
  ['standby', 'after'],
  ['home', 'during'],
  ['home', 'after'],
] as const;

/** Cuts the power `count` times. Then the home fails for good, and the standby must have every row. */
export async function cutResyncs(
  cluster: MachineCluster,
  count: number,
  random: Random,
  say: Say,
): Promise<void> {
  let pair = await untilInSync(cluster);
  await query(cluster, pair.home, 'create table idle (id serial, text text)');
  for (let number = 1; number <= count; number += 1) {
    const beganMs = Date.now();
    const [role, moment] = cuts[(number - 1) % cuts.length];
    pair = await fallBehind(cluster, pair, number);
    const { home, standby } = pair;
    // At this rate the resync takes about six seconds.
    await home.must('tc qdisc replace dev eth0 root tbf rate 16mbit burst 64k latency 400ms');
    const healedMs = Date.now();
    await cluster.bed.lose([]);
    const event = moment === 'during' ? /Began resync/ : /Resync done/;
    await until(`the standby logs ${event}`, () => loggedAtMs(standby, event, healedMs));
    if (moment === 'during') await sleep(1000 + random.below(3500));
    await pair[role].powerOff();
    const hadEnded = (await loggedAtMs(standby, /Resync done/, healedMs)) !== undefined;
    if (role === 'standby') await home.must('tc qdisc delete dev eth0 root');
    await pair[role].powerOn();
    pair = await untilInSync(cluster);
    await assertEqualImages(pair);
    const when = hadEnded ? 'after' : 'during';
    say(`${number}: ${role} cut ${when} a resync; equal images; ${seconds(Date.now() - beganMs)}`);
  }
  await pair.home.powerOff();
  using database = new Database(cluster);
  await database.untilWritable([pair.standby]);
  assert.equal(
    await query(cluster, pair.standby, 'select count(text) from idle'),
    String(count * rows),
  );
  await query(cluster, pair.standby, 'drop table idle');
  await pair.standby.must(`${data}; rm ballast*`);
  await pair.home.powerOn();
  await assertEqualImages(await database.untilInSync());
}

async function untilInSync(cluster: MachineCluster): Promise<Pair> {
  using database = new Database(cluster);
  return await database.untilInSync();
}

/** Parts the pair, and writes to blocks that the standby has never written. Either node may be the home then. */
async function fallBehind(cluster: MachineCluster, pair: Pair, number: number): Promise<Pair> {
  await cluster.bed.part([pair.home], [pair.standby]);
  let home;
  {
    using database = new Database(cluster);
    home = await database.untilWritable();
  }
  const insert = `insert into idle (text) select repeat(md5(random()::text), 16) from generate_series(1, ${rows})`;
  await query(cluster, home, insert, 'checkpoint');
  await home.must(
    `${data}; dd if=/dev/urandom of=ballast${number} bs=1M count=8 iflag=fullblock; sync -f .`,
  );
  return { home, standby: home === pair.home ? pair.standby : pair.home };
}
