/** Simulates a site whose guards change, through deploys, rollbacks and restarts. */
import { expect, test } from 'vitest';

import { noPlantedParts } from '../planted/planted-parts.ts';
import { calmOptions } from '../runner/options.ts';
import { runSeed } from '../runner/run-seed.ts';
import type { World } from '../world.ts';
import { GuardWalk } from './walk.ts';

/** The users of a route travel with the certificates, of which this site has none. */
const https = { lego: { installation: async () => '' } };
const planted = { ...noPlantedParts, managerParts: { https } };

async function walk(seed: number) {
  const options = { ...calmOptions(1), managers: 3, workers: 0, composeSteps: 1 };
  const script = async (world: World) => {
    await world.sleep(10_000);
    await new GuardWalk(world).run(10);
  };
  const { violation, seen, counts } = await runSeed({ seed, options, script, planted });
  expect(violation).toBeUndefined();
  expect(counts.get('visits admitted')).toBeGreaterThan(0);
  return seen;
}

test('each request meets the old or the new guard, and always an added one', async () => {
  expect([...(await walk(1))]).toEqual(
    expect.arrayContaining(['deploy failed', 'deploy succeeded', 'stack rollback succeeded']),
  );
});

const seeds = Array.from({ length: 20 }, (_, at) => at + 2);

test.for(seeds)('the same holds for seed %i', { tags: ['long'] }, async (seed) => {
  await walk(seed);
});
