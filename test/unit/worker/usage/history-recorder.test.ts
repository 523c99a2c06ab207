import { expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { limits } from '../../../../common/pure/limits.ts';
import { seededRandom } from '../../../../common/pure/random.ts';
import { awaitSignal } from '../../../../common/run/await-signal.ts';
import { newTrafficReport } from '../../../../proto/gen/traffic.ts';
import { loadHistory, saveHistory } from '../../../../worker/usage/history-file.ts';
import { SeriesTable } from '../../../../worker/usage/series-table.ts';
import { MemoryDisk } from '../../../lib/fakes/memory-disk.ts';
import { HistoryRig } from '../../../lib/worker/history-rig.ts';

const minuteMs = 60_000;
const hourMs = 3_600_000;

test('sums the tasks of a service, and counts its requests', async () => {
  await using rig = await HistoryRig.start();
  rig.runTask('t1', 'web');
  rig.runTask('t2', 'web');
  await rig.clock.advance(20_000);
  rig.count('web', { requests: 50, errors: 10, latencySumMs: 200 });
  await rig.clock.advance(10_000);
  rig.tasks.delete('t1');
  await rig.clock.advance(10_000);
  rig.tasks.clear();
  await rig.clock.advance(10_000);
  expect(await rig.last(7, 'web', 'cpuPercent')).toEqual([-1, 50, 50, 50, 25, 0, -1]);
  expect(await rig.last(7, 'web', 'memoryBytes')).toEqual([-1, 2048, 2048, 2048, 1024, 0, -1]);
  expect(await rig.last(5, 'web', 'requests')).toEqual([0, 5, 0, 0, -1]);
  expect((await rig.report('web', '24h')).steps.at(-1)).toMatchObject({
    cpuPercent: 35,
    requests: 1,
    errors: 0.2,
    latencySumMs: 4,
  });
  expect(await rig.last(2, '', 'cpuPercent')).toEqual([100, -1]);
  expect(rig.inspected).toEqual(['t1', 't2']);
});

test('requests have a gap while the node has no session', async () => {
  await using rig = await HistoryRig.start();
  await rig.clock.advance(15_000);
  rig.recorder.followTraffic(false);
  await rig.clock.advance(10_000);
  rig.recorder.followTraffic(true);
  await rig.clock.advance(15_000);
  expect(await rig.last(5, 'web', 'requests')).toEqual([0, -1, -1, 0, -1]);
});

test('requests have a gap where the proxy has dropped its counts', async () => {
  await using rig = await HistoryRig.start();
  await rig.clock.advance(15_000);
  rig.recorder.countTraffic(newTrafficReport({ first: true }));
  await rig.clock.advance(15_000);
  expect(await rig.last(4, 'web', 'requests')).toEqual([0, -1, 0, -1]);
});

test.each([
  [NaN, 0],
  [1e300, 0],
  [0, Infinity],
])('a file with the times %d and %d is refused', async (timeMs, aheadMs) => {
  const disk = new MemoryDisk({ random: seededRandom(1) });
  await saveHistory(disk, '/history', { table: new SeriesTable(timeMs), aheadMs });
  await expect(loadHistory(disk, '/history')).rejects.toMatchObject({ code: 'corrupt' });
});

test('a task that cannot be measured is a gap with a reason, and a hung engine stops nothing else', async () => {
  await using rig = await HistoryRig.start();
  rig.runTask('t1', 'web');
  await rig.clock.advance(10_000);
  rig.runTask('t2', 'db');
  rig.beforeInspect = (signal) => awaitSignal(new Promise(() => {}), signal);
  await rig.clock.advance(13_000);
  expect(await rig.last(2, 'web', 'cpuPercent')).toEqual([25, -1]);
  expect(await rig.last(2, 'db', 'cpuPercent')).toEqual([-1, -1]);
  expect((await rig.report('db')).problem).toBe("it cannot read its tasks' cgroups");
});

test('each range forgets what is older, and a series ends a day after its last value', async () => {
  await using rig = await HistoryRig.start();
  rig.runTask('t1', 'web');
  await rig.clock.advance(minuteMs);
  rig.tasks.clear();
  await rig.clock.advance(20 * minuteMs);
  const peak = async (range) =>
    Math.max(...(await rig.report('web', range)).steps.map((step) => step.cpuPercent));
  expect([await peak('15m'), await peak('1h')]).toEqual([0, 25]);
  await rig.restart(23 * hourMs);
  await rig.clock.advance(10_000);
  expect([await peak('6h'), await peak('24h')]).toEqual([0, 2.5]);
  await rig.restart(hourMs);
  await rig.clock.advance(10_000);
  expect(await peak('24h')).toBe(0);
  expect((await rig.report('web')).hadTasks).toBe(false);
});

test.each([-48 * hourMs, 48 * hourMs])('a clock jump of %d ms changes nothing', async (jumpMs) => {
  await using rig = await HistoryRig.start();
  rig.runTask('t1', 'web');
  await rig.clock.advance(20_000);
  rig.clock.shiftWall(jumpMs);
  await rig.clock.advance(10_000);
  await rig.restart(20_000);
  rig.tasks.clear();
  await rig.clock.advance(10_000);
  expect(await rig.last(8, 'web', 'cpuPercent')).toEqual([-1, 25, 25, 25, -1, -1, 0, -1]);
});

test('a clock that went back while the daemon was stopped loses nothing', async () => {
  await using rig = await HistoryRig.start();
  rig.runTask('t1', 'web');
  await rig.clock.advance(20_000);
  await rig.restart(0, () => rig.clock.shiftWall(-hourMs));
  await rig.clock.advance(20_000);
  const values = await rig.last(90, 'web', 'memoryBytes');
  expect(values.filter((value) => value !== -1)).toEqual([1024, 1024, 1024]);
});

test('the file is written every half hour, and a damaged one or a full disk costs only the history', async () => {
  await using rig = await HistoryRig.start();
  await rig.clock.advance(29 * minuteMs);
  expect(await rig.disk.list('/worker')).toEqual([]);
  await rig.clock.advance(minuteMs);
  expect(await rig.disk.list('/worker')).toMatchObject([{ name: 'history' }]);

  const error = new ShoalError('limitExceeded', 'the disk is full');
  rig.disk.failOn({ operation: 'write', nth: 2, error });
  await rig.restart(0);
  expect(await rig.disk.list('/worker')).toMatchObject([{ name: 'history' }]);
  expect(await rig.last(3, '', 'cpuPercent')).toEqual([100, 100, -1]);

  await rig.restart(0, () => rig.disk.corrupt('/worker/history', 100));
  await rig.clock.advance(10_000);
  expect(await rig.last(3, '', 'cpuPercent')).toEqual([-1, 100, -1]);
  expect(rig.log.lines.map(({ message }) => message)).toEqual([
    'cannot save the history',
    'cannot read the history; starting without it',
  ]);
});

test('a full table refuses new series until one has been idle for a while', async () => {
  await using rig = await HistoryRig.start();
  for (let index = 0; index < limits.historySeries; index++)
    rig.count(`s${index}`, { requests: 1 });
  await rig.clock.advance(10_000);
  const last = `s${limits.historySeries - 1}`;
  expect(await rig.report(last)).toMatchObject({
    hadRequests: false,
    problem: 'it keeps at most 1000 series',
  });
  await rig.clock.advance(16 * minuteMs);
  rig.count(last, { requests: 1 });
  await rig.clock.advance(10_000);
  expect(await rig.report(last)).toMatchObject({ hadRequests: true, problem: '' });
  expect((await rig.report('s0')).hadRequests).toBe(false);
});

test('a slow read of the file loses nothing, and does not hold up a shutdown', async () => {
  await using rig = await HistoryRig.start();
  rig.runTask('t1', 'web');
  await rig.clock.advance(20_000);
  rig.tasks.clear();
  const read = rig.disk.readFile.bind(rig.disk);
  const disk = Promise.withResolvers<void>();
  rig.disk.readFile = (path) => disk.promise.then(() => read(path));
  await rig.restart(0);
  await rig.clock.advance(minuteMs);
  await rig.restart(0);
  disk.resolve();
  await rig.clock.advance(10_000);
  expect(await rig.last(90, 'web', 'cpuPercent')).toContain(25);
});
