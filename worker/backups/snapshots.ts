// Which snapshots count. restic writes a snapshot before anyone can know that its pass was valid, so
// each one starts with the tag `shoal-pending`, and gets the tag `shoal` after the checks.
// Changing tags needs an exclusive lock. While another restic has any lock, a marker vouches for the
// pending snapshot instead: a tiny snapshot that names it and carries its tags, until they can be set.
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { hasIdPrefix } from '../../common/pure/backups/snapshot-id.ts';
import type { BackupSnapshot, BackUpVolumeJob, LogBase } from '../../proto/gen/backups.ts';
import type { FileSource, Repository, SavedSnapshot, StoredSnapshot } from './port.ts';
import { manualTags, orderOf, timeTags } from './snapshot-tags.ts';
import { deadlines } from '../deadlines.ts';

export const validTag = 'shoal';
/** The only tag of a pending snapshot that release 0.3.0 has stored. */
const barePendingTag = 'shoal-pending';
export const pendingTag: string = `${barePendingTag},format=2`;
const markerTag = 'shoal-marker';
/** The snapshot has counted under its original id, which users and managers may still have. */
const lateTag = 'tagged-late';

/** What a snapshot's `NAME=VALUE` tags record. `ids` is the engine's user namespace mapping. */
type Fact = 'base' | 'bytes' | 'file' | 'for' | 'ids' | 'needs' | 'series' | 'set' | 'with';

/** Returns no tag for an empty value. restic splits tags at commas. */
export function factTags(name: Fact, value: string): readonly string[] {
  return value === '' ? [] : [`${name}=${asTagValue(value)}`];
}

/** The tags of a volume's snapshot that its job decides. */
export function jobTags(job: BackUpVolumeJob): readonly string[] {
  return [
    ...factTags('series', job.series),
    ...factTags('set', job.set),
    ...factTags('with', job.partners.map(encodeURIComponent).join('+')),
    ...factTags('base', job.base ? baseText(job.base) : ''),
    ...manualTags(job),
  ];
}

function baseText({ chain, position, isPushed, image }: LogBase): string {
  return [chain, position, isPushed ? 'pushed' : 'pulled', encodeURIComponent(image)].join('/');
}

function parseBase(text: string): LogBase | undefined {
  const [chain = '', position, origin, image = ''] = text.split('/');
  if (chain === '') return undefined;
  const isPushed = origin === 'pushed';
  return { chain, position: Number(position), isPushed, image: decodeURIComponent(image) };
}

export function asTagValue(value: string): string {
  return value.replaceAll(/[\s,]/g, '_');
}

export function factOf({ tags }: StoredSnapshot, name: Fact): string {
  return tags.find((tag) => tag.startsWith(`${name}=`))?.slice(name.length + 1) ?? '';
}

/** The snapshots that count, in the order in which they were taken. */
export function validOnly(all: readonly StoredSnapshot[] = []): readonly StoredSnapshot[] {
  return [...all.filter(isTagged), ...vouchedFor(all)].toSorted(
    (left, right) => orderOf(left) - orderOf(right),
  );
}

function isTagged({ tags }: StoredSnapshot): boolean {
  return tags.includes(validTag);
}

function isMarker({ tags }: StoredSnapshot): boolean {
  return tags.includes(markerTag);
}

/** The snapshots that count only by their markers, with the tags that they are to get. */
function vouchedFor(all: readonly StoredSnapshot[]): readonly StoredSnapshot[] {
  const markers = new Map(all.filter(isMarker).map((marker) => [factOf(marker, 'for'), marker]));
  for (const { originalId } of all.filter(isTagged)) markers.delete(originalId);
  return all.flatMap((snapshot) => {
    const facts = markers
      .get(snapshot.id)
      ?.tags.filter((tag) => tag !== markerTag && !tag.startsWith('for='));
    return facts === undefined ? [] : [{ ...snapshot, tags: [validTag, ...facts] }];
  });
}

export function describeSnapshot(snapshot: StoredSnapshot): BackupSnapshot {
  const { id, timeMs, hostname } = snapshot;
  const bytes = factOf(snapshot, 'bytes');
  const sizeBytes = /^\d{1,15}$/.test(bytes) ? Number(bytes) : 0;
  const formerId = snapshot.tags.includes(lateTag) ? snapshot.originalId : '';
  return {
    id,
    formerId,
    timeMs,
    hostname,
    sizeBytes,
    fileName: factOf(snapshot, 'file'),
    series: factOf(snapshot, 'series'),
    needs: factOf(snapshot, 'needs'),
    set: factOf(snapshot, 'set'),
    base: parseBase(factOf(snapshot, 'base')),
    partners: factOf(snapshot, 'with').split('+').filter(Boolean).map(decodeURIComponent),
  };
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
    : valid.filter((each) => hasIdPrefix(describeSnapshot(each), wanted));
  if (found === undefined)
    throw new ShoalError('notFound', `the repository has no snapshot ${wanted}`);
  if (other !== undefined)
    throw new ShoalError('ambiguous', `the ids of several snapshots start with ${wanted}`);
  return found;
}

