import { execFileSync } from 'node:child_process';
import { closeSync, existsSync, openSync, rmSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { diskOwner } from '../../../lib/disk-owner.ts';
import type { HostVolume } from '../../../../proto/ports/volume-host.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { HostBackupFiles } from '../../../../worker/backups/platform/backup-files.ts';
import { replacedIds, replacedPath } from '../../../../worker/volumes/platform/replaced-trees.ts';
import { VolumeRestore } from '../../../../worker/backups/volume-restore.ts';
import { LocalCopies } from '../../../../worker/volumes/local-copies.ts';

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
const kept = async (): Promise<string[]> => {
  const ids = await replacedIds(volume.directory);
  return await Promise.all(
    ids.map((id) => readFile(join(replacedPath(volume.directory, id), 'file'), 'utf8')),
  );
};
const crashBetweenRenames = (): Promise<void> =>
  rename(volume.directory, join(root, 'shoal-restore/old'));

describe("a restore's files", () => {
  it('leave threads free while the calls in a pair block', async () => {
    // Opening a FIFO blocks a thread, as a held write does.
    const note = join(root, 'shoal-restore/staged');
    await mkdir(join(root, 'shoal-restore'));
    execFileSync('mkfifo', [note]);
    const held = Array.from({ length: 40 }, () => files.staged({ ...volume, pairId: 'held' }));
    try {
      await expect.poll(() => files.isUnsettled({ ...volume, pairId: 'other' })).toBe(false);
    } finally {
      const writer = openSync(note, 'r+');
      rmSync(note);
      closeSync(writer);
    }
    await Promise.all(held);
  });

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

  it('complete a swap that has not yet given the old content its id', async () => {
    await files.stage(volume, restore, fill);
    await files.swap(volume);
    expect(existsSync(join(root, 'shoal-restore/old/file'))).toBe(true);
    await files.settle(volume);
    expect(await content()).toBe('new');
    expect(await files.isUnsettled(volume)).toBe(false);
    expect(await files.staged(volume)).toEqual({ ...restore, isSwapped: true });
    await files.discard(volume);
    expect(await kept()).toEqual(['old']);
    expect(await readdir(root)).toHaveLength(2);
  });
});

describe('replaced content', () => {
  async function replace(fields = {}): Promise<string> {
    await files.stage(volume, { ...restore, ...fields }, fill);
    await files.swap(volume);
    await files.discard(volume);
    return (await replacedIds(volume.directory)).at(-1);
  }

  it('outlasts a second restore, and an undo keeps what it replaces', async () => {
    const original = await replace();
    await writeFile(join(volume.directory, 'file'), 'written');
    await replace();
    await files.stageReplaced(volume, 'undo', original);
    await files.swap(volume);
    await files.settle(volume);
    expect([await content(), await kept()]).toEqual(['old', ['written', 'new']]);
    expect(await files.staged(volume)).toMatchObject({ operationId: 'undo', isSwapped: true });
  });

  it('does not take the id of the content that an undo has brought back', async () => {
    await files.stageReplaced(volume, 'undo', await replace());
    await files.swap(volume);
    await files.settle(volume);
    expect(await files.staged(volume)).toMatchObject({ isSwapped: true });
  });

  it.each([false, true])('outlasts an undo that is given up (halfway: %s)', async (isHalfway) => {
    await files.stageReplaced(volume, 'undo', await replace());
    if (isHalfway) await crashBetweenRenames();
    await files.discard(volume);
    expect([await content(), await kept()]).toEqual(['new', ['old']]);
  });

  it('that is pruned takes a staged undo with it', async () => {
    const id = await replace();
    await files.stageReplaced(volume, 'undo', id);
    await files.removeReplaced(volume, id);
    expect([await content(), await readdir(root)]).toEqual(['new', ['_data']]);
  });

  it('is neither a partial copy nor an empty directory', async () => {
    await replace({ replacesPartial: true });
    await rm(join(volume.directory, 'file'));
    await replace();
    expect(await readdir(root)).toEqual(['_data']);
  });
});

it('the node removes a staged tree that no swap has claimed for 30 minutes', async () => {
  let nowMs = 0;
  const host = { list: async () => [volume] };
  const copies = new LocalCopies({
    room: diskOwner(),
    nodeId: 'node',
    host,
    changed: () => undefined,
  });
  const restores = new VolumeRestore({ copies, files, clock: { nowMs: () => nowMs } });
  await files.stage(volume, restore, fill);
  const entries = [];
  for (nowMs of [0, 1_799_000, 1_800_000]) {
    await restores.removeLeftovers(new AbortController().signal);
    entries.push((await readdir(root)).length);
  }
  expect([entries, await content()]).toEqual([[2, 2, 1], 'old']);
});
