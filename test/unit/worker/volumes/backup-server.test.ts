import { expect, test } from 'vitest';

import {
  encodeBackupJob,
  newBackupJob,
  newHousekeepingJob,
  newKeepPolicy,
  newResticRepository,
  newStoreFileJob,
  newTestRestoreJob,
} from '../../../../proto/gen/backups.ts';
import { BackupServer } from '../../../../worker/backups/backup-server.ts';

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

function serve(repository, kind, value) {
  const clock = { nowMs: () => 0, wallMs: () => 0 };
  const server = new BackupServer({
    clock,
    copies: {},
    repository: () => repository,
    storageHostOf: async () => '',
  });
  const stream = { signal: new AbortController().signal, write: async () => undefined };
  const job = { repository: newResticRepository({ location: '/backups' }), job: { kind, value } };
  return server.serve(stream, encodeBackupJob(newBackupJob(job)));
}

test.each([
  [{}, ['a', 'b']],
  [{ verifiedId: 'a' }, ['b']],
  [{ verifiedId: 'former-a' }, ['b']],
  [{ keep: newKeepPolicy({ last: 2 }), incompleteIds: ['b'] }, []],
  [{ incompleteIds: ['b'] }, ['a', 'b']],
])('with %j, keep=1 removes %j', async (fields, expected) => {
  const removed = [];
  const tags = ['shoal', 'tagged-late'];
  const repository = {
    snapshots: async () =>
      ['a', 'b', 'c'].map((id, timeMs) => ({
        id,
        originalId: `former-${id}`,
        tags,
        timeMs,
        hostname: '',
      })),
    remove: async (ids) => removed.push(...ids),
    prune: async () => undefined,
  };
  const keep = newKeepPolicy({ last: 1 });
  await serve(repository, 'housekeeping', newHousekeepingJob({ keep, ...fields }));
  expect(removed).toEqual(expected);
});

test.each([true, false])('a stored file has the manual tag: %s', async (isManual) => {
  const snapshot = { id: 'a', tags: [], timeMs: 0, hostname: '' };
  const repository = {
    snapshots: async () => [snapshot],
    saveFile: async () => ({ id: 'a', sizeBytes: 1, gaps: '' }),
    setTags: async (_, tags) => (snapshot.tags = tags),
  };
  await serve(repository, 'storeFile', newStoreFileJob({ fileName: 'swarm', isManual }));
  expect(snapshot.tags.includes('manual')).toBe(isManual);
});
