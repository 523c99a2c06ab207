/** Simulates the logs of removed tasks through deploys, crashes and removals of their stack. */
import { expect, test, vi } from 'vitest';

import { SimApi } from './compose/api.ts';
import { runShoal } from './compose/shoal.ts';
import { calmOptions } from './runner/options.ts';
import { runSeed } from './runner/run-seed.ts';
import type { World } from './world.ts';

function stepsOf(world: World) {
  const api = new SimApi(world);
  const worker = world.nodes.at(-1);
  const shoal = (line: string, services = {}) =>
    runShoal(world, api, line.split(' '), {
      file: JSON.stringify({ name: 'shop', services }),
      answer: () => true,
    });
  const web = (VERSION: number, logs = {}) => ({
    image: 'site:1',
    restart: 'always',
    environment: { VERSION },
    deploy: { placement: { constraints: ['node.role==worker'] } },
    'x-shoal': { logs },
  });
  return {
    worker,
    shoal,
    web,
    /** Deploys, and lets each running task write a word. */
    deploy: async (services: object, word: string, line = 'deploy shop --prune') => {
      expect(await shoal(line, services)).toMatchObject({ code: 0 });
      for (const { id, status } of worker.engine.containers())
        if (status === 'running') worker.engine.write(id, `word-${word}`);
      await world.sleep(3000);
    },
    words: async (line: string) => {
      const { code, text } = await shoal(line);
      return code === 0 ? (text.match(/(?<=word-)\w+/g) ?? []).join() : text;
    },
    files: async () => {
      await world.sleep(15_000);
      const all = await worker.disk.list('/worker/logs').catch(() => []);
      return all.length;
    },
  };
}

async function run(script: (world: World) => Promise<void>): Promise<void> {
  const options = { ...calmOptions(1), managers: 3, workers: 1, composeSteps: 1, historyLimit: 5 };
  const started = async (world: World): Promise<void> => {
    await world.sleep(10_000);
    await script(world);
  };
  expect((await runSeed({ seed: 1, options, script: started })).violation).toBeUndefined();
}

test('logs outlast their tasks, a crash during their copy, and a change of the leader', () =>
  run(async (world) => {
    const { worker, shoal, web, deploy, words } = stepsOf(world);
    await deploy({ web: web(1), old: web(1) }, '1');
    const read = vi
      .spyOn(worker.engine, 'containerLogs')
      .mockImplementationOnce(async (...given) => {
        world.spawn('crash', async () => {
          world.kill(worker);
          await world.sleep(1000);
          world.ensureUp(worker);
        });
        return await worker.engine.containerLogs(...given);
      });
    for (let version = 2; version <= 8; version++)
      await deploy({ web: web(version) }, `${version}`);
    expect(read.mock.calls[2][0]).toBe(read.mock.calls[0][0]);
    for (const node of [world.leader, worker]) {
      world.losePower(node);
      await world.sleep(5000);
      await world.restorePower(node);
      await world.sleep(20_000);
    }
    expect(await words('stack logs shop')).not.toMatch(/[123]/);
    const { text } = await shoal('stack logs shop --since 24h');
    expect(text).toMatch(/^shop_old\.1\.\w+@\w+ +\| word-1$/m);
    expect(text).not.toContain('Warning');
    expect(await words('stack logs shop --since 24h')).toBe('1,1,2,3,4,5,6,7,8');
    expect(await words('service logs shop_web --since 24h')).toBe('1,2,3,4,5,6,7,8');
    expect(await words('stack logs shop old --grep WORD')).toBe('1');
    expect(await words('stack logs shop web --release 2')).toBe('2');
    expect(await words('stack logs shop old')).toContain('has no service "old"');
    world.losePower(worker);
    await world.sleep(90_000);
    expect((await shoal('stack logs shop --grep word')).text).toContain(
      `logs of removed tasks on ${worker.name} may be missing: the node is down`,
    );
    await world.restorePower(worker);
  }));

