/** Simulates the rename of a routed service, with a visitor at every node. */
import { expect, test } from 'vitest';

import { Visitor } from './clients/visitor.ts';
import { SimApi } from './compose/api.ts';
import { runShoal } from './compose/shoal.ts';
import { calmOptions } from './runner/options.ts';
import { runSeed } from './runner/run-seed.ts';
import type { World } from './world.ts';

const request = 'GET / HTTP/1.1\r\nHost: shop.test\r\nConnection: close\r\n\r\n';
const site = (VERSION: number, DEFECT = '') => ({
  image: 'site:1',
  restart: 'always',
  environment: { VERSION, DEFECT, START_SECONDS: 3 },
  'x-shoal': { route: { host: 'shop.test', port: 80, tls: 'off' } },
});

async function script(world: World): Promise<void> {
  const api = new SimApi(world);
  const visitor = new Visitor(world);
  /** Returns whether the command has succeeded, and the distinct pages or statuses that visitors got. */
  const shoal = async (line: string, services = {}) => {
    const seen = new Set<string>();
    const run = { endMs: Infinity };
    const outcome = runShoal(world, api, line.split(' '), {
      file: JSON.stringify({ services }),
    }).finally(() => (run.endMs = world.clock.nowMs() + 5000));
    for (; world.clock.nowMs() < run.endMs; await world.sleep(200))
      for (const { address } of world.nodes) {
        const visit = await visitor.visit(address, 80, request);
        const text = visit.kind === 'answered' ? visit.text : '';
        seen.add(/version \d/.exec(text)?.[0] ?? text.split(' ')[1] ?? visit.kind);
      }
    return [(await outcome).code === 0, ...seen];
  };
  const deploy = (services: object) => shoal('deploy shop --prune', services);
  await world.sleep(10_000);
  await deploy({ web: site(1) });
  for (const defect of ['crashes', 'errors'])
    expect(await deploy({ site: site(2, defect) })).toEqual([false, 'version 1']);
  const stopped = deploy({ site: site(2, 'deaf') });
  await world.sleep(20_000);
  await shoal('stack rollback shop');
  expect(await stopped).toEqual([false, 'version 1']);
  expect(await deploy({ site: site(2) })).toEqual([true, 'version 1', 'version 2']);
  expect(await shoal('stack rollback shop')).toEqual([true, 'version 2', 'version 1']);
  // The host has no service until `web` has restarted.
  const moved = { web: { ...site(1), 'x-shoal': {} }, front: { ...site(3), depends_on: ['web'] } };
  expect(await deploy(moved)).toEqual([true, 'version 1', '503', 'version 3']);
  expect(await deploy(moved)).toEqual([true, 'version 3']);
  // A planned restart holds the requests.
  const front = { ...site(4), deploy: { update_config: { order: 'stop-first' } } };
  expect(await deploy({ ...moved, front })).toEqual([true, 'version 3', 'version 4']);
  expect(await shoal('compose -p shop restart', { ...moved, front })).toEqual([true, 'version 4']);
  const broken = { ...front, ...site(5, 'crashes') };
  expect(await deploy({ ...moved, front: broken })).toEqual([false, 'version 4']);
  expect((await shoal('stack rm shop')).at(-1)).toBe('refused');
}

test('a route passes only to a renamed service that serves, and a planned restart fails no request', async () => {
  const options = { ...calmOptions(1), managers: 3, workers: 0, composeSteps: 1 };
  expect((await runSeed({ seed: 1, options, script })).violation).toBeUndefined();
});
