// A Redis or Valkey with save points writes its dump when it is stopped. A kill loses what it has only in memory.
import { lstat, readFile, statfs } from 'node:fs/promises';
import type { ContainerStart } from '../../../../common/platform/engine/volume-client.ts';
import { walk } from '../volume-contents.ts';

/** The rate that the limit of a pause also assumes. */
const savedBytesPerSecond = 20e6;
const dumpSearch = { depth: 6, directories: 1024, entries: 100_000 };

/** Empty if a stop of the container will save. `known` holds the server's settings, and its INFO if it gives any. */
export async function whyStopLoses(
  proc: string,
  { pid, stopSignal, stopSeconds }: ContainerStart,
  known: string,
): Promise<string> {
  const status = await readFile(`${proc}/status`, 'latin1');
  const field = (name: string): number =>
    Number(new RegExp(`^${name}:\\s*(\\d+)`, 'm').exec(status)?.[1] ?? 0);
  const first = await readFile(`/proc/${pid}/comm`, 'latin1');
  const isForwarded = field('PPid') === pid && /^(?:docker-init|tini|dumb-init)/.test(first);
  if (field('Pid') !== pid && !isForwarded)
    return 'it is not the first process: start it with exec';
  if (!/^(?:(?:SIG)?(?:TERM|INT)|15|2|)$/i.test(stopSignal) || /\bnosave\b/i.test(known))
    return 'it does not save on its stop signal';
  if (known.includes('bgsave_status:err')) return 'its last save failed';
  const bytes = 1024 * (field('VmRSS') + field('VmSwap'));
  const { bavail, bsize } = await statfs(`${proc}/cwd`);
  if (bavail * bsize < bytes) return 'its disk is too full';
  const seconds = Math.ceil(bytes / savedBytesPerSecond);
  return seconds > stopSeconds ? `it needs a stop_grace_period of ${seconds}s` : '';
}

/** The server renames `temp-PID.rdb` once it is complete, so a dump holds the writes from before the file's creation. */
export async function newestDumpMs(root: string, signal: AbortSignal): Promise<number | undefined> {
  let newestMs: number | undefined;
  for await (const { dirent, place } of walk(root, dumpSearch, signal)) {
    if (!dirent.isFile() || !/^(?!temp-).*\.rdb$/.test(dirent.name)) continue;
    const { birthtimeMs, mtimeMs } = await lstat(place);
    newestMs = Math.max(newestMs ?? 0, birthtimeMs || mtimeMs);
  }
  return newestMs;
}
