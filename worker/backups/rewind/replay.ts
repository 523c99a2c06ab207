// Brings a restored base forward to a commit. The target is the commit's position: with a time, PostgreSQL would fail if
// no commit follows, and would replay the start of a later DROP DATABASE.
import { hash } from 'node:crypto';

import type { Clock } from '../../../common/ports/clock.ts';
import { refused } from '../../../common/pure/errors.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import {
  newBackupResult,
  type BackupResult,
  type BackupSnapshot,
  type OfflineService,
  type ReadLogJob,
  type ReplayJob,
} from '../../../proto/gen/backups.ts';
import { newLogReplay, type LogReplay } from '../../../proto/gen/objects.ts';
import type { LocalCopies } from '../../volumes/local-copies.ts';
import { withContainer, type OfflineContainers } from '../offline-containers.ts';
import type { BackupPorts, Repository } from '../port.ts';
import { describeSnapshot, validOnly } from '../snapshots.ts';
import type { DataDirectory, Replay } from './port.ts';
import { Segments } from './segments.ts';
import {
  intactSpans,
  rangesOf,
  runsOf,
  spansIn,
  untilOf,
  type Run,
  type StoredSpan,
} from './spans.ts';
import { baseFor, brokenLog, pathFrom, type LogPath } from './stored-log.ts';
import {
  controlBytes,
  isStartOfPage,
  lsnText,
  pageBytes,
  parseControl,
  segmentName,
  startOf,
  type Commit,
} from './wal-pages.ts';

const mountPath = '/shoal-data';
const segmentsName = 'shoal-log';
const otherVersionCode = 90;
const pollMs = 200;

export interface ReplayParts extends Pick<BackupPorts, 'logFiles' | 'repository' | 'scratch'> {
  readonly copies: Pick<LocalCopies, 'remappedRoot'>;
  readonly offline: OfflineContainers;
  readonly clock: Clock;
}

/** Runs a `ReadLogJob`. */
export async function readLog(
  parts: Pick<ReplayParts, 'logFiles' | 'repository' | 'scratch'>,
  volume: Repository,
  job: ReadLogJob,
  signal: AbortSignal,
): Promise<BackupResult> {
  const { known, target, command } = job;
  const log = parts.repository(job.log ?? noRepository());
  const [all, spans] = await Promise.all([volume.snapshots(signal), spansOf(log, signal)]);
  const isDamaged = (id: string): boolean => job.damagedIds.some((one) => id.startsWith(one));
  const bases = validOnly(all)
    .map(describeSnapshot)
    .filter(({ id }) => id === job.snapshot || !isDamaged(id));
  const ranges = rangesOf(runsOf(intactSpans(spans, isDamaged)), bases, known);
  if (target === undefined) return newBackupResult({ ranges });
  const { atMs } = target;
  // A restore tries the damaged spans too, which must not pass for the end of the log.
  const runs = runsOf(spans);
  const base =
    bases.find(({ id }) => id === job.snapshot) ?? baseFor({ runs, bases, known }, ranges, atMs);
  const position = known && known.chain === base.base?.chain ? known.position : 0;
  const path = pathFrom(base, runs, { atMs, position, command });
  await using scratch = await parts.scratch(bytesOf(path.spans.slice(-1)), signal);
  const segments = new Segments(parts.logFiles, log, path, scratch.path);
  const { last } = await segments.commitsAround(atMs || Infinity, signal);
  const replay = newLogReplay({
    ...base.base,
    atMs,
    position: path.spans.at(-1)?.to ?? 0,
    commitMs: commitMsSince(base, last),
    untilMs: atMs || Math.max(path.untilMs, untilOf(path.spans, known)),
  });
  return newBackupResult({ ranges, snapshots: [base], replay });
}

