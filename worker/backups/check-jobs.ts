import { isShoalError } from '../../common/pure/errors.ts';
import { unlessCode } from '../../common/run/failures.ts';
import {
  newBackupResult,
  newInspection,
  type BackupJob,
  type BackupResult,
  type Inspection,
  type InspectRepositoryJob,
  type ResticRepository,
} from '../../proto/gen/backups.ts';
import { newRepositoryDamage, type RepositoryDamage } from '../../proto/gen/objects.ts';
import type { LocalCopies } from '../volumes/local-copies.ts';
import type { RepositoryChecker, Scan } from './check-port.ts';
import type { BackupPorts, Repository } from './port.ts';
import { describeSnapshot, findSnapshot, validOnly } from './snapshots.ts';
import { inspectLog } from './rewind/inspect-log.ts';
import { planReplay, type ReplayParts } from './rewind/replay.ts';
import type { LogShipper } from './rewind/shipper.ts';

export interface CheckJobParts extends ReplayParts, Pick<BackupPorts, 'checker'> {
  readonly copies: Pick<LocalCopies, 'hold' | 'host' | 'remappedRoot'>;
  /** The shipper that writes to the job's repository. */
  readonly shipper?: LogShipper | undefined;
}

export type CheckJob = Extract<BackupJob['job'], { kind: 'inspect' | 'readData' | 'testRestore' }>;

/** The repository after the attempt at a repair. */
interface Repaired extends Omit<RepositoryDamage, 'snapshots'> {
  readonly scan: Scan;
  /** The corrupt files that were taken out. */
  readonly setAside?: readonly string[];
}

export function isCheckJob(job: NonNullable<BackupJob['job']>): job is CheckJob {
  return job.kind === 'inspect' || job.kind === 'readData' || job.kind === 'testRestore';
}

/** Runs the jobs that verify backups. Only `inspect` holds the volume, and a move or a restore preempts it. */
export async function runCheckJob(
  parts: CheckJobParts,
  access: ResticRepository,
  job: CheckJob,
  signal: AbortSignal,
): Promise<BackupResult> {
  const repository = parts.repository(access);
  const checker = parts.checker(access);
  if (job.kind === 'readData') {
    const { suspectFiles } = await checker.scan(job.value, signal);
    return newBackupResult({ suspectFiles: [...suspectFiles] });
  }
  const { name } = job.value;
  if (job.kind === 'testRestore') {
    const snapshot = describeSnapshot(await findSnapshot(repository, job.value.snapshot, signal));
    // The files of a device are not compared.
    const volume =
      name === ''
        ? undefined
        : await unlessCode('failedPrecondition', parts.copies.host.find(name, signal));
    const log = await planReplay(parts, snapshot, job.value.replay, signal);
    return newBackupResult(await checker.testRestore(snapshot, volume, signal, log));
  }
  const run = async (hold: { readonly signal: AbortSignal }): Promise<BackupResult> => {
    const plain = (one: InspectRepositoryJob): Promise<Inspection> =>
      inspect(repository, checker, one, hold.signal);
    if (job.value.bases === undefined)
      return newBackupResult({ inspection: await plain(job.value) });
    const bases = parts.repository(job.value.bases);
    const inspector = { log: repository, bases, shipper: parts.shipper, inspect: plain };
    return newBackupResult({ inspection: await inspectLog(inspector, job.value, hold.signal) });
  };
  if (name === '') return await run({ signal });
  return await parts.copies.hold(
    name,
    { activity: 'checking the backups', preempt: false },
    signal,
    run,
  );
}

