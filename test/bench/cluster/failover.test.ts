/**
 * Measures the time from the loss of the leader to the first write that another manager accepts,
 * with three managers on real hosts. The leader is either killed or cut off from the network. The
 * baseline is Docker swarm mode on the same hosts.
 *
 * The targets are 0.5 s and 3 s. `SHOAL_BENCH=full` takes the median of ten rounds (three for swarm
 * mode, which needs about 21 s each). Results are in docs/development/benchmarks.md.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';

import { shoalSwarm, Swarm, swarmMode } from '../../integration/testbed/swarm.ts';
import { Testbed } from '../../integration/testbed/testbed.ts';
import { median } from '../cost.ts';
import { measureFailover, type Loss } from './failover.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';
const rounds = isFull ? 10 : 1;
const swarmModeRounds = isFull ? 3 : 1;
const limitMs = 1_800_000;
/**
 * Target failover times in milliseconds. A single round on a busy machine only catches gross
 * regressions.
 */
const aimsMs: Readonly<Record<Loss, number>> = isFull
  ? { killed: 500, 'cut off': 3000 }
  : { killed: 5000, 'cut off': 10_000 };

let bed: Testbed;
let shoal: Swarm;
const mediansMs = new Map<Loss, number>();

beforeAll(async () => {
  bed = await Testbed.start({ hosts: 3 });
  shoal = await Swarm.form(shoalSwarm, bed.hosts);
}, limitMs);

afterAll(async () => {
  await bed[Symbol.asyncDispose]();
}, limitMs);

async function timesOf(swarm: Swarm, loss: Loss, count: number): Promise<readonly number[]> {
  const times: number[] = [];
  for (let round = 0; round < count; round += 1) {
    const name = `${loss.replace(' ', '-')}-${String(round)}`;
    times.push(await measureFailover(swarm, loss, name));
    console.log(`${swarm.kind.name}, leader ${loss}: ${String(Math.round(times.at(-1) ?? 0))} ms`);
  }
  return times;
}

test.for<Loss>(['killed', 'cut off'])(
  'a write is accepted soon after the leader is %s',
  { timeout: limitMs },
  async (loss) => {
    const times = await timesOf(shoal, loss, rounds);
    const list = times.map((value) => Math.round(value)).join(' ');
    console.log(`leader ${loss}: median ${median(times).toFixed(0)} ms (${list})`);
    mediansMs.set(loss, median(times));
    expect(median(times)).toBeLessThan(aimsMs[loss]);
  },
);

test('Docker swarm mode on the same hosts', { timeout: limitMs }, async () => {
  await Promise.all(bed.hosts.map(async (host) => await host.kill()));
  const swarm = await Swarm.form(swarmMode, bed.hosts);
  for (const loss of ['killed', 'cut off'] as const) {
    const times = await timesOf(swarm, loss, swarmModeRounds);
    const ratio = median(times) / (mediansMs.get(loss) ?? Number.NaN);
    console.log(
      `swarm mode, leader ${loss}: median ${median(times).toFixed(0)} ms, ${ratio.toFixed(0)} x as long`,
    );
  }
});
