/**
 * Measures three managers as their stores fill with tasks: writes per second, failover time after
 * the leader is killed, and, at the largest size, how long a fourth manager takes to catch up from
 * a snapshot under writes. Target: the figures stay flat.
 *
 * A machine's speed varies by a third within minutes, so the rounds alternate with a control
 * cluster that gets the same writes and failovers but keeps the smallest task count. At that count
 * the ratio shows the noise. Both clusters keep the services that are written, so the ratio shows
 * only what the tasks cost.
 *
 * `SHOAL_BENCH=full` goes up to a million tasks, or to the counts in `SHOAL_BENCH_TASKS`
 * (`10000,100000`). `SHOAL_BENCH_MANAGERS=1` runs one manager that a second joins, so that each has
 * a CPU on a two-core machine.
 */
import { readFile } from 'node:fs/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { shoalSwarm, Swarm } from '../../integration/testbed/swarm.ts';
import { Testbed } from '../../integration/testbed/testbed.ts';
import { mean, median, pssKb } from '../cost.ts';
import { metricsOf, tasksIn } from './daemon-metrics.ts';
import { measureFailover } from './failover.ts';
import { fillTo, scrapable, untilHolds, untilIdle, writeRate } from './large-store.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';
const fullSizes = process.env['SHOAL_BENCH_TASKS'] ?? '10000,100000,1000000';
const sizes = isFull ? fullSizes.split(',').map(Number) : [1000, 10_000];
const writeMs = isFull ? 8000 : 500;
const turns = isFull ? 5 : 1;
const managers = Number(process.env['SHOAL_BENCH_MANAGERS'] ?? 3);
const limitMs = 3_600_000;
/**
 * Allowed ratios of the growing cluster's figures to the control cluster's. A short run only shows
 * that no cost grows with the number of tasks.
 */
const flat = { writesMin: isFull ? 0.8 : 0.2, failoverMax: 1.5 } as const;

/**
 * Minimum ratio of the write rate with the most tasks to the earlier rate with the fewest. It
 * catches slowdowns that affect the control cluster too.
 */
const ratioMin = isFull ? 0.5 : 0.2;

let bed: Testbed;
let swarm: Swarm;
let control: Swarm;

beforeAll(async () => {
  bed = await Testbed.start({ hosts: 2 * managers + 1 });
  swarm = await Swarm.form(shoalSwarm, bed.hosts.slice(0, managers));
  control = await Swarm.form(shoalSwarm, bed.hosts.slice(-managers));
  await fillTo(control, Math.min(...sizes));
}, limitMs);

afterAll(async () => {
  await bed[Symbol.asyncDispose]();
}, limitMs);

function show(tasks: number, what: string): void {
  console.log(`${tasks.toLocaleString('en')} tasks: ${what}`);
}

function listed(values: readonly number[]): string {
  return values.map((value) => value.toFixed(0)).join(' ');
}

/**
 * Waits for idle daemons, so that a round does not measure the previous round's snapshot, garbage
 * collection or restart.
 */
async function untilAllIdle(): Promise<void> {
  await Promise.all([...swarm.managers, ...control.managers].map(untilIdle));
}

/**
 * Measures the growing cluster and the control cluster alternately. @returns the figures of each
 */
async function inTurns(
  measure: (cluster: Swarm, turn: number) => Promise<number>,
): Promise<{ readonly large: number[]; readonly small: number[] }> {
  const large: number[] = [];
  const small: number[] = [];
  await untilAllIdle();
  for (let turn = 0; turn < turns; turn += 1) {
    large.push(await measure(swarm, turn));
    await untilAllIdle();
    small.push(await measure(control, turn));
    await untilAllIdle();
  }
  return { large, small };
}

/**
 * Compares the write rates of both clusters. @returns the growing cluster's median writes per
 * second
 */
