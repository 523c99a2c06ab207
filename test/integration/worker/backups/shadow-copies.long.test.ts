// Shadow copies on real file systems.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, it, onTestFinished } from 'vitest';
import { NodeClock } from '../../../../common/platform/clock.ts';
import { ThresholdWatch } from '../../../../worker/disk/threshold-watch.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { fillDisk, diskOwner } from '../../../lib/disk-owner.ts';
import { HostShadowCopies } from '../../../../worker/backups/platform/shadow-copies.ts';
import { mountDisk } from './loop-disk.ts';

const { signal } = new AbortController();

const sh = async (cwd, script) =>
  (await promisify(execFile)('sh', ['-ec', script], { cwd, encoding: 'latin1' })).stdout;

const describeTree = (directory) =>
  sh(
    directory,
    `find . -printf '%p %y %m %U:%G %n %l %T@\\n' | sort
    find . -type f -exec cksum {} + | sort
    find . -print0 | sort -z | xargs -0 getfattr -h -d -m -`,
  );

async function setUp(type, script) {
  const root = await mkdtemp(join(tmpdir(), 'shoal-shadows-'));
  onTestFinished(() => rm(root, { recursive: true }));
  await mountDisk(join(root, 'disk'), type);
  const home = join(root, 'disk/data');
  const node = join(root, 'disk/node');
  const directory = join(home, '_data');
  await sh(root, `mkdir -p ${directory}; cd ${directory}; ${script}`);
  const shadows = new HostShadowCopies(node, diskOwner());
  const open = (path?) =>
    shadows.open({ name: path ?? 'data', directory: path ?? directory }, signal);
  return { root, home, node, directory, shadows, open };
}

describe.each(['ext4', 'xfs'])('a shadow copy on %s', { timeout: 60_000 }, (type) => {
  it('equals the volume after changes that size and mtime hide', async () => {
    const { directory, home, open } = await setUp(
      type,
      `mkdir a b empty gone v1; echo a > a/f; echo b > b/f; touch -r a/f b/f
      for name in same still linked turned gone/f v1/f '-a b' "$(printf 'x\\377\\ny')"; do echo 1 > "./$name"; done
      ln linked split; ln still a/still; ln -s v1 current; ln -s /etc out; mkfifo pipe; truncate -s 20M sparse
      chown -R 999:998 .; chmod 4750 same; chmod 700 .; setfattr -n user.x -v 1 . same a; setfacl -m u:5:r still; setfacl -dm u:6:r . b`,
    );
    {
      await using copy = await open();
      expect([copy.isClone, basename(copy.path)]).toEqual([type === 'xfs', '_data']);
      await copy.update(Date.now(), signal);
      const untouched = await sh(copy.path, 'stat -c "%i %w" still');
      await sh(
        directory,
        `touch -r same time; echo 2 > same; touch -r time same; mv a c; mv b a; mv c b
        cp -p split new; mv new split; rm -r gone turned current; ln -s /usr gone; mkdir turned current
        echo 2 > current/f; touch -r v1/f current/f; setfattr -x user.x b; echo 3 >> x*y`,
      );
      await copy.finish(signal);
      expect(await describeTree(copy.path)).toBe(await describeTree(directory));
      expect(await sh(copy.path, 'stat -c "%i %w" still')).toBe(untouched);
      expect(Number(await sh(copy.path, 'stat -c %b sparse'))).toBeLessThan(100);
    }
    expect(await readdir(home)).toEqual(['_data']);
  });

  it('holds a write through mmap to a dirty page, and makes the next one visible', async () => {
    const { directory, open } = await setUp(type, 'printf first > file');
    const script = `import mmap, sys
file = open('file', 'r+b'); page = mmap.mmap(file.fileno(), 0)
for line in sys.stdin: page[:] = line.strip().encode(); print(flush=True)`;
    const writer = spawn('python3', ['-c', script], { cwd: directory });
    onTestFinished(() => void writer.kill());
    const write = (word) => (writer.stdin.write(`${word}\n`), once(writer.stdout, 'data'));
    await using copy = await open();
    const flushedMs = Date.now() - 20;
    await write('early');
    await copy.update(flushedMs, signal);
    await write('later');
    await copy.finish(signal);
    await write('after');
    expect(await sh(copy.path, 'cat file')).toBe('later');
    expect(await sh(directory, 'stat -c %y file')).not.toBe(await sh(copy.path, 'stat -c %y file'));
  });
});

