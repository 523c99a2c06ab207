// Task files on a real tmpfs. The e2e suite `cluster-features` shows owners, and a tmpfs that the daemon mounts itself.
import { mkdtemp, readdir, readFile, rm, stat, symlink } from 'node:fs/promises';
import { userInfo } from 'node:os';

import { afterEach, expect, test, vi } from 'vitest';

import { TmpfsFiles } from '../../../../common/platform/tmpfs-files.ts';

const { uid, gid } = userInfo();
const file = { data: Uint8Array.of(0, 255, 10), uid, gid, mode: 0o440 };
const made: string[] = [];

async function folderIn(parent: string) {
  const folder = await mkdtemp(`${parent}/shoal-files-`);
  made.push(folder);
  return folder;
}

afterEach(async () => {
  vi.unstubAllEnvs();
  for (const folder of made.splice(0)) await rm(folder, { recursive: true, force: true });
});

test('the files of two nodes are apart, outlive the daemon, and go with their task or node', async () => {
  const base = await folderIn('/dev/shm');
  const other = new TmpfsFiles('two', base);
  await other.write('a', [file]);
  for (const taskId of ['a', 'b']) await new TmpfsFiles('one', base).write(taskId, [file]);
  const files = new TmpfsFiles('one', base);
  expect([...(await readFile(files.pathOf('a', 0)))]).toEqual([0, 255, 10]);
  expect((await stat(files.pathOf('a', 0))).mode & 0o777).toBe(0o440);
  expect((await stat(`${base}/one`)).mode & 0o777).toBe(0o700);
  await files.remove('a');
  expect([await files.has('a'), await files.has('b'), await files.list()]).toEqual([
    false,
    true,
    ['b'],
  ]);
  await files.removeAll();
  expect(await readdir(base)).toEqual(['two']);
  expect(await other.has('a')).toBe(true);
});

test("placeholders are empty, and never pass for a task's files", async () => {
  const files = new TmpfsFiles('one', await folderIn('/dev/shm'));
  await files.write('a', [file, file]);
  await files.blank('a', 2);
  for (const index of [0, 1]) expect(await readFile(files.pathOf('a', index), 'utf8')).toBe('');
  expect([await files.has('a'), await files.list()]).toEqual([false, ['a']]);
  await files.write('a', [file]);
  expect(await files.has('a')).toBe(true);
});

test('a write that fails halfway leaves no file', async () => {
  const files = new TmpfsFiles('one', await folderIn('/dev/shm'));
  await expect(files.write('a', [file, { ...file, uid: -5 }])).rejects.toThrow(
    'cannot be given to -5',
  );
  expect(await files.list()).toEqual([]);
});

test('nothing is written to a disk when no tmpfs can be mounted', async () => {
  const base = await folderIn('/var/tmp');
  vi.stubEnv('PATH', base);
  await expect(new TmpfsFiles('one', base).write('a', [file])).rejects.toThrow(
    `secrets and configs cannot be stored in ${base}/one: it is not on a tmpfs, and mounting one failed: spawn mount ENOENT`,
  );
  expect(await readdir(base, { recursive: true })).toEqual(['one']);
});

test('a link in place of the base folder is refused', async () => {
  const folder = await folderIn('/dev/shm');
  await symlink(folder, `${folder}/link`);
  await expect(new TmpfsFiles('one', `${folder}/link`).write('a', [file])).rejects.toThrow(
    "is not a folder of the daemon's user",
  );
});
