import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { HostVolume } from '../../../../../common/ports/volume-host.ts';
import { ShoalError } from '../../../../../common/pure/errors.ts';
import { HostBackupFiles } from '../../../../../worker/volumes/platform/backup/backup-files.ts';

const files = new HostBackupFiles();
const restore = { operationId: 'op', snapshotId: 'a'.repeat(64) };
let root: string;
let volume: HostVolume;

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'shoal-restore-'));
  const directory = join(root, '_data');
  volume = { name: 'db', directory, labels: {}, record: undefined, isEmpty: false };
  await mkdir(directory);
  await writeFile(join(directory, 'file'), 'old');
});

afterEach(() => rm(root, { recursive: true }));

async function fill(target: string): Promise<void> {
  await mkdir(join(target, '_data'));
  await writeFile(join(target, '_data/file'), 'new');
}

const content = (): Promise<string> => readFile(join(volume.directory, 'file'), 'utf8');
const crashBetweenRenames = (): Promise<void> =>
  rename(volume.directory, join(root, 'shoal-restore/old'));

describe("a restore's files", () => {
  it('leave nothing behind when filling fails', async () => {
    const failing = async (target: string): Promise<void> => {
      await fill(target);
      throw new ShoalError('diskFull', 'a disk is full');
    };
    await expect(files.stage(volume, restore, failing)).rejects.toThrow('a disk is full');
    expect(await readdir(root)).toEqual(['_data']);
    expect(await content()).toBe('old');
  });

  it.each([false, true])(
    'undo half a swap, which can then be repeated (directory made again by the engine: %s)',
    async (isRecreated) => {
      await files.stage(volume, restore, fill);
      await crashBetweenRenames();
      if (isRecreated) await mkdir(volume.directory);
      expect(await files.isUnsettled(volume)).toBe(true);
      await files.settle(volume);
      expect(await content()).toBe('old');
      expect(await files.staged(volume)).toEqual({ ...restore, isSwapped: false });
      await files.swap(volume);
      expect(await content()).toBe('new');
    },
  );

  it('keep both trees if something has written to the volume after half a swap', async () => {
    await files.stage(volume, restore, fill);
    await crashBetweenRenames();
    await mkdir(volume.directory);
    await writeFile(join(volume.directory, 'file'), 'other');
    await expect(files.discard(volume)).rejects.toThrow(/interrupted restore left in .*\/old/);
    expect(await content()).toBe('other');
    expect(await readFile(join(root, 'shoal-restore/old/file'), 'utf8')).toBe('old');
  });

  it('complete a swap that lacks only the removal of the old content', async () => {
    await files.stage(volume, restore, fill);
    await files.swap(volume);
    expect(existsSync(join(root, 'shoal-restore/old/file'))).toBe(true);
    await files.settle(volume);
    expect(await content()).toBe('new');
    expect(await files.isUnsettled(volume)).toBe(false);
    expect(await files.staged(volume)).toEqual({ ...restore, isSwapped: true });
    await files.discard(volume);
    expect(await readdir(root)).toEqual(['_data']);
  });
});
