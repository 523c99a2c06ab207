import { expect, test } from 'vitest';

import { diskOwner, diskWith } from '../../../lib/disk-owner.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { newCheckpointJob } from '../../../../proto/gen/backups.ts';
import { newCheckpointVolume } from '../../../../proto/gen/objects.ts';
import { Checkpoints } from '../../../../worker/backups/checkpoint-job.ts';

const { signal } = new AbortController();
const risky = { copyLimitMs: 180_000, pauseLimitMs: 10_000 };
const nothing = async () => undefined;

/** A node whose volumes have these figures, and on which a pass and a pause take the given times. */
function nodeWith(
  { newBytes = 0, passMs = 0, pauseMs = 0, freeBytes = 1e12, ...figures },
  names = ['data'],
) {
  const seen = { nowMs: 0, copies: 0, pauses: 0 };
  const estimate = {
    entries: 1000,
    sizeBytes: 1e9,
    changedBytes: 0,
    missing: { entries: 10, sizeBytes: newBytes },
    ...figures,
  };
  const update = async () => void (seen.nowMs += passMs);
  const shadow = {
    lost: signal,
    watchDisk: nothing,
    update,
    keep: nothing,
    [Symbol.asyncDispose]: nothing,
  };
  const checkpoints = new Checkpoints({
    clock: { nowMs: () => seen.nowMs, wallMs: () => seen.nowMs },
    files: { settle: nothing },
    copies: {
      count: () => undefined,
      room: diskOwner({ read: async () => diskWith(freeBytes, 0) }),
      host: { find: async (name) => ({ name }), flush: nothing, users: async () => [] },
      hold: (_name, _options, _signal, job) => job({ signal }),
    },
    shadows: { estimate: async () => estimate, open: async () => ((seen.copies += 1), shadow) },
    writers: {
      paused: async (_, { prepare, ended, limitMs }) => {
        await prepare();
        seen.pauses += 1;
        ended(Math.min(pauseMs, limitMs));
        if (pauseMs > limitMs) throw new ShoalError('timeout', 'too long');
      },
    },
  });
  const job = (more) =>
    newCheckpointJob({ volumes: names.map((name) => newCheckpointVolume({ name })), ...more });
  const stream = { signal, write: nothing, read: async () => [0] };
  return {
    seen,
    obstacle: async (more?) => (await checkpoints.estimate(job(more), signal)).obstacle,
    take: (more?) =>
      checkpoints.take(job(more), stream).then(
        () => 'kept',
        (error: unknown) => error.code ?? error,
      ),
  };
}

test.each([
  ['20 GB to copy', { newBytes: 2e10 }, 'the copy would take 101 s or more, and may take 30 s'],
  ['5 GB that keep changing', { changedBytes: 5e9 }, 'the pause would take 6 s'],
  ['300,000 files', { entries: 3e5 }, 'raise x-shoal.checkpoint-pause'],
])('%s fit only the limits of a risky release, and cost no attempt', async (_, figures, text) => {
  const node = nodeWith(figures);
  expect([await node.obstacle(), await node.obstacle(risky)]).toEqual([
    expect.stringContaining(text),
    '',
  ]);
  expect([await node.take(), node.seen.copies]).toEqual(['limitExceeded', 0]);
  expect([await node.take(risky), await node.take({ isDemanded: true })]).toEqual(['kept', 'kept']);
});

test('bytes cost nothing if they are shared or cloned', async () => {
  const large = { sizeBytes: 1e13, newBytes: 1e13, changedBytes: 1e13 };
  expect(await nodeWith({ sizeBytes: 1e13 }).obstacle()).toBe('');
  expect(await nodeWith({ ...large, isClone: true }).obstacle()).toBe('');
});

test('the volumes of one disk share its room', async () => {
  const figures = { newBytes: 2 ** 30, freeBytes: 1.5 * 2 ** 30 };
  expect(await nodeWith(figures).obstacle()).toBe('');
  expect(await nodeWith(figures, ['a', 'b']).obstacle()).toContain('512MiB more');
});

test.each([
  [1500, 'conflict', 1],
  [3000, 'timeout', 1],
  [5000, 'limitExceeded', 0],
])('after passes of %i ms, a slow pause ends with %s', async (passMs, code, pauses) => {
  const node = nodeWith({ passMs, pauseMs: 6000 });
  expect([await node.take(), node.seen.pauses]).toEqual([code, pauses]);
});

test('two misses end the attempts with that limit for a day, but not those of a small volume', async () => {
  const large = nodeWith({ changedBytes: 1e9, pauseMs: 3000 });
  const small = nodeWith({ pauseMs: 3000 });
  for (const node of [large, small]) for (const _ of [1, 2, 3]) await node.take();
  expect([large.seen.pauses, small.seen.pauses]).toEqual([2, 3]);
  expect([await large.obstacle(), await large.obstacle(risky)]).toEqual([
    expect.stringContaining('the pause would take'),
    '',
  ]);
  large.seen.nowMs += 25 * 3_600_000;
  expect(await large.obstacle()).toBe('');
});
