import { createHash } from 'node:crypto';
import { mkdir, readdir, rename, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { textOf } from '../../../common/platform/engine/parse.ts';
import { startProgram } from '../../../common/platform/programs.ts';
import type { HostVolume } from '../../../proto/ports/volume-host.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import type {
  BackupSnapshot,
  ReadDataJob,
  BackupResult,
  TreeDifference,
} from '../../../proto/gen/backups.ts';
import type { RepositoryChecker, Scan } from '../check-port.ts';
import { isHostPath } from '../../volumes/users.ts';
import { explained } from '../../volumes/platform/file-errors.ts';
import { CheckOutput, isRetryOf, packFile } from './check-output.ts';
import { isMissingRepository, resticError } from './restic-errors.ts';
import { parseLine } from './restic-output.ts';
import { restoredBytes, restoreSnapshot } from './restic-restore.ts';
import { unreadable, type Outcome, type ResticRunner } from './restic-runner.ts';
import type { ScratchSpace } from './scratch-space.ts';
import type { Replay } from '../rewind/port.ts';

/** Keeps a command line well below the kernel's limit. */
const idsPerCommand = 5000;
const uncached = ['--no-lock', '--no-cache'];
const refusedRemoval = /Remove\(<(?:index|data)\/.*(?:\b403\b|forbidden|denied|not permitted)/i;
/** How `restic find --json` names a snapshot. A file's name cannot imitate either form, because JSON escapes it. */
const foundSnapshot = /(?:"snapshot":"|\n \.\.\. which belongs to snapshot )([0-9a-f]{64})/g;

export interface ResticCheckerParts {
  readonly scratch: ScratchSpace;
  /** Where `restic repair packs` leaves its copies of corrupt packs. */
  readonly corruptDirectory: string;
}

/** Each command has an empty cache or none, because the node's cache may hold packs that the storage has lost. */
export class ResticChecker implements RepositoryChecker {
  readonly #runner: ResticRunner;
  readonly #parts: ResticCheckerParts;

  constructor(runner: ResticRunner, parts: ResticCheckerParts) {
    this.#runner = runner;
    this.#parts = parts;
  }

  async identify(signal: AbortSignal): Promise<string> {
    const opened = await this.#runner.runBriefly(['cat', 'config', ...uncached], signal);
    if (isMissingRepository(opened)) return '';
    const id = textOf(parseLine(this.#runner.succeeded(opened).stdout), 'id');
    if (id === '') throw unreadable();
    return id;
  }

  async scan(data: ReadDataJob | undefined, signal: AbortSignal): Promise<Scan> {
    await using cache = await this.#parts.scratch.take(signal);
    const read = data === undefined ? [] : [`--read-data-subset=${data.part}/${data.parts}`];
    const args = ['check', '--no-lock', '--cache-dir', cache.path, ...read];
    await using restic = this.#runner.start(args, signal);
    const output = new CheckOutput();
    const lostPack = new ShoalError('storageFailed', 'a file of the repository is missing');
    restic.stdin.end();
    createInterface({ input: restic.stdout }).on('line', (line) => output.add(line));
    restic.onErrorLine((line) => {
      output.add(line);
      if (isRetryOf(line, output.lostPacks)) restic.stop(lostPack);
    });
    try {
      const exit = await restic.exit();
      const hasEnded = /repository contains errors|LoadIndex returned errors/.test(exit.stderr);
      const isPartial = output.hasUnreadPacks && output.suspectFiles.size === 0;
      if (!hasEnded || !output.hasDamage || isPartial) this.#runner.succeeded(exit);
    } catch (error) {
      if (error !== lostPack || data !== undefined) throw error;
    }
    const abbreviated = [...output.suspectFiles].filter((file) => /^data\/..\/\w{8}$/.test(file));
    for (const file of abbreviated) output.suspectFiles.delete(file);
    for (const id of await this.#existing('packs', abbreviated, signal))
      output.suspectFiles.add(packFile(id));
    return output;
  }

  async corruptAmong(files: readonly string[], signal: AbortSignal): Promise<readonly string[]> {
    const corrupt: string[] = [];
    for (const id of await this.#existing('packs', files, signal))
      if ((await this.#hashOfPack(id, signal)) !== id) corrupt.push(packFile(id));
    for (const id of await this.#existing('snapshots', files, signal)) {
      const outcome = await this.#runner.run(['cat', 'snapshot', id, ...uncached], signal);
      if (outcome.code !== 0 && outcome.stderr.includes('invalid data returned'))
        corrupt.push(`snapshots/${id}`);
      else this.#runner.succeeded(outcome);
    }
    return corrupt;
  }

  async setAside(files: readonly string[], signal: AbortSignal): Promise<void> {
    const { corruptDirectory } = this.#parts;
    const help = await this.#runner.run(['repair', 'packs', '--help'], signal);
    // restic 0.16 has the command as an experiment.
    const canSalvage = /repair packs/.test(help.stdout) && !/experimental/i.test(help.stdout);
    const packs = files.filter((file) => canSalvage && file.startsWith('data/'));
    if (packs.length > 0)
      await this.#salvage(
        packs.map((file) => basename(file)),
        corruptDirectory,
        signal,
      );
    const others = files.filter((file) => !packs.includes(file));
    if (others.length === 0) return;
    const { location } = this.#runner.access;
    if (!location.startsWith('/'))
      throw new ShoalError(
        'notImplemented',
        "the node's restic cannot take a corrupt file out of this storage",
      );
    const aside = join(location, 'corrupt');
    await explained(`create ${aside}`, mkdir(aside, { recursive: true, mode: 0o700 }));
    for (const file of others)
      await explained(`move ${file}`, rename(join(location, file), join(aside, basename(file))));
  }

  async rebuildIndex(signal: AbortSignal): Promise<void> {
    // Newer versions call it `repair index`, and still accept this name.
    let exit = await this.#repair(['rebuild-index'], '/', signal);
    // restic 0.12 stops at a corrupt index file, unless it starts from the packs' headers.
    if (exit.code !== 0 && /<index\/.*invalid data returned/.test(exit.stderr))
      exit = await this.#repair(['rebuild-index', '--read-all-packs'], '/', signal);
    this.#runner.succeeded(exit);
  }

  async snapshotsUsing(
    kind: 'blob' | 'pack',
    ids: readonly string[],
    signal: AbortSignal,
  ): Promise<ReadonlySet<string> | undefined> {
    const found = new Set<string>();
    for (let from = 0; from < ids.length; from += idsPerCommand) {
      await using cache = await this.#parts.scratch.take(signal);
      const args = ['find', '--json', '--no-lock', '--cache-dir', cache.path, `--${kind}`];
      await using restic = this.#runner.start(
        [...args, ...ids.slice(from, from + idsPerCommand)],
        signal,
      );
      restic.stdin.end();
      // The output is one line, which can be very long.
      let tail = '';
      restic.stdout.setEncoding('utf8').on('data', (text: string) => {
        for (const [, id = ''] of (tail + text).matchAll(foundSnapshot)) found.add(id);
        tail = (tail + text).slice(-128);
      });
      restic.onErrorLine((line) => {
        if (isRetryOf(line, ids)) restic.stop(new ShoalError('corrupt', 'a pack is missing'));
      });
      try {
        const exit = this.#runner.succeeded(await restic.exit());
        // A failed download makes an intact snapshot look damaged.
        if (kind === 'blob' && exit.stderr.includes('Load(<data/'))
          throw resticError(exit, this.#runner.access);
      } catch (error) {
        if (signal.aborted || kind === 'blob') throw error;
        return undefined;
      }
    }
    return found;
  }

  async testRestore(
    { id, sizeBytes, fileName }: BackupSnapshot,
    volume: HostVolume | undefined,
    signal: AbortSignal,
    log?: Replay,
  ): Promise<Pick<BackupResult, 'difference' | 'replay'>> {
    // The disk of the volumes is the one that a real restore needs. The parent of a host path is the user's, and a pair has a fixed size.
    const parent =
      volume && !isHostPath(volume.name) && volume.pairId === undefined
        ? dirname(volume.directory)
        : undefined;
    const neededBytes = await restoredBytes(this.#runner, { id, sizeBytes }, signal);
    await using scratch = await this.#parts.scratch.take(
      signal,
      neededBytes + (log?.sizeBytes ?? 0),
      parent,
    );
    const target = join(scratch.path, 'files');
    const cache = join(scratch.path, 'cache');
    await restoreSnapshot(
      this.#runner,
      { id, target, flags: ['--verify', '--cache-dir', cache] },
      signal,
    );
    const [top] = await explained(
      'read the restored files',
      readdir(target, { withFileTypes: true }),
    );
    const difference =
      volume && fileName === '' && top?.isDirectory()
        ? await treeDifference(join(target, top.name), volume.directory, signal)
        : undefined;
    return { difference, replay: await log?.run(target, signal) };
  }

  /** The full ids of those `files` that the storage lists as this kind. */
  async #existing(
    kind: 'packs' | 'snapshots',
    files: readonly string[],
    signal: AbortSignal,
  ): Promise<readonly string[]> {
    const folder = kind === 'packs' ? 'data/' : 'snapshots/';
    const names = files.filter((file) => file.startsWith(folder)).map((file) => basename(file));
    if (names.length === 0) return [];
    const { stdout } = this.#runner.succeeded(
      await this.#runner.run(['list', kind, ...uncached], signal),
    );
    return stdout.split('\n').filter((id) => names.some((name) => id.startsWith(name)));
  }

  /** Empty if restic itself finds that the hash is wrong. */
  async #hashOfPack(id: string, signal: AbortSignal): Promise<string> {
    await using restic = this.#runner.start(['cat', 'pack', id, '--quiet', ...uncached], signal);
    const hash = createHash('sha256');
    restic.stdin.end();
    restic.stdout.on('data', (bytes: Uint8Array) => hash.update(bytes));
    const exit = await restic.exit();
    if (exit.code !== 0 && exit.stderr.includes('invalid data returned')) return '';
    this.#runner.succeeded(exit);
    return hash.digest('hex');
  }

  /** Saves the intact blobs of corrupt packs. restic first copies each pack to its directory, and fails if that copy exists. */
  async #salvage(ids: readonly string[], directory: string, signal: AbortSignal): Promise<void> {
    await explained(`create ${directory}`, mkdir(directory, { recursive: true, mode: 0o700 }));
    // The storage still has these packs, so the copies of an earlier attempt are spare.
    for (const id of ids)
      await explained('replace a copy', rm(join(directory, `pack-${id}`), { force: true }));
    this.#runner.succeeded(await this.#repair(['repair', 'packs', ...ids], directory, signal));
  }

  #repair(args: readonly string[], directory: string, signal: AbortSignal): Promise<Outcome> {
    const refused = new ShoalError(
      'permissionDenied',
      'the storage does not let Shoal delete files',
    );
    return this.#runner.unlocking(signal, async () => {
      await using restic = this.#runner.start([...args, '--no-cache'], signal, { directory });
      restic.stdin.end();
      restic.stdout.resume();
      restic.onErrorLine((line) => {
        if (refusedRemoval.test(line)) restic.stop(refused);
      });
      return { ...(await restic.exit()), stdout: '' };
    });
  }
}

/** Compares the contents of a live directory with a restored one. Undefined if `diff` could not compare them. */
async function treeDifference(
  restored: string,
  live: string,
  signal: AbortSignal,
): Promise<TreeDifference | undefined> {
  const diff = startProgram('diff', ['-rq', '--no-dereference', '.', `${live}/`], {
    cwd: restored,
    env: { PATH: process.env['PATH'], LC_ALL: 'C' },
    stdio: ['ignore', 'pipe', 'ignore'],
    signal,
  });
  const counts = { changed: 0, added: 0, removed: 0 };
  createInterface({ input: diff.stdout }).on('line', (line) => {
    if (/^Only in ['"]?\./.test(line)) counts.removed += 1;
    else if (line.startsWith('Only in ')) counts.added += 1;
    // `diff` also reports two pipes or devices of the same kind.
    else if (!/ is a (.+) while file .* is a \1$/.test(line)) counts.changed += 1;
  });
  const code = await diff.ended;
  signal.throwIfAborted();
  // The code is 2 if a file has vanished meanwhile, which is usual for a volume in use.
  return code === 0 || code === 1 || Object.values(counts).some(Boolean) ? counts : undefined;
}
