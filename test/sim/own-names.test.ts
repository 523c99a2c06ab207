/** Simulates two projects that each have a `redis` on a shared network, and checks every state of every node's DNS zone. */
import { expect, test } from 'vitest';

import { stackOf } from '../../manager/stacks/rules/stack.ts';
import { SimApi } from './compose/api.ts';
import { runShoal } from './compose/shoal.ts';
import { calmOptions } from './runner/options.ts';
import { runSeed } from './runner/run-seed.ts';
import type { World } from './world.ts';

const networks = { default: {}, shared: { external: true } };
const service = (environment = {}, more = {}) => ({
  image: 'worker:1',
  restart: 'always',
  networks: ['shared', 'default'],
  environment,
  ...more,
});

/** Records where `redis` leads the tasks of `shop`: `own`, `nowhere`, `other` or `outside`. */
function watchAnswers(world: World, seen: Set<string>): void {
  const watched = new WeakSet();
  const look = ({ zone }): void => {
    const { view } = world.manager;
    const tasks = [...view.tasks()];
    const isOwn = ({ spec }): boolean => stackOf(spec) === 'shop';
    const foreign = [
      ...tasks.filter((one) => !isOwn(one.revision)).flatMap((one) => one.addresses),
      ...view
        .services()
        .flatMap((one) => (isOwn(one.current) ? [] : (one.endpoint?.virtualIps ?? []))),
    ].map(({ address }) => address.split('/')[0]);
    for (const task of tasks.filter((one) => isOwn(one.revision))) {
      const client = zone.client(task.addresses[0]?.address.split('/')[0]);
      for (const name of client ? ['redis', 'tasks.redis'] : []) {
        const { kind, addresses } = zone.lookup(client, name);
        if (kind !== 'addresses') seen.add('outside');
        else if (addresses.some((one) => foreign.includes(one))) seen.add('other');
        else seen.add(addresses.length > 0 ? 'own' : 'nowhere');
      }
    }
  };
  world.spawn('names', async () => {
    for (; ; await world.sleep(100))
      for (const names of world.nodes.flatMap(({ proxy }) => proxy.names ?? [])) {
        if (!watched.has(names)) names.onUpdate(() => look(names));
        watched.add(names);
        look(names);
      }
  });
}

async function script(world: World, endpoint_mode: string): Promise<void> {
  const api = new SimApi(world);
  const seen = new Set<string>();
  /** Returns whether the command has succeeded, and the answers until 5 s after it. */
  const shoal = async (line: string, services = {}) => {
    seen.clear();
    const file = JSON.stringify({ name: 'shop', services, networks });
    const { code } = await runShoal(world, api, line.split(' '), { file, answer: () => true });
    await world.sleep(5000);
    return [code === 0, ...[...seen].toSorted()];
  };
  const app = service({ STOP_SECONDS: 5 });
  // `redis` is written only once `gate` is healthy, long after `app` has started.
  const shop = (VERSION: number, DEFECT = '') => ({
    app,
    gate: {
      image: 'site:1',
      restart: 'always',
      environment: { START_SECONDS: 8, DEFECT },
      healthcheck: { test: ['CMD', '/health'], interval: '2s', start_period: '20s' },
    },
    redis: service(
      { VERSION },
      {
        deploy: { endpoint_mode, update_config: { order: 'stop-first' } },
        depends_on: { gate: { condition: 'service_healthy' } },
      },
    ),
  });
  await world.sleep(10_000);
  expect(await shoal('deploy blog', { redis: service() })).toEqual([true]);
  watchAnswers(world, seen);
  expect(await shoal('deploy shop', shop(1, 'crashes'))).toEqual([false, 'nowhere']);
  for (const version of [1, 2])
    expect(await shoal('deploy shop', shop(version))).toEqual([true, 'nowhere', 'own']);
  expect(await shoal('compose stop redis', shop(2))).toEqual([true, 'nowhere', 'own']);
  expect(await shoal('compose start redis', shop(2))).toEqual([true, 'nowhere', 'own']);
  expect(await shoal('deploy shop --prune', { app })).toContain('other');
  // The one-off declares `redis` in a profile that is off, and the partial deploy leaves it out.
  const optional = { app, redis: service({}, { profiles: ['dev'] }) };
  expect(await shoal('compose run --rm --detach app', optional)).toContain('nowhere');
  expect(await shoal('deploy shop', optional)).toEqual([true, 'nowhere']);
  expect(await shoal('compose up app', shop(3))).toEqual([true, 'nowhere']);
  expect(await shoal('deploy shop', shop(3, 'crashes'))).toEqual([false, 'nowhere']);
  expect(await shoal('deploy shop', { app })).toContain('other');
  const adding = shoal('deploy shop', shop(3));
  while (!seen.has('nowhere')) await world.sleep(10);
  expect(world.manager.view.claimOwner('service-name', 'shop_redis')).toBeUndefined();
  await world.sleep(500);
  seen.clear();
  expect(await adding).toEqual([true, 'nowhere', 'own']);
  expect(await shoal('deploy shop --prune', optional)).toEqual([true, 'nowhere', 'own']);
  expect(await shoal('deploy shop', shop(3))).toEqual([true, 'nowhere', 'own']);
  expect(await shoal('stack rm shop')).toEqual([true, 'nowhere', 'own']);
  await shoal('stack rm blog');
}

test.each(['vip', 'dnsrr'])('`redis` never leads to another stack, with %s', async (mode) => {
  const options = { ...calmOptions(1), managers: 3, workers: 0, composeSteps: 1 };
  const outcome = await runSeed({ seed: 1, options, script: (world) => script(world, mode) });
  expect(outcome.violation).toBeUndefined();
});
