/**
 * Three managers with more and more tasks in their stores: how many writes a second they take, how soon another one leads when the leader is
 * killed, and, with the most, how long a fourth manager takes to catch up from a snapshot while writes go on. Aim: flat, with no more than
 * 20 ms of the product's own work at a time on a main thread, and consensus threads late by 50 ms at most.
 *
 * `SHOAL_BENCH=full` goes up to a million tasks, or to what `SHOAL_BENCH_TASKS` lists (`10000,100000`). With `SHOAL_BENCH_MANAGERS=1` there is one
 * manager, whom a second one joins: on a machine with two processors each of them has one. Results with machine and commit stand in docs/benchmarks.md.
 */
import { readFile } from 'node:fs/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { shoalSwarm, Swarm } from '../../integration/testbed/swarm.ts';
import { Testbed } from '../../integration/testbed/testbed.ts';
import { median } from '../cost.ts';
import { BusyWatch, describeBusy, type BusyDaemon } from './busy.ts';
import { metricsOf, tasksIn } from './daemon-metrics.ts';
import { measureFailover } from './failover.ts';
import {
  fillTo,
  firstLedMs,
  mainThreadOf,
  untilHolds,
  untilIdle,
  untilManages,
  writeRate,
} from './large-store.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';
const fullSizes = process.env['SHOAL_BENCH_TASKS'] ?? '10000,100000,1000000';
const sizes = isFull ? fullSizes.split(',').map(Number) : [1000, 10_000];
const writeMs = isFull ? 8000 : 500;
const turns = isFull ? 5 : 1;
const managers = Number(process.env['SHOAL_BENCH_MANAGERS'] ?? 3);
const failovers = managers < 3 ? 0 : turns;
const aimsMs = { slice: 20, late: 50 } as const;
const limitMs = 3_600_000;
/** A single short round on a busy machine shows no more than that nothing grows with the number of tasks. */
const ratioMin = isFull ? 0.5 : 0.2;

let busy: BusyWatch;
let bed: Testbed;
let swarm: Swarm;

beforeAll(async () => {
  busy = await BusyWatch.begin();
  bed = await Testbed.start({ hosts: managers + 1 });
  swarm = await Swarm.form(shoalSwarm, bed.hosts.slice(0, managers));
  await writeRate(swarm, 'warm', isFull ? 10_000 : 1000);
}, limitMs);

afterAll(async () => {
  await bed[Symbol.asyncDispose]();
  await busy[Symbol.asyncDispose]();
}, limitMs);

function show(tasks: number, what: string): void {
  console.log(`${tasks.toLocaleString('en')} tasks: ${what}`);
}

function judge(tasks: number, daemon: BusyDaemon): void {
  show(tasks, describeBusy(daemon));
  if (!isFull) return;
  expect(daemon.mainSlice.lateMs, 'the probe has seen slices').toBeGreaterThan(0);
  expect.soft(daemon.mainSlice.ownMs, `slice of ${daemon.name}`).toBeLessThan(aimsMs.slice);
  expect.soft(daemon.consensus.lateMs, `consensus of ${daemon.name}`).toBeLessThan(aimsMs.late);
}

function listed(values: readonly number[]): string {
  return values.map((value) => value.toFixed(0)).join(' ');
}

