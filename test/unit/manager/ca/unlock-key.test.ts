// Shows how a manager's key file follows the cluster's unlock key, over a stub of the store and of the file.
import { afterEach, expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { TaskGroup } from '../../../../common/run/task-group.ts';
import { UnlockKeySync } from '../../../../manager/ca/unlock-key.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

let group: TaskGroup;

afterEach(() => group[Symbol.asyncDispose]());

/**
 * Starts a key file follower over a store that has applied the key `applied`, and has `committed`
 * after a read barrier.
 */
function follow(start: { file: string; applied: string; committed: string }) {
  const state = { ...start, written: [] as string[], failures: 0, hasQuorum: true };
  const clock = new VirtualClock();
  const follower = new UnlockKeySync({
    proposer: {
      view: { authority: () => ({ keys: { unlockKey: state.applied } }) } as never,
      barrier: async () => {
        if (!state.hasQuorum) throw new ShoalError('lostQuorum', 'no leader');
        state.applied = state.committed;
      },
    },
    keyFile: {
      unlockKey: () => state.file,
      seal: async (key) => {
        state.file = key;
        if (state.failures-- > 0) throw new ShoalError('storageFailed', 'the disk failed');
        state.written.push(key);
      },
    },
    watch: () => () => undefined,
    clock,
    log: new KeptLog(),
  });
  group = new TaskGroup();
  const run = () => group.spawn('follower', (signal) => follower.run(signal));
  return { state, clock, follower, run };
}

test('a manager that replays the time before autolock keeps its keys sealed', async () => {
  const { state, clock, run } = follow({ file: 'new', applied: '', committed: 'new' });
  state.hasQuorum = false;
  run();
  await clock.advance(5000);
  state.hasQuorum = true;
  await clock.advance(5000);
  expect(state).toMatchObject({ applied: 'new', written: [] });
});

test('a write that fails is repeated', async () => {
  const { state, clock, run } = follow({ file: 'old', applied: 'new', committed: 'new' });
  state.failures = 2;
  run();
  await clock.advance(5000);
  expect(state.written).toEqual(['new']);
});

test('the key is shown only once it opens this manager', async () => {
  const { state, follower } = follow({ file: 'old', applied: 'old', committed: 'new' });
  state.failures = 1;
  await expect(follower.sync(group.signal)).rejects.toMatchObject({ code: 'storageFailed' });
  expect(await follower.sync(group.signal)).toBe('new');
  expect(state.written).toEqual(['new']);
});