/**
 * Runs `save`, which throws unless its snapshot is valid, and makes that snapshot count. Then
 * tries `settleSnapshots`, also after a failure.
 */
export async function commitSnapshot(
  repository: Repository,
  tags: readonly string[],
  signal: AbortSignal,
  save: () => Promise<SavedSnapshot>,
): Promise<BackupSnapshot> {
  let all: readonly StoredSnapshot[] | undefined;
  let isLocked = false;
  try {
    const { id, sizeBytes, gaps } = await save();
    if (gaps !== '')
      throw new ShoalError('storageFailed', `restic could not read every file: ${gaps}`);
    const before = await repository.snapshots(signal);
    const saved = before?.find((each) => each.id.startsWith(id));
    if (saved === undefined)
      throw new ShoalError('conflict', 'the new snapshot was removed before it could count');
    const facts = [
      ...factTags('bytes', String(sizeBytes)),
      ...tags,
      ...timeTags(validOnly(before), saved.timeMs),
    ];
    isLocked = !(await tagOrMark(repository, saved.id, facts, signal));
    all = await repository.snapshots(signal);
    const committed = validOnly(all).find((each) => [each.id, each.originalId].includes(saved.id));
    if (committed === undefined)
      throw new ShoalError('storageFailed', 'restic could not mark the new snapshot as complete');
    return describeSnapshot(committed);
  } finally {
    if (!signal.aborted && !isLocked) await tryToSettle(repository, all, signal);
  }
}

/** Stores one file as a snapshot that counts. */
export function storeFile(
  repository: Repository,
  source: Omit<FileSource, 'tag'>,
  tags: readonly string[],
  signal: AbortSignal,
): Promise<BackupSnapshot> {
  return commitSnapshot(repository, [...factTags('file', source.fileName), ...tags], signal, () =>
    repository.saveFile({ ...source, tag: pendingTag }, signal),
  );
}

/** Tags the snapshots that have markers, and removes the markers and all pending snapshots. Returns the newest listing. */
export async function settleSnapshots(
  repository: Repository,
  listed: readonly StoredSnapshot[],
  signal: AbortSignal,
): Promise<readonly StoredSnapshot[]> {
  const untagged = vouchedFor(listed);
  for (const { id, tags } of untagged) await repository.setTags(id, [...tags, lateTag], signal);
  const all = untagged.length === 0 ? listed : ((await repository.snapshots(signal)) ?? []);
  // restic exits with 0 after it has failed to change tags.
  if (vouchedFor(all).length > 0)
    throw new ShoalError('storageFailed', 'restic could not tag a complete snapshot');
  const spare = all.filter(
    (each) => isMarker(each) || [pendingTag, barePendingTag].includes(each.tags.join()),
  );
  if (spare.length > 0)
    await repository.remove(
      spare.map(({ id }) => id),
      signal,
    );
  return all;
}

/** Returns false if the repository is locked, and the snapshot has got a marker instead of its tags. */
async function tagOrMark(
  repository: Repository,
  id: string,
  facts: readonly string[],
  signal: AbortSignal,
): Promise<boolean> {
  try {
    await repository.setTags(id, [validTag, ...facts], signal);
    return true;
  } catch (error) {
    if (!isShoalError(error, 'tooBusy')) throw error;
  }
  const content = async function* (): AsyncGenerator<Uint8Array> {
    yield new TextEncoder().encode(`Snapshot ${id} is complete.\n`);
  };
  const tag = [markerTag, ...factTags('for', id), ...facts].join();
  await repository.saveFile(
    { fileName: 'marker', tag, content, waitMaxMs: deadlines.markerLockMs },
    signal,
  );
  return false;
}

/** A failure is ignored: a pending snapshot does no harm, and the next backup tries again. */
async function tryToSettle(
  repository: Repository,
  known: readonly StoredSnapshot[] | undefined,
  signal: AbortSignal,
): Promise<void> {
  try {
    const all = known ?? (await repository.snapshots(signal)) ?? [];
    await settleSnapshots(repository, all, signal);
  } catch (error) {
    if (!isShoalError(error)) throw error;
  }
}
