import { expect, test } from 'vitest';

import { ShoalError } from '../../../common/pure/errors.ts';
import { runStep } from '../../../manager/leader/node-step.ts';
import { NodeState } from '../../../proto/gen/objects.ts';
import { VirtualClock } from '../../lib/fakes/virtual-clock.ts';

const statuses = {
  ready: { state: NodeState.nodeReady },
  stalled: { state: NodeState.nodeReady, description: { engineAvailable: false } },
  suspect: { state: NodeState.nodeDown, mayReturn: true },
  down: { state: NodeState.nodeDown },
};

/** The node takes the states from the given second on. The first attempts fail, each after its seconds of work. */
async function outcome({
  states = {},
  code = 'unavailable',
  fields,
  fails = 0,
  seconds = 0,
  blocksAt = 0,
  ...policy
}) {
  const clock = new VirtualClock();
  const node = () => {
    const [, state = 'ready'] =
      Object.entries(states).findLast(([at]) => at * 1000 <= clock.nowMs()) ?? [];
    return statuses[state] && { spec: { name: 'w' }, status: statuses[state] };
  };
  const { signal } = new AbortController();
  const step = { nodes: [{ nodeId: 'w' }], repeat: 'bounded', signal, ...policy };
  if (blocksAt > 0) step.isBlocking = () => clock.nowMs() >= blocksAt * 1000;
  let attempts = 0;
  const ended = runStep({ clock, proposer: { view: { node } } }, step, async (inner) => {
    if (seconds > 0) await clock.sleep(seconds * 1000, inner);
    if (attempts++ < fails) throw new ShoalError(code, 'failed', { fields });
    return 'done';
  })
    .catch((error: unknown) => error.message)
    .then((text) => [text, Math.round(clock.nowMs() / 1000)].join(' at '));
  await clock.advance(400_000);
  return await ended;
}

const isBlocking = () => true;
const cut = { fields: { isCutOff: true }, fails: Infinity };
const ofJob = { fields: { isOutcome: true }, fails: Infinity };

test.each([
  ['waits for a suspect node', { states: { 0: 'suspect', 70: 'ready' }, fails: 1 }, 'done at 71'],
  [
    'fails once the node is given up',
    { states: { 0: 'suspect', 21: 'down' } },
    'node w is down at 21',
  ],
  ['is not repeated unless that is safe', { repeat: 'never', fails: 1 }, 'failed at 0'],
  ['may outlast only a lost connection', { repeat: 'reconnect', ...cut, fails: 2 }, 'done at 2'],
  ['then accepts any other error', { repeat: 'reconnect', fails: 1 }, 'failed at 0'],
  ['is not repeated once its input is spent', { isSpent: () => true, ...cut }, 'failed at 0'],
  [
    'gives up on a connection that keeps breaking while it blocks',
    { isBlocking, ...cut, seconds: 7 },
    'failed (given up after 40 s with tasks stopped) at 47',
  ],
  [
    'has its whole time with tasks stopped, whatever came before',
    { blocksAt: 130, ...cut, fails: 19, seconds: 7 },
    'done at 159',
  ],
  [
    'blocks past rare lost connections',
    { isBlocking, ...cut, fails: 3, seconds: 60 },
    'done at 243',
  ],
  ['is not repeated on a full disk', { code: 'diskFull', fails: 1 }, 'failed at 0'],
  ['is not repeated after a conflict', { code: 'conflict', fails: 1 }, 'failed at 0'],
  ['may ask for that', { code: 'conflict', fails: 99, conflictRetries: 10 }, 'failed at 10'],
  ['is repeated for a minute', { fails: Infinity }, 'failed at 60'],
  ['reports a job that keeps failing sooner', ofJob, 'failed at 10'],
  ["accepts a job's own timeout", { ...ofJob, code: 'timeout' }, 'failed at 0'],
  [
    'outlasts a late preemption',
    { ...ofJob, code: 'cancelled', fails: 1, seconds: 90 },
    'done at 181',
  ],
  [
    'blocks for one budget in all',
    { isBlocking, fails: 99, states: { 30: 'suspect' } },
    'node w is down at 40',
  ],
  ['blocks for as long as its node works', { isBlocking, seconds: 300 }, 'done at 300'],
  [
    'stops blocking for a stalled node',
    { isBlocking, seconds: 300, states: { 5: 'stalled' } },
    'node w is impaired: its Docker Engine does not answer at 45',
  ],
  [
    'with no way back awaits a return',
    { repeat: 'until-removed', fails: 99, states: { 0: 'down', 200: 'ready' } },
    'done at 299',
  ],
  [
    'with no way back ends on a removal',
    { repeat: 'until-removed', states: { 0: 'down', 200: 'removed' } },
    'node w was removed at 200',
  ],
])('a step %s', async (_, given, expected) => {
  expect(await outcome(given)).toBe(expected);
});
