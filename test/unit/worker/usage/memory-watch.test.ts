import { expect, onTestFinished, test } from 'vitest';

import { readContainer } from '../../../../common/platform/engine/decode.ts';
import { taskLabels } from '../../../../common/pure/task-labels.ts';
import { containerView } from '../../../../worker/executor/docker/container-view.ts';
import { withMemoryCause } from '../../../../worker/executor/docker/memory-exit.ts';
import { MemoryWatch } from '../../../../worker/usage/memory-watch.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const mib = 2 ** 20;
const byNode = 'the node ran out of memory, and its kernel killed the container';

function start() {
  const clock = new VirtualClock({ wallStartMs: Date.UTC(2026, 0, 1) });
  const host = {
    totalBytes: 1000 * mib,
    availableBytes: 500 * mib,
    stalledPercent: 0,
    freeSwapBytes: 0,
    kills: 3,
    limitHits: 1,
  };
  const uses = { db: 200 * mib, leak: 400 * mib };
  const reports = [];
  const watch = new MemoryWatch({
    clock,
    memory: { read: () => ({ ...host }), runOomKiller: () => (host.kills += 1) > 0 },
    log: new KeptLog(),
    tasks: () => Object.keys(uses).map((id) => ({ taskId: id, serviceId: id })),
    inspect: async (containerId) => ({ containerId, state: 'running', pid: 1, startedAtMs: 0 }),
    gauges: { container: (id) => async () => ({ cpuNs: 0, memoryBytes: uses[id] }) },
    changed: () => reports.push(watch.report),
  });
  const stop = new AbortController();
  watch.run(stop.signal).catch(() => undefined);
  onTestFinished(() => stop.abort());
  const exit = ({ Memory = 0, agoMs = 0, ...state } = {}) => {
    const FinishedAt = new Date(clock.wallMs() - agoMs).toISOString();
    const details = readContainer({
      State: { Status: 'exited', ExitCode: 137, OOMKilled: true, FinishedAt, ...state },
      HostConfig: { Memory },
      Config: { Labels: { [taskLabels.serviceId]: 'leak' } },
    });
    return withMemoryCause(containerView(details), details, watch).exitCause;
  };
  return { clock, host, uses, reports, exit };
}

test.each([{ availableBytes: 40 * mib }, { availableBytes: 120 * mib, stalledPercent: 30 }])(
  'reports the shortage %j once, with the largest service, until a minute after it',
  async (shortage) => {
    const { clock, host, uses, reports } = start();
    Object.assign(host, shortage);
    await clock.advance(10_000);
    uses.leak += mib;
    await clock.advance(10_000);
    host.availableBytes = 500 * mib;
    await clock.advance(50_000);
    expect(reports).toMatchObject([
      { killed: false, largestServiceId: 'leak', largestBytes: 400 * mib },
    ]);
    await clock.advance(15_000);
    expect(reports.slice(1)).toEqual([undefined]);
  },
);

test('a container that stalls and dies at its own limit is no shortage', async () => {
  const { clock, host, reports, exit } = start();
  Object.assign(host, { stalledPercent: 90, limitHits: 2 });
  await clock.advance(2000);
  host.kills += 1;
  expect(exit({ Memory: 64 * mib })).toBe('the container ran out of memory');
  await clock.advance(10_000);
  expect(reports).toEqual([]);
});

test.each([0, 4096 * mib])(
  'names a leak with the limit %d that dies between two samples',
  async (Memory) => {
    const { clock, host, reports, exit } = start();
    host.kills += 1;
    expect(exit({ Memory })).toBe(byNode);
    await clock.advance(310_000);
    expect(reports).toMatchObject([
      { killed: true, killedServiceId: 'leak', largestServiceId: '' },
      undefined,
    ]);
  },
);

test.each([
  [1, {}, {}],
  [0, { freeSwapBytes: 500 * mib }, {}],
  [0, { stalledPercent: 20 }, {}],
  [0, { availableBytes: 100 * mib }, {}],
  [0, {}, { db: mib, leak: mib }],
])('runs the OOM killer %d times in a stall with %j %j', async (kills, reading, sizes) => {
  const { clock, host, uses } = start();
  Object.assign(host, { availableBytes: mib, stalledPercent: 80, kills: 0 }, reading);
  Object.assign(uses, sizes);
  await clock.advance(10_000);
  expect(host.kills).toBe(0);
  await clock.advance(12_000);
  expect(host.kills).toBe(kills);
});

test('an old kill and a plain SIGKILL raise no alarm', async () => {
  const { clock, reports, exit } = start();
  expect([exit({ agoMs: 3_600_000 }), exit({ OOMKilled: false })]).toEqual([byNode, undefined]);
  await clock.advance(10_000);
  expect(reports).toEqual([]);
});