/** Undefined if the snapshot is no base. */
export async function planReplay(
  parts: ReplayParts,
  base: BackupSnapshot,
  job: ReplayJob | undefined,
  outer: AbortSignal,
): Promise<Replay | undefined> {
  if (job?.target === undefined || base.base === undefined) return undefined;
  const { target: wanted, command } = job;
  const position = wanted.chain === base.base.chain ? wanted.position : 0;
  const log = parts.repository(job.log ?? noRepository());
  const path = pathFrom(base, runsOf(await spansOf(log, outer)), { ...wanted, position, command });
  const run = async (target: string, signal: AbortSignal): Promise<LogReplay> => {
    const last = await replay(parts, { job, log, path, target }, signal);
    const untilMs = Math.max(wanted.untilMs, path.untilMs);
    return { ...wanted, commitMs: commitMsSince(base, last), untilMs };
  };
  return { sizeBytes: bytesOf(path.spans), run };
}

/** A base may be newer than the stored log, so an earlier commit need not be the last one that it has. */
function commitMsSince(base: BackupSnapshot, last: Commit | undefined): number {
  return last && last.timeMs >= base.timeMs ? last.timeMs : 0;
}

function bytesOf(spans: Run): number {
  return spans.reduce((sum, { from, to }) => sum + to - from, 0);
}

async function spansOf(log: Repository, signal: AbortSignal): Promise<readonly StoredSpan[]> {
  return spansIn((await log.snapshots(signal)) ?? []);
}

function noRepository(): never {
  throw refused('the job names no repository for the log');
}

/** Returns the last commit, unless the log has none since the base. */
async function replay(
  parts: ReplayParts,
  { job, log, path, target }: { job: ReplayJob; log: Repository; path: LogPath; target: string },
  signal: AbortSignal,
): Promise<Commit | undefined> {
  const { logFiles: files } = parts;
  const [first] = path.spans;
  const data = first && (await dataOf(parts, first, target, signal));
  if (!first || !data) throw refused("the snapshot lacks the database's data directory");
  const directory = `${data.path}/${segmentsName}`;
  const segments = new Segments(files, log, path, directory);
  const bytesIn = (folder: string, from: number, to: number): Promise<Uint8Array> =>
    files.read(`${folder}/${segmentName(first, from)}`, from % first.segmentBytes, to - from);
  const isInBase = async ({ from, to }: Commit): Promise<boolean> => {
    if (to <= Math.max(data.checkpoint, path.base.base?.position ?? 0)) return true;
    const start = Math.max(from, startOf(to - 1, first.segmentBytes));
    const both = [directory, `${data.path}/pg_wal`].map((folder) => bytesIn(folder, start, to));
    return (
      new Set((await Promise.all(both)).map((bytes) => hash('sha256', bytes, 'hex'))).size === 1
    );
  };
  // A clone of the server may have continued the chain. Its bytes then differ on the last page that the base is known to have.
  const isOwnLog = async (): Promise<boolean> => {
    const { end } = segments;
    if (data.checkpoint >= end) return !job.target?.atMs;
    const from = startOf(Math.max(data.checkpoint, path.base.base?.position ?? 0), pageBytes);
    const to = Math.min(end, from + pageBytes);
    const own = await bytesIn(`${data.path}/pg_wal`, from, to);
    return isStartOfPage(own, await bytesIn(directory, from, to), from);
  };
  await files.clear(directory);
  await segments.fetch(0, signal);
  if (!(await isOwnLog())) throw brokenLog(path, 0, 'from another server');
  const { last, later } = await segments.commitsAround(job.target?.atMs || Infinity, signal);
  if (later && (await isInBase(later)))
    throw refused(
      `the snapshot already has the commit of ${formatRfc3339(later.timeMs)}, because a clock was wrong: choose a time before ${formatRfc3339(path.base.timeMs)}`,
    );
  if (last && !(await isInBase(last))) {
    // Only the base has the start of the first segment.
    const start = await bytesIn(
      `${data.path}/pg_wal`,
      startOf(first.from, first.segmentBytes),
      first.from,
    );
    const place = { offset: 0, size: first.segmentBytes };
    await files.write(`${directory}/${segmentName(first, first.from)}`, start, place);
    await files.give(directory, data.owner);
    await recover(parts, imagesOf(job, path.base), { data, commit: last }, signal);
  } else await files.remove(directory);
  return last;
}

