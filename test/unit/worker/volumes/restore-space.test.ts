import { expect, test } from 'vitest';
import { RestoreSpace } from '../../../../worker/volumes/backup/restore-space.ts';

const { signal } = new AbortController();

test('a restore is judged by the space that a concurrent one leaves', async () => {
  let freeBytes = 100;
  const space = new RestoreSpace({ storage: async () => ({ freeBytes }) });
  const first = await space.reserve(60, signal);
  freeBytes = 70;
  const later = Promise.allSettled([space.reserve(50, signal), space.reserve(30, signal)]);
  await space.reserve(5, signal);
  freeBytes = 40;
  first[Symbol.dispose]();
  expect(await later).toMatchObject([{ reason: { code: 'diskFull' } }, { status: 'fulfilled' }]);
});
