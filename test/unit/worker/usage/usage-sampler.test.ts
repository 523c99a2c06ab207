import { expect, test } from 'vitest';

import { usageReportMs } from '../../../../manager/agents/usage/service-poll.ts';
import { readContainerStats } from '../../../../common/platform/engine/stats.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { limits } from '../../../../common/pure/limits.ts';
import { taskLabels } from '../../../../common/pure/docker/task-labels.ts';
import { UsageSampler } from '../../../../worker/usage/usage-sampler.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

/** An engine with four cores, on which each container uses half a core and 100 bytes. */
function start(ids, odd = {}) {
  const clock = new VirtualClock();
  const reads = [];
  const engine = {
    listContainers: async () =>
      ids.map((Id) => ({
        Id,
        State: Id === 'exited' ? 'exited' : 'running',
        Labels: { [taskLabels.serviceId]: Id.split('.')[0] },
      })),
    containerStats: async (id, signal) => {
      reads.push(id);
      const ns = (clock.nowMs() + 1) * 1e6;
      const usual = { cpuNs: ns / 2, systemCpuNs: ns * 4, cpus: 4, memoryBytes: 100 };
      return (await odd[id]?.(signal)) ?? usual;
    },
  };
  const sampler = new UsageSampler({ nodeId: 'n', engine, clock });
  const report = async () => {
    let result;
    void sampler.reportUsage({ serviceIds: [] }, { signal: new AbortController().signal }).then(
      ({ services }) => (result = services),
      (error: unknown) => (result = error),
    );
    await clock.advanceUntil(() => result !== undefined, usageReportMs);
    return result;
  };
  return { clock, engine, reads, sampler, report };
}

test('sums the running containers by service', async () => {
  expect(await start(['web.1', 'db.1', 'web.2', 'exited']).report()).toMatchObject([
    { serviceId: 'web', tasks: 2, unmeasured: 0, cpuPercent: 100, memoryBytes: 200 },
    { serviceId: 'db', tasks: 1, unmeasured: 0, cpuPercent: 50, memoryBytes: 100 },
  ]);
});

test('callers share readings, and nothing is read while nobody asks', async () => {
  const { clock, reads, sampler, report } = start(['web.1']);
  const other = sampler.reportUsage({ serviceIds: [] }, { signal: new AbortController().signal });
  expect(await report()).toBe((await other).services);
  await report();
  expect(reads).toHaveLength(2);
  await clock.advance(limits.usageReuseMs);
  await report();
  expect(reads).toHaveLength(3);
  await clock.advance(3_600_000);
  expect(reads).toHaveLength(3);
  // The old reading would give the average of an hour.
  await report();
  expect(reads).toHaveLength(5);
});

test('many containers are measured in turns', async () => {
  const ids = Array.from({ length: limits.usageBatch + 10 }, (_, slot) => `web.${slot}`);
  const { clock, reads, report } = start(ids);
  expect(await report()).toMatchObject([{ tasks: ids.length, unmeasured: 10 }]);
  await clock.advance(limits.usageReuseMs);
  reads.length = 0;
  expect(await report()).toMatchObject([{ unmeasured: 0, cpuPercent: ids.length * 50 }]);
  expect(new Set(reads).size).toBe(limits.usageBatch);
});

test('a container that hangs, stops or vanishes is left out', async () => {
  const { clock, report } = start(['web.1', 'web.2', 'web.3', 'web.4'], {
    'web.2': (signal) => clock.sleep(1e9, signal),
    'web.3': () => readContainerStats({ cpu_stats: { cpu_usage: {} }, memory_stats: {} }),
    'web.4': () => Promise.reject(new ShoalError('notFound', 'no such container')),
  });
  expect(await report()).toMatchObject([{ tasks: 4, unmeasured: 3, memoryBytes: 100 }]);
});

test('an engine that hangs fails the report', async () => {
  const { clock, engine, report } = start([]);
  engine.listContainers = (_, signal) => clock.sleep(1e9, signal);
  expect(await report()).toMatchObject({ message: 'its engine does not respond' });
});

test.each([
  ['cgroup v1', { total_inactive_file: 300, inactive_file: 1, cache: 500 }, 700],
  ['cgroup v2', { inactive_file: 200, file: 500 }, 800],
  ['a cache above the usage', { inactive_file: 2000 }, 1000],
  ['no counters', null, 1000],
])('memory with %s', (_, stats, expected) => {
  expect(readContainerStats({ memory_stats: { usage: 1000, stats } }).memoryBytes).toBe(expected);
});

test('the cores are the online ones, or else those with a counter', () => {
  const cpu_usage = { total_usage: 5, percpu_usage: [1, 4, 0] };
  const read = (more) =>
    readContainerStats({ cpu_stats: { cpu_usage, system_cpu_usage: 9, ...more } });
  expect(read({ online_cpus: 2 })).toMatchObject({ cpuNs: 5, systemCpuNs: 9, cpus: 2 });
  expect(read({}).cpus).toBe(3);
});

test('only the services that a request names are measured', async () => {
  const { clock, reads, sampler } = start(['web.1', 'db.1']);
  const report = sampler.reportUsage({ serviceIds: ['db'] }, new AbortController());
  await clock.advance(1000);
  expect((await report).services).toMatchObject([{ serviceId: 'db', cpuPercent: 50 }]);
  expect(reads).toHaveLength(2);
});
