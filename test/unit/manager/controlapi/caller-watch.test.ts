// From a node's connection table to the leader's knowledge of a service's callers.
import { expect, onTestFinished, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { CallerWatch } from '../../../../manager/agents/usage/caller-watch.ts';
import { NodeState, TaskState } from '../../../../proto/gen/objects.ts';
import { CallerReports } from '../../../../worker/network/caller-reports.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const flow = (state, port = 40_000) =>
  `tcp      6 100 ${state} src=10.0.1.9 dst=10.0.1.2 sport=${port} dport=80 src=10.0.1.5 dst=10.0.1.9 sport=80 dport=${port} [ASSURED] mark=0 use=1\n`;
const failing = (code) => () => {
  throw new ShoalError(code, 'no report');
};

test.each([
  ['an open connection', () => flow('ESTABLISHED'), 0],
  ['short connections', (nowMs) => flow('TIME_WAIT', nowMs), 0],
  ['a connection that has ended', () => flow('TIME_WAIT'), 20_000],
  ['only requests of its route', () => '', 20_000],
  ['a node that does not answer', failing('timeout'), 0],
])('a service with %s', async (_, listing, quietMs) => {
  const clock = new VirtualClock();
  const addresses = [
    { networkId: 'ingress', address: '10.0.0.5/24' },
    { networkId: 'back', address: '10.0.1.5/24' },
  ];
  const run = async ({ args }) => ({
    exitCode: 0,
    stdout: args.includes('10.0.1.5') ? listing(clock.nowMs()) : flow('ESTABLISHED'),
  });
  const node = new CallerReports({
    nodeId: 'a',
    commands: { run },
    setOf: () => ({ members: [{ nodeId: 'a', addresses }], networks: [{ networkId: 'back' }] }),
  });
  const web = { id: 'web', current: { spec: { scaling: { min: 0 }, task: { networks: [{}] } } } };
  const view = {
    eachService: () => [web],
    service: () => web,
    node: () => ({ status: { state: NodeState.nodeReady } }),
    tasksOfService: () => [{ nodeId: 'a', reportedState: TaskState.running }],
  };
  const watch = new CallerWatch({
    clock,
    view: () => view,
    subscribe: () => () => undefined,
    channelTo: () => ({ unary: (_method, request, call) => node.reportCallers(request, call) }),
  });
  const controller = new AbortController();
  void watch.run(controller.signal);
  onTestFinished(() => controller.abort());
  await clock.settle();
  await clock.advance(22_000);
  expect(watch.quietMs('web')).toBe(quietMs);
});
