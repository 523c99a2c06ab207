/** Simulates a site behind a login service and in maintenance, with a visitor at every node, while managers, proxies and machines fail. */
import { expect, test } from 'vitest';

import { Visitor } from './clients/visitor.ts';
import { SimApi } from './compose/api.ts';
import { runShoal } from './compose/shoal.ts';
import { calmOptions } from './runner/options.ts';
import { runSeed } from './runner/run-seed.ts';
import type { World } from './world.ts';

const request =
  'GET / HTTP/1.1\r\nHost: shop.test\r\nCookie: session=ann\r\nConnection: close\r\n\r\n';
const program = (environment: object) => ({ image: 'site:1', restart: 'always', environment });
const site = (VERSION: number, keys = {}, DEFECT = '') => ({
  ...program({ VERSION, DEFECT, START_SECONDS: 3 }),
  'x-shoal': { route: { host: 'shop.test', port: 80, tls: 'off', ...keys } },
});

function toolsOf(world: World) {
  const api = new SimApi(world);
  const visitor = new Visitor(world);
  const shoal = async (line: string, services = {}) =>
    (
      await runShoal(world, api, line.split(' '), {
        file: JSON.stringify({ name: 'shop', services }),
      })
    ).code;
  /** Returns the distinct pages that visitors get until 5 s after `act`. */
  const pagesDuring = async (act: () => Promise<unknown> = async () => undefined) => {
    const seen = new Set<string>();
    const run = { endMs: Infinity };
    const acting = act().finally(() => (run.endMs = world.clock.nowMs() + 5000));
    for (; world.clock.nowMs() < run.endMs; await world.sleep(200))
      for (const { address } of world.nodes.filter(({ isOn }) => isOn)) {
        const visit = await visitor.visit(address, 80, request);
        if (visit.kind === 'answered') seen.add(visit.text.split('\r\n\r\n')[1].trim());
      }
    await acting;
    return [...seen];
  };
  const failAll = async () => {
    const { leader } = world;
    world.kill(leader);
    await world.sleep(10_000);
    world.ensureUp(leader);
    for (const node of world.nodes) {
      await node.proxy.kill();
      await world.sleep(5000);
      world.losePower(node);
      await world.sleep(5000);
      await world.restorePower(node);
      await world.sleep(30_000);
    }
  };
  return { shoal, pagesDuring, failAll };
}

async function behindLogin(world: World): Promise<void> {
  const { shoal, pagesDuring, failAll } = toolsOf(world);
  const deploy = async (version: number, REFUSES: string) => {
    const code = await shoal('deploy shop', {
      web: site(version, { forward_auth: 'login:80/check' }),
      login: program({ VERSION: version, REFUSES, START_SECONDS: 100 }),
    });
    expect(code).toBe(0);
  };
  const closed = ['the login service cannot be reached', 'the service has no healthy task'];
  const admittedDuring = async (act: () => Promise<unknown>) =>
    (await pagesDuring(act)).filter((page) => !closed.includes(page));
  await shoal('deploy shop', { web: site(1) });
  expect(await admittedDuring(() => deploy(1, 'yes'))).toEqual(['version 1', 'refused']);
  expect(await pagesDuring(() => deploy(2, 'yes'))).toEqual(['refused']);
  expect(await admittedDuring(failAll)).toEqual(['refused']);
  await world.sleep(120_000);
  expect(await pagesDuring()).toEqual(['refused']);
  expect(await pagesDuring(() => deploy(2, 'ann'))).toEqual(['refused', 'version 2']);
}

async function inMaintenance(world: World): Promise<void> {
  const { shoal, pagesDuring, failAll } = toolsOf(world);
  const closed = ['the site is under maintenance'];
  await shoal('deploy shop', { web: site(1) });
  expect(await shoal('stack maintenance shop on')).toBe(0);
  await world.sleep(1000);
  const pages = await pagesDuring(async () => {
    expect(await shoal('deploy shop', { web: site(2) })).toBe(0);
    expect(await shoal('deploy shop', { web: site(3, {}, 'errors') })).toBeGreaterThan(0);
    for (const verb of ['stop', 'start'])
      expect(await shoal(`compose ${verb}`, { web: site(2) })).toBe(0);
    await failAll();
  });
  expect(pages).toEqual(closed);
  expect(await pagesDuring(() => shoal('stack maintenance shop off'))).toEqual([
    ...closed,
    'version 2',
  ]);
}

test.each([
  ['no visitor gets past a login service that refuses all', behindLogin],
  ['maintenance lasts through releases and faults, and hides no bad version', inMaintenance],
])('%s', async (_, steps) => {
  const options = { ...calmOptions(1), managers: 3, workers: 0, composeSteps: 1 };
  const script = async (world: World) => {
    await world.sleep(10_000);
    await steps(world);
    await toolsOf(world).shoal('stack rm shop');
  };
  expect((await runSeed({ seed: 1, options, script })).violation).toBeUndefined();
});
