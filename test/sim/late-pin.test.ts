/** Simulates a deploy whose lookup fails, so that the leader pins the image later. */
import { expect, test } from 'vitest';

import { Table } from '../../proto/gen/objects.ts';
import { SimApi } from './compose/api.ts';
import { runShoal } from './compose/shoal.ts';
import { calmOptions } from './runner/options.ts';
import { runSeed } from './runner/run-seed.ts';
import type { World } from './world.ts';

async function script(world: World): Promise<void> {
  const api = new SimApi(world);
  const shoal = async (line: string, replicas = 2, environment = {}) => {
    const worker = { image: 'worker:1', restart: 'always', environment, deploy: { replicas } };
    const file = JSON.stringify({ services: { worker } });
    expect(await runShoal(world, api, line.split(' '), { file })).toMatchObject({ code: 0 });
    await world.sleep(20_000);
    return world.nodes.flatMap(({ engine }) => engine.containers());
  };
  const images = (containers) =>
    containers
      .filter(({ status }) => status === 'running')
      .map(({ body }) => body.Image)
      .toSorted();
  const pinned = expect.stringMatching(/^worker:1@sha256:/);
  await world.sleep(10_000);
  expect(images(await shoal('deploy shop'))).toEqual(['worker:1', 'worker:1']);
  expect(images(await shoal('deploy shop'))).toEqual(['worker:1', 'worker:1']);
  expect(images(await shoal('deploy shop', 3))).toEqual(['worker:1', 'worker:1', pinned]);
  expect(await shoal('stack rollback shop').then(images)).toContain('worker:1');
  expect(images(await shoal('deploy shop', 2, { A: '1' }))).toEqual([pinned, pinned]);
  expect(images(await shoal('stack rollback shop 1'))).toEqual([pinned, pinned]);
  await shoal('stack rm shop');
  expect(world.manager?.view.rows(Table.imagePins)).toEqual([]);
}

test('a late pin replaces no container, and holds for every new one', async () => {
  const options = { ...calmOptions(1), managers: 3, workers: 0, composeSteps: 1 };
  expect((await runSeed({ seed: 1, options, script })).violation).toBeUndefined();
});
