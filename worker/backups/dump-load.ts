import type { Clock } from '../../common/ports/clock.ts';
import { concatBytes } from '../../common/pure/text/bytes.ts';
import { refused } from '../../common/pure/errors.ts';
import { taskLabels } from '../../common/pure/docker/task-labels.ts';
import { decodeUtf8 } from '../../common/pure/text/utf8.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import { newBackupResult, type BackupResult, type LoadDumpJob } from '../../proto/gen/backups.ts';
import type { LocalCopies } from '../volumes/local-copies.ts';
import { commandError } from './command-error.ts';
import type { BackupPorts, Repository } from './port.ts';
import { describeSnapshot, findSnapshot } from './snapshots.ts';
import { deadlines } from '../deadlines.ts';

const pollMs = 500;
const socketsBytesMax = 1_048_576;
/** A listening socket in /proc/net/tcp or tcp6, unless its address is a loopback one. */
const publicListener = /^ *\d+: (?!(?:0{16}FFFF0000)?\w{6}7F:|0{24}01000000:)\w+:\w+ \S+ 0A /m;

/** `psql` exits with 0 after a failed statement. */
const sqlError = /^(?:psql:\S* )?(?:ERROR|FATAL|PANIC):/;
/** The image's first start has created some of the dump's objects, or the dump begins by dropping them. */
const harmless =
  /already exists|multiple primary keys|(?:role|database) ".*" does not exist|current user cannot be dropped/;

interface DumpLoadParts extends Pick<BackupPorts, 'containers' | 'feed'> {
  readonly copies: LocalCopies;
  readonly clock: Clock;
}

/** Runs a `LoadDumpJob`. */
export async function loadDump(
  parts: DumpLoadParts,
  repository: Repository,
  job: LoadDumpJob,
  outer: AbortSignal,
): Promise<BackupResult> {
  // Its end stops restic if the command has failed.
  await using group = new TaskGroup(outer);
  const { signal } = group;
  const { id, fileName } = describeSnapshot(await findSnapshot(repository, job.snapshot, signal));
  const users = await parts.copies.host.users(signal);
  const task = users.find(
    (user) => user.isRunning && user.labels[taskLabels.taskId] === job.taskId,
  );
  if (task === undefined) throw refused('the task for the load command does not run');
  const { containerId } = task;
  const untilMs = parts.clock.nowMs() + deadlines.dumpListenMs;
  while (parts.clock.nowMs() < untilMs && !(await isListening(parts, containerId, signal)))
    await parts.clock.sleep(pollMs, signal);
  await parts.clock.sleep(job.delayMs, signal);
  const input = repository.dump(id, fileName, signal);
  await parts.feed({ containerId, command: job.command, input, checkError }, signal);
  return newBackupResult();
}

/**
 * The official database images set up their data with a temporary server, which passes most health checks but listens only on a
 * Unix socket or a loopback address.
 */
async function isListening(
  { containers }: DumpLoadParts,
  containerId: string,
  signal: AbortSignal,
): Promise<boolean> {
  let sockets: Uint8Array = new Uint8Array();
  for await (const bytes of containers.output(containerId, 'cat /proc/net/tcp* || true', signal))
    if (sockets.length < socketsBytesMax) sockets = concatBytes([sockets, bytes]);
  return publicListener.test(decodeUtf8(sockets));
}

function checkError(line: string): void {
  if (sqlError.test(line) && !harmless.test(line)) throw commandError('load', 'reported', line);
}
