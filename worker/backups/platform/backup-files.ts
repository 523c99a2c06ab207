import {
  chmod,
  chown,
  lstat,
  mkdir,
  readdir,
  readFile,
  rename,
  statfs,
  writeFile,
} from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { syncDirectory } from '../../../common/platform/host-files.ts';
import { runProgram } from '../../../common/platform/programs.ts';
import type { HostVolume } from '../../../proto/ports/volume-host.ts';
import type { RemappedRoot } from '../../../common/pure/volumes/id-mapping.ts';
import { refused, ShoalError } from '../../../common/pure/errors.ts';
import { removeRewindSlots } from './log-files.ts';
import { nextReplacedId } from '../../../common/pure/backups/replaced-content.ts';
import { Lanes } from '../../../common/run/lanes.ts';
import { noSnapshot, type BackupFiles, type StagedRestore } from '../port.ts';
import { explained, failedProgram, unless } from '../../volumes/platform/file-errors.ts';
import { hasNoEntry } from '../../volumes/platform/engine-volume-host.ts';
import { replacedIds, replacedPath } from '../../volumes/platform/replaced-trees.ts';
import { directPath, pathIn, reopen } from '../../volumes/platform/trees/beneath.ts';
import { systemEnv } from '../../volumes/platform/confined-process.ts';
import type { PairSpace } from '../../../common/pure/standby/pair-space.ts';
import { renameDurably } from '../../volumes/platform/pairs/kept-directories.ts';

const renewAttempts = 3;

type PathName =
  | 'work'
  | 'filling'
  | 'fresh'
  | 'undo'
  | 'keep'
  | 'partial'
  | 'note'
  | 'old'
  | 'trash'
  | 'pruned';

/** The paths of a restore, all on the volume's file system. `docker volume rm` removes them with the volume. */
function pathsOf({ directory }: HostVolume): Readonly<Record<PathName, string>> {
  const work = join(dirname(directory), 'shoal-restore');
  return {
    work,
    /** restic's target. */
    filling: join(work, 'filling'),
    /** The complete new content, until the swap. */
    fresh: join(work, 'new'),
    /** Holds the id of the replaced content that takes the place of `fresh`. */
    undo: join(work, 'undo'),
    /** Holds the id that the former content gets, if the manager has chosen one. */
    keep: join(work, 'keep'),
    /** Exists if the former content is a partial copy, which is not worth keeping. */
    partial: join(work, 'partial'),
    /** Names the operation and the snapshot, once `fresh` is durable. */
    note: join(work, 'staged'),
    /** The volume's former content. With `fresh` still there, the swap is half done. */
    old: join(work, 'old'),
    /** Content that is being removed. */
    trash: join(work, 'trash'),
    /** Replaced content that a prune is removing. It needs no new directory, for which a full disk has no space. */
    pruned: join(dirname(directory), 'shoal-pruned'),
  };
}

/** Each step of a swap is one `rename`, so the names in the work directory tell how far it got. */
export class HostBackupFiles implements BackupFiles {
  readonly #reads = new Lanes(2);
  readonly #changes = new Lanes(2);

  async fillEmpty(target: string, owner: RemappedRoot | undefined): Promise<string> {
    const path = join(target, 'empty');
    await mkdir(path);
    if (owner !== undefined) await chown(path, owner.uid, owner.gid);
    await chmod(path, 0o755);
    return path;
  }

  async space({ name, directory }: HostVolume): Promise<PairSpace> {
    const { bsize, blocks, bavail, files, ffree } = await explained(
      `read volume ${name}`,
      statfs(directory),
    );
    // Many small files use up the inodes first.
    const freeBlocks = files === 0 ? bavail : Math.min(bavail, (blocks * ffree) / files);
    return { sizeBytes: blocks * bsize, freeBytes: freeBlocks * bsize };
  }

  async renewChangeTimes(
    { directory }: HostVolume,
    sinceMs: number,
    signal: AbortSignal,
  ): Promise<boolean> {
    const changed = ['-type', 'f', '-newerct', `@${Math.floor(sinceMs / 1000)}`];
    // Setting the access time renews the ctime, and cannot undo a concurrent change of anything else.
    // `-exec` would look up the file's directories again, and one may be a link by then.
    const touch = ['-execdir', 'touch', '-a', '-c', '-h', '{}', '+'];
    const args = ['-ignore_readdir_race', ...changed, ...touch];
    for (let attempt = 0; attempt < renewAttempts; attempt += 1) {
      try {
        const path = await directPath(directory);
        await using parent = await reopen(dirname(path));
        await runProgram('find', [pathIn(parent, basename(path)), ...args], {
          env: systemEnv,
          signal,
        });
        return true;
      } catch {
        // A directory may have vanished during the walk.
        signal.throwIfAborted();
      }
    }
    return false;
  }