describe('the copy of a checkpoint', { timeout: 60_000 }, () => {
  const flip = (file, block) =>
    `head -c 4k /dev/urandom | dd of='${file}' bs=4k seek=${block} conv=notrunc status=none`;
  const births = (path, files) => sh(path, `stat -c '%i %w' ${files}`);

  async function withVolume(script) {
    const { shadows, directory, home } = await setUp('ext4', `${script}; sync -f .; sleep 0.05`);
    const volume = { name: 'data', directory };
    const open = () => shadows.open(volume, signal, 'checkpoint');
    const take = async (id, between = '') => {
      await using copy = await open();
      await copy.update(Date.now(), signal);
      await sh(directory, `${between}\nsleep 0.05`);
      await copy.finish(signal);
      await copy.keep(id);
      const path = join(home, `shoal-checkpoint-${id}/tree/_data`);
      expect(await contents(path)).toBe(await contents(directory));
      return path;
    };
    const missingMegabytes = async () =>
      Math.round((await shadows.estimate(volume, {}, signal)).missing.sizeBytes / 2 ** 20);
    return { shadows, directory, home, open, take, missingMegabytes };
  }

  /** Sharing changes the number of links. */
  const contents = async (path) => (await describeTree(path)).replaceAll(/(\d:\d+) \d+/g, '$1');

  it('patches a large file that keeps changing, also if it grows or shrinks', async () => {
    const files = "'a b' grows shrinks";
    const { directory, open } = await withVolume(
      `for f in ${files} turned; do head -c 12M /dev/urandom > "$f"; done`,
    );
    await using copy = await open();
    await copy.update(0, signal);
    const before = await births(copy.path, files);
    await sh(
      directory,
      `${flip('a b', 700)}; chmod 640 'a b'; echo more >> grows; truncate -s 11000001 shrinks; ln -sf grows turned`,
    );
    await copy.finish(signal);
    expect(await describeTree(copy.path)).toBe(await describeTree(directory));
    expect(await births(copy.path, files)).toBe(before);
  });

  it('shares unchanged files with the last one, and never changes that', async () => {
    const { shadows, directory, take, missingMegabytes } = await withVolume(
      'for f in table late; do head -c 12M /dev/urandom > $f; done; mkdir up; for f in still mode same gone; do echo 1 > up/$f; done; ln -s /etc out',
    );
    expect(await missingMegabytes()).toBe(24);
    const first = await take('one');
    const then = await contents(first);
    await sh(
      directory,
      `${flip('table', 1)}; cd up; chmod 600 mode; touch -r same gone; echo 2 > same; touch -r gone same; rm gone`,
    );
    expect(await missingMegabytes()).toBe(12);
    const second = await take('two', flip('late', 9));
    expect(await contents(first)).toBe(then);
    expect(await births(second, 'up/still')).toBe(await births(first, 'up/still'));
    expect(await sh(directory, 'find . -type f -links +1')).toBe('');
    await shadows.removeKept({ id: 'one', name: 'data' });
    expect(await contents(second)).toBe(await contents(directory));
  });

  it('continues an unfinished copy, and trusts nothing from an unconfirmed pause', async () => {
    const { directory, open, take, missingMegabytes } = await withVolume(
      'head -c 12M /dev/urandom > table; mkdir up; for f in done lacking; do echo 1 > up/$f; done',
    );
    const left = await open();
    await left.update(Date.now(), signal);
    await sh(directory, 'echo 1 > mapped');
    await left.finish(signal);
    await left[Symbol.asyncDispose]();
    await sh(
      left.path,
      `truncate -s 10M table; rm up/lacking; echo 0 > mapped; touch -r ${directory}/mapped mapped`,
    );
    const before = await births(left.path, 'table up/done');
    expect(await missingMegabytes()).toBe(2);
    {
      await using copy = await open();
      await copy.update(Date.now(), signal);
      await sh(directory, `diff -r . ${copy.path}`);
    }
    expect(await births(await take('one'), 'table up/done')).toBe(before);
  });

  it('holds on to no outdated file of the last one', async () => {
    const { directory, open, shadows, take } = await withVolume(
      'for f in same table; do head -c 3M /dev/urandom > $f; done',
    );
    await take('one');
    await sh(directory, 'echo row >> table');
    await using _next = await open();
    const { bytes } = await shadows.freedBy(await shadows.kept(), signal);
    expect(Math.round(bytes / 2 ** 20)).toBe(3);
  });

  it('is removed if it is unfinished and the disk runs low', async () => {
    const { directory, home, open, shadows } = await withVolume('echo 1 > file');
    await (await open())[Symbol.asyncDispose]();
    expect(await readdir(home)).toEqual(['_data', 'shoal-unfinished']);
    const owner = diskOwner();
    const { reclaimer } = shadows.unfinished;
    owner.serve({ labels: () => new Map(), reclaimers: [reclaimer] });
    const parts = { owner, clock: new NodeClock(), log: new KeptLog(), changed: () => undefined };
    const watch = new ThresholdWatch({ ...parts, directories: async () => reclaimer.paths() });
    void watch.run(AbortSignal.timeout(20_000)).catch(() => undefined);
    await fillDisk(join(directory, 'grown'), 200);
    await expect.poll(() => readdir(home), { timeout: 20_000 }).toEqual(['_data']);
  });
});

