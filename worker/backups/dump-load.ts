import type { Clock } from '../../common/ports/clock.ts';
import { concatBytes } from '../../common/pure/text/bytes.ts';
import { isShoalError, refused } from '../../common/pure/errors.ts';
import { shellQuote } from '../../common/pure/text/shell-quote.ts';
import { decodeUtf8 } from '../../common/pure/text/utf8.ts';
import { containerPathOf, mountPointOver } from '../../common/pure/volumes/image-volumes.ts';
import { orUndefined } from '../../common/run/failures.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import { newOfflineService, type DumpLoading } from '../../proto/gen/backups.ts';
import { commandError } from './command-error.ts';
import type { OfflineContainer, OfflineContainers } from './offline-containers.ts';
import type { BackupPorts } from './port.ts';
import { strictCommand } from './strict-command.ts';
import { deadlines } from '../deadlines.ts';

const pollMs = 500;
const outputBytesMax = 1_048_576;
/** A listening socket in /proc/net/tcp or tcp6, unless its address is a loopback one. */
const publicListener = /^ *\d+: (?!(?:0{16}FFFF0000)?\w{6}7F:|0{24}01000000:)\w+:\w+ \S+ 0A /m;
const initScripts = '/docker-entrypoint-initdb.d';

/** `psql` exits with 0 after a failed statement. Its `ON_ERROR_STOP` would also stop at the harmless errors. */
const sqlError = /^(?:psql:\S* )?(?:ERROR|FATAL|PANIC):/;
/** The image's first start has created a role and a database. */
const createdTwice = /ERROR: (?:role|database) ".*" already exists$/;
/** `pg_dumpall --clean` begins by dropping all roles and databases. */
const notDropped =
  /ERROR: (?:(?:role|database) ".*" does not exist|current user cannot be dropped|cannot drop the currently open database)$/;

export interface DumpLoadParts extends Pick<BackupPorts, 'containers' | 'feed'> {
  readonly offline: OfflineContainers;
  readonly clock: Clock;
}

export interface DumpSource {
  readonly load: DumpLoading;
  /** The empty directories for the database, by the name of their volume. */
  readonly directories: ReadonlyMap<string, string>;
  readonly read: (signal: AbortSignal) => AsyncIterable<Uint8Array>;
}

/** Has the service's image set up a database in the directories, loads the dump into it, and stops it. */
export async function loadDump(
  parts: DumpLoadParts,
  { load, directories, read }: DumpSource,
  outer: AbortSignal,
): Promise<void> {
  // Its end stops restic if the command has failed.
  await using group = new TaskGroup(outer);
  const { signal } = group;
  const run = {
    service: load.service ?? newOfflineService(),
    directories: new Map(
      [...load.paths].map(([path, name]) => [path, directories.get(name) ?? '']),
    ),
    hidden: load.skipsInitScripts ? [initScripts] : [],
    // `checkError` knows only the English messages.
    env: ['LANGUAGE=en'],
  };
  const checkError = (line: string): void => {
    if (!sqlError.test(line) || createdTwice.test(line)) return;
    if (!load.hasAllRoles || !notDropped.test(line)) throw commandError('load', 'reported', line);
  };
  await parts.offline.run(run, signal, async (server) => {
    const { id: containerId } = server;
    await awaitServer(parts, server, signal);
    const command = strictCommand(load.command);
    await parts.feed({ containerId, command, input: read(signal), checkError }, signal);
    for (const [path, name] of load.paths)
      if ((await outputOf(parts, server, `ls -A ${shellQuote(path)}`, signal)) === '')
        throw refused(`the load command has written nothing to volume ${name}`);
    await refuseOutsideLinks(parts, server, load, signal);
    await server.stop();
  });
}

/** PostgreSQL links to its log and its tablespaces. Whatever lies outside the filled volumes goes with the container. */
async function refuseOutsideLinks(
  parts: DumpLoadParts,
  server: OfflineContainer,
  { paths, service }: DumpLoading,
  signal: AbortSignal,
): Promise<void> {
  const roots = [...paths.keys()].map(shellQuote).map((path) => `${path} ${path}/* ${path}/*/*`);
  const script = `for d in ${roots.join(' ')}; do for l in "$d"/pg_wal "$d"/pg_tblspc/*; do [ ! -L "$l" ] || readlink -f "$l"; done; done`;
  const mounts = service?.assignment?.spec?.container?.mounts ?? [];
  const points = [...paths.keys(), ...mounts.map(({ target }) => containerPathOf(target))];
  for (const target of (await outputOf(parts, server, script, signal)).split('\n'))
    if (target !== '' && !paths.has(mountPointOver(points, target) ?? ''))
      throw refused(
        `the new database keeps a part of itself in ${target}, which the dump does not replace: mount a volume there, and list all mount points of the database in x-shoal.backup.replaces`,
      );
}

/** True if a load has failed at a table or a row that an init script may have created. */
export function isClash(error: unknown): boolean {
  return isShoalError(error) && /already exists|duplicate (?:key|entry)/i.test(error.message);
}

/**
 * The official database images set up their data with a temporary server, which passes most health checks but listens only on a
 * Unix socket or a loopback address.
 */
async function awaitServer(
  parts: DumpLoadParts,
  server: OfflineContainer,
  signal: AbortSignal,
): Promise<void> {
  const untilMs = parts.clock.nowMs() + deadlines.dumpListenMs;
  while (parts.clock.nowMs() < untilMs) {
    // This fails if the container has ended.
    const sockets = await orUndefined(
      outputOf(parts, server, 'cat /proc/net/tcp* || true', signal),
      signal,
    );
    if (publicListener.test(sockets ?? '')) return;
    const ending = await server.ending();
    if (ending !== undefined)
      throw commandError(
        'load',
        'did not start',
        `its server exited with code ${ending.code}: ${ending.output}`,
      );
    await parts.clock.sleep(pollMs, signal);
  }
}

async function outputOf(
  { containers }: DumpLoadParts,
  { id }: OfflineContainer,
  command: string,
  signal: AbortSignal,
): Promise<string> {
  let output: Uint8Array = new Uint8Array();
  for await (const bytes of containers.output(id, command, signal))
    if (output.length < outputBytesMax) output = concatBytes([output, bytes]);
  return decodeUtf8(output);
}