async function inspect(
  repository: Repository,
  checker: RepositoryChecker,
  { expected, known = newRepositoryDamage(), remove, sinceMs }: InspectRepositoryJob,
  signal: AbortSignal,
): Promise<Inspection> {
  const repositoryId = await checker.identify(signal);
  if (repositoryId === '') {
    // This throws for a disk that is not mounted, which is no damage.
    await unlessCode('corrupt', repository.snapshots(signal));
    return newInspection({ missing: expected });
  }
  const repaired = await scanAndRepair(checker, known, signal);
  const valid = validOnly(await repository.snapshots(signal));
  const ids = valid.map(({ id }) => id);
  const damaged = await damagedAmong(checker, ids, repaired, signal);
  // While the index is wrong, the list may hold snapshots that are intact.
  const removed = damaged.filter((id) => repaired.obstacle === '' && remove.includes(shortId(id)));
  if (removed.length > 0) await repository.remove(removed, signal);
  const snapshots = damaged.filter((id) => !removed.includes(id)).map(shortId);
  const { corruptFiles, obstacle, appendOnly } = repaired;
  const damage = newRepositoryDamage({ snapshots, corruptFiles, obstacle, appendOnly });
  // A change of its tags gives a snapshot a new id.
  const currentId = (id: string): string => valid.find((each) => each.originalId === id)?.id ?? id;
  return newInspection({
    repositoryId,
    corruptSnapshots:
      repaired.setAside?.filter((file) => file.startsWith('snapshots/')).length ?? 0,
    missing: expected.filter((id) => !ids.includes(currentId(id))),
    incomplete: expected.filter((id) => damaged.includes(currentId(id))),
    later: valid.findLast(({ id, timeMs }) => timeMs > sinceMs && !expected.includes(id))?.id ?? '',
    damage: snapshots.length > 0 || obstacle !== '' ? damage : undefined,
  });
}

/** A scan takes no lock, so a prune can look like lost packs. Only what a second scan finds again counts. */
async function scanAndRepair(
  checker: RepositoryChecker,
  known: RepositoryDamage,
  signal: AbortSignal,
): Promise<Repaired> {
  let scan = await checker.scan(undefined, signal);
  if (scan.hasCorruptTree && known.obstacle === '')
    scan = await checker.scan({ part: 1, parts: 1 }, signal);
  const suspects = new Set([...known.corruptFiles, ...scan.suspectFiles]);
  let corruptFiles = await checker.corruptAmong([...suspects], signal);
  const mayLackIndex = scan.lostBlobs.size > 0 && scan.hasUnlistedPacks;
  if (!hasWrongIndex(scan) && !mayLackIndex && corruptFiles.length === 0)
    return { ...newRepositoryDamage(), scan };
  // Each further attempt would add an index file that nothing can delete.
  if (known.appendOnly) return { ...known, corruptFiles, scan };
  let obstacle = 'the index still lists data that cannot be read';
  let appendOnly = false;
  let setAside: readonly string[] = [];
  try {
    if (corruptFiles.length > 0) await checker.setAside(corruptFiles, signal);
    [setAside, corruptFiles] = [corruptFiles, []];
    await checker.rebuildIndex(signal);
  } catch (error) {
    if (signal.aborted || !isShoalError(error)) throw error;
    obstacle = error.message;
    appendOnly = error.code === 'permissionDenied';
  }
  scan = await checker.scan(undefined, signal);
  const remains = hasWrongIndex(scan) || corruptFiles.length > 0;
  return {
    ...newRepositoryDamage(remains ? { corruptFiles, obstacle, appendOnly } : {}),
    scan,
    setAside,
  };
}

function hasWrongIndex({ lostPacks, hasCorruptIndex, hasCorruptTree }: Scan): boolean {
  return lostPacks.size > 0 || hasCorruptIndex || hasCorruptTree;
}

/** Returns all of `ids` if restic cannot tell which snapshots are damaged. */
async function damagedAmong(
  checker: RepositoryChecker,
  ids: readonly string[],
  { scan, corruptFiles }: Repaired,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const corruptPacks = corruptFiles.flatMap((file) => /^data\/..\/(.+)/.exec(file)?.[1] ?? []);
  if (scan.hasCorruptIndex || (scan.hasCorruptTree && corruptPacks.length === 0)) return ids;
  const byPack = await checker.snapshotsUsing('pack', [...scan.lostPacks, ...corruptPacks], signal);
  const byBlob = byPack && (await checker.snapshotsUsing('blob', [...scan.lostBlobs], signal));
  if (byPack === undefined || byBlob === undefined) return ids;
  return ids.filter(
    (id) => byPack.has(id) || byBlob.has(id) || corruptFiles.includes(`snapshots/${id}`),
  );
}

function shortId(id: string): string {
  return id.slice(0, 8);
}
