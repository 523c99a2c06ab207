import { execSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, onTestFinished, test } from 'vitest';
import { diskOwner } from '../../../lib/disk-owner.ts';
import { HostBackupFiles } from '../../../../worker/backups/platform/backup-files.ts';
import { HostShadowCopies } from '../../../../worker/backups/platform/shadow-copies.ts';
import { hostPathsWith } from './fake-mounts.ts';

const { signal } = new AbortController();

/** A container has had the directory `a` from the start. */
function setUp(line: string) {
  const root = mkdtempSync(`${tmpdir()}/shoal-links-`);
  onTestFinished(() => rmSync(root, { recursive: true }));
  const run = (text: string) => execSync(text, { cwd: root });
  run(`mkdir -p a/sub b; echo a >a/sub/file; echo b >b/file; ${line}`);
  const mounts = new Map([[`${root}/a`, 1]]);
  const paths = hostPathsWith(root, mounts);
  const read = async (name: string, from = paths) => {
    await using pinned = await from.pin(`${root}/${name}`, signal);
    return readFileSync(pinned.path, 'utf8').trim();
  };
  return { root, run, mounts, paths, read };
}

test.for([
  ['outside every mount', 'ln -s b srv', 'srv/file', 'b'],
  ['to a mount', 'ln -s $PWD/a srv', 'srv/sub/file', 'a'],
  ['within a mount', 'ln -s ../a/sub a/live', 'a/live/file', 'a'],
])('follows a link %s', async ([, line, name, content]) => {
  expect(await setUp(line).read(name)).toBe(content);
});

test.for([
  ['as the file', 'ln -s ../b/file a/x', 'a/x'],
  ['as a parent', 'ln -s $PWD/b a/sub/x', 'a/sub/x/file'],
  ["behind the administrator's", 'ln -s a/x srv; ln -s ../b a/x', 'srv/file'],
  ['to a missing path', 'ln -s ../c a/x', 'a/x'],
  ['in a volume', 'mkdir -p volumes/v/_data; ln -s $PWD/b volumes/v/_data', 'volumes/v/_data/b'],
  ['to itself', 'ln -s x a/x', 'a/x'],
])("refuses a container's link %s", async ([, line, name]) => {
  await expect(setUp(line).read(name)).rejects.toThrow('symbolic link');
});

test('follows a link that is older than the container', async () => {
  const { root, mounts, read } = setUp('ln -s ../b a/x');
  mounts.set(`${root}/a`, Date.now() + 1);
  expect(await read('a/x/file')).toBe('b');
});

test("remembers a removed container's volume with a device, and follows a later link", async () => {
  const { root, run, mounts, paths, read } = setUp('ln -s ../b a/x');
  mounts.clear();
  mounts.set('bound', 1);
  await paths.remember('bound', signal);
  mounts.clear();
  const restarted = hostPathsWith(root, mounts);
  await expect(read('a/x/file', restarted)).rejects.toThrow(`link ${root}/a/x, which a container`);
  await expect.poll(() => (run('ln -sfn ../b a/x'), read('a/x/file', restarted))).toBe('b');
});

test("names a running task's diverted mount", async () => {
  const { root, mounts, paths } = setUp('ln -s ../b/file a/x');
  mounts.set(`${root}/a/x`, 1).set(`${root}/a/sub`, 1);
  expect(await paths.refusals('n1', signal)).toEqual([expect.stringContaining(`${root}/a/x `)]);
});

test.for(['sub', 'sub/file'])('a backup of %s stays on it when a link appears', async (path) => {
  const { root, run, paths } = setUp('touch -d @1 a/sub/file b/file');
  const name = `${root}/a/${path}`;
  await using pinned = await paths.pin(name, signal);
  const volume = { name, directory: pinned.path };
  await using shadow = await new HostShadowCopies(`${root}/node`, diskOwner()).open(volume, signal);
  run('mv a/sub a/old; ln -s ../b a/sub');
  await expect(shadow.finish(signal)).rejects.toThrow('removed or replaced');
  run('touch -d @1 a/old/file');
  await new HostBackupFiles().renewChangeTimes(volume, 0, signal);
  const isTouched = (one: string) => statSync(`${root}/${one}/file`).atimeMs > 1000;
  expect(['a/old', 'b'].map(isTouched)).toEqual([true, false]);
});
