import { expect, onTestFinished, test } from 'vitest';

import { watchFrozen } from '../../../../worker/backups/leftover-pauses.ts';
import { VolumeWriters } from '../../../../worker/backups/volume-writers.ts';
import { EngineBackupContainers } from '../../../../worker/backups/platform/backup-containers.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const refusal = 'container db is still frozen after a pause';
const nothing = async () => undefined;

/** A node whose engine fails each unpause. */
function nodeWith(cgroup) {
  const clock = new VirtualClock();
  const stop = new AbortController();
  const State = { Status: 'running' };
  onTestFinished(() => stop.abort());
  const watchdogs = [];
  const reports = [];
  const report = { ids: [] };
  let state = 'frozen';
  const freezer = { state: () => state, set: () => cgroup === 'writable' && (state = 'thawed') };
  const request = async ({ path }) => {
    if (path.endsWith('/unpause')) throw new Error('no answer');
    State.Status = 'paused';
    return { text: '' };
  };
  const containers = new EngineBackupContainers(
    { transport: { request }, markerDirectory: '/paused' },
    {
      mkdir: nothing,
      writeFile: nothing,
      readdir: async () => [],
      freezerOf: () => (cgroup === 'hidden' ? undefined : freezer),
      startPauseWatchdog: async () => ({
        dismiss: () => undefined,
        closed: new Promise((resolve) => watchdogs.push(resolve)),
      }),
    },
  );
  const users = async () => [{ containerId: 'db', containerName: 'db', mounts: ['data'] }];
  const engine = { inspectContainer: async () => ({ State }) };
  const writers = new VolumeWriters({ copies: { host: { users } }, containers, engine, clock });
  const changed = () => reports.push(report.ids);
  watchFrozen({ containers, clock, changed }, report, stop.signal).catch(nothing);
  const copy = async () => {
    const pause = { limitMs: 2000, prepare: nothing, read: async () => 'copied', ended: nothing };
    const result = writers
      .paused([{ name: 'data' }], pause, stop.signal)
      .catch((error: unknown) => error.message);
    await clock.advance(25_000);
    return await result;
  };
  return { clock, copy, reports, watchdogs };
}

test.each(['read-only', 'hidden'])('a frozen %s cgroup is reported and retried', async (cgroup) => {
  const { clock, copy, reports, watchdogs } = nodeWith(cgroup);
  expect([await copy(), await copy()]).toEqual([refusal, refusal]);
  for (const exitCode of [1, 0]) {
    expect(reports).toEqual([['db']]);
    watchdogs.at(-1)(exitCode);
    await clock.advance(5000);
  }
  expect(reports).toEqual([['db'], []]);
});

test('a thawed container that the engine shows as paused is not copied again', async () => {
  const { copy, reports } = nodeWith('writable');
  expect([await copy(), await copy(), reports]).toEqual([
    'copied',
    expect.stringContaining('an earlier pause'),
    [],
  ]);
});

test('a node with many containers and a slow engine pauses before the other nodes give up', async () => {
  const clock = new VirtualClock();
  const { signal } = new AbortController();
  const users = async () =>
    Array.from({ length: 12 }, (_, at) => ({ containerId: `c${at}`, mounts: ['data'] }));
  const inspectContainer = async (id) => {
    await clock.sleep(500, signal);
    return { State: { Status: id === 'c0' ? 'running' : 'exited' } };
  };
  const held = [];
  const containers = {
    pause: async (ids) => void held.push(...ids),
    isHeld: (id) => held.includes(id),
    resumeLeftovers: async () => [],
    wasMounted: async () => false,
  };
  const parts = { copies: { host: { users } }, containers, engine: { inspectContainer }, clock };
  const startedMs = clock.nowMs();
  const read = async () => clock.nowMs() - startedMs;
  const pause = { limitMs: 2000, prepare: nothing, read, ended: nothing };
  const waitedMs = new VolumeWriters(parts).paused([{ name: 'data' }], pause, signal);
  await clock.advance(25_000);
  expect(held).toEqual(['c0']);
  expect(await waitedMs).toBeLessThan(5000);
});
