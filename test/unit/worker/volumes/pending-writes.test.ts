import { expect, test } from 'vitest';

import { taskLabels } from '../../../../common/pure/docker/task-labels.ts';
import { BackupPass } from '../../../../proto/gen/backups.ts';
import { PendingWrites } from '../../../../worker/backups/pending-writes.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

function save(job, labels = { [taskLabels.taskId]: 't1' }) {
  const host = {
    users: async () => [{ isRunning: true, mounts: ['data'], containerName: 'db', labels }],
    databases: { pendingWal: async () => '/a.db-wal', dumpedAtMs: async () => 1 },
  };
  const pending = new PendingWrites({ copies: { host }, clock: new VirtualClock() });
  const fields = { name: 'data', pass: BackupPass.passPause, mayStop: true, ...job };
  return pending.save(fields, { name: 'data' }, new AbortController().signal);
}

test("SQLite's log in a container asks for a stop, and refuses the copy if none is possible", async () => {
  expect(await save({})).toEqual({ stopReason: expect.stringContaining('/a.db-wal') });
  await expect(save({ mayStop: false })).rejects.toThrow('lacks the commits');
  await expect(save({}, {})).rejects.toThrow('lacks the commits');
});

test('a dump proves nothing to a daemon that has missed the first pass', async () => {
  expect((await save({ pass: BackupPass.passStopped })).unsaved).toContain('restarted');
});
