import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { diskOwner } from '../../../lib/disk-owner.ts';
import { newInspectRepositoryJob, newResticRepository } from '../../../../proto/gen/backups.ts';
import { newRepositoryDamage } from '../../../../proto/gen/objects.ts';
import { runCheckJob } from '../../../../worker/backups/check-jobs.ts';
import { hostBackupPorts } from '../../../../worker/backups/platform/backup-ports.ts';
import { ScratchSpace } from '../../../../worker/backups/platform/scratch-space.ts';
import { startAppendOnlyServer } from './append-only-server.ts';

// Tests the jobs that verify backups with the real restic, on a repository that is damaged in each way.

const { signal } = new AbortController();
const root = mkdtempSync(join(tmpdir(), 'shoal-checks-'));
const [location, original, directory] = ['repository', 'original', 'volume/_data'].map((name) =>
  join(root, name),
);
const ports = hostBackupPorts({}, join(root, 'node'), diskOwner());
const copies = { host: { find: async (name) => ({ name, directory }) } };
const local = newResticRepository({ location, password: 'password' });
const repository = ports.repository(local);
const run = (kind, value, access = local) =>
  runCheckJob({ ...ports, copies }, access, { kind, value }, signal);
const inspect = async (fields = {}, access = local) =>
  (await run('inspect', newInspectRepositoryJob(fields), access)).inspection;
const filesIn = (pattern) => globSync(pattern, { cwd: location });
const at = (file) => join(location, file);

/** Returns the short id, and the new packs. */
async function backUp() {
  const before = filesIn('data/*/*');
  const source = { directory, tag: 'shoal', parentId: '', progress: () => undefined };
  const { id } = await repository.saveTree(source, signal);
  const [trees, data] = filesIn('data/*/*')
    .filter((file) => !before.includes(file))
    .toSorted((left, right) => statSync(at(left)).size - statSync(at(right)).size);
  return { id: id.slice(0, 8), trees, data };
}

function corrupt(file) {
  const bytes = readFileSync(at(file));
  bytes[40] ^= 1;
  writeFileSync(at(file), bytes);
}

let old, latest;

beforeAll(async () => {
  mkdirSync(directory, { recursive: true });
  execFileSync('mkfifo', [join(directory, 'pipe')]);
  await repository.create(signal);
  writeFileSync(join(directory, 'rows'), randomBytes(100_000));
  old = await backUp();
  writeFileSync(join(directory, 'rows'), randomBytes(100_000));
  latest = await backUp();
  cpSync(location, original, { recursive: true });
}, 120_000);

beforeEach(() => {
  rmSync(location, { recursive: true, force: true });
  cpSync(original, location, { recursive: true });
});

afterAll(() => rmSync(root, { recursive: true }));