test('writes and failover with more and more tasks', { timeout: limitMs }, async () => {
  const rates: number[] = [];
  for (const tasks of sizes) {
    const filledMs = await fillTo(swarm, tasks);
    const leader = await swarm.agreedLeader();
    await mainThreadOf(leader);
    const sinceMs = Date.now();
    const perSecond: number[] = [];
    for (let turn = 0; turn < turns; turn += 1) {
      const name = `with-${String(tasks)}-${String(turn)}`;
      perSecond.push((await writeRate(swarm, name, writeMs)).perSecond);
    }
    const main = await mainThreadOf(leader);
    const rate = median(perSecond);
    rates.push(rate);
    show(
      tasks,
      `filled in ${(filledMs / 1000).toFixed(1)} s; ${rate.toFixed(0)} writes/s (${listed(perSecond)}), ratio ${(rate / (rates[0] ?? rate)).toFixed(2)}; ` +
        `leader's main thread late by ${main.latestMs.toFixed(0)} ms at most, ${main.residentMb.toFixed(0)} MB`,
    );
    for (const daemon of await busy.measure(swarm.managers, sinceMs))
      show(tasks, describeBusy(daemon));
    const times: number[] = [];
    for (let round = 0; round < failovers; round += 1) {
      times.push(
        await measureFailover(swarm, 'killed', `failover-${String(tasks)}-${String(round)}`),
      );
      for (const host of swarm.managers) await untilHolds(host, tasks);
      // Else the next one would measure what the start of this one still does to the others.
      for (const host of swarm.managers) await untilIdle(host);
    }
    if (failovers > 0)
      show(tasks, `leader killed: median ${median(times).toFixed(0)} ms (${listed(times)})`);
  }
  expect((rates.at(-1) ?? 0) / (rates[0] ?? 1)).toBeGreaterThan(ratioMin);
});

test('another manager catches up while writes go on', { timeout: limitMs }, async () => {
  const [tasks = 0] = sizes.slice(-1);
  const host = bed.host(managers + 1);
  const leader = await swarm.agreedLeader();
  await mainThreadOf(leader);
  const token = await swarm.must(leader, 'swarm', 'join-token', '-q', 'manager');
  const address = ['--advertise-addr', host.address];
  const startMs = performance.now();
  const sinceMs = Date.now();
  let managesMs = sinceMs;
  const begin = async (): Promise<void> => {
    await untilManages(host);
    managesMs = Date.now();
  };
  const catchUp = async (): Promise<number> => {
    // The command waits for 20 s at most; the node goes on by itself.
    const joined = await swarm.docker(
      host,
      'swarm',
      'join',
      ...address,
      '--token',
      token,
      `${leader.address}:2377`,
    );
    if (joined.code !== 0) expect(joined.stderr).toContain('continue in the background');
    await untilHolds(host, tasks);
    // A read is answered only by who has applied all that was written before it.
    await swarm.agreedLeader([host]);
    return performance.now() - startMs;
  };
  const caughtUp = new AbortController();
  const [tookMs, { perSecond, p99Ms }] = await Promise.all([
    catchUp().finally(() => {
      caughtUp.abort();
    }),
    writeRate(swarm, 'joining', limitMs, caughtUp.signal),
    begin(),
  ]);
  const main = await mainThreadOf(leader);
  show(
    tasks,
    `another manager has caught up after ${(tookMs / 1000).toFixed(1)} s, beside ${perSecond.toFixed(0)} writes/s, p99 ${p99Ms.toFixed(0)} ms; ` +
      `leader's main thread late by ${main.latestMs.toFixed(0)} ms at most`,
  );
  const daemons = await Promise.all([
    busy.measure(swarm.managers, sinceMs),
    busy.measure([host], await firstLedMs(host)),
  ]);
  for (const daemon of daemons.flat()) judge(tasks, daemon);
  for (const daemon of await busy.measure([host], managesMs))
    show(tasks, `with the start of its threads, ${describeBusy(daemon)}`);
  const nodeId = await swarm.must(host, 'info', '--format', '{{.Swarm.NodeID}}');
  for (const { node } of bed.hosts) {
    const log = await readFile(node.logPath, 'utf8');
    expect(log.match(`${nodeId}.*node is down`)?.[0]).toBeUndefined();
  }
  expect(await tasksIn(host)).toBe(await tasksIn(leader));
  const snapshots = (await metricsOf(host)).get('shoal_store_snapshots_total');
  // With fewer tasks the log may still hold everything.
  if (tasks >= 500_000) expect(snapshots, 'snapshots that were sent').toBeGreaterThan(0);
  else expect(snapshots).toBeDefined();
});
