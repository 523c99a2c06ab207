/** Simulates failovers without a registry. */
import { expect, test } from 'vitest';

import { engineFailure } from '../lib/fakes/engine/failure.ts';
import { SimApi } from './compose/api.ts';
import { runShoal } from './compose/shoal.ts';
import { calmOptions } from './runner/options.ts';
import { runSeed } from './runner/run-seed.ts';
import type { World } from './world.ts';

async function script(world: World): Promise<void> {
  const common = {
    restart: 'always',
    deploy: { placement: { constraints: ['node.role==worker'] } },
  };
  const worker = { ...common, image: 'worker:1' };
  const sidecar = { ...common, image: 'sidecar:1', network_mode: 'service:worker' };
  const deploy = async (stack: string, services: object) => {
    const file = JSON.stringify({ services });
    expect(await runShoal(world, new SimApi(world), ['deploy', stack], { file })).toMatchObject({
      code: 0,
    });
    await world.sleep(15_000);
  };
  const holders = (image: string) => world.nodes.filter(({ engine }) => engine.imageId(image));
  const running = ({ engine }) =>
    engine
      .containers()
      .filter(({ status, name }) => status === 'running' && name.startsWith('shop')).length;
  await world.sleep(10_000);
  await deploy('shop', { worker, sidecar });
  const home = world.nodes.find(running);
  const spare = holders('worker:1').find((one) => one !== home);
  // This load makes the third worker the scheduler's ordinary choice.
  const placement = { constraints: [`node.hostname==${spare.name}`] };
  await deploy('load', { worker: { ...worker, deploy: { placement } } });
  spare.engine.dropImage('sidecar:1');
  await world.sleep(150_000);
  for (const image of ['worker:1', 'sidecar:1'])
    expect(holders(image).map(({ name }) => name)).toEqual([home.name, spare.name].toSorted());

  for (const { engine } of world.nodes)
    engine.vetoes.add((call) =>
      call === 'pull' ? engineFailure(404, 'manifest unknown') : undefined,
    );
  world.losePower(home);
  await world.sleep(45_000);
  expect(running(spare)).toBe(2);
  await world.restorePower(home);
}

test('a placement group fails over to its spare images, also after a prune', async () => {
  const options = { ...calmOptions(1), managers: 1, workers: 3, composeSteps: 1 };
  expect((await runSeed({ seed: 1, options, script })).violation).toBeUndefined();
});
