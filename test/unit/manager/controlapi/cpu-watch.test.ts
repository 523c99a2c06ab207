import { expect, onTestFinished, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { CpuWatch } from '../../../../manager/agents/usage/cpu-watch.ts';
import { noTraffic } from '../../../../manager/traffic/traffic-view.ts';
import { NodeState, Table, TaskState } from '../../../../proto/gen/objects.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

/** The service `web` runs on the nodes a and b. */
function start() {
  const clock = new VirtualClock();
  const runningSinceMs = clock.wallMs();
  const sum = { ...noTraffic };
  const web = { id: 'web', current: { spec: {} } };
  const rig = { clock, asked: [], figures: { a: { cpuPercent: 30 }, b: { cpuPercent: 50 } } };
  const view = {
    eachService: () => [web],
    service: () => web,
    node: () => ({ status: { state: NodeState.nodeReady } }),
    tasksOfService: () =>
      ['a', 'b'].map((nodeId) => ({
        id: nodeId,
        nodeId,
        reportedState: TaskState.running,
        runningSinceMs,
        revision: { version: 1 },
      })),
  };
  let notify;
  const watch = new CpuWatch({
    clock,
    view: () => view,
    traffic: { read: () => ({ sum }) },
    subscribe: (handler) => {
      notify = handler;
      return () => undefined;
    },
    channelTo: (id) => ({
      unary: async () => {
        rig.asked.push(id);
        if (rig.figures[id] === undefined) throw new ShoalError('timeout', 'deadline passed');
        const taskCpu = [{ taskId: id, cpuPercent: rig.figures[id].cpuPercent }];
        return { services: [{ serviceId: 'web', unmeasured: 0, taskCpu, ...rig.figures[id] }] };
      },
    }),
  });
  const controller = new AbortController();
  void watch.run(controller.signal);
  onTestFinished(() => controller.abort());
  const scaleBy = (cpu) => {
    web.current.spec.scaling = { cpu };
    notify([{ table: Table.services, after: web }]);
  };
  const use = (percent) => {
    for (const taskId of ['a', 'b'])
      rig.figures[taskId] = { cpuPercent: percent, taskCpu: [{ taskId, cpuPercent: percent }] };
  };
  return { ...rig, sum, use, scaleBy, read: () => watch.read('web', clock.nowMs(), -Infinity) };
}

test('nodes are asked only while a service scales by CPU', async () => {
  const { clock, asked, scaleBy, read } = start();
  await clock.advance(5000);
  expect(asked).toEqual([]);
  scaleBy(70);
  await clock.advance(100);
  expect(read()).toEqual({ burst: 80, steady: 80, isComplete: true });
  scaleBy(0);
  await clock.advance(5000);
  expect(asked).toEqual(['a', 'b']);
});

test.each([undefined, { cpuPercent: 0, unmeasured: 1 }])(
  'the answer %o leaves a lower bound',
  async (answer) => {
    const { clock, figures, scaleBy, read } = start();
    figures.b = answer;
    scaleBy(70);
    await clock.advance(3000);
    expect(read()).toEqual({ burst: 30, steady: 30, isComplete: false });
  },
);

test('the CPU use of a start is not load, and that after it is', async () => {
  const { clock, use, scaleBy, read } = start();
  use(100);
  scaleBy(50);
  await clock.advance(40_000);
  expect(read()).toEqual({ burst: 0, steady: 0, isComplete: false });
  use(1);
  await clock.advance(5000);
  use(100);
  await clock.advance(1000);
  expect(read()).toMatchObject({ burst: 200, isComplete: true });
});

test.each([
  ['after 90 s', {}, 91_000],
  ['at once if requests explain it', { requests: 9, meanInFlight: 4, latencySumMs: 4000 }, 2000],
])('CPU use that never falls is load %s', async (_, traffic, ms) => {
  const { clock, sum, use, scaleBy, read } = start();
  Object.assign(sum, traffic);
  use(100);
  scaleBy(50);
  await clock.advance(ms);
  expect(read().burst).toBe(200);
});
