// The steps share one server, and run in order. `SHOAL_TEST_POSTGRES` names the directory with another version's programs.
import { globSync, statSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';

import {
  CommitScanner,
  lsnText,
  segmentName,
} from '../../../../worker/backups/rewind/wal-pages.ts';
import { NativePostgres } from './native-postgres.ts';

let pg: NativePostgres;
const rows = "select coalesce(string_agg(n::text, ' ' order by n), '') from t";
const times: Record<string, number> = {};

beforeAll(async () => {
  pg = await NativePostgres.start();
}, 120_000);
afterAll(() => pg.close());

/** Returns a time just after the commits. */
async function after(...statements: string[]): Promise<number> {
  await pg.sql(...statements);
  const atMs = Date.now();
  await sleep(5);
  return atMs;
}

const logSnapshots = () => pg.parts.repository(pg.access('log')).snapshots(pg.signal);

describe('a shipped log', { timeout: 300_000 }, () => {
  test('restores each moment, also before a DROP DATABASE and after the last commit', async () => {
    times.early = await after(
      'create table t (n int)',
      'insert into t values (1)',
      'create database other',
    );
    await pg.backUp();
    await pg.sh('cp -a copy first');
    times.base = await after('select');
    times.two = await after('insert into t values (2)');
    times.three = await after('select pg_switch_wal()', 'insert into t values (3)');
    await pg.ship();
    const large = 'create table large as select generate_series(1, 400000)';
    times.four = await after(large, 'insert into t values (4)');
    times.last = await after('drop database other', 'delete from t where n = 1');
    await pg.ship();
    expect(await pg.queryAt(times.base, rows)).toBe('1');
    expect(await pg.queryAt(times.two, rows)).toBe('1 2');
    const others = "select count(*) from pg_database where datname = 'other' and datconnlimit = -1";
    expect(await pg.queryAt(times.four, `select (${rows}), (${others})`)).toBe('1 2 3 4,1');
    expect(await pg.queryAt(times.last, rows)).toBe('2 3 4');
  });

  test('is replayed by a test restore, which names the last commit', async () => {
    await pg.backUp();
    const beforeMs = await after('select');
    const atMs = await after('create table verified ()');
    await pg.ship();
    const { commitMs } = (await pg.verify(atMs)).replay;
    expect([commitMs >= beforeMs, commitMs <= atMs]).toEqual([true, true]);
  });

  test('refuses a time outside its range with the nearest that works', async () => {
    await expect(pg.plan(times.early)).rejects.toThrow(/outside.*nearest that can be restored: 2/);
    await expect(pg.plan(Date.now() + 60_000)).rejects.toThrow('outside');
  });

  test('continues after a crash, and uploads nothing while the server is idle', async () => {
    const { chain } = await pg.ship();
    await pg.sh('pg_ctl stop -m immediate');
    await pg.startServer();
    times.five = await after('insert into t values (5)');
    expect(await pg.ship()).toMatchObject({ chain, isCurrent: true });
    expect(await pg.queryAt(times.five, rows)).toBe('2 3 4 5');
    let before;
    let now = await pg.ship();
    let count;
    do {
      [before, count] = [now, (await logSnapshots()).length];
      now = await pg.ship();
    } while (now.position !== before.position);
    expect([(await logSnapshots()).length, now.untilMs > before.untilMs]).toEqual([count, true]);
  });

  test('begins a new chain when an older copy is put back, also one that has overtaken it', async () => {
    const { chain } = await pg.ship();
    await pg.sh(
      'pg_ctl stop -m immediate; rm -r _data; cp -a first/_data .; rm _data/postmaster.pid',
    );
    await pg.startServer();
    await pg.sql(
      'select pg_switch_wal()',
      'create table large as select generate_series(1, 900000)',
    );
    expect((await pg.ship()).chain).not.toBe(chain);
    times.gap = await after('select');
    await pg.backUp();
    times.six = await after('insert into t values (6)');
    await pg.ship();
    expect((await pg.plan()).ranges).toHaveLength(2);
    await expect(pg.plan(times.gap)).rejects.toThrow('in a gap');
    expect(await pg.queryAt(times.six, rows)).toBe('1 6');
    expect(await pg.queryAt(times.five, rows)).toBe('2 3 4 5');
  });

  test('does not take a lost snapshot for its end', async () => {
    await pg.sql('insert into t values (7)');
    await pg.ship();
    const { snapshots } = await pg.plan(times.six);
    await rm(`${pg.root}/log/snapshots/${(await logSnapshots()).at(-1).id}`);
    const refusal = await pg.plan(0, snapshots[0].id).catch(String);
    const [, time] = /missing.*run "restore --at (\S+Z)"/.exec(refusal);
    expect(await pg.queryAt(Date.parse(time), rows)).toBe('1 6');
  });

  test('replays a base with a logical slot, which only a flag of the server allows', async () => {
    await pg.sh('pg_ctl stop');
    await pg.startServer('-c wal_level=logical');
    await pg.sql("select pg_create_logical_replication_slot('changes', 'pgoutput')");
    await pg.backUp();
    const atMs = await after('insert into t values (8)');
    await pg.ship();
    expect(await pg.queryAt(atMs, rows)).toBe('1 6 7 8');
    await pg.sql("select pg_drop_replication_slot('changes')");
    await pg.ship();
  });

  test('names no last commit while the base is newer than the stored log', async () => {
    await pg.sql('create table before_base ()');
    await pg.backUp();
    const { id } = (await pg.parts.repository(pg.access('volume')).snapshots(pg.signal)).at(-1);
    expect((await pg.plan(0, id)).replay.commitMs).toBe(0);
    const beforeMs = await after('select');
    await pg.sql('create table after_base ()');
    await pg.ship();
    expect((await pg.plan(0, id)).replay.commitMs).toBeGreaterThan(beforeMs);
  });

  const intact = { missing: [], incomplete: [], damage: undefined };
  const packs = () => globSync(`${pg.root}/log/data/*/*`);
  const corrupt = async (file) => writeFile(file, (await readFile(file)).fill(0, 100, 200));

  test.for([
    { kind: 'lost', damage: rm },
    { kind: 'corrupt', damage: corrupt },
  ])(
    'begins a new chain when a check finds a $kind piece, whose times it no longer lists',
    async ({ kind, damage }) => {
      const goodMs = await after(`create table before_${kind} ()`);
      const { chain } = await pg.ship();
      expect(await pg.check()).toMatchObject(intact);
      const old = new Set(packs());
      const badMs = await after(
        `create table ${kind} as select md5(generate_series(1, 3000)::text)`,
      );
      await pg.ship();
      const added = packs().filter((file) => !old.has(file));
      await damage(
        added.toSorted((left, right) => statSync(left).size - statSync(right).size).at(-1),
      );

      const found = await pg.check({ reads: kind === 'corrupt' });
      expect(found).toMatchObject({ incomplete: [expect.any(String)], damage: { obstacle: '' } });
      const { toMs } = (await pg.plan()).ranges.at(-1);
      expect([toMs >= goodMs, toMs < badMs]).toEqual([true, true]);
      expect((await pg.ship()).chain).not.toBe(chain);
      await pg.backUp();
      expect(await pg.check({ remove: found.damage.snapshots })).toMatchObject(intact);
      const tables = `select count(*) from pg_class where relname like '%${kind}'`;
      expect(await pg.queryAt(toMs, tables)).toBe('1');
    },
  );

  test('begins a new chain when a check misses the last snapshot', async () => {
    await pg.sql('create table forgotten ()');
    const { chain } = await pg.ship();
    await rm(`${pg.root}/log/snapshots/${(await logSnapshots()).at(-1).id}`);
    expect((await pg.check()).missing).toHaveLength(1);
    expect((await pg.ship()).chain).not.toBe(chain);
  });

  test("limits its slot, but not the user's, and leaves nothing when it ends", async () => {
    const limit = async () => {
      await sleep(200);
      return await pg.sql('show max_slot_wal_keep_size');
    };
    expect(await limit()).not.toBe('-1');
    await pg.sql("select pg_create_physical_replication_slot('mine')");
    await pg.ship();
    expect(await limit()).toBe('-1');
    await pg.sql("select pg_drop_replication_slot('mine')");
    await pg.ship();
    await limit();
    await pg.ship({ ends: true });
    expect([await limit(), await pg.sql('select count(*) from pg_replication_slots')]).toEqual([
      '-1',
      '0',
    ]);
  });

  test('names a setting that makes it useless, and creates no slot', async () => {
    await pg.sh('pg_ctl stop');
    await pg.startServer('-c fsync=off');
    expect(await pg.ship()).toMatchObject({
      isLasting: true,
      error: 'it needs the setting fsync=on',
    });
    expect(await pg.sql('select count(*) from pg_replication_slots')).toBe('0');
  });
});

test('the scanner finds the commits that pg_waldump finds', async () => {
  const own = await NativePostgres.start();
  onTestFinished(() => own.close());
  await own.sh('pg_ctl stop');
  await own.startServer('-c max_prepared_transactions=2 -c wal_keep_size=1GB');
  const position = async () => Number(await own.sql("select pg_current_wal_flush_lsn() - '0/0'"));
  const segmentBytes = 2 ** 24;
  await own.sql('create table t (n int)', 'select pg_switch_wal()');
  const from = Math.floor((await position()) / segmentBytes) * segmentBytes;
  const insert = 'insert into t values (1)';
  const loop = (count, body) => `do $$ begin for i in 1..${count} loop ${body}; end loop; end $$`;
  await own.sql(
    `begin; ${insert}; prepare transaction 'kept'`,
    "commit prepared 'kept'",
    `begin; ${insert}; prepare transaction 'undone'`,
    "rollback prepared 'undone'",
    `begin; ${insert}; rollback`,
    // The ids of its subtransactions make this commit's record longer than two pages.
    loop(5000, `begin ${insert}; exception when others then null; end`),
    'select pg_switch_wal()',
    // Their lengths vary, so that some headers are split between two pages.
    'set synchronous_commit = off',
    loop(3000, 'insert into t select generate_series(0, i % 7); commit'),
    'reset synchronous_commit',
    // This commit's record has a header for its origin.
    "select pg_replication_origin_create('other'), pg_replication_origin_session_setup('other')",
    insert,
  );
  const to = await position();
  const dump = await own.sh(
    `pg_waldump -p _data/pg_wal -r Transaction -s ${lsnText(from)} -e ${lsnText(to)} | cut -c-200`,
    { TZ: 'UTC' },
  );
  const lines = dump.matchAll(
    / (\d+), tx.* lsn: 0\/0*(\w+),.*desc: (COMMIT\w*) (?:\d+: )?(\S+ \S+) UTC/g,
  );
  const wanted = [...lines].map(([, length, lsn, kind, time]) => ({
    length: Number(length),
    kind,
    commit: [parseInt(lsn, 16), Date.parse(`${time}Z`)],
  }));
  expect(wanted.filter(({ kind }) => kind === 'COMMIT_PREPARED')).toHaveLength(1);
  expect(wanted.filter(({ length }) => length > 16_384)).toHaveLength(1);
  const scanner = new CommitScanner();
  const found = [];
  for (let at = from; at < to; at += segmentBytes) {
    const name = segmentName({ timeline: 1, segmentBytes }, at);
    const bytes = await readFile(`${own.data}/pg_wal/${name}`);
    found.push(...scanner.scan(bytes.subarray(0, to - at), at));
  }
  expect(found.length).toBeGreaterThan(3000);
  expect(found.map((one) => [one.from, one.timeMs])).toEqual(wanted.map(({ commit }) => commit));
});
