import { expect, test } from 'vitest';

import {
  encodeBackupJob,
  newBackupJob,
  newHousekeepingJob,
  newResticRepository,
  newTestRestoreJob,
} from '../../../../proto/gen/backups.ts';
import { BackupServer } from '../../../../worker/volumes/backup/backup-server.ts';

test('no prune moves the data that a test restore is reading', async () => {
  const restored = Promise.withResolvers();
  let prunes = 0;
  const server = new BackupServer({
    clock: { nowMs: () => 0, wallMs: () => 0 },
    copies: {},
    checker: () => ({ testRestore: () => restored.promise }),
    repository: () => ({
      snapshots: async () => [{ id: 'a', tags: ['shoal'], timeMs: 0, hostname: '' }],
      prune: async () => (prunes += 1),
    }),
  });
  const stream = { signal: new AbortController().signal, write: async () => undefined };
  const repository = newResticRepository({ location: '/backups' });
  const run = (kind, value) =>
    server.serve(stream, encodeBackupJob(newBackupJob({ repository, job: { kind, value } })));

  const verified = run('testRestore', newTestRestoreJob());
  await expect(run('housekeeping', newHousekeepingJob())).rejects.toThrow('being read');
  restored.resolve(undefined);
  await verified;
  await run('housekeeping', newHousekeepingJob());
  expect(prunes).toBe(1);
});