  staged(volume: HostVolume): ReturnType<BackupFiles['staged']> {
    return limited(this.#reads, volume, () => staged(volume));
  }

  async stage(
    volume: HostVolume,
    restore: Parameters<BackupFiles['stage']>[1],
    fill: (target: string) => Promise<void>,
  ): Promise<void> {
    const write = async (): Promise<void> => {
      await limited(this.#changes, volume, () =>
        beginFilling(volume, restore.replacesPartial === true),
      );
      await fill(pathsOf(volume).filling);
      await limited(this.#changes, volume, () => finishFilling(volume, restore));
    };
    try {
      await explained('write the restored files', write());
    } catch (error) {
      await this.discard(volume);
      throw error;
    }
  }

  stageReplaced(volume: HostVolume, operationId: string, id: string, keepAs = ''): Promise<void> {
    const restore = { operationId, snapshotId: noSnapshot, keepAs };
    return limited(this.#changes, volume, () => stageReplaced(volume, restore, id));
  }

  removeReplaced(volume: HostVolume, id: string): Promise<void> {
    return limited(this.#changes, volume, () => removeReplaced(volume, id));
  }

  swap(volume: HostVolume): Promise<void> {
    return limited(this.#changes, volume, () => swap(volume));
  }

  isUnsettled(volume: HostVolume): Promise<boolean> {
    return limited(this.#reads, volume, () => exists(pathsOf(volume).old));
  }

  settle(volume: HostVolume): Promise<void> {
    return limited(this.#changes, volume, () => settle(volume));
  }

  hasLeftovers(volume: HostVolume): Promise<boolean> {
    return limited(this.#reads, volume, () => hasLeftovers(volume));
  }

  discard(volume: HostVolume): Promise<void> {
    return limited(this.#changes, volume, () => discard(volume));
  }
}

/** Each call in a pair that holds writes blocks one of the daemon's threads. See `PairReads`. */
function limited<Result>(
  lanes: Lanes,
  { pairId }: HostVolume,
  work: () => Promise<Result>,
): Promise<Result> {
  return pairId === undefined ? work() : lanes.run(pairId, work);
}

async function staged(
  volume: HostVolume,
): Promise<(StagedRestore & { readonly isSwapped: boolean }) | undefined> {
  const { note } = pathsOf(volume);
  const text = await readFile(note, 'utf8').catch(() => '');
  const [, snapshotId, operationId] = /^([0-9a-f]{64}) (.*)\n$/s.exec(text) ?? [];
  if (snapshotId === undefined || operationId === undefined) return undefined;
  return { operationId, snapshotId, isSwapped: !(await exists(await sourceOf(volume))) };
}

async function stageReplaced(
  volume: HostVolume,
  restore: StagedRestore,
  id: string,
): Promise<void> {
  const write = async (): Promise<void> => {
    const { work, undo } = pathsOf(volume);
    await makeWorkDirectory(volume);
    await removeRewindSlots(replacedPath(volume.directory, id));
    await writeFile(undo, id, { flush: true });
    await syncDirectory(work);
    await syncDirectory(dirname(work));
    await writeNote(volume, restore);
  };
  await explained('prepare the swap', write());
}

async function removeReplaced(volume: HostVolume, id: string): Promise<void> {
  // An undo whose content is gone would pass for swapped.
  if ((await undoneId(volume)) === id) await discard(volume);
  // A partly removed tree must not pass for a whole one.
  await emptyTrash(volume);
  const path = replacedPath(volume.directory, id);
  await explained(`remove ${path}`, renameDurably(path, pathsOf(volume).pruned));
  await emptyTrash(volume);
}

async function swap(volume: HostVolume): Promise<void> {
  const { old } = pathsOf(volume);
  const fresh = await sourceOf(volume);
  await explained('set the old content aside', renameDurably(volume.directory, old));
  await explained('put the new content in place', renameDurably(fresh, volume.directory));
}

async function settle(volume: HostVolume): Promise<void> {
  const { old } = pathsOf(volume);
  if (await exists(old)) {
    if (await exists(await sourceOf(volume))) {
      // This replaces an empty directory that the engine may have created meanwhile, and no other.
      const action = `bring back the content that an interrupted restore left in ${old}`;
      return await explained(action, renameDurably(old, volume.directory));
    }
    await explained('flush the swap', syncDirectory(dirname(volume.directory)));
    await explained('keep the old content', keepOld(volume));
  }
  // The restore has succeeded even if this fails, and the next call tries again.
  await emptyTrash(volume).catch(() => undefined);
}

async function hasLeftovers(volume: HostVolume): Promise<boolean> {
  const { work, note, old, trash, pruned } = pathsOf(volume);
  if (await exists(pruned)) return true;
  if (!(await exists(work))) return false;
  return !(await exists(note)) || (await exists(old)) || (await exists(trash));
}

async function discard(volume: HostVolume): Promise<void> {
  const { work, note } = pathsOf(volume);
  await settle(volume);
  // A note beside a partly removed tree would pass for a complete restore.
  if (await exists(note)) {
    await removeTree(note);
    await explained('remove the restored files', syncDirectory(work));
  }
  await removeTree(work);
}

/** Empty unless an undo is staged. */
function undoneId(volume: HostVolume): Promise<string> {
  return idIn(pathsOf(volume).undo);
}

async function idIn(path: string): Promise<string> {
  return (await explained(`read ${path}`, unless(['ENOENT'], readFile(path, 'utf8')))) ?? '';
}

/** The directory that the swap puts in place. It is gone afterwards. */
async function sourceOf(volume: HostVolume): Promise<string> {
  const id = await undoneId(volume);
  return id === '' ? pathsOf(volume).fresh : replacedPath(volume.directory, id);
}

async function keepOld(volume: HostVolume): Promise<void> {
  const { old, partial, trash, keep } = pathsOf(volume);
  const id = await idIn(keep);
  if (id !== '') return await renameDurably(old, replacedPath(volume.directory, id));
  if ((await exists(partial)) || (await hasNoEntry(old))) return await renameDurably(old, trash);
  const earlier = [...(await replacedIds(volume.directory)), await undoneId(volume)];
  await renameDurably(old, replacedPath(volume.directory, nextReplacedId(earlier, Date.now())));
}

async function emptyTrash(volume: HostVolume): Promise<void> {
  const { trash, pruned } = pathsOf(volume);
  for (const path of [trash, pruned]) if (await exists(path)) await removeTree(path);
}

async function makeWorkDirectory(volume: HostVolume): Promise<void> {
  const { work } = pathsOf(volume);
  await mkdir(work, { recursive: true, mode: 0o700 });
  const data = await lstat(volume.directory);
  const beside = await lstat(work);
  if (!data.isDirectory() || data.dev !== beside.dev)
    throw refused(`${volume.directory} is a link or a mount point, which a restore cannot replace`);
}

async function beginFilling(volume: HostVolume, replacesPartial: boolean): Promise<void> {
  const { filling, partial } = pathsOf(volume);
  await makeWorkDirectory(volume);
  await mkdir(filling, { recursive: true, mode: 0o700 });
  if (replacesPartial) await writeFile(partial, '');
}

async function finishFilling(volume: HostVolume, restore: StagedRestore): Promise<void> {
  const { work, filling, fresh } = pathsOf(volume);
  const [top, other] = await readdir(filling, { withFileTypes: true });
  if (top?.isDirectory() !== true || other !== undefined)
    throw new ShoalError('corrupt', 'the snapshot does not hold exactly one directory');
  await rename(join(filling, top.name), fresh);
  await removeRewindSlots(fresh);
  await runProgram('sync', ['-f', work]).catch(failedProgram('flush the restored files'));
  await writeNote(volume, restore);
}

async function writeNote(
  volume: HostVolume,
  { operationId, snapshotId, keepAs }: StagedRestore,
): Promise<void> {
  const { work, note, keep } = pathsOf(volume);
  if (keepAs) await writeFile(keep, keepAs, { flush: true });
  await writeFile(note, `${snapshotId} ${operationId}\n`, { flush: true });
  await syncDirectory(work);
}

export async function exists(path: string): Promise<boolean> {
  return (await explained(`read ${path}`, unless(['ENOENT'], lstat(path)))) !== undefined;
}

/** `rm` needs constant memory for any tree, and does not enter mounts. */
export async function removeTree(path: string): Promise<void> {
  await runProgram('rm', ['-rf', '--one-file-system', path]).catch(failedProgram(`remove ${path}`));
}
