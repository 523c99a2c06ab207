import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { diskOwner } from '../../../lib/disk-owner.ts';
import { newResticRepository } from '../../../../proto/gen/backups.ts';
import { listFiles } from '../../../../worker/backups/snapshot-files.ts';
import { hostBackupPorts } from '../../../../worker/backups/platform/backup-ports.ts';

const { signal } = new AbortController();
const root = mkdtempSync(join(tmpdir(), 'shoal-snapshot-files-'));
const sh = (script) => execFileSync('sh', ['-ec', script], { cwd: root, encoding: 'utf8' });
afterAll(() => rmSync(root, { recursive: true }));

test('restic lists and restores one path, whose name is no pattern', async () => {
  sh('mkdir -p _data/up/deep; cd _data/up; touch "[a]*" ab deep/c');
  const access = newResticRepository({ location: join(root, 'repository'), password: 'p' });
  const repository = hostBackupPorts({}, join(root, 'node'), diskOwner()).repository(access);
  await repository.create(signal);
  const source = { directory: join(root, '_data'), tag: 'shoal', parentId: '', progress: () => 0 };
  const { id: snapshot } = await repository.saveTree(source, signal);
  const list = (path) => listFiles(repository, { snapshot, path, isRecursive: false }, signal);
  expect((await list('up')).map(({ path }) => path)).toEqual(['up/[a]*', 'up/ab', 'up/deep']);
  await expect(list('up/a')).rejects.toThrow('has no up/a');
  await repository.restore(snapshot, join(root, 'out'), signal, { only: '/_data/up/[a]*' });
  expect(sh('find out -type f')).toBe('out/_data/up/[a]*\n');
});
