import { execFile } from 'node:child_process';
import { lstat, mkdir, readdir, readFile, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { member } from '../../../../common/platform/engine/parse.ts';
import type { HostVolume } from '../../../../common/ports/volume-host.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import type { BackupFiles, StagedRestore } from '../../backup/port.ts';
import { explained, unless } from '../file-errors.ts';
import { syncDirectory } from '../record-file.ts';

const run = promisify(execFile);
const renewAttempts = 3;

/** The paths of a restore, all on the volume's file system. `docker volume rm` removes them with the volume. */
function pathsOf({
  directory,
}: HostVolume): Readonly<Record<'work' | 'filling' | 'fresh' | 'note' | 'old' | 'trash', string>> {
  const work = join(dirname(directory), 'shoal-restore');
  return {
    work,
    /** restic's target. */
    filling: join(work, 'filling'),
    /** The complete new content, until the swap. */
    fresh: join(work, 'new'),
    /** Names the operation and the snapshot, once `fresh` is durable. */
    note: join(work, 'staged'),
    /** The volume's former content. With `fresh` still there, the swap is half done. */
    old: join(work, 'old'),
    /** The former content while it is being removed. */
    trash: join(work, 'trash'),
  };
}

/** Each step of a swap is one `rename`, so the names in the work directory tell how far it got. */
export class HostBackupFiles implements BackupFiles {
  async renewChangeTimes(
    { directory }: HostVolume,
    sinceMs: number,
    signal: AbortSignal,
  ): Promise<boolean> {
    const changed = ['-type', 'f', '-newerct', `@${Math.floor(sinceMs / 1000)}`];
    // Setting the access time renews the ctime, and cannot undo a concurrent change of anything else.
    const touch = ['-exec', 'touch', '-a', '-c', '-h', '{}', '+'];
    const args = ['-H', directory, '-ignore_readdir_race', ...changed, ...touch];
    for (let attempt = 0; attempt < renewAttempts; attempt += 1) {
      try {
        await run('find', args, { signal });
        return true;
      } catch {
        // A directory may have vanished during the walk.
        signal.throwIfAborted();
      }
    }
    return false;
  }

  async staged(
    volume: HostVolume,
  ): Promise<(StagedRestore & { readonly isSwapped: boolean }) | undefined> {
    const { note, fresh } = pathsOf(volume);
    const text = await readFile(note, 'utf8').catch(() => '');
    const [, snapshotId, operationId] = /^([0-9a-f]{64}) (.*)\n$/s.exec(text) ?? [];
    if (snapshotId === undefined || operationId === undefined) return undefined;
    return { operationId, snapshotId, isSwapped: !(await exists(fresh)) };
  }

  async stage(
    volume: HostVolume,
    restore: StagedRestore,
    fill: (target: string) => Promise<void>,
  ): Promise<void> {
    try {
      await explained('write the restored files', fillDurably(volume, restore, fill));
    } catch (error) {
      await this.discard(volume);
      throw error;
    }
  }

  async swap(volume: HostVolume): Promise<void> {
    const { fresh, old } = pathsOf(volume);
    await explained('set the old content aside', renameDurably(volume.directory, old));
    await explained('put the new content in place', renameDurably(fresh, volume.directory));
  }

  isUnsettled(volume: HostVolume): Promise<boolean> {
    return exists(pathsOf(volume).old);
  }

  async settle(volume: HostVolume): Promise<void> {
    const { fresh, old, trash } = pathsOf(volume);
    if (await exists(old)) {
      if (await exists(fresh)) {
        // This replaces an empty directory that the engine may have created meanwhile, and no other.
        const action = `bring back the content that an interrupted restore left in ${old}`;
        return await explained(action, renameDurably(old, volume.directory));
      }
      await explained('flush the swap', syncDirectory(dirname(volume.directory)));
      await explained('remove the old content', renameDurably(old, trash));
    }
    // The restore has succeeded even if this fails, and the next call tries again.
    if (await exists(trash)) await removeTree(trash).catch(() => undefined);
  }

  async hasLeftovers(volume: HostVolume): Promise<boolean> {
    const { work, note, old, trash } = pathsOf(volume);
    if (!(await exists(work))) return false;
    return !(await exists(note)) || (await exists(old)) || (await exists(trash));
  }

  async discard(volume: HostVolume): Promise<void> {
    const { work, note } = pathsOf(volume);
    await this.settle(volume);
    // A note beside a partly removed tree would pass for a complete restore.
    if (await exists(note)) {
      await removeTree(note);
      await explained('remove the restored files', syncDirectory(work));
    }
    await removeTree(work);
  }
}

async function fillDurably(
  volume: HostVolume,
  { operationId, snapshotId }: StagedRestore,
  fill: (target: string) => Promise<void>,
): Promise<void> {
  const { work, filling, fresh, note } = pathsOf(volume);
  await mkdir(filling, { recursive: true, mode: 0o700 });
  const [data, beside] = [await lstat(volume.directory), await lstat(work)];
  if (!data.isDirectory() || data.dev !== beside.dev)
    throw new ShoalError(
      'failedPrecondition',
      `${volume.directory} is a link or a mount point, which a restore cannot replace`,
    );
  await fill(filling);
  const [top, other] = await readdir(filling, { withFileTypes: true });
  if (top?.isDirectory() !== true || other !== undefined)
    throw new ShoalError('corrupt', 'the snapshot does not hold exactly one directory');
  await rename(join(filling, top.name), fresh);
  await run('sync', ['-f', work]).catch(failedProgram('flush the restored files'));
  await writeFile(note, `${snapshotId} ${operationId}\n`, { flush: true });
  await syncDirectory(work);
}

async function exists(path: string): Promise<boolean> {
  return (await explained(`read ${path}`, unless(['ENOENT'], lstat(path)))) !== undefined;
}

async function renameDurably(from: string, to: string): Promise<void> {
  await rename(from, to);
  await syncDirectory(dirname(from));
  await syncDirectory(dirname(to));
}

/** `rm` needs constant memory for any tree, and does not enter mounts. */
async function removeTree(path: string): Promise<void> {
  await run('rm', ['-rf', '--one-file-system', path]).catch(failedProgram(`remove ${path}`));
}

function failedProgram(action: string): (cause: unknown) => never {
  return (cause) => {
    const stderr = member(cause, 'stderr');
    const reason = typeof stderr === 'string' ? stderr.split('\n')[0] : '';
    throw new ShoalError('storageFailed', `cannot ${action}: ${reason}`, { cause });
  };
}
