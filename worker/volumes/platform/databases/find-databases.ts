// Finds the databases of a container in its processes and its writable layer, without the engine.
import { lstat, readdir, readFile, readlink } from 'node:fs/promises';
import { dirname } from 'node:path';
import { databaseOfLock, serverInDirectory } from '../../../../common/pure/volumes/databases.ts';
import type { LayerDatabases } from '../../../../proto/ports/container-probe.ts';
import type { FoundDatabase } from '../../../../proto/ports/volume-host.ts';
import { unless } from '../file-errors.ts';
import { outOfReach } from '../trees/open-writers.ts';
import { databaseOfEntry, walk, type Entry } from '../volume-contents.ts';

/** A server is among a container's first processes, and takes its lock early. */
const searched = { processes: 12, descriptors: 100 };
/** A database that is missed here is lost with its container, so the search also reads large directories. */
const layerSearch = { depth: 6, directories: 64, entries: 256, sharedEntries: 1_000_000 };
/** Directories whose files nobody expects to last. */
const scratch = /(?:^|\/)(?:tmp|\.?cache|node_modules|\.pki|rpm|dnf|yum)$|^run$/;

/** @throws if the process has ended, because its container still holds what an earlier search has found */
export async function findDatabases(pid: number, signal: AbortSignal): Promise<FoundDatabase[]> {
  const found: FoundDatabase[] = [];
  for await (const [, server] of serversBelow(pid)) found.push(server);
  const layer = layerIn(await readFile(`/proc/${pid}/mountinfo`, 'utf8'));
  if (layer) for await (const file of inLayer(layer, signal)) found.push(file);
  return found;
}

/** Yields each server with its directory in `/proc`. The child of a Redis only writes its dump. */
export async function* serversBelow(pid: number): AsyncGenerator<[string, FoundDatabase]> {
  const pids = [String(pid)];
  for (const one of pids) {
    let server: FoundDatabase | undefined;
    for await (server of serversOf(`/proc/${one}`)) yield [`/proc/${one}`, server];
    if (server?.database === 'Redis') continue;
    const children = (await textOf(`/proc/${one}/task/${one}/children`)).match(/\d+/g) ?? [];
    pids.push(...children.slice(0, searched.processes - pids.length));
  }
}

/**
 * Returns the first database. This search decides whether a task may do without its container, so it reads the whole layer.
 * @param budget an entry costs 1, and a directory 1 more for each level that is opened to reach it
 */
export async function inStoppedLayer(
  layer: string,
  signal: AbortSignal,
  budget = 1_000_000,
): Promise<LayerDatabases> {
  const all = { depth: Infinity, directories: Infinity, entries: Infinity };
  let left = budget;
  for await (const entry of walk(layer, all, signal, scratch)) {
    const found = await databaseAt(entry);
    if (found) return [found];
    left -= entry.dirent.isDirectory() ? 1 + entry.path.split('/').length : 1;
    if (left < 0) return 'tooLarge';
  }
  return [];
}

async function* serversOf(process: string): AsyncGenerator<FoundDatabase> {
  const server = serverInDirectory((await textOf(`${process}/comm`)).trim());
  if (server !== undefined) {
    const path = await unless(outOfReach, readlink(`${process}/cwd`));
    if (path !== undefined) yield { database: server, path, isServer: true };
    return;
  }
  const descriptors = (await unless(outOfReach, readdir(`${process}/fd`))) ?? [];
  for (const fd of descriptors.filter((one) => Number(one) < searched.descriptors)) {
    const path = (await unless(outOfReach, readlink(`${process}/fd/${fd}`))) ?? '';
    const database = databaseOfLock(path);
    if (database !== undefined) yield { database, path: dirname(path), isServer: true };
  }
}

/** Only OverlayFS keeps what a container has written apart from its image. */
export async function layerOf(pid: number): Promise<string | undefined> {
  return layerIn(await textOf(`/proc/${pid}/mountinfo`));
}

export function layerIn(mounts: string): string | undefined {
  return /^(?:\S+ ){4}\/ .*,upperdir=([^,\n]+)/m.exec(mounts)?.[1];
}

async function* inLayer(layer: string, signal: AbortSignal): AsyncGenerator<FoundDatabase> {
  const seen = new Set<string>();
  for await (const entry of walk(layer, layerSearch, signal, scratch)) {
    const found = await databaseAt(entry);
    if (found === undefined || seen.has(found.database)) continue;
    if (found.database !== 'SQLite') seen.add(found.database);
    yield found;
  }
}

async function databaseAt(entry: Entry): Promise<FoundDatabase | undefined> {
  const isLog = entry.path.endsWith('-wal') && entry.dirent.isFile();
  const database = isLog ? 'SQLite' : await databaseOfEntry(entry);
  // Mount points and the marks of deleted files are empty.
  if (!database || !(await unless(outOfReach, lstat(entry.place)))?.size) return undefined;
  return { database, path: `/${entry.path.replace(/-wal$/, '')}`, isServer: false };
}

async function textOf(path: string): Promise<string> {
  return (await unless(outOfReach, readFile(path, 'utf8'))) ?? '';
}
