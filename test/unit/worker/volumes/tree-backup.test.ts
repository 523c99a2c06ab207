import { expect, test } from 'vitest';

import { diskOwner } from '../../../lib/disk-owner.ts';
import { BackupPass, newBackUpVolumeJob } from '../../../../proto/gen/backups.ts';
import { TreeBackup } from '../../../../worker/backups/tree-backup.ts';

const { signal } = new AbortController();
const nothing = async () => undefined;

/** What a backup first asks restic to store. The job ends there. */
async function firstUpload(job, running) {
  const shadow = {
    path: '/copy',
    lost: signal,
    watchDisk: nothing,
    update: nothing,
    finish: nothing,
    continues: async () => true,
    [Symbol.asyncDispose]: nothing,
  };
  const parts = {
    clock: { nowMs: () => 0, wallMs: () => 0 },
    copies: {
      count: () => undefined,
      room: diskOwner({ read: nothing }),
      host: { flush: nothing, storage: async () => ({ idMapping: '' }) },
    },
    shadows: {
      open: async () => shadow,
      survey: async () => ({ entries: 1, sizeBytes: 1, changedBytes: 0 }),
    },
    writers: {
      running: async () => running,
      paused: (_, { read }) => read(signal),
      undisturbed: (_, read) => read(signal),
    },
  };
  const repository = {
    snapshots: async () => [{ id: 'last', tags: ['shoal'], timeMs: 0 }],
    saveTree: (source) => Promise.reject(new Error('reached restic', { cause: source })),
  };
  const run = { repository, volume: { directory: '/data' }, hold: { signal, report: nothing } };
  return await new TreeBackup(parts, run)
    .store(newBackUpVolumeJob(job))
    .catch((error: unknown) => (error as Error).cause);
}

test.each([
  ['passPause', '/copy', ['task']],
  ['passPause', '/data', []],
  ['passWarm', '/data', ['task']],
  ['passStopped', '/data', []],
])(
  '%s reads every file of %s only if the parent may lack data',
  async (name, directory, running) => {
    const pass = BackupPass[name];
    expect(await firstUpload({ pass }, running)).toMatchObject({ directory, parentId: 'last' });
    expect(await firstUpload({ pass, withoutParent: true }, running)).toMatchObject({
      directory,
      parentId: '',
    });
  },
);
