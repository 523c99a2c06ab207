import { expect, onTestFinished, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { CpuWatch } from '../../../../manager/agents/usage/cpu-watch.ts';
import { NodeState, Table, TaskState } from '../../../../proto/gen/objects.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

/** The service `web` runs on the nodes a and b. */
function start() {
  const clock = new VirtualClock();
  const web = { id: 'web', current: { spec: {} } };
  const rig = { clock, asked: [], figures: { a: { cpuPercent: 30 }, b: { cpuPercent: 50 } } };
  const view = {
    eachService: () => [web],
    service: () => web,
    node: () => ({ status: { state: NodeState.nodeReady } }),
    tasksOfService: () =>
      ['a', 'b'].map((nodeId) => ({ nodeId, reportedState: TaskState.running })),
  };
  let notify;
  const watch = new CpuWatch({
    clock,
    view: () => view,
    subscribe: (handler) => {
      notify = handler;
      return () => undefined;
    },
    channelTo: (id) => ({
      unary: async () => {
        rig.asked.push(id);
        if (rig.figures[id] === undefined) throw new ShoalError('timeout', 'deadline passed');
        return { services: [{ serviceId: 'web', unmeasured: 0, ...rig.figures[id] }] };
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
  return { ...rig, scaleBy, read: () => watch.read('web', clock.nowMs()) };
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