/** A volume may still hold the directory from before a major upgrade. */
async function dataOf(
  { logFiles: files }: ReplayParts,
  { systemId }: StoredSpan,
  target: string,
  signal: AbortSignal,
): Promise<(DataDirectory & { readonly checkpoint: number }) | undefined> {
  for (const data of await files.dataDirectories(target, signal)) {
    const control = parseControl(
      await files.read(`${data.path}/global/pg_control`, 0, controlBytes),
    );
    if (control?.systemId === systemId) return { ...data, ...control };
  }
  return undefined;
}

/** The job's images, and then the one that the base has recorded. */
function imagesOf({ services }: ReplayJob, { base }: BackupSnapshot): readonly OfflineService[] {
  const { image = '', isPushed: pushedImage = false } = base ?? {};
  const recorded = services.slice(-1).map((one) => withContainer(one, { image, pushedImage }));
  const byImage = Map.groupBy(
    [...services, ...recorded],
    (one) => one.assignment?.spec?.container?.image,
  );
  return [...byImage].flatMap(([name, all]) => (name ? all.slice(0, 1) : []));
}

/** Runs the first of the images that has the data's major version. */
async function recover(
  { offline, copies, clock }: ReplayParts,
  services: readonly OfflineService[],
  { data, commit }: { data: DataDirectory; commit: Commit },
  signal: AbortSignal,
): Promise<void> {
  const root = (await copies.remappedRoot(signal)) ?? { uid: 0, gid: 0 };
  const user = `${data.owner.uid - root.uid}:${data.owner.gid - root.gid}`;
  const script = recoveryScript(mountPath + data.path.slice(data.top.length), commit);
  for (const one of services) {
    const service = withContainer(one, { user, command: ['sh', '-c', script] });
    const run = { service, directories: new Map([[mountPath, data.top]]), hidden: [], env: [] };
    let ending: { readonly code: number; readonly output: string } | undefined;
    await offline.run(run, signal, async (container) => {
      while ((ending = await container.ending()) === undefined) await clock.sleep(pollMs, signal);
    });
    if (ending?.code === 0) return;
    if (ending?.code !== otherVersionCode)
      throw refused(`PostgreSQL could not replay its log. Nothing was changed: ${ending?.output}`);
  }
  throw refused("no image of the service has the snapshot's version of PostgreSQL");
}

/**
 * Every setting is a flag, so that none stays in the data. Without workers, no extension's job changes the result.
 * The script removes the segments itself, because the host cannot trust the directories once the container has run.
 */
function recoveryScript(directory: string, { from }: Commit): string {
  const settings = [
    `data_directory=${directory}`,
    `restore_command=ln -f ${segmentsName}/%f %p 2>/dev/null`,
    `recovery_target_lsn=${lsnText(from)}`,
    'recovery_target_inclusive=on',
    'recovery_target_timeline=current',
    'recovery_target_action=promote',
    ...['hot_standby', 'archive_mode', 'autovacuum', 'ssl', 'logging_collector'].map(
      (name) => `${name}=off`,
    ),
    // The node flushes the whole volume afterwards.
    'fsync=off',
    'max_worker_processes=0',
    // The service's own flags may have raised these.
    'wal_level=logical',
    'track_commit_timestamp=on',
    'max_prepared_transactions=200',
    'max_replication_slots=100',
    'shared_buffers=128MB',
    'huge_pages=off',
    'listen_addresses=127.0.0.1',
    'unix_socket_directories=',
    'log_destination=stderr',
  ];
  return `cd ${shellQuote(directory)} || exit 1
[ "$(postgres -V | sed 's/[^0-9]*\\([0-9]*\\).*/\\1/')" = "$(cat PG_VERSION)" ] || exit ${otherVersionCode}
rm -f postmaster.pid && : >recovery.signal || exit 1
postgres -D "$PWD" ${settings.map((one) => `-c ${shellQuote(one)}`).join(' ')} &
until [ ! -e recovery.signal ] && grep -q '^ready' postmaster.pid; do kill -0 $! 2>/dev/null || exit 1; sleep 0.1; done
kill -INT $! && wait $! && rm -r ${segmentsName}`;
}
