import { expect, onTestFinished, test } from 'vitest';

import { readContainer } from '../../../../common/platform/engine/decode.ts';
import { taskLabels } from '../../../../common/pure/docker/task-labels.ts';
import { containerView } from '../../../../worker/executor/docker/container-view.ts';
import { withMemoryCause } from '../../../../worker/executor/docker/memory-exit.ts';
import { MemoryWatch } from '../../../../worker/usage/memory-watch.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const mib = 2 ** 20;
const byNode = 'the node ran out of memory, and its kernel killed the container';

function start(uses = { db: 200 * mib, leak: 400 * mib }) {
  const clock = new VirtualClock({ wallStartMs: Date.UTC(2026, 0, 1) });
  const host = {
    totalBytes: 1000 * mib,
    availableBytes: 500 * mib,
    stalledPercent: 0,
    freeSwapBytes: 0,
    kills: 3,
    limitHits: 1,
  };
  const processes = new Map();
  const killed = [];
  const reports = [];
  const watch = new MemoryWatch({
    clock,
    memory: {
      read: () => ({ ...host }),
      processesOutside: async () => new Map(processes),
      killContainer: (id) => killed.push(id) > 0,
    },
    log: new KeptLog(),
    tasks: () => Object.keys(uses).map((id) => ({ taskId: id, serviceId: id.split('.')[0] })),
    inspect: async (containerId) => ({ containerId, state: 'running', pid: 1, startedAtMs: 0 }),
    gauges: {
      container: (id) => async () => ({ cpuNs: 0, memoryBytes: uses[id], heldBytes: uses[id] }),
    },
    changed: () => reports.push(watch.report),
  });
  const stop = new AbortController();
  watch.run(stop.signal).catch(() => undefined);
  onTestFinished(() => stop.abort());
  const exit = ({ Memory = 0, agoMs = 0, ...state } = {}) => {
    const FinishedAt = new Date(clock.wallMs() - agoMs).toISOString();
    const details = readContainer({
      Id: 'leak',
      State: { Status: 'exited', ExitCode: 137, OOMKilled: true, FinishedAt, ...state },
      HostConfig: { Memory },
      Config: { Labels: { [taskLabels.serviceId]: 'leak' } },
    });
    return withMemoryCause(containerView(details), details, watch).exitCause;
  };
  /** Each step gives MiB to tasks, to the host's process `java`, or to its `tmpfs`. */
  const grow = async (steps) => {
    for (const step of steps) {
      await clock.advance(20_000);
      for (const [name, size] of Object.entries(step)) {
        host.availableBytes -= size * mib;
        if (name === 'java') processes.set(name, (processes.get(name) ?? 0) + size * mib);
        else if (name !== 'tmpfs') uses[name] = (uses[name] ?? 0) + size * mib;
      }
    }
  };
  return { clock, host, uses, reports, exit, killed, grow };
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
  ['a leak', [{ leak: 499 }], ['leak'], undefined],
  ['a leak beside a larger database', [{ db: 340 }, { leak: 159 }], ['leak'], undefined],
  ['a leak beside a larger process', [{ java: 340 }, { leak: 159 }], ['leak'], undefined],
  ['one of two replicas', [{ 'web.1': 99, 'web.2': 400 }], ['web.2'], undefined],
  ["the host's leak", [{ db: 340 }, { java: 159 }], [], 'java'],
  [
    "the host's slow leak and a task's peak",
    [{ java: 340 }, { java: 105 }, { db: 54 }],
    [],
    'java',
  ],
  ["the host's leak on a full node", [{ db: 430 }, { java: 69 }], [], 'java'],
  ["the host's files", [{ tmpfs: 499 }], [], ''],
  ['small tasks', [{ db: 340 }, { one: 80, two: 79 }], [], undefined],
])('a stall by %s %j kills %j', async (_, steps, victims, process) => {
  const { clock, host, grow, killed, reports } = start({ db: 200 * mib });
  await grow(steps);
  host.stalledPercent = 80;
  await clock.advance(9000);
  expect(killed).toEqual([]);
  await clock.advance(9000);
  expect(killed).toEqual(victims);
  expect(reports.at(-1)).toMatchObject({
    killedServiceId: victims.join().split('.')[0],
    outsideTasks: process !== undefined,
    outsideProcess: process ?? '',
  });
});

test.each([{ freeSwapBytes: 100 * mib }, { stalledPercent: 20 }, { availableBytes: 100 * mib }])(
  'a leak is not killed with %j',
  async (reading) => {
    const { clock, host, grow, killed } = start();
    await grow([{ leak: 499 }]);
    Object.assign(host, { stalledPercent: 80 }, reading);
    await clock.advance(60_000);
    expect(killed).toEqual([]);
  },
);

test('the killed run says why it ended, and a lasting stall kills no other task', async () => {
  const { clock, host, uses, grow, killed, exit } = start();
  await grow([{ leak: 489, db: 10 }]);
  host.stalledPercent = 80;
  await clock.advance(18_000);
  delete uses.leak;
  await clock.advance(60_000);
  expect(killed).toEqual(['leak']);
  expect(exit({ OOMKilled: false })).toContain('Shoal killed the container');
  expect(exit({ OOMKilled: false, StartedAt: '2026-01-01T00:01:00Z' })).toBeUndefined();
});

test("the host's process stays named while it dies, but not for a later kill", async () => {
  const { clock, host, grow, reports, exit } = start();
  await grow([{ java: 499 }, { java: -499, tmpfs: 499 }, { tmpfs: -499 }, {}]);
  expect(reports).toMatchObject([{ outsideProcess: 'java' }]);
  host.kills += 1;
  exit();
  await clock.advance(4000);
  expect(reports.at(-1)).toMatchObject({ killedServiceId: 'leak', outsideTasks: false });
});

test('an old kill and a plain SIGKILL raise no alarm', async () => {
  const { clock, reports, exit } = start();
  expect([exit({ agoMs: 3_600_000 }), exit({ OOMKilled: false })]).toEqual([byNode, undefined]);
  await clock.advance(10_000);
  expect(reports).toEqual([]);
});
