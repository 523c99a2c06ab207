import { readdir, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { numberOf, textOf, textsOf } from '../../../common/platform/engine/parse.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { awaitSignal } from '../../../common/run/await-signal.ts';
import type {
  ResticRepository,
  SnapshotEntry,
  SnapshotPathJob,
} from '../../../proto/gen/backups.ts';
import type {
  FileSource,
  Repository,
  RestoreOptions,
  SavedSnapshot,
  StoredSnapshot,
  TreeSource,
  SnapshotPart,
} from '../port.ts';
import { explained } from '../../volumes/platform/file-errors.ts';
import {
  directPath,
  failReplaced,
  holdDirect,
  pathIn,
  reopen,
} from '../../volumes/platform/trees/beneath.ts';
import {
  detailOf,
  isLocked,
  isMissingRepository,
  refusesRemoval,
  resticError,
} from './restic-errors.ts';
import { parseLine } from './restic-output.ts';
import type { ResticProcess } from './restic-process.ts';
import { ResticRunner, unreadable, type Outcome, type ResticOptions } from './restic-runner.ts';
import { outputOf, restoredBytes, restoreSnapshot } from './restic-restore.ts';
import { jsonLines } from '../../../common/platform/engine/lines.ts';

/** Keeps a command line well below the kernel's limit. */
const idsPerCommand = 5000;
/** How often a backup waits for its turn, only to find another exclusive lock. */
const lockRoundsMax = 5;

/** A restic repository. Reading takes no lock and writes nothing, so that no lock can hold up a restore. */
export class Restic implements Repository {
  readonly #runner: ResticRunner;
  #isOpen = false;
  #isAppendOnly = false;

  constructor(access: ResticRepository, options: ResticOptions) {
    this.#runner = new ResticRunner(access, options);
  }

  async snapshots(signal: AbortSignal): Promise<readonly StoredSnapshot[] | undefined> {
    const args = ['snapshots', '--json', '--no-lock'];
    // Each start of restic takes half a second, and most listings are short enough to open the repository too.
    const quick = this.#isOpen ? undefined : await this.#runner.runIfQuick(args, signal);
    this.#isOpen ||= await this.#open(quick, signal);
    if (!this.#isOpen) return undefined;
    const { stdout } = this.#runner.succeeded(quick ?? (await this.#runner.run(args, signal)));
    const list = stdout.split('\n').map(parseLine).find(Array.isArray);
    if (list === undefined) throw unreadable();
    return list.map(readSnapshot).toSorted((left, right) => left.timeMs - right.timeMs);
  }

  async create(signal: AbortSignal): Promise<void> {
    const format = this.#runner.access.createsOldFormat
      ? await this.#runner.flagIfKnown('init', '--repository-version=1', signal)
      : [];
    this.#runner.succeeded(await this.#runner.runBriefly(['init', ...format], signal));
  }

  async saveTree(source: TreeSource, signal: AbortSignal): Promise<SavedSnapshot> {
    const path = await explained('read the volume', directPath(source.directory));
    // Without a parent, restic would choose one by host and path.
    const parent = source.parentId === '' ? ['--force'] : ['--parent', source.parentId];
    if (source.isCopy === true) parent.push('--ignore-inode', '--ignore-ctime');
    // A relative path keeps the engine's root out of the snapshot's tree.
    const args = ['backup', '--json', '--tag', source.tag, ...parent, '--', basename(path)];
    const attempt = async (): Promise<Outcome> => {
      await using directory = await explained('read the volume', reopen(dirname(path)));
      await using restic = this.#runner.start(args, signal, { directory: pathIn(directory) });
      restic.stdin.end();
      const outcome = await readBackup(restic, source.progress);
      // restic would store a link that has taken the tree's place, and succeed.
      await using tree = await explained('read the volume', holdDirect(path));
      return tree === undefined && outcome.code === 0 ? failReplaced(path) : outcome;
    };
    const { waiting } = source;
    if (waiting === undefined) return this.#saved(await this.#runner.unlocking(signal, attempt));
    let outcome = await attempt();
    for (let round = 0; round < lockRoundsMax && isLocked(outcome); round += 1) {
      await this.#runner.locks.awaitShared({ waiting }, signal);
      outcome = await attempt();
    }
    return this.#saved(outcome);
  }

  async saveFile(
    { fileName, tag, content, ...wait }: FileSource,
    signal: AbortSignal,
  ): Promise<SavedSnapshot> {
    // The content can be read only once, so the wait comes first.
    await this.#runner.locks.awaitShared(wait, signal);
    const args = ['backup', '--json', '--tag', tag, '--stdin', '--stdin-filename', fileName];
    await using restic = this.#runner.start([...args, '--force'], signal);
    const ended = new AbortController();
    const inner = AbortSignal.any([signal, ended.signal]);
    feed(restic, content(inner), inner).catch((error: unknown) => restic.stop(error));
    try {
      return this.#saved(await readBackup(restic, () => undefined));
    } finally {
      ended.abort(new ShoalError('cancelled', 'restic has ended'));
    }
  }

  async setTags(id: string, tags: readonly string[], signal: AbortSignal): Promise<void> {
    const outcome = await this.#runExclusively(['tag', '--set', tags.join(','), id], signal);
    // restic stores the new snapshot before it removes the old one.
    if (!refusesRemoval(outcome)) this.#runner.succeeded(outcome);
  }

  async remove(ids: readonly string[], signal: AbortSignal): Promise<void> {
    for (let from = 0; from < ids.length; from += idsPerCommand)
      await this.#delete(['forget', ...ids.slice(from, from + idsPerCommand)], signal);
  }

  async prune(signal: AbortSignal): Promise<void> {
    try {
      await this.#delete(['prune', '--quiet'], signal);
    } catch (error) {
      if (!isShoalError(error, 'diskFull')) throw error;
      // Removing only the files that are wholly unused needs next to no space. restic 0.12 takes 0 for no limit.
      await this.#delete(['prune', '--quiet', '--max-repack-size', '1'], signal);
    }
  }

  async snapshot(id: string, signal: AbortSignal): Promise<StoredSnapshot | undefined> {
    const { stdout } = await this.#runner.runBriefly(
      // Given a whole id, restic 0.16 keeps retrying the download of a snapshot that is gone.
      ['snapshots', '--json', '--no-lock', id.slice(0, 32)],
      signal,
    );
    const list = stdout.split('\n').map(parseLine).find(Array.isArray);
    return list?.map(readSnapshot).find((one) => one.id === id);
  }

  restore(id: string, target: string, signal: AbortSignal, more?: RestoreOptions): Promise<void> {
    const { only, wrote } = more ?? {};
    return restoreSnapshot(this.#runner, { id, target, only, wrote }, signal);
  }

  restoredBytes(part: SnapshotPart, signal: AbortSignal): Promise<number> {
    return restoredBytes(this.#runner, part, signal);
  }

  async *entries(job: SnapshotPathJob, signal: AbortSignal): AsyncGenerator<SnapshotEntry> {
    const args = ['ls', '--json', `--recursive=${job.isRecursive}`, job.snapshot, job.path];
    for await (const line of jsonLines(outputOf(this.#runner, job.snapshot, args, signal))) {
      const path = textOf(line, 'path');
      const type = textOf(line, 'type');
      const modifiedMs = Math.max(0, Date.parse(textOf(line, 'mtime')) || 0);
      if (path !== '') yield { path, type, sizeBytes: numberOf(line, 'size'), modifiedMs };
    }
  }

  dump(id: string, fileName: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    return outputOf(this.#runner, id, ['dump', id, `/${fileName}`], signal);
  }

  /** Returns whether the repository exists. Unlike a listing, which may be long, this has a time limit. */
  async #open(listing: Outcome | undefined, signal: AbortSignal): Promise<boolean> {
    const opened =
      listing ?? (await this.#runner.runBriefly(['cat', 'config', '--no-lock'], signal));
    if (isMissingRepository(opened)) await this.#checkDirectory();
    else this.#runner.succeeded(opened);
    return opened.code === 0;
  }

  async #runExclusively(args: readonly string[], signal: AbortSignal): Promise<Outcome> {
    const outcome = await this.#runner.unlocking(signal, () => this.#runner.run(args, signal));
    this.#isAppendOnly = refusesRemoval(outcome);
    return outcome;
  }

  async #delete(args: readonly string[], signal: AbortSignal): Promise<void> {
    const outcome = this.#isAppendOnly ? undefined : await this.#runExclusively(args, signal);
    if (outcome === undefined || refusesRemoval(outcome))
      throw new ShoalError('notImplemented', 'the storage refuses to delete files');
    if (outcome.code !== 0 || outcome.stderr.includes('unable to remove'))
      throw resticError(outcome, this.#runner.access);
  }

  /** restic takes a disk that is not mounted, and a repository that has lost its `config` file, for a new repository. */
  async #checkDirectory(): Promise<void> {
    const path = /^(?:local:)?(\/.*)$/s.exec(this.#runner.access.location)?.[1];
    if (path === undefined) return;
    if ((await stat(dirname(path)).catch(() => undefined)) === undefined)
      throw new ShoalError(
        'unavailable',
        `cannot reach the repository: the directory ${dirname(path)} does not exist on the node`,
      );
    if ((await readdir(join(path, 'snapshots')).catch(() => [])).length > 0)
      throw new ShoalError('corrupt', `the repository ${path} has snapshots but no config file`);
  }

  #saved(outcome: Outcome): SavedSnapshot {
    const summary = parseLine(outcome.stdout);
    const id = textOf(summary, 'snapshot_id');
    const isPartial = outcome.code === 3 && id !== '';
    if (!isPartial) this.#runner.succeeded(outcome);
    if (!/^[0-9a-f]{8,64}$/.test(id)) throw unreadable();
    const gaps = isPartial
      ? detailOf(outcome.stderr, this.#runner.access) || 'no reason given'
      : '';
    return { id, sizeBytes: numberOf(summary, 'total_bytes_processed'), gaps };
  }
}

/** Ends restic's input only if `content` has ended without an error. */
async function feed(
  { stdin }: ResticProcess,
  content: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): Promise<void> {
  for await (const bytes of content)
    if (!stdin.write(bytes))
      await awaitSignal(new Promise((resolve) => stdin.once('drain', resolve)), signal);
  stdin.end();
}

/** The outcome's `stdout` is the summary line. */
async function readBackup(
  restic: ResticProcess,
  progress: TreeSource['progress'],
): Promise<Outcome> {
  let stdout = '';
  createInterface({ input: restic.stdout }).on('line', (line) => {
    const message = parseLine(line);
    const type = textOf(message, 'message_type');
    if (type === 'summary') stdout = line;
    if (type === 'status')
      progress(numberOf(message, 'bytes_done'), numberOf(message, 'total_bytes'));
  });
  return { ...(await restic.exit()), stdout };
}

function readSnapshot(value: unknown): StoredSnapshot {
  return {
    id: textOf(value, 'id'),
    originalId: textOf(value, 'original'),
    timeMs: Math.max(0, Date.parse(textOf(value, 'time')) || 0),
    hostname: textOf(value, 'hostname'),
    tags: textsOf(value, 'tags'),
  };
}
