/** Simulates a database's one-way step that fails, while the leader may stop at a phase of the way back. */
import { expect, test } from 'vitest';

import { activeRelease } from '../../manager/stacks/rules/stack.ts';
import { ReleaseState, ReturnPhase, Table } from '../../proto/gen/objects.ts';
import { SimApi } from './compose/api.ts';
import { runShoal } from './compose/shoal.ts';
import { calmOptions } from './runner/options.ts';
import { runSeed } from './runner/run-seed.ts';
import type { World } from './world.ts';

/** The row that the old version writes just before its stop, and that with which the new one converts the files. */
const lastRow = 7;
const conversion = 8;

/** Returns the database's version and rows after the rollback, and the verdict's cause. */
async function failStep(world: World, DEFECT: string, leaderStopsAt?: ReturnPhase) {
  const api = new SimApi(world);
  const deploy = (flags: string[], environment: object) => {
    const db = {
      image: 'store:1',
      restart: 'always',
      pull_policy: 'always',
      volumes: ['data:/data'],
      environment: { STOP_SECONDS: '3', ...environment },
      ...(DEFECT === 'unhealthy' && { healthcheck: { test: 'check', interval: '1s' } }),
    };
    const file = JSON.stringify({ services: { db }, volumes: { data: {} } });
    return runShoal(world, api, ['deploy', 'shop', ...flags], { file, answer: () => true });
  };
  const stack = () => world.leader?.daemon?.manager?.view.row(Table.stacks, 'shop');
  const phase = () => activeRelease(stack())?.returns[0]?.phase;
  const until = async (holds: () => unknown) => {
    for (let left = 60_000; left > 0 && !holds(); left -= 1) await world.sleep(10);
    expect(holds()).toBeTruthy();
  };
  const versions = new Map();
  const publish = (version: string) => {
    world.registry.publish('store:1', undefined, `Redis ${version}`);
    versions.set(`store:1@${world.registry.find('store:1').digest}`, version);
  };
  const versionOf = ({ container }) => versions.get(container.body.Image);
  world.programs.started = (one) => {
    if (versionOf(one) === '8.8') one.node.volumes.append(one.volume, conversion);
  };

  await world.sleep(10_000);
  publish('8.6');
  expect(await deploy([], {})).toMatchObject({ code: 0 });
  const [{ node, volume }] = world.programs.running;
  publish('8.8');
  await deploy(['--detach', '--timeout', '120s'], { DEFECT });
  await until(() => phase() === ReturnPhase.returnCopying);
  expect(world.programs.running.map(versionOf)).toEqual(['8.6']);
  node.volumes.append(volume, lastRow);
  if (leaderStopsAt !== undefined) {
    await until(() => phase() === leaderStopsAt);
    const { leader } = world;
    world.losePower(leader);
    await world.sleep(8000);
    await world.restorePower(leader);
  }
  await until(() => stack() && !activeRelease(stack()));
  await world.sleep(60_000);
  const { state, failure } = stack().releases.history.at(-1);
  expect(state).toBe(ReleaseState.releaseRolledBack);
  const running = world.programs.running.map(versionOf);
  const rows = [...new Set(node.volumes.writesOf(volume))];
  // Either way, a deploy without the defect succeeds.
  expect(await deploy([], {})).toMatchObject({ code: 0 });
  return { running, rows, cause: failure.cause };
}

async function simulate(seed: number, script: (world: World) => Promise<void>): Promise<void> {
  const options = { ...calmOptions(seed), managers: 3, workers: 1, composeSteps: 1 };
  expect((await runSeed({ seed, options, script })).violation).toBeUndefined();
}

test.each([
  [1, undefined],
  [2, ReturnPhase.returnCopying],
  [3, ReturnPhase.returnRestoring],
])('seed %i: a version that never listens gives way to the old one', async (seed, phase) => {
  await simulate(seed, async (world) => {
    expect(await failStep(world, 'crashes', phase)).toEqual({
      running: ['8.6'],
      rows: [lastRow],
      cause: expect.stringMatching(/^shop_db is back on its old version.*; db failed/),
    });
  });
});

test('a version that has listened stays, although it was never healthy', async () => {
  await simulate(4, async (world) => {
    expect(await failStep(world, 'unhealthy')).toEqual({
      running: ['8.8'],
      rows: [lastRow, conversion],
      cause: expect.stringMatching(/^db stays on Redis 8\.8/),
    });
  });
});