describe('a shadow copy', { timeout: 60_000 }, () => {
  it('continues the last snapshot unless a changed file has kept its size and mtime', async () => {
    const { directory, open } = await setUp('xfs', 'echo 1 > file');
    const take = async (script, parent, id) => {
      await sh(directory, script);
      await using copy = await open();
      await copy.finish(signal);
      const continues = await copy.continues(parent.repeat(64), signal);
      await copy.remember(id.repeat(64));
      return continues;
    };
    expect(await take('', '', 'a')).toBe(false);
    expect(await take('echo 2 > file; touch -r file time', 'a', 'b')).toBe(true);
    expect(await take('echo 3 > file; touch -r time file', 'b', 'c')).toBe(false);
    expect(await take('', 'f', 'd')).toBe(false);
  });

  it('of a host path has its real name, and writes nothing beside it', async () => {
    const { directory, open } = await setUp(
      'ext4',
      'mkdir a:b; echo 1 > a:b/f; echo 2 > a:b/g; ln -s a:b link',
    );
    for (const [path, files] of [
      ['link', './a:b/f\n./a:b/g\n'],
      ['a:b/f', './f\n'],
    ]) {
      await using copy = await open(join(directory, path));
      await copy.update(Date.now(), signal);
      await copy.finish(signal);
      expect(await sh(join(copy.path, '..'), 'find . -type f | sort')).toBe(files);
      expect(await readdir(directory)).toEqual(['a:b', 'link']);
    }
  });

  it('is refused for a tree that holds a mount, or the copy itself', async () => {
    const { root, directory, open } = await setUp('ext4', '');
    await mountDisk(join(directory, 'a b'), 'ext4');
    await expect(open()).rejects.toThrow(`would lack the mount at ${directory}/a b`);
    await expect(open(root)).rejects.toThrow('would lie within');
  });

  it('is lost when the disk fills', async () => {
    const { directory, open } = await setUp('ext4', '');
    await using first = await open();
    first.watchDisk();
    await fillDisk(join(directory, 'grown'), 50);
    await expect.poll(() => first.lost.reason?.code, { timeout: 10_000 }).toBe('diskFull');
  });

  it('is removed by the next daemon', async () => {
    const { home, node, directory, open } = await setUp('ext4', 'echo 1 > file');
    for (const path of [undefined, directory]) await (await open(path)).finish(signal);
    await new HostShadowCopies(node, diskOwner()).removeLeftovers();
    expect(await sh(home, `find . ${node}/shadows -mindepth 1`)).toBe('./_data\n./_data/file\n');
  });
});
