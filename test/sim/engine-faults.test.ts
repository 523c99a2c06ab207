/** Simulates an engine that stops, and one that refuses to start a container again. */
import { expect, test } from 'vitest';

import { engineFailure } from '../lib/fakes/engine/failure.ts';
import { SimApi } from './compose/api.ts';
import { runShoal } from './compose/shoal.ts';
import { HttpClient } from './clients/http-client.ts';
import { calmOptions } from './runner/options.ts';
import { runSeed } from './runner/run-seed.ts';
import type { World } from './world.ts';

const fast = { linkMs: 1, peerMs: 1, diskMs: 0.5, engineCallMs: 10, engineEventMs: 0, autolock: 0 };
const web = {
  image: 'site:1',
  restart: 'always',
  ports: ['8000:80'],
  environment: { START_SECONDS: '12' },
};
const sidecar = { image: 'sidecar:1', restart: 'always', network_mode: 'service:web' };
const sqlite = [{ database: 'SQLite', path: '/app/shop.db', isServer: false }];

async function deployed(world: World, services: object) {
  const api = new SimApi(world);
  const shoal = async (line: string, others = services) => {
    const file = JSON.stringify({ services: others });
    expect(await runShoal(world, api, line.split(' '), { file })).toMatchObject({ code: 0 });
  };
  const all = () => world.nodes.flatMap(({ engine }) => engine.containers());
  const running = () => all().flatMap(({ status, id }) => (status === 'running' ? id : []));
  const host = () =>
    world.nodes.find(({ engine }) => engine.containers().some(({ id }) => id === running()[0]));
  const problems = async () =>
    JSON.stringify(await new HttpClient(world, 'user').ask('GET', '/shoal/problems'));
  await world.sleep(10_000);
  await shoal('deploy shop');
  await world.sleep(40_000);
  const node = host();
  const first = running();
  const refuse = (applies: (id: string) => boolean) => {
    node.engine.vetoes.add((call, id) =>
      call === 'start' && applies(id) ? engineFailure(500, 'already exists') : undefined,
    );
    node.engine.exitContainer(running()[0], 255);
  };
  return { world, shoal, all, running, host, problems, node, first, refuse };
}

async function simulate(
  workers: number,
  services: object,
  steps: (stack: Awaited<ReturnType<typeof deployed>>) => Promise<void>,
): Promise<void> {
  // Only a run with a lasting fault reports warnings.
  const faults = ['startRefused'];
  const options = { ...calmOptions(1), ...fast, faults, managers: 1, workers, composeSteps: 1 };
  const script = async (world: World) => {
    const stack = await deployed(world, services);
    await steps(stack);
    await stack.shoal('stack rm shop --volumes');
  };
  expect((await runSeed({ seed: 1, options, script })).violation).toBeUndefined();
}

test.each([
  ['a replica', { web }],
  ['a placement group', { web, sidecar }],
])('stand-ins serve for %s until it works again', async (_, services) => {
  await simulate(1, services, async ({ world, node, first, running }) => {
    node.engine.stop();
    await world.sleep(10_000);
    expect(running()).not.toEqual([]);
    await world.sleep(20_000);
    const standIns = running();
    expect(standIns).toHaveLength(first.length);
    world.kill(node);
    await world.sleep(1000);
    world.ensureUp(node);
    await world.sleep(60_000);
    expect(running()).toEqual(standIns);
    node.engine.start();
    await world.sleep(60_000);
    expect(running()).toEqual(first);
  });
});

test('a stand-in that dies is replaced, and an update waits for no dead task', async () => {
  const stopsFirst = { ...web, deploy: { update_config: { order: 'stop-first' } } };
  await simulate(2, { web: stopsFirst }, async ({ world, shoal, host, running }) => {
    for (let round = 0; round < 2; round += 1) {
      host().engine.stop();
      await world.sleep(25_000);
      expect(running()).toHaveLength(1);
    }
    const before = running();
    await shoal('deploy --detach shop', { web: { ...stopsFirst, user: 'web' } });
    await world.sleep(30_000);
    expect(running().filter((id) => !before.includes(id))).toHaveLength(1);
    for (const { engine } of world.nodes) engine.start();
  });
});

test.each([
  ['survives its engine', 1, true, {}],
  ['has no other node', 0, false, {}],
  ['holds a database', 1, false, { databases: async () => sqlite }],
  ['has an unreadable layer', 1, false, { databases: async () => undefined }],
  ['is invisible to the daemon', 1, false, { processes: async () => new Map() }],
])('a container that %s gets no stand-in', async (_, workers, survives, probe) => {
  await simulate(workers, { web }, async ({ world, node, first, running }) => {
    Object.assign(node.containerProbe, probe);
    node.engine.stop(survives);
    await world.sleep(30_000);
    expect([...world.manager.view.tasks()]).toHaveLength(1);
    node.engine.start();
    await world.sleep(30_000);
    expect(running()).toEqual(first);
  });
});

test('a refused container is replaced, named, and outlasts its stack', async () => {
  await simulate(1, { web }, async ({ world, shoal, node, first: [old], ...stack }) => {
    stack.refuse((id) => id === old);
    await world.sleep(10_000);
    expect(stack.host()).toBe(node);
    await shoal('stack rm shop');
    world.kill(node);
    world.ensureUp(node);
    await world.sleep(60_000);
    expect(stack.all()).toMatchObject([{ id: old }]);
    expect(await stack.problems()).toContain(`docker rm ${old.slice(0, 12)}`);
    node.engine.dropContainer(old);
    await shoal('deploy shop');
    await world.sleep(40_000);
    expect(await stack.problems()).not.toContain('docker rm');
  });
});

test('a task returns to its container if a new one is refused too, or the daemon dies midway', async () => {
  await simulate(0, { web }, async ({ world, node, first, refuse, all, running }) => {
    refuse(() => true);
    while (!all()[0].name.includes('kept')) await world.sleep(2);
    world.kill(node);
    world.ensureUp(node);
    await world.sleep(150_000);
    node.engine.vetoes.clear();
    await world.sleep(70_000);
    expect(running()).toEqual(first);
    expect(all()).toHaveLength(1);
  });
});

test('a task keeps at most three refused containers', async () => {
  await simulate(0, { web }, async ({ world, node, refuse, all, running }) => {
    for (let round = 0; round < 4; round += 1) {
      const [old] = running();
      refuse((id) => id === old);
      await world.sleep(60_000);
    }
    expect(all()).toHaveLength(4);
    for (const { id } of all()) node.engine.dropContainer(id);
  });
});

test.each([
  ['holds SQLite data outside its volumes', 1, { databases: async () => sqlite }],
  ['has too many files', 1, { databases: async () => 'tooLarge' }],
  ['process 7 still runs', 0, { processes: async ([one]) => new Map([[one.containerId, [7]]]) }],
])('a refused container stays, and status says: %s', async (text, workers, probe) => {
  await simulate(workers, { web }, async ({ world, node, first, refuse, running, problems }) => {
    Object.assign(node.containerProbe, probe);
    refuse((id) => id === first[0]);
    await world.sleep(100_000);
    expect(await problems()).toContain(text);
    node.engine.vetoes.clear();
    await world.sleep(70_000);
    expect(running()).toEqual(first);
  });
});
