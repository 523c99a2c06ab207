// Plain data that is no volume at the moment lies in `shoal-kept-ID`, laid out like a volume's directory.
import { randomUUID } from 'node:crypto';
import { lstat, mkdir, readdir, rename, rm, rmdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { EngineVolume } from '../../../../common/platform/engine/volume-client.ts';
import { syncDirectory } from '../../../../common/platform/host-files.ts';
import { refused } from '../../../../common/pure/errors.ts';
import { CopyState, newKeptCopy, type KeptCopy } from '../../../../proto/gen/objects.ts';
import { unless } from '../file-errors.ts';
import { measureTree } from '../measure-tree.ts';
import { readRecordFile, recordBeside } from '../record-file.ts';
import { readNote, writeNote } from './note-file.ts';

export const keptPrefix = 'shoal-kept-';

export async function keptDirectories(root: string): Promise<readonly KeptCopy[]> {
  const found: KeptCopy[] = [];
  for (const parent of [join(root, 'shoal'), join(root, 'volumes')]) {
    const entries = (await unless(['ENOENT', 'EACCES'], readdir(parent))) ?? [];
    for (const entry of entries.filter((one) => one.startsWith(keptPrefix)).toSorted()) {
      const path = join(parent, entry, '_data');
      const note = await readNote(path);
      const copyId = entry.slice(keptPrefix.length);
      if (note !== undefined) found.push(newKeptCopy({ name: note.name, copyId, path }));
    }
  }
  return found;
}

/** The `_data` of a kept copy. It is outside the engine's volumes, unless those have a mount of their own. */
export async function keptPath(root: string, copyId: string): Promise<string> {
  const own = join(root, 'shoal');
  const volumes = join(root, 'volumes');
  await mkdir(own, { recursive: true, mode: 0o700 });
  // The kernel compares the mounts before it looks for the file.
  const missing = randomUUID();
  const probe = unless(['ENOENT'], rename(join(volumes, missing), join(own, missing)));
  const parent =
    (await unless(
      ['EXDEV'],
      probe.then(() => own),
    )) ?? volumes;
  return join(parent, keptPrefix + copyId, '_data');
}

/** Moves the whole directory of a plain volume out of the engine's reach. It gets a random id unless `copyId` is free. */
export async function setAside(
  root: string,
  { name, labels, mountpoint }: EngineVolume,
  { copyId, isInUse }: { readonly copyId: string | undefined; readonly isInUse: boolean },
): Promise<void> {
  const from = dirname(mountpoint);
  if (!isInUse) await unless(['ENOENT', 'ENOTEMPTY', 'ENOTDIR', 'EBUSY'], rmdir(mountpoint));
  const entries = (await unless(['ENOENT'], readdir(from))) ?? [];
  if (entries.every((entry) => entry.endsWith('.json'))) return;
  await writeNote(mountpoint, { name, pairId: '', labels });
  const wanted = dirname(await keptPath(root, copyId ?? randomId()));
  await renameDurably(from, (await exists(wanted)) ? besideWithNewId(wanted) : wanted);
}

/** See `PairHost.removeKept`. */
export async function removeDirectory(
  { name, path }: KeptCopy,
  onlyStale: boolean,
  signal: AbortSignal,
): Promise<void> {
  const record = (await readRecordFile(recordBeside(path)))?.record;
  if (onlyStale && record?.state === CopyState.copySealed && (await exists(path))) {
    if ((await measureTree(path, signal)).fingerprint !== record.sealedFingerprint) {
      await renameDurably(dirname(path), besideWithNewId(dirname(path)));
      const text = `the kept copy of volume ${name} is not stale: it has changed since it was replaced`;
      throw refused(text);
    }
  }
  // After a crash, the rest is still listed, and is not taken for changed.
  await rm(recordBeside(path), { force: true });
  await rm(path, { recursive: true, force: true });
  await rm(dirname(path), { recursive: true, force: true });
}

export async function exists(path: string): Promise<boolean> {
  return (await unless(['ENOENT'], lstat(path))) !== undefined;
}

/** The new name is synced first, so that a power cut leaves at least one. */
export async function renameDurably(from: string, to: string): Promise<void> {
  await rename(from, to);
  await syncDirectory(dirname(to));
  await syncDirectory(dirname(from));
}

function besideWithNewId(path: string): string {
  return join(dirname(path), keptPrefix + randomId());
}

function randomId(): string {
  return randomUUID().slice(-12);
}
