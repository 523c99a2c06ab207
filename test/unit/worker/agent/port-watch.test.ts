import { expect, onTestFinished, test } from 'vitest';

import { parseListeners } from '../../../../common/pure/net/listeners.ts';
import { newAssignment, newEndpoint, newEndpointSet } from '../../../../proto/gen/dispatcher.ts';
import { newPortConfig } from '../../../../proto/gen/specs.ts';
import { PortWatch } from '../../../../worker/agent/port-watch.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const listen = (local: string, queued = 0) =>
  `   0: ${local} 00000000:0000 0A 00000000:0000000${queued}\n`;
const queues = (...lengths: number[]) => lengths.map((length) => listen('00000000:1F40', length));

/** Returns the warnings after 28 s, in which the checks see the socket tables `outputs`, and then the last one again. */
async function warningsAfter(
  outputs: string[],
  activity = () => '',
  afterMs = 28_000,
): Promise<readonly string[]> {
  const clock = new VirtualClock();
  const next = () => (outputs.length > 1 ? outputs.shift() : outputs[0]);
  const set = newEndpointSet({
    ports: [newPortConfig({ targetPort: 8000 })],
    endpoints: [newEndpoint({ taskId: 't' })],
  });
  const task = newAssignment({ serviceId: 's', serviceName: 'web', slot: 1 });
  const watch = new PortWatch({
    clock,
    state: () => ({ assignments: new Map([['t', task]]), endpoints: new Map([['s', set]]) }),
    inspect: async () => ({ state: 'running', pid: 7 }),
    sockets: { activity, listeners: async () => parseListeners(listen('0B00007F:0004') + next()) },
  });
  const stop = new AbortController();
  const running = watch.run(stop.signal).catch(() => undefined);
  onTestFinished(async () => {
    stop.abort();
    await running;
  });
  await clock.advance(afterMs);
  return watch.warnings;
}

test.each([
  ['has stopped listening', [...queues(0), ''], 'does not listen on port 8000'],
  [
    'listens on loopback',
    [listen('0100007F:1F40')],
    'does not listen on port 8000, only on 127.0.0.1:8000',
  ],
  ['is frozen', queues(0, 1, 3), 'accepts no connections: it is frozen or overloaded'],
])('a task that %s is a warning', async (_name, outputs, text) => {
  expect(await warningsAfter(outputs)).toEqual([`task web.1 ${text}`]);
});

test.each([
  ['is busy', queues(3, 5, 2, 4, 1, 6)],
  ['reopens its port', [...queues(0), '', '', ...queues(0)]],
  ['shows no sockets', ['']],
])('a task that %s is none', async (_name, outputs) => {
  expect(await warningsAfter(outputs)).toEqual([]);
});

test('the sockets of a sound task are read again after TCP activity, or after a minute', async () => {
  const moving = () => [...queues(0), listen('00000000:1F41')];
  let segments = 0;
  expect(await warningsAfter(moving(), () => String((segments += 1)))).toHaveLength(1);
  expect(await warningsAfter(moving(), () => 'none')).toEqual([]);
  expect(await warningsAfter(moving(), () => 'none', 80_000)).toHaveLength(1);
});
