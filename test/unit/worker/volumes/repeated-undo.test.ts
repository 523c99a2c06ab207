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
    foreignUser: async () => undefined,
  };
  const files = { staged: async () => undefined, settle: async () => undefined };
  const restore = new VolumeRestore({ copies, files });
  await expect(restore.stageLocal(job, signal)).resolves.toBeUndefined();
  await expect(restore.swap(job, signal)).resolves.toBeUndefined();
  volume.replaced = [];
  await expect(restore.stageLocal(job, signal)).rejects.toThrow('no longer on the node');
  await expect(restore.swap(job, signal)).rejects.toThrow('no longer on the node');
});
