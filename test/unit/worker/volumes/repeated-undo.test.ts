import { expect, test } from 'vitest';
import { newRestoreVolumeJob } from '../../../../proto/gen/backups.ts';
import { VolumeRestore } from '../../../../worker/backups/volume-restore.ts';

test('a repeated undo passes over a swapped volume, but not over a pruned one', async () => {
  const { signal } = new AbortController();
  const job = newRestoreVolumeJob({
    name: 'data',
    operationId: 'second',
    replacedId: '20260101-000000',
    keepAs: '20260102-000000',
  });
  const volume = { name: 'data', replaced: [{ id: job.keepAs }] };
  const copies = {
    host: { find: async () => volume },
    hold: (_name, _options, _signal, work) => work({ signal }),
    refuseForeignUser: async () => undefined,
  };
  const files = { staged: async () => undefined, settle: async () => undefined };
  const restore = new VolumeRestore({ copies, files });
  await expect(restore.stageLocal(job, signal)).resolves.toBeUndefined();
  await expect(restore.swap(job, signal)).resolves.toBeUndefined();
  volume.replaced = [];
  await expect(restore.stageLocal(job, signal)).rejects.toThrow('no longer on the node');
  await expect(restore.swap(job, signal)).rejects.toThrow('no longer on the node');
});

test('a staged tree waits for as long as the next volume takes', async () => {
  const { signal } = new AbortController();
  const next = Promise.withResolvers();
  let nowMs = 0;
  let discards = 0;
  const copies = {
    host: { list: async () => [{ name: 'data' }], find: async () => undefined },
    hold: (name, _options, _signal, work) => (name === 'wal' ? next.promise : work({ signal })),
  };
  const files = {
    staged: async () => ({ operationId: 'op', isSwapped: false }),
    hasLeftovers: async () => false,
    discard: async () => (discards += 1),
  };
  const restore = new VolumeRestore({ copies, files, clock: { nowMs: () => nowMs } });
  const sweep = async (minutes) => {
    nowMs = minutes * 60_000;
    await restore.removeLeftovers(signal);
    return discards;
  };
  await sweep(0);
  const staging = restore.stageLocal(newRestoreVolumeJob({ name: 'wal' }), signal);
  expect([await sweep(5), await sweep(60)]).toEqual([0, 0]);
  next.resolve();
  await staging;
  expect([await sweep(65), await sweep(95)]).toEqual([0, 1]);
});
