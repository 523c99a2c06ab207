/** Simulates a failed release with a database's one-way step, whose leader stops at a moment that the seed chooses. */
import { expect, test } from 'vitest';

import { activeRelease } from '../../manager/stacks/rules/stack.ts';
import { ReleaseState, Table } from '../../proto/gen/objects.ts';
import { SimApi } from './compose/api.ts';
import { runShoal } from './compose/shoal.ts';
import { calmOptions } from './runner/options.ts';
import { runSeed } from './runner/run-seed.ts';
import type { World } from './world.ts';

function fileOf(DEFECT: string): string {
  const common = { restart: 'always', pull_policy: 'always' };
  const db = { ...common, image: 'store:1', volumes: ['data:/data'] };
  const services = {
    db: { ...db, environment: { STOP_SECONDS: '3' } },
    web: { ...common, image: 'site:1', environment: { DEFECT }, depends_on: ['db'] },
  };
  // With a checkpoint, a version that does not listen yet would give way to the old one.
  return JSON.stringify({ 'x-shoal': { checkpoint: 'off' }, services, volumes: { data: {} } });
}

/** Returns the versions that have started on the data, and the verdict's cause. */
async function failRelease(world: World, when: (release) => boolean, isStopped: boolean) {
  const api = new SimApi(world);
  const shoal = (line: string, defect = '') =>
    runShoal(world, api, line.split(' '), { file: fileOf(defect), answer: () => true });
  const stack = () => world.leader?.daemon?.manager?.view.row(Table.stacks, 'shop');
  const until = async (holds: () => unknown) => {
    for (let left = 6000; left > 0 && !holds(); left -= 1) await world.sleep(50);
    expect(holds()).toBeTruthy();
  };
  const versions = new Map();
  const started = [];
  const publish = (version: string) => {
    world.registry.publish('store:1', undefined, `Redis ${version}`);
    versions.set(`store:1@${world.registry.find('store:1').digest}`, version);
  };
  world.programs.started = ({ role, container }) =>
    role === 'db' && started.push(versions.get(container.body.Image));

  await world.sleep(10_000);
  publish('8.6');
  expect(await shoal('deploy shop')).toMatchObject({ code: 0 });
  publish('8.8');
  expect((await shoal('deploy shop --detach', 'crashes')).text).toContain('--accept major/db');
  await until(() => when(stack()?.releases.history.at(-1)));
  if (isStopped) await shoal('stack rollback shop --detach');
  const { leader } = world;
  world.losePower(leader);
  await world.sleep(8000);
  await world.restorePower(leader);
  await until(() => stack() && !activeRelease(stack()));
  await world.sleep(60_000);
  const { state, failure } = stack().releases.history.at(-1);
  const running = world.programs.running.map(({ role, defect }) => role + defect).toSorted();
  expect([state, running]).toEqual([ReleaseState.releaseRolledBack, ['db', 'web']]);
  return { started, cause: failure.cause };
}

async function simulate(seed: number, script: (world: World) => Promise<void>): Promise<void> {
  const options = { ...calmOptions(seed), managers: 3, workers: 1, composeSteps: 1 };
  expect((await runSeed({ seed, options, script })).violation).toBeUndefined();
}

test.each([
  [1, 'at the failure', (release) => release?.failure],
  [2, 'once the database is kept', (release) => release?.keptImages.size],
])('seed %i: the old version stays away if the leader stops %s', async (seed, _, when) => {
  await simulate(seed, async (world) => {
    const { started, cause } = await failRelease(world, when, false);
    expect(started.join(' ')).toMatch(/^(?:8\.6 )+8\.8(?: 8\.8)*$/);
    expect(cause.match(/db stays on Redis 8\.8/g)).toHaveLength(1);
  });
});

test.each([0, 2000, 4000, 4500, 5000])(
  'a rollback by hand after %i ms says truly whether the new version has started',
  async (afterMs) => {
    await simulate(3 + afterMs, async (world) => {
      const when = (release) =>
        release?.number === 2 && world.clock.wallMs() >= release.startedAtMs + afterMs;
      const { started, cause } = await failRelease(world, when, true);
      expect(started.join()).not.toContain('8.8,8.6');
      expect(cause.includes('db stays on Redis 8.8')).toBe(started.includes('8.8'));
    });
  },
);
