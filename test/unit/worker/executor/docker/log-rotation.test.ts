import { expect, test, vi } from 'vitest';
import { ShoalError } from '../../../../../common/pure/errors.ts';
import { newLogDriver } from '../../../../../proto/gen/specs.ts';
import { assignmentOf, makeWorld, signal, silent } from '../../../../lib/worker/executor-world.ts';

const rotated = { Type: 'json-file', Config: { 'max-size': '10m', 'max-file': '3' } };
const rotating = (id) => assignmentOf(id, {}, { rotatesLogs: true });

/** Prepares the tasks at once, and returns the log settings of all containers on the engine. */
async function logsOf({ executor, engine, run }, ...tasks) {
  await run(Promise.all(tasks.map((task) => executor.prepare(task, silent, signal))));
  return engine.containers().map(({ body }) => body.HostConfig.LogConfig);
}

test('logs rotate on an engine without a setting, which is probed once', async () => {
  const world = makeWorld();
  await logsOf(world, rotating('a'), rotating('b'));
  const all = await logsOf(world, rotating('c'));
  expect(all).toEqual([rotated, rotated, rotated]);
  expect(world.engine.callCount('create')).toBe(4);
});

test.each([
  { Type: 'journald', Config: {} },
  { Type: 'json-file', Config: { 'max-size': '1g' } },
])("the engine's setting %j stays", async (LogConfig) => {
  const world = makeWorld();
  vi.spyOn(world.engine, 'inspectContainer').mockResolvedValueOnce({ LogConfig });
  expect(await logsOf(world, rotating('a'))).toEqual([undefined]);
});

test("the service's setting stays, and other tasks get none", async () => {
  const own = rotating('a');
  const spec = { ...own.spec, logDriver: newLogDriver({ name: 'json-file' }) };
  const world = makeWorld();
  await logsOf(world, { ...own, spec });
  expect(await logsOf(world, assignmentOf('b'))).toEqual([
    { Type: 'json-file', Config: {} },
    undefined,
  ]);
});

test('a refused probe does not fail the task, and the next probe removes what it left', async () => {
  const world = makeWorld();
  const refusal = new ShoalError('engineRefused', 'denied');
  vi.spyOn(world.engine, 'inspectContainer').mockRejectedValueOnce(refusal);
  await logsOf(world, rotating('a'));
  expect(await logsOf(world, rotating('b'))).toEqual([undefined, rotated]);
});

test('the removal of a task also removes what its interrupted probe has left', async () => {
  const world = makeWorld();
  const broken = new ShoalError('engineUnavailable', 'the connection broke');
  vi.spyOn(world.engine, 'inspectContainer').mockRejectedValueOnce(broken);
  await expect(logsOf(world, rotating('a'))).rejects.toThrow('broke');
  expect(world.engine.containers()).toHaveLength(1);
  await world.run(world.executor.remove('a', signal));
  expect(world.engine.containers()).toEqual([]);
});
