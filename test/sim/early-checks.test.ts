/** Simulates deploys of a site whose health check has an interval of a minute. */
import { expect, test } from 'vitest';

import { servesTraffic } from '../../manager/specs/tasks/serving.ts';
import { SimApi } from './compose/api.ts';
import { runShoal } from './compose/shoal.ts';
import { calmOptions } from './runner/options.ts';
import { runSeed } from './runner/run-seed.ts';
import type { World } from './world.ts';

async function script(world: World): Promise<void> {
  const api = new SimApi(world);
  const deploy = async (environment) => {
    const web = {
      image: 'site:1',
      restart: 'always',
      environment: { START_SECONDS: 2, ...environment },
      healthcheck: { test: ['CMD', '/health'], interval: '60s' },
      'x-shoal': { route: { host: 'shop.test', port: 80, tls: 'off' } },
    };
    const file = JSON.stringify({ name: 'shop', services: { web } });
    return (await runShoal(world, api, ['deploy', 'shop'], { file, answer: () => true })).code;
  };
  const serving = () => [...world.manager.view.tasks()].filter(servesTraffic).length;
  await world.sleep(10_000);
  for (const VERSION of [1, 2]) expect(await deploy({ VERSION })).toBe(0);
  const [{ node, container }] = world.programs.running;
  expect([serving(), container.health]).toEqual([1, 'starting']);

  node.engine.exitContainer(container.id, 1);
  while (serving() > 0) await world.sleep(10);
  while (serving() === 0) await world.sleep(10);
  expect([container.starts, container.passesCheck, container.health]).toEqual([
    2,
    true,
    'starting',
  ]);

  expect(await deploy({ VERSION: 3, WELL_SECONDS: 1 })).toBe(3);
}

test("a site serves before the engine's first check, and one that relapses is rolled back", async () => {
  const options = { ...calmOptions(1), managers: 3, workers: 0, composeSteps: 1 };
  expect((await runSeed({ seed: 1, options, script })).violation).toBeUndefined();
});
