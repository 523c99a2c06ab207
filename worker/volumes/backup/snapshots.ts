// Which snapshots count. restic writes a snapshot before anyone can know that its pass was valid, so
// each one starts with the tag `shoal-pending`, and gets the tag `shoal` after the checks.
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import type { BackupSnapshot } from '../../../proto/gen/backups.ts';
import type { FileSource, Repository, SavedSnapshot, StoredSnapshot } from './port.ts';

export const validTag = 'shoal';
export const pendingTag = 'shoal-pending';

/** What a snapshot's `NAME=VALUE` tags record. `ids` is the engine's user namespace mapping. */
type Fact = 'bytes' | 'file' | 'ids' | 'series';

/** Returns no tag for an empty value. restic splits tags at commas. */
export function factTags(name: Fact, value: string): readonly string[] {
  return value === '' ? [] : [`${name}=${asTagValue(value)}`];
}

export function asTagValue(value: string): string {
  return value.replaceAll(/[\s,]/g, '_');
}

export function factOf({ tags }: StoredSnapshot, name: Fact): string {
  return tags.find((tag) => tag.startsWith(`${name}=`))?.slice(name.length + 1) ?? '';
}

export function validOnly(all: readonly StoredSnapshot[] = []): readonly StoredSnapshot[] {
  return all.filter(({ tags }) => tags.includes(validTag));
}

export function describeSnapshot(snapshot: StoredSnapshot): BackupSnapshot {
  const { id, timeMs, hostname } = snapshot;
  const bytes = factOf(snapshot, 'bytes');
  const sizeBytes = /^\d{1,15}$/.test(bytes) ? Number(bytes) : 0;
  return { id, timeMs, hostname, sizeBytes, fileName: factOf(snapshot, 'file') };
}

/** Returns all snapshots, after creating the repository if there is none. */
export async function openOrCreate(
  repository: Repository,
  signal: AbortSignal,
): Promise<readonly StoredSnapshot[]> {
  const found = await repository.snapshots(signal);
  if (found === undefined) await repository.create(signal);
  return found ?? [];
}

/** Finds the valid snapshot whose id starts with `wanted`, or the newest for `latest` and for no text. */
export async function findSnapshot(
  repository: Repository,
  wanted: string,
  signal: AbortSignal,
): Promise<StoredSnapshot> {
  const valid = validOnly(await repository.snapshots(signal));
  if (valid.length === 0) throw new ShoalError('notFound', 'the repository has no snapshot');
  const isLatest = wanted === '' || wanted === 'latest';
  const [found, other] = isLatest
    ? valid.slice(-1)
    : valid.filter(({ id }) => id.startsWith(wanted));
  if (found === undefined)
    throw new ShoalError('notFound', `the repository has no snapshot ${wanted}`);
  if (other !== undefined)
    throw new ShoalError('ambiguous', `the ids of several snapshots start with ${wanted}`);
  return found;
}

/**
 * Runs `save`, which throws unless its snapshot is valid, and makes that snapshot count. Then
 * removes all pending snapshots, also after a failure.
 */
export async function commitSnapshot(
  repository: Repository,
  tags: readonly string[],
  signal: AbortSignal,
  save: () => Promise<SavedSnapshot>,
): Promise<BackupSnapshot> {
  let all: readonly StoredSnapshot[] | undefined;
  try {
    const { id, sizeBytes, gaps } = await save();
    if (gaps !== '')
      throw new ShoalError('storageFailed', `restic could not read every file: ${gaps}`);
    const size = factTags('bytes', String(sizeBytes));
    await repository.setTags(id, [validTag, ...size, ...tags], signal);
    all = await repository.snapshots(signal);
    const committed = validOnly(all).find(({ originalId }) => originalId.startsWith(id));
    if (committed === undefined)
      throw new ShoalError('storageFailed', 'restic could not mark the new snapshot as complete');
    return describeSnapshot(committed);
  } finally {
    if (!signal.aborted) await removePending(repository, all, signal);
  }
}

/** Stores one file as a snapshot that counts. */
export function storeFile(
  repository: Repository,
  { fileName, content }: Omit<FileSource, 'tag'>,
  tags: readonly string[],
  signal: AbortSignal,
): Promise<BackupSnapshot> {
  return commitSnapshot(repository, [...factTags('file', fileName), ...tags], signal, () =>
    repository.saveFile({ fileName, content, tag: pendingTag }, signal),
  );
}

/** A failure is ignored: a pending snapshot does no harm, and the next backup tries again. */
async function removePending(
  repository: Repository,
  known: readonly StoredSnapshot[] | undefined,
  signal: AbortSignal,
): Promise<void> {
  try {
    const all = known ?? (await repository.snapshots(signal)) ?? [];
    const ids = all.filter(({ tags }) => tags.join() === pendingTag).map(({ id }) => id);
    if (ids.length > 0) await repository.remove(ids, signal);
  } catch (error) {
    if (!isShoalError(error)) throw error;
  }
}
