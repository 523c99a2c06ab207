// Shows which requests wait while a restarted node resumes its swarm, and for how long.
import { expect, test } from 'vitest';

import { StartupHold } from '../../../../node/httpapi/startup-hold.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { deadlines } from '../../../../node/deadlines.ts';

function restarted(swarmState: string) {
  const clock = new VirtualClock();
  const { promise, resolve } = Promise.withResolvers<void>();
  const control = { facts: () => ({ swarmState }) };
  const hold = new StartupHold({ clock, control, resumed: promise });
  const ask = (path: string, id?: string, client = 'Docker-Client/28.2.2') =>
    hold.pending(
      { route: { path }, params: { id } },
      { headers: new Map([['user-agent', client]]), signal: new AbortController().signal },
    );
  return { clock, ask, resume: resolve };
}

test('a request waits until the node has resumed', async () => {
  const { clock, ask, resume } = restarted('pending');
  const held = ask('/info');
  await clock.advance(deadlines.startupHoldMs - 1);
  expect(await Promise.race([held, Promise.resolve('held')])).toBe('held');
  resume();
  await expect(held).resolves.toBeUndefined();
});

test('a node that cannot resume yet answers at the bound, and at once from then on', async () => {
  const { clock, ask } = restarted('pending');
  await clock.advance(1000);
  const held = ask('/services');
  await clock.advance(deadlines.startupHoldMs - 1000);
  await expect(held).resolves.toBeUndefined();
  expect(ask('/services')).toBeUndefined();
});

test('only the requests by which shoal reads the state are answered before 20 s', async () => {
  const { clock, ask } = restarted('pending');
  await clock.advance(5000);
  expect(ask('/info', '', 'shoal')).toBeUndefined();
  expect(ask('/shoal/managers', '', 'shoal')).toBeUndefined();
  await clock.advance(14_999);
  expect(ask('/services', '', 'shoal')).toBeDefined();
  expect(ask('/info')).toBeDefined();
});

test.each([
  ['pending', '/_ping'],
  ['pending', '/version'],
  ['locked', '/info'],
  ['error', '/services'],
  ['inactive', '/swarm/init'],
])('a node that is %s answers %s at once', (state, path) => {
  expect(restarted(state).ask(path)).toBeUndefined();
});

test('a container route waits only if its id may name a task on another node', () => {
  const { ask } = restarted('pending');
  expect(ask('/containers/:id/kill', 'db')).toBeUndefined();
  expect(ask('/exec/:id/resize', 'a'.repeat(64))).toBeUndefined();
  expect(ask('/containers/:id/kill', 'web.1')).toBeDefined();
  expect(ask('/exec/:id/resize', `${'a'.repeat(64)}61`)).toBeDefined();
  expect(ask('/containers/:id/json', 'db')).toBeDefined();
});
