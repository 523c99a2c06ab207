import { expect, test } from 'vitest';

import { interruptedCode } from '../../../../common/pure/docker/restart-rules.ts';
import { newAssignment } from '../../../../proto/gen/dispatcher.ts';
import { newTaskStatus, TaskState } from '../../../../proto/gen/objects.ts';
import { StartOrder } from '../../../../worker/agent/start-order.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

function returning(fields) {
  return {
    assignment: newAssignment({ desiredState: TaskState.running, ...fields }),
    status: newTaskStatus({ state: TaskState.starting, errorCode: interruptedCode, restart: {} }),
  };
}

test.each([
  ['a client waits', [], 'vpn'],
  ['a sidecar does not wait', [{ kind: 'network', service: 'vpn', awaitsHealth: true }], ''],
])('after an outage, %s for a running dependency to be ready', async (_, shares, awaited) => {
  const order = new StartOrder({
    clock: new VirtualClock(),
    executor: { inspect: async () => ({ state: 'running' }) },
    tasks: new Map([['t1', returning({ serviceName: 'vpn' })]]),
  });
  const startOrder = { after: ['vpn'], afterHealthy: ['vpn'] };
  const app = returning({ startOrder, spec: { container: { shares } } });
  expect(await order.awaitedBy(app, new AbortController().signal)).toBe(awaited);
});