async function compareWrites(tasks: number): Promise<number> {
  const leader = await swarm.agreedLeader();
  // A manager that was killed has to compile its code again, and filling has warmed up only one of the clusters.
  for (const cluster of [swarm, control])
    await writeRate(cluster, `warm-${String(tasks)}`, writeMs);
  const { large, small } = await inTurns(async (cluster, turn) => {
    const name = `with-${String(tasks)}-${String(turn)}`;
    return (await writeRate(cluster, name, writeMs)).perSecond;
  });
  const megabytes = (await pssKb(leader.node.pid)) / 1000;
  // Use the mean: a median would hide the rounds in which a large heap is garbage collected.
  const ratio = mean(large) / mean(small);
  show(
    tasks,
    `${mean(large).toFixed(0)} writes/s (${listed(large)}), control ${mean(small).toFixed(0)} (${listed(small)}), ratio ${ratio.toFixed(2)}; ` +
      `leader's memory ${megabytes.toFixed(0)} MB`,
  );
  expect.soft(ratio, 'writes against the control').toBeGreaterThan(flat.writesMin);
  return median(large);
}

async function compareFailovers(tasks: number): Promise<void> {
  const { large, small } = await inTurns(async (cluster, turn) => {
    const name = `failover-${String(tasks)}-${String(turn)}`;
    return await measureFailover(cluster, 'killed', name);
  });
  const ratio = median(large) / median(small);
  show(
    tasks,
    `leader killed: median ${median(large).toFixed(0)} ms (${listed(large)}), control ${median(small).toFixed(0)} ms (${listed(small)}), ratio ${ratio.toFixed(2)}`,
  );
  for (const host of await scrapable(swarm)) expect(await tasksIn(host)).toBe(tasks);
  if (isFull) expect.soft(ratio, 'failover against the control').toBeLessThan(flat.failoverMax);
}

test('writes and failover with more and more tasks', { timeout: limitMs }, async () => {
  const rates: number[] = [];
  for (const tasks of sizes) {
    const filledMs = await fillTo(swarm, tasks);
    show(tasks, `filled in ${(filledMs / 1000).toFixed(1)} s`);
    rates.push(await compareWrites(tasks));
    if (managers >= 3) await compareFailovers(tasks);
  }
  expect((rates.at(-1) ?? 0) / (rates[0] ?? 1)).toBeGreaterThan(ratioMin);
});

test('another manager catches up while writes go on', { timeout: limitMs }, async () => {
  await Promise.all(control.managers.map((manager) => manager.kill()));
  const [tasks = 0] = sizes.slice(-1);
  const host = bed.host(managers + 1);
  const leader = await swarm.agreedLeader();
  const token = await swarm.must(leader, 'swarm', 'join-token', '-q', 'manager');
  const address = ['--advertise-addr', host.address];
  const startMs = performance.now();
  const catchUp = async (): Promise<number> => {
    // `swarm join` waits for at most 20 s; the join continues in the background.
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
    // A manager serves a read only after it has applied all earlier writes.
    await swarm.agreedLeader([host]);
    return performance.now() - startMs;
  };
  const caughtUp = new AbortController();
  const [tookMs, { perSecond, p99Ms }] = await Promise.all([
    catchUp().finally(() => {
      caughtUp.abort();
    }),
    writeRate(swarm, 'joining', limitMs, caughtUp.signal),
  ]);
  show(
    tasks,
    `another manager has caught up after ${(tookMs / 1000).toFixed(1)} s, beside ${perSecond.toFixed(0)} writes/s, p99 ${p99Ms.toFixed(0)} ms`,
  );
  const nodeId = await swarm.must(host, 'info', '--format', '{{.Swarm.NodeID}}');
  for (const { node } of bed.hosts) {
    const log = await readFile(node.logPath, 'utf8');
    expect(log.match(`${nodeId}.*node is down`)?.[0]).toBeUndefined();
  }
  // The measurements are over, so the leader can be scraped too.
  for (const manager of [...swarm.managers, host]) expect(await tasksIn(manager)).toBe(tasks);
  const snapshots = (await metricsOf(host)).get('shoal_store_snapshots_total');
  // With fewer tasks the new manager may catch up from the Raft log, without a snapshot.
  if (tasks >= 500_000) expect(snapshots, 'snapshots that were sent').toBeGreaterThan(0);
  else expect(snapshots).toBeDefined();
});
