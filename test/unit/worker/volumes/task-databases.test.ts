import { expect, it, vi } from 'vitest';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { TaskState } from '../../../../proto/gen/objects.ts';
import { TaskDatabases } from '../../../../worker/volumes/task-databases.ts';
import { TaskGroup } from '../../../../common/run/task-group.ts';
import { TaskSet } from '../../../../worker/agent/task-set.ts';
import { FakeExecutor } from '../../../lib/fakes/fake-executor.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

it('repeats the checkpoint of an exit until it succeeds, and then no more', async () => {
  const checkpoint = vi
    .fn<() => Promise<void>>()
    .mockRejectedValueOnce(new ShoalError('diskFull', 'no space'));
  const databases = new TaskDatabases({
    changed: () => undefined,
    host: { checkpoint },
    clock: { nowMs: () => 0 },
  });
  const assignment = { spec: { container: { trees: [{ writable: true }] } } };
  const exit = (startedAtMs) =>
    databases.observe(
      assignment,
      { state: TaskState.running },
      { taskId: 't', state: 'exited', startedAtMs },
    );
  await expect(exit(1)).rejects.toThrow('no space');
  for (const startedAtMs of [1, 1, 2]) await exit(startedAtMs);
  expect(checkpoint).toHaveBeenCalledTimes(3);
});

it.each([
  [['exited'], 0],
  [['running', 'exited'], 1],
])('an ended task whose container is %j gets %i checkpoints', async (states, count) => {
  const checkpoint = vi.fn<() => Promise<void>>();
  const databases = new TaskDatabases({
    changed: () => undefined,
    host: { checkpoint },
    clock: { nowMs: () => 0 },
  });
  const assignment = { spec: { container: { trees: [{ writable: true }] } } };
  for (const state of states)
    await databases.observe(assignment, { state: TaskState.failed }, { taskId: 't', state });
  expect(checkpoint).toHaveBeenCalledTimes(count);
});

it.each([
  [['exited'], 1],
  [['running', 'exited'], 1],
  [['exited', 'running'], 0],
])('a container that is seen as %j gets %i searches of its layer', async (states, count) => {
  const clock = new VirtualClock();
  const searchLayer = vi.fn<() => Promise<unknown>>(async () => [
    { database: 'SQLite', path: '/app.db' },
  ]);
  const host = { find: async () => [] };
  const databases = new TaskDatabases({ changed: () => undefined, host, clock });
  await using group = new TaskGroup();
  group.spawn('search', (signal) => databases.run(signal));
  for (const state of states)
    await databases.observe({}, { state: TaskState.running }, { taskId: 't', state, searchLayer });
  await clock.advance(3_600_000);
  expect([searchLayer.mock.calls.length, databases.seen.length]).toEqual([count, count]);
});

it("keeps a stopped container's databases known if its layer is too large to search", async () => {
  const clock = new VirtualClock();
  const host = { find: async () => [{ database: 'SQLite', path: '/app.db' }] };
  const databases = new TaskDatabases({ changed: () => undefined, host, clock });
  await using group = new TaskGroup();
  group.spawn('search', (signal) => databases.run(signal));
  for (const state of ['running', 'exited']) {
    const container = { taskId: 't', state, searchLayer: async () => 'tooLarge' };
    await databases.observe({}, { state: TaskState.running }, container);
    await clock.advance(60_000);
  }
  expect(databases.seen).toMatchObject([{ path: '/app.db' }]);
});

it('keeps an orphan, with a warning, until the engine has handed over its log', async () => {
  const clock = new VirtualClock();
  const executor = new FakeExecutor();
  const checkpoint = vi
    .fn<() => Promise<void>>()
    .mockRejectedValueOnce(new ShoalError('engineRefused', 'cannot mount'));
  const databases = new TaskDatabases({ changed: () => undefined, host: { checkpoint }, clock });
  await using group = new TaskGroup();
  const secrets = { releaseOthers: async () => undefined };
  executor.put('stray', { state: 'running' });
  new TaskSet({ executor, databases, secrets, clock, group, log: new KeptLog() }).removeOrphans();
  await clock.settle();
  expect(executor.containers.size).toBe(1);
  expect(databases.warnings).toEqual([expect.stringContaining('docker rm')]);
  await clock.advance(3000);
  expect([executor.containers.size, databases.warnings]).toEqual([0, []]);
});
