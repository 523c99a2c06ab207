import { execFileSync } from 'node:child_process';
import {
  chownSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { diskOwner } from '../../../lib/disk-owner.ts';
import { HostPathFiles } from '../../../../worker/backups/platform/path-files.ts';
import { ScratchSpace } from '../../../../worker/backups/platform/scratch-space.ts';
import { hostPathsWith } from '../volumes/fake-mounts.ts';

const { signal } = new AbortController();

function setUp() {
  const root = mkdtempSync(join(tmpdir(), 'shoal-paths-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const name = join(root, 'srv/my data');
  const left = () =>
    readdirSync(join(root, 'srv'), { recursive: true }).filter((one) => one.includes('.shoal'));
  const mounts = new Map();
  return {
    root,
    mountParent: () => (make(join(root, 'srv')), mounts.set(join(root, 'srv'), 1)),
    name,
    left,
    job: { name, operationId: 'op' },
    paths: new HostPathFiles(
      join(root, 'notes'),
      hostPathsWith(root, mounts),
      new ScratchSpace(join(root, 'scratch'), diskOwner()),
    ),
  };
}

async function fill(target) {
  mkdirSync(join(target, 'top/sub'), { recursive: true, mode: 0o700 });
  chownSync(join(target, 'top'), 999, 999);
  for (const file of ['top/file', 'top/sub/file']) writeFileSync(join(target, file), 'restored');
}

const make = (path) => mkdirSync(path, { recursive: true });

test.for(
  Object.entries({
    absent: () => undefined,
    'only directories': (name) => make(join(name, 'sub')),
    'a link': (name) => (make(`${name}2`), symlinkSync(`${name}2`, name)),
    "in a container's mount": (_, mountParent) => mountParent(),
    'a new disk': (name) => {
      make(name);
      execFileSync('mount', ['-t', 'tmpfs', 'none', name]);
      onTestFinished(() => void execFileSync('umount', [name]));
      make(join(name, 'lost+found'));
    },
  }),
)('restores a path that is %s, also when the steps are repeated', async ([, prepare]) => {
  const { name, job, paths, left, mountParent } = setUp();
  prepare(name, mountParent);
  for (let count = 0; count < 2; count += 1) {
    await paths.stage(job, 1, fill, signal);
    await paths.place(job, signal);
  }
  expect(readFileSync(join(name, 'sub/file'), 'utf8')).toBe('restored');
  expect([statSync(name).uid, statSync(name).mode & 0o777, left()]).toEqual([999, 0o700, []]);
  await expect(paths.stage({ name, operationId: 'next' }, 1, fill, signal)).rejects.toThrow(
    'has files',
  );
});

test('restores a single file', async () => {
  const { name, job, paths } = setUp();
  await paths.stage(job, 1, async (target) => writeFileSync(join(target, 'db'), 'rows'), signal);
  await paths.place(job, signal);
  expect(readFileSync(name, 'utf8')).toBe('rows');
});

test('keeps a file that appears meanwhile, and leaves nothing after a failure', async () => {
  const { name, job, paths, left } = setUp();
  await expect(paths.stage(job, 2 ** 52, fill, signal)).rejects.toThrow('the snapshot needs');
  expect(left()).toEqual([]);
  await paths.stage(job, 1, fill, signal);
  make(name);
  writeFileSync(join(name, 'file'), 'mine');
  await expect(paths.place(job, signal)).rejects.toThrow('never overwrites');
  await paths.discard(job, signal);
  expect([readFileSync(join(name, 'file'), 'utf8'), left()]).toEqual(['mine', []]);
});

test.for([
  ['the path', 'ln -s ../other "my data"', 'symbolic link'],
  ['the work directory', 'w=$(echo .shoal*); mv $w x; ln -s ../other $w', 'no longer on the node'],
  ['its target', 'cd .shoal*; rmdir filling; ln -s ../../other filling', 'cannot copy'],
  ['a restored directory', 'ln -s $PWD/../other $(echo .shoal*)/filling/top', 'cannot copy'],
])('writes nothing elsewhere if a container replaces %s meanwhile', async ([, line, error]) => {
  const { root, job, paths, mountParent } = setUp();
  mountParent();
  make(join(root, 'other/new'));
  const replace = () => execFileSync('sh', ['-ec', line], { cwd: join(root, 'srv') });
  const staged = paths.stage(job, 1, (target) => (replace(), fill(target)), signal);
  await expect(staged.then(() => paths.place(job, signal))).rejects.toThrow(error);
  expect(readdirSync(join(root, 'other'), { recursive: true })).toEqual(['new']);
});

test('names the container for which a restore lacks scratch space', async () => {
  const { job, paths, mountParent } = setUp();
  mountParent();
  await expect(paths.stage(job, 2 ** 50, fill, signal)).rejects.toThrow('stop the container files');
});
