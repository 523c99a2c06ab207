// Tests locks and housekeeping with the real restic. The clock that measures the age of locks skips its waits.
import { execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { cp, mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { ShoalError } from '../../../../common/pure/errors.ts';
import {
  newHousekeepingJob,
  newKeepPolicy,
  newResticRepository,
} from '../../../../proto/gen/backups.ts';
import { Housekeeper } from '../../../../worker/backups/housekeeper.ts';
import {
  commitSnapshot,
  findSnapshot,
  pendingTag,
  storeFile,
  validOnly,
} from '../../../../worker/backups/snapshots.ts';
import { ResticRunner } from '../../../../worker/backups/platform/restic-runner.ts';
import { Restic } from '../../../../worker/backups/platform/restic.ts';
import { killIfAlive } from '../../lib/processes.ts';
import { startAppendOnlyServer } from './append-only-server.ts';

const run = promisify(execFile);
const { signal } = new AbortController();
const minuteMs = 60_000;
const password = 'the-password';
const slowly = { timeout: 30_000, interval: 100 };
/** Commands that hold their lock for as long as their input is open or their output is not read. */
const holders = {
  shared: 'restic dump --tag shoal latest /_data/file',
  exclusive: 'restic key passwd',
};
let root: string;

class Rig {
  skippedMs = 0;
  skewMs = 0;
  waits = [];
  readonly clock = {
    nowMs: () => this.skippedMs,
    wallMs: () => Date.now() + this.skippedMs + this.skewMs,
    sleep: async () => void (this.skippedMs += 10 * minuteMs),
  };
  readonly options = {
    cacheDirectory: join(root, 'cache'),
    seenLocks: new Map(),
    clock: this.clock,
  };
  readonly housekeeper = new Housekeeper({ clock: this.clock });

  constructor(location) {
    this.location = location;
    this.access = newResticRepository({ location, password });
    this.env = {
      ...process.env,
      RESTIC_REPOSITORY: location,
      RESTIC_PASSWORD: password,
      RESTIC_CACHE_DIR: join(root, 'cache'),
    };
  }

  /** A repository with one snapshot, which is larger than a pipe's buffer. */
  static async create() {
    const location = await mkdtemp(join(root, 'repository-'));
    await cp(join(root, 'template'), location, { recursive: true });
    return new Rig(location);
  }

  get repository() {
    return new Restic(this.access, this.options);
  }

  async backUp(content, isValid = true) {
    const { repository } = this;
    const directory = join(root, '_data');
    await writeFile(join(directory, 'file'), content);
    const waiting = (why) => this.waits.push(why);
    return await commitSnapshot(repository, [], signal, async () => {
      const saved = await repository.saveTree(
        { directory, tag: pendingTag, parentId: '', progress: () => undefined, waiting },
        signal,
      );
      if (!isValid) throw new ShoalError('conflict', 'disturbed');
      return saved;
    });
  }

  tidy(keep?) {
    const job = newHousekeepingJob({
      keep: keep && newKeepPolicy(keep),
      nowMs: Date.now() + this.skippedMs,
    });
    return this.housekeeper.run(this.repository, this.location, job, signal);
  }

  /** Starts a restic in its own namespaces, and returns a function that sends it a signal. */
  async hold(kind, setUp = 'hostname elsewhere; exec', flags = []) {
    const child = spawn('unshare', ['--uts', ...flags, 'sh', '-c', `${setUp} ${holders[kind]}`], {
      env: this.env,
    });
    onTestFinished(() => void child.kill('SIGKILL'));
    await expect.poll(() => this.files('locks'), slowly).toHaveLength(1);
    if (kind === 'shared') await once(child.stdout, 'readable');
    return async (name) => {
      child.kill(name);
      child.stdout.resume();
      await once(child, 'exit');
    };
  }

  async files(folder) {
    return (await readdir(join(this.location, folder), { recursive: true })).filter((name) =>
      /[0-9a-f]{64}$/.test(name),
    );
  }

  async latestByRestic() {
    return (await run('sh', ['-c', holders.shared], { env: this.env })).stdout.trim();
  }
}

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'shoal-shared-'));
  await mkdir(join(root, '_data'));
  const rig = new Rig(join(root, 'template'));
  await rig.repository.create(signal);
  await rig.backUp('first'.padEnd(1_000_000));
}, 120_000);

afterAll(() => rm(root, { recursive: true }));

