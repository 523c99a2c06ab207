import { mkdir, readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import type { DiskRoom, Want } from '../../../common/ports/disk-room.ts';
import { startProgram } from '../../../common/platform/programs.ts';
import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { copyDeviceName, standbyRunDirectory } from '../../../common/pure/standby/standby-paths.ts';
import { unlessCode } from '../../../common/run/failures.ts';
import type { CopySnapshot, CopySnapshots } from '../../../proto/ports/copy-snapshots.ts';
import type { StandbyHost } from '../../../proto/ports/standby-host.ts';
import { explained, unless } from '../../volumes/platform/file-errors.ts';
import { exists } from './backup-files.ts';
import { dropScript, statusScript, takeScript } from './snapshot-scripts.ts';

const mountPoints = `${standbyRunDirectory}/snapshots`;
const env = { PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', LC_ALL: 'C' };
const mebibyte = 2 ** 20;
/** The space for overwritten blocks is a share of the volume, or all of a small one, as far as the disk can spare it. */
const space = { share: 0.25, smallBytes: 1024 * mebibyte, minBytes: 32 * mebibyte };
/** The resolution of /proc/uptime. */
const tickMs = 10;

type Copies = Pick<StandbyHost, 'copies' | 'paths'>;

interface Source {
  readonly device: string;
  readonly minor: number;
  readonly file: string;
  readonly bytes: number;
}

/** Device-mapper snapshots of the devices below DRBD. A snapshot's mount point exists as long as any part of it does. */
export class DmSnapshots implements CopySnapshots {
  readonly #host: Copies;
  /** The snapshots in use, by device. */
  readonly #open = new Map<string, AbortController>();
  readonly #excluded = new Set<{ readonly device: string }>();
  readonly #room: DiskRoom;
  #queue: Promise<unknown> = Promise.resolve();

  constructor(host: Copies, room: DiskRoom) {
    this.#room = room;
    this.#host = host;
  }

  async take(copyIds: readonly string[], signal: AbortSignal): Promise<readonly CopySnapshot[]> {
    // A step of the standby must not wait for a clean-up, and a smaller snapshot may do.
    const wants = await this.#wanted(copyIds, signal);
    const claim = this.#room.claim({ work: 'copy', what: 'a snapshot', wants }, signal);
    using _room = await unlessCode('diskFull', claim);
    return await this.#inTurn('take a snapshot', async () => {
      const sources = await this.#sources(copyIds, signal);
      const devices = sources.map(({ device }) => device);
      if ([...this.#excluded].some(({ device }) => devices.includes(device))) throw changed();
      for (const device of devices) await this.#drop(device);
      try {
        for (const device of devices)
          await mkdir(join(mountPoints, device), { recursive: true, mode: 0o700 });
        const args = sources.flatMap((one) => [one.device, one.minor, one.file, one.bytes]);
        const output = await runScript('take a snapshot', takeScript, args.map(String));
        const [before = 0, after = 0] = output.split(' ').map(Number);
        const heldMs = Math.round((after - before) * 1000) + tickMs;
        return sources.map((source) => this.#opened(source, heldMs));
      } catch (error) {
        await Promise.allSettled(devices.map((device) => this.#drop(device)));
        throw error;
      }
    });
  }

  removeLeftovers(): Promise<void> {
    return this.#inTurn('remove a snapshot', async () => {
      const devices = (await unless(['ENOENT', 'EACCES'], readdir(mountPoints))) ?? [];
      await Promise.all(
        devices.filter((one) => !this.#open.has(one)).map((one) => this.#drop(one)),
      );
    });
  }

  /** Removes the copy's snapshot, and refuses a new one while `work` changes the copy's device. */
  async without(copyId: string, work: () => Promise<void>): Promise<void> {
    const exclusion = { device: copyDeviceName(copyId) };
    this.#excluded.add(exclusion);
    try {
      await this.#inTurn('remove a snapshot', () => this.#drop(exclusion.device));
      await work();
    } finally {
      this.#excluded.delete(exclusion);
    }
  }

  async #wanted(copyIds: readonly string[], signal: AbortSignal): Promise<(Source & Want)[]> {
    const copies = await this.#host.copies(signal);
    const all = copyIds.map(async (copyId) => {
      const copy = copies.find((one) => one.copyId === copyId);
      if (copy === undefined) throw new ShoalError('notFound', 'the copy is not on the node');
      const path = dirname((await this.#host.paths(copyId, signal)).image);
      const { sizeBytes, minor } = copy;
      const bytes = Math.max(sizeBytes * space.share, Math.min(sizeBytes, space.smallBytes));
      return { device: copyDeviceName(copyId), minor, file: join(path, 'snapshot'), bytes, path };
    });
    return await Promise.all(all);
  }

  async #sources(copyIds: readonly string[], signal: AbortSignal): Promise<readonly Source[]> {
    const sources: Source[] = [];
    for (const wanted of await this.#wanted(copyIds, signal)) {
      const spare = (await this.#room.spare('copy', wanted.path)).bytes / copyIds.length;
      if (spare < space.minBytes)
        throw new ShoalError('diskFull', 'the disk has too little free space for a snapshot');
      const bytes = Math.floor(Math.min(wanted.bytes, spare) / mebibyte) * mebibyte;
      sources.push({ ...wanted, bytes });
    }
    return sources;
  }

  #opened({ device, bytes }: Source, heldMs: number): CopySnapshot {
    const lost = new AbortController();
    this.#open.set(device, lost);
    const verify = async (): Promise<void> => {
      lost.signal.throwIfAborted();
      const status = await runScript('check the snapshot', statusScript, [device]);
      if (!status.includes(' snapshot-origin ')) throw changed();
      if (/^0 \d+ snapshot \d+\//.test(status)) return;
      const text = `the snapshot has overflowed its ${humanBytes(bytes)}, or its disk has failed`;
      throw new ShoalError('limitExceeded', text);
    };
    const remove = async (): Promise<void> => {
      if (!lost.signal.aborted) await this.#drop(device);
    };
    return {
      directory: join(mountPoints, device, '_data'),
      heldMs,
      lost: lost.signal,
      verify: () => this.#inTurn('check the snapshot', verify),
      // After a failure, `removeLeftovers` tries again and reports it.
      [Symbol.asyncDispose]: () => this.#inTurn('remove a snapshot', remove).catch(() => undefined),
    };
  }

  async #drop(device: string): Promise<void> {
    this.#open.get(device)?.abort(changed());
    this.#open.delete(device);
    if (await exists(join(mountPoints, device)))
      await runScript('remove a snapshot', dropScript, [device]);
  }

  #inTurn<T>(action: string, work: () => Promise<T>): Promise<T> {
    const result = explained(action, this.#queue.then(work));
    this.#queue = result.catch(() => undefined);
    return result;
  }
}

function changed(): ShoalError {
  return new ShoalError('cancelled', 'the copy was enlarged or taken down during the backup');
}

/** The script has a session of its own, so that a signal to the daemon's process group does not reach it. */
async function runScript(action: string, script: string, args: readonly string[]): Promise<string> {
  const child = startProgram('sh', ['-c', script, 'sh', ...args], {
    cwd: mountPoints,
    env,
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const [end, output, errors] = await Promise.all([
    child.ended,
    readText(child.stdout),
    readText(child.stderr),
  ]);
  if (end === 0) return output;
  const reason = end instanceof Error ? end.message : errors.split('\n')[0] || 'killed';
  throw new ShoalError('storageFailed', `cannot ${action}: ${reason}`);
}