describe('the checks of a repository', { timeout: 180_000 }, () => {
  it('drop a partial copy from the cache, after which backups work again', async () => {
    const [copy] = globSync(join(root, 'node/cache/*/index/*', filesIn('index/*')[0].slice(-64)));
    truncateSync(copy, 100);
    // From 0.15 on, restic recovers in the first attempt.
    await backUp().catch(backUp);
    expect(filesIn('snapshots/*')).toHaveLength(3);
  });

  it.each([
    ['a lost data pack', () => rmSync(at(latest.data))],
    ['a lost tree pack that the cache still has', () => rmSync(at(latest.trees))],
    ['a truncated pack', () => truncateSync(at(latest.data), 1000)],
    ['a corrupt tree pack', () => corrupt(latest.trees)],
  ])('find %s, after which a backup uploads the data again', async (_, damage) => {
    damage();
    expect((await inspect()).damage).toMatchObject({ snapshots: [latest.id], obstacle: '' });
    await backUp();
    expect((await inspect()).damage).toBeUndefined();
  });

  it('find a corrupt data pack by reading, and keep a copy of it', async () => {
    corrupt(latest.data);
    const { suspectFiles } = await run('readData', { part: 1, parts: 1 });
    expect(suspectFiles).toEqual([latest.data]);
    const known = newRepositoryDamage({ corruptFiles: [latest.data, old.data] });
    expect((await inspect({ known })).damage).toMatchObject({
      snapshots: [latest.id],
      obstacle: '',
    });
    expect(globSync(`*/corrupt/*${latest.data.slice(-64)}`, { cwd: root })).toHaveLength(1);
    await backUp();
    await run('testRestore', { name: '', snapshot: latest.id });
  });

  it.each([
    ['lost', (file) => rmSync(at(file))],
    ['corrupt', corrupt],
  ])('rebuild a %s index', async (_, damage) => {
    damage(filesIn('index/*')[0]);
    expect((await inspect()).damage).toBeUndefined();
  });

  it('report a corrupt snapshot file and a lost repository, but no unmounted disk', async () => {
    const [file] = filesIn(`snapshots/${latest.id}*`);
    const expected = [file.slice(-64)];
    corrupt(file);
    expect(await inspect({ expected })).toMatchObject({ missing: expected, corruptSnapshots: 1 });
    rmSync(at('config'));
    expect(await inspect({ expected })).toMatchObject({ repositoryId: '', missing: expected });
    await expect(inspect({}, { ...local, location: join(root, 'no/disk') })).rejects.toMatchObject({
      code: 'unavailable',
    });
  });

  it('remove only damaged snapshots on request, after which a prune works', async () => {
    rmSync(at(old.data));
    expect((await inspect({ remove: [old.id, latest.id] })).damage).toBeUndefined();
    expect(filesIn('snapshots/*')).toEqual([expect.stringContaining(latest.id)]);
    await repository.prune(signal);
  });

  it.each(['data', 'trees'])(
    'say that append-only storage cannot replace lost %s',
    async (pack) => {
      rmSync(at(latest[pack]));
      const remote = { ...local, location: await startAppendOnlyServer() };
      for (const file of filesIn(['config', '{keys,index,snapshots}/*', 'data/*/*']))
        await fetch(remote.location.slice(5) + file.replace(/\/..\//, '/'), {
          method: 'POST',
          body: readFileSync(at(file)),
        });
      const { damage } = await inspect({}, remote);
      expect(damage).toMatchObject({
        appendOnly: true,
        snapshots: expect.arrayContaining([latest.id]),
      });
    },
  );

  it('restore into scratch space, and count later writes', async () => {
    writeFileSync(join(directory, 'later'), 'x');
    const { difference } = await run('testRestore', { name: 'data', snapshot: old.id });
    rmSync(join(directory, 'later'));
    expect(difference).toEqual({ changed: 1, added: 1, removed: 0 });
    corrupt(old.data);
    await expect(run('testRestore', { name: 'data', snapshot: old.id })).rejects.toMatchObject({
      code: 'corrupt',
    });
    expect(readdirSync(join(root, 'volume'))).toEqual(['_data']);
  });

  it('remove the scratch space of a restore that is interrupted', async () => {
    const stop = new AbortController();
    const snapshot = { id: old.id, sizeBytes: 1, fileName: '' };
    const restore = ports
      .checker(local)
      .testRestore(snapshot, { name: 'data', directory }, stop.signal);
    await expect
      .poll(() => readdirSync(join(root, 'volume')), { interval: 5, timeout: 30_000 })
      .toHaveLength(2);
    stop.abort(new Error('interrupted'));
    await expect(restore).rejects.toThrow('interrupted');
    expect(readdirSync(join(root, 'volume'))).toEqual(['_data']);
  });

  it("refuse scratch space that does not fit, and remove a dead daemon's", async () => {
    const dead = new ScratchSpace(join(root, 'node/scratch'), diskOwner());
    await expect(dead.take(signal, 2 ** 52, root)).rejects.toMatchObject({ code: 'diskFull' });
    const { path } = await dead.take(signal, 1, root);
    await dead.removeLeftovers();
    expect(existsSync(path)).toBe(true);
    await ports.clearScratch();
    expect(existsSync(path)).toBe(false);
  });
});
