import { ShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import type { SnapshotEntry, SnapshotPathJob } from '../../proto/gen/backups.ts';
import type { Repository } from './port.ts';

/** The most that a manager decodes. */
const listedMax = limits.decodeElements;

/** Visits a path of a snapshot and what it holds, under the repository's paths. Returns the entry of the volume's top. */
export async function walkSnapshot(
  repository: Repository,
  job: SnapshotPathJob,
  visit: (entry: SnapshotEntry) => void,
  signal: AbortSignal,
): Promise<SnapshotEntry> {
  const outermost = { ...job, path: '/', isRecursive: false };
  let top: SnapshotEntry | undefined;
  for await (const entry of repository.entries(outermost, signal)) top ??= entry;
  const path = `${top?.path ?? '/'}${job.path && '/'}${job.path}`;
  let isFound = false;
  for await (const entry of repository.entries({ ...job, path }, signal)) {
    isFound = true;
    if (entry.path !== path || entry.type !== 'dir') visit(entry);
  }
  if (top !== undefined && isFound) return top;
  const text = `snapshot ${job.snapshot.slice(0, 8)} has no ${job.path}: a path starts at the top of the volume, as "shoal volume files" shows`;
  throw new ShoalError('notFound', text);
}

/** The entries at a path, relative to the volume's top. A host path that is one file keeps its name. */
export async function listFiles(
  repository: Repository,
  job: SnapshotPathJob,
  signal: AbortSignal,
): Promise<readonly SnapshotEntry[]> {
  const entries: SnapshotEntry[] = [];
  const keep = (entry: SnapshotEntry): void =>
    addEntry(entries, { ...entry, path: entry.path.replace(/^\/(?:[^/]*\/)?/, '') });
  await walkSnapshot(repository, job, keep, signal);
  return entries;
}

export function addEntry(entries: SnapshotEntry[], entry: SnapshotEntry): void {
  if (entries.push(entry) > listedMax)
    throw new ShoalError('limitExceeded', `more than ${listedMax} files: name a longer path`);
}
