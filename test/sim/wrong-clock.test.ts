/** Sets the clocks of a simulated cluster wrong, and right again. */
import { expect, test } from 'vitest';

import { latestRun } from '../../manager/specs/services/job.ts';
import { HttpClient } from './clients/http-client.ts';
import { calmOptions } from './runner/options.ts';
import { runSeed } from './runner/run-seed.ts';
import type { World } from './world.ts';

const shape = { managers: 3, workers: 1, heartbeatMs: 5000, autolock: 0, skewMs: 0, probes: 0 };
const fast = { linkMs: 1, peerMs: 1, diskMs: 0.5, engineCallMs: 10, engineEventMs: 0 };
const victims = {
  'the leader': (world: World) => [world.leader],
  'a follower': (world: World) => [world.nodes.find((node) => node !== world.leader)],
  'a worker': (world: World) => world.nodes.slice(-1),
  'every node': (world: World) => world.nodes,
};

test.each([
  ['the leader', 9000],
  ['a follower', -5],
  ['a worker', 5],
  ['every node', 9000],
  ['every node', -5],
] as const)('the clock of %s is off by %i hours', async (who, hours) => {
  const script = async (world: World): Promise<void> => {
    const http = new HttpClient(world, 'user');
    const named = async () =>
      (await http.ask('GET', '/shoal/problems')).json.map(({ Kind, Subject }) => [
        Kind,
        Subject.ID,
      ]);
    const service = (name) =>
      world.manager.view.services().find(({ current }) => current.spec.name === name);
    const tasks = () =>
      world.manager.view
        .tasksOfService(service('web').id)
        .map(({ id, createdAtMs }) => [id, createdAtMs]);
    await http.ask('POST', '/services/create', {
      Name: 'web',
      TaskTemplate: { ContainerSpec: { Image: 'web:1' } },
    });
    await http.ask('POST', '/services/create', {
      Name: 'tick',
      Labels: { 'shoal.cron.schedule': '* * * * *' },
      Mode: { ReplicatedJob: {} },
      TaskTemplate: { ContainerSpec: { Image: 'done:1' } },
    });
    await world.sleep(10_000);
    const nodes = victims[who](world);
    const before = tasks();
    for (const offMs of [hours * 3_600_000, 0]) {
      for (const node of nodes) node.skewMs = offMs;
      await world.sleep(15_000);
      const subject = nodes.length === 1 ? nodes[0].nodeId : '';
      expect(await named()).toEqual(offMs === 0 ? [] : [['clock-wrong', subject]]);
      const iteration = latestRun(service('tick'))?.iteration ?? -1;
      await world.sleep(61_000);
      expect(latestRun(service('tick')).iteration).toBeGreaterThan(iteration);
    }
    expect(world.manager.store.state.time.steps).toBe(nodes.length === 1 ? 0 : 2);
    expect(Math.abs(world.manager.view.clusterMs - world.clock.wallMs())).toBeLessThan(61_000);
    expect(tasks()).toEqual(before.map(([id, ms]) => [id, expect.closeTo(ms, -3)]));
    await http.ask('DELETE', '/services/tick');
  };
  const options = { ...calmOptions(1), ...fast, ...shape, faults: ['clockJump'] };
  expect((await runSeed({ seed: 1, options, script })).violation).toBeUndefined();
});

test('an idle manager stores its time without a revision, so its restart takes no step', async () => {
  const script = async (world: World): Promise<void> => {
    await world.sleep(20_000);
    const { revision } = world.manager.view;
    await world.sleep(700_000);
    expect(world.manager.view.revision).toBe(revision);
    world.kill(world.nodes[0]);
    await world.sleep(1000);
    world.ensureUp(world.nodes[0]);
    await world.sleep(20_000);
    expect(world.manager.store.state.time.steps).toBe(0);
  };
  const options = { ...calmOptions(1), ...fast, ...shape, managers: 1, workers: 0 };
  expect((await runSeed({ seed: 1, options, script })).violation).toBeUndefined();
});