test('only a removal with the volumes deletes logs, also on a node that is down', () =>
  run(async (world) => {
    const { worker, shoal, web, deploy, words, files } = stepsOf(world);
    const all = 'stack logs shop --since 24h';
    await deploy({ web: web(1) }, 'a');
    await shoal('stack rm shop');
    expect([await files(), await words(all)]).toEqual([1, 'a']);
    await deploy({ web: web(1) }, 'b');
    expect(await words(all)).toBe('a,b');
    world.losePower(worker);
    expect(await shoal('stack rm shop --volumes')).toMatchObject({ code: 0 });
    await world.sleep(90_000);
    await world.restorePower(worker);
    await deploy({ web: web(1) }, 'c');
    expect([await words(all), await files()]).toEqual(['c', 0]);
    await shoal('stack rm shop');
    expect([await files(), await words(all)]).toEqual([1, 'c']);
    expect((await shoal('stack rm shop --volumes')).text).toBe('removed the kept logs of shop\n');
    expect([await files(), await words(all)]).toEqual([
      0,
      expect.stringContaining('shop not found'),
    ]);
    expect((await shoal('stack rm shop --volumes')).text).toContain('shop not found');
    await deploy({ web: web(1) }, 'd');
    await shoal('compose down');
    expect(await files()).toBe(1);
    expect(await words('compose logs --since 1h')).toBe('d');
    expect((await shoal('compose down --volumes')).text).toContain('removed the kept logs');
    expect(await files()).toBe(0);
    expect(await shoal('compose down --volumes')).toMatchObject({ code: 0 });
    await deploy({ web: web(1) }, 'e');
    await shoal('stack rm shop');
    expect(await files()).toBe(1);
    world.losePower(worker);
    await world.sleep(90_000);
    expect(await words(all)).toContain(`not found; logs of removed tasks on ${worker.name} may be`);
    expect(await shoal('stack rm shop --volumes')).toMatchObject({
      code: 1,
      text: expect.stringMatching(/when it returns\n.*shop not found/),
    });
    await world.restorePower(worker);
    await world.sleep(20_000);
    expect(await files()).toBe(0);
  }));

test("a preview's expiry deletes its logs, also on a node that is down", () =>
  run(async (world) => {
    const { worker, web, deploy, files } = stepsOf(world);
    await deploy({ web: web(1), old: web(1) }, 'a', 'deploy shop --expires 5m');
    await deploy({ web: web(1) }, 'b', 'deploy shop --prune --expires 5m');
    expect(await files()).toBe(1);
    world.losePower(worker);
    await world.sleep(400_000);
    await world.restorePower(worker);
    expect([await files(), worker.engine.containers()]).toEqual([0, []]);
  }));

test('the key applies to earlier tasks too, and a pruned container is named', () =>
  run(async (world) => {
    const { worker, shoal, web, deploy, files } = stepsOf(world);
    for (const version of [1, 2]) await deploy({ web: web(version), api: web(version) }, 'a');
    const pruned = worker.engine
      .containers()
      .find((one) => one.name.startsWith('shop_api') && one.status === 'exited');
    await worker.engine.removeContainer(
      pruned.id,
      { force: false, volumes: false },
      new AbortController().signal,
    );
    const refused = await shoal('deploy shop', { web: web(2, { keep: 'ever' }) });
    expect(refused.text).toContain('must be a duration from 1m to 90d, or off');
    await deploy({ web: web(2, { keep: 'off' }), api: web(2) }, 'b');
    const stop = worker.engine.stopContainer.bind(worker.engine);
    vi.spyOn(worker.engine, 'stopContainer').mockImplementation(async (...given) => {
      await world.sleep(5000);
      return await stop(...given);
    });
    await shoal('stack rm shop --detach');
    expect((await shoal('stack logs shop --since 1h')).text).toContain('try again in a moment');
    expect(await files()).toBe(2);
    const { text } = await shoal('stack logs shop --since 24h');
    expect(text).toMatch(
      /logs of shop_api on \w+ are missing between .*: another program has removed the container/,
    );
    expect(text).not.toContain('shop_web');
  }));

test('no release waits for a copy, and a log is read while its copy waits', () =>
  run(async (world) => {
    const { worker, web, deploy, words, files } = stepsOf(world);
    const slow = Promise.withResolvers<void>();
    vi.spyOn(worker.engine, 'containerLogs').mockImplementationOnce(async (...given) => {
      await slow.promise;
      return await worker.engine.containerLogs(...given);
    });
    for (let version = 1; version <= 6; version++)
      await deploy({ web: web(version) }, `${version}`);
    expect([await files(), await words('stack logs shop --since 24h')]).toEqual([0, '1,2,3,4,5,6']);
    await deploy({ web: web(7) }, '7');
    slow.resolve();
    expect(await files()).toBe(2);
  }));
