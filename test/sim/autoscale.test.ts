/** Tests that the replica count of an autoscaled service settles under load, also across a leader change. */
import { expect, test } from 'vitest';

import type { Random } from '../../common/pure/random.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import { replicasOf } from '../../manager/store/replicas.ts';
import { TrafficMeter } from '../../worker/dataplane/http/traffic-meter.ts';
import { isLongRun } from '../lib/long-run.ts';
import { HttpClient } from './clients/http-client.ts';
import type { SimNode } from './machines/sim-node.ts';
import { calmOptions } from './runner/options.ts';
import { runSeed } from './runner/run-seed.ts';
import type { World } from './world.ts';

const fast = { linkMs: 1, peerMs: 1, diskMs: 0.5, engineCallMs: 10, engineEventMs: 0 };
const shape = { managers: 3, workers: 1, probes: 0, heartbeatMs: 5000, autolock: 0 };
const stepMs = 250;

/** Requests per second. The target is 10 per replica. */
type Load = (second: number, random: Random) => number;

/** Gives the proxy that the node will start a meter that the test feeds. Its reports take the real way to the managers. */
function meterOn(world: World, { proxy: host }: SimNode): TrafficMeter {
  const changed = new Wakeup();
  const meter = new TrafficMeter(() => {
    changed.notify();
  });
  const spawn = host.spawn.bind(host);
  host.spawn = async () => {
    await spawn();
    host.proxy.nextTraffic = async (isFirst, signal) => {
      if (!isFirst) while (!meter.hasReport) await changed.next(signal);
      return meter.take(world.clock.nowMs(), isFirst);
    };
  };
  return meter;
}

/** Runs a load for 70 s, while the leader is away from second 30 to 35. Returns each count that the service has had. */
async function countsUnder(world: World, meters: readonly TrafficMeter[], load: Load) {
  const random = world.random.fork('load');
  const [{ id, current }] = world.manager.view.services();
  const counts: number[] = [];
  let due = 0;
  let { leader } = world;
  for (let second = 0; second < 70; second += stepMs / 1000) {
    for (due += (load(second, random) * stepMs) / 1000; due >= 1; due -= 1)
      meters[random.below(meters.length)].counter(id, current.version).answered(200, 1);
    if (second === 30) world.kill((leader = world.leader));
    if (second === 35) {
      expect(world.nodes.filter((node) => node !== leader)).toContain(world.leader);
      world.ensureUp(leader);
    }
    await world.sleep(stepMs);
    const row = world.leader && world.manager.view.service(id);
    if (row !== undefined && replicasOf(row) !== counts.at(-1)) counts.push(replicasOf(row));
  }
  return counts;
}

test.each(isLongRun ? [1, 2, 3, 4, 5] : [1])(
  'steady, bursty and noisy load move the count in one direction only (seed %i)',
  async (seed) => {
    const loads: Record<string, Load> = {
      steady: () => 40,
      bursty: (second) => (second % 8 < 3 ? 120 : 12),
      noisy: (_, random) => 40 * random.unit(),
    };
    const counts: Record<string, number[]> = {};
    const { violation } = await runSeed({
      seed,
      options: { ...calmOptions(seed), ...fast, ...shape },
      script: async (world) => {
        const meters = world.nodes.map((node) => meterOn(world, node));
        await new HttpClient(world, 'user').ask('POST', '/services/create', {
          Name: 'web',
          TaskTemplate: { ContainerSpec: { Image: 'web:1' } },
          Labels: {
            'shoal.http.host': 'web.test',
            'shoal.http.port': '80',
            'shoal.scale.max': '20',
            'shoal.scale.rate': '10',
            'shoal.scale.down-after': '10s',
          },
        });
        await world.sleep(5000);
        for (const [name, load] of Object.entries(loads))
          counts[name] = await countsUnder(world, meters, load);
      },
    });
    expect(violation).toBeUndefined();
    const { steady, bursty, noisy } = counts;
    expect(steady).toEqual(steady.toSorted((left, right) => left - right));
    expect(bursty).toEqual(bursty.toSorted((left, right) => left - right));
    expect(noisy).toEqual(noisy.toSorted((left, right) => right - left));
    // Each load ends with about the replicas that it needs.
    expect(steady.at(-1)).toBeOneOf([4, 5]);
    expect(bursty.at(-1)).toBeOneOf([12, 13, 14]);
    expect(noisy.at(-1)).toBeOneOf([3, 4]);
  },
);