describe('a lock', { timeout: 240_000 }, () => {
  it('of a reader lets a valid backup count at once, and puts the housekeeping off', async () => {
    const rig = await Rig.create();
    const end = await rig.hold('shared');
    const { id } = await rig.backUp('second');
    await expect(rig.backUp('torn', false)).rejects.toThrow('disturbed');
    expect((await findSnapshot(rig.repository, 'latest', signal)).id).toBe(id);
    expect(await rig.latestByRestic()).toBe('first');
    await expect(rig.tidy({ last: 1 })).rejects.toThrow(/PID \d+ on elsewhere\) has locked/);
    await end('SIGINT');
    expect((await rig.tidy({ last: 1 })).snapshots).toMatchObject([{ formerId: id, sizeBytes: 6 }]);
    expect(await rig.latestByRestic()).toBe('second');
    expect(await rig.files('snapshots')).toEqual([
      (await findSnapshot(rig.repository, id, signal)).id,
    ]);
  });

  it('that looks dead by its pid and its time stays until it has missed a refresh', async () => {
    const rig = await Rig.create();
    const setUp = 'echo 30000 >/proc/sys/kernel/ns_last_pid;';
    await rig.hold('shared', setUp, ['--pid', '--kill-child']);
    const locks = await rig.files('locks');
    rig.skewMs = 120 * minuteMs;
    for (const _ of [1, 2]) {
      await expect(rig.tidy()).rejects.toMatchObject({ code: 'tooBusy' });
      rig.skippedMs += 5.5 * minuteMs;
    }
    expect(await rig.files('locks')).toEqual(locks);
  });

  it('that is refreshed is never removed, and an exclusive one fails the backup after an hour', async () => {
    const rig = await Rig.create();
    let end = await rig.hold('exclusive');
    rig.clock.sleep = async () => {
      await end('SIGKILL');
      await rm(join(rig.location, 'locks', (await rig.files('locks'))[0]));
      end = await rig.hold('exclusive');
      rig.skippedMs += 30 * minuteMs;
    };
    await expect(rig.backUp('second')).rejects.toThrow('locked for 60 min');
    expect(await rig.files('locks')).toHaveLength(1);
  });

  it('of a dead reader on another host delays no backup, and is removed later', async () => {
    const rig = await Rig.create();
    await (
      await rig.hold('shared')
    )('SIGKILL');
    await rig.backUp('second');
    expect(rig.waits).toEqual([]);
    rig.skippedMs += 30 * minuteMs;
    expect((await rig.tidy()).snapshots).toHaveLength(2);
    expect(await rig.files('locks')).toEqual([]);
  });

  it('that is exclusive and dead makes the backup wait until it has expired', async () => {
    const rig = await Rig.create();
    await (
      await rig.hold('exclusive')
    )('SIGKILL');
    await rig.backUp('second');
    expect(rig.skippedMs).toBe(30 * minuteMs);
    expect(rig.waits[0]).toMatch(/^waiting for the lock of restic \(PID \d+ on elsewhere\)$/);
    expect(await rig.latestByRestic()).toBe('second');
  });

  it("of the node's own killed restic is removed at once", async () => {
    const rig = await Rig.create();
    await using restic = new ResticRunner(rig.access, rig.options).start(['key', 'passwd'], signal);
    await expect.poll(() => rig.files('locks'), slowly).toHaveLength(1);
    killIfAlive(restic.pid);
    const content = async function* () {
      yield Buffer.from('dump');
    };
    await storeFile(rig.repository, { fileName: 'dump', content }, [], signal);
    expect([rig.skippedMs, await rig.files('locks')]).toEqual([0, []]);
  });
});

describe('housekeeping', { timeout: 240_000 }, () => {
  it('prunes the data of a failed backup without a retention, but not every time', async () => {
    const rig = await Rig.create();
    const needed = await rig.files('data');
    await rig.tidy();
    await expect(rig.backUp(randomBytes(100_000), false)).rejects.toThrow('disturbed');
    await rig.tidy();
    expect(await rig.files('data')).not.toEqual(needed);
    rig.skippedMs += 10 * minuteMs;
    await rig.tidy();
    expect(await rig.files('data')).toEqual(needed);
  });

  it("removes nothing during Shoal's own dump, or while the clocks differ", async () => {
    const rig = await Rig.create();
    await rig.backUp('second');
    {
      using _reader = rig.housekeeper.reading(rig.location);
      await expect(rig.tidy({ last: 1 })).rejects.toThrow('being read');
    }
    rig.skewMs = 61 * minuteMs;
    await expect(rig.tidy({ last: 1 })).rejects.toThrow('clock differs');
    expect(await rig.files('snapshots')).toHaveLength(2);
  });

  it('gives up on append-only storage at the first refusal, and reading writes nothing', async () => {
    const requests = [];
    const rig = new Rig(await startAppendOnlyServer(requests));
    await rig.repository.create(signal);
    const ids = [(await rig.backUp('first')).id, (await rig.backUp('second')).id];
    expect(await rig.tidy({ last: 1 })).toMatchObject({ isAppendOnly: true });
    // restic 0.14 would repeat each of the four deletions ten times.
    expect(
      requests.splice(0).filter((each) => /^DELETE \/(?!locks)/.test(each)).length,
    ).toBeLessThan(11);
    const { repository } = rig;
    expect(validOnly(await repository.snapshots(signal)).map(({ id }) => id)).toEqual(ids);
    expect(await text(repository.dump(ids[1], '_data/file', signal))).toBe('second');
    await repository.restore(ids[0], join(root, 'restored'), signal);
    expect(requests.filter((each) => !/^(?:GET|HEAD) /.test(each))).toEqual([]);
  });
});

it('removes named snapshots, but none of another series', { timeout: 120_000 }, async () => {
  const { repository, housekeeper, location } = await Rig.create();
  const [foreign] = await repository.snapshots(signal);
  const source = { fileName: 'tree', content: () => [Uint8Array.of(1)] };
  const own = await storeFile(repository, source, ['series=c', 'needs=a.b'], signal);
  expect(own).toMatchObject({ series: 'c', needs: 'a.b' });
  const job = newHousekeepingJob({
    name: '',
    series: 'c',
    nowMs: Date.now(),
    expiredIds: [foreign.id, own.id],
  });
  await housekeeper.run(repository, location, job, signal);
  expect(await repository.snapshots(signal)).toEqual([foreign]);
});
