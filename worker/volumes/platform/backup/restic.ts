import { readdir, realpath, stat } from 'node:fs/promises';
import { homedir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { text as readText } from 'node:stream/consumers';
import { NodeClock } from '../../../../common/platform/clock.ts';
import { numberOf, textOf, textsOf } from '../../../../common/platform/engine/parse.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { awaitSignal } from '../../../../common/run/await-signal.ts';
import type { KeepPolicy, ResticRepository } from '../../../../proto/gen/backups.ts';
import type {
  FileSource,
  Repository,
  SavedSnapshot,
  StoredSnapshot,
  TreeSource,
} from '../../backup/port.ts';
import { explained } from '../file-errors.ts';
import { detailOf, isLocked, isMissingRepository, resticError } from './restic-errors.ts';
import { ResticProcess, type ResticExit } from './restic-process.ts';

/** How long restic may take to open or create a repository. */
const backupOpenMs = 45_000;
/** A restic that reads and writes next to nothing for this long is stopped. */
const backupStallMs = 900_000;

const clock = new NodeClock();
/** Variables that would replace the repository or its password, or load other code. */
const reserved = /^(?:RESTIC_(?:PASSWORD|REPOSITORY)|LD_|PATH$)/;
/** The waits before further attempts on a repository that a live restic has locked. */
const lockRetriesMs = [0, 2000, 5000];

export interface ResticOptions {
  /** Where restic keeps encrypted copies of the repositories' metadata. */
  readonly cacheDirectory: string;
  /** Replaces `restic`. */
  readonly program?: string;
  /** Replaces `backupOpenMs`. */
  readonly openLimitMs?: number;
  /** Replaces `backupStallMs`. */
  readonly stallMs?: number;
}

type Outcome = ResticExit & { readonly stdout: string };

/**
 * A repository, through restic 0.14 or newer. The location, the password and the credentials
 * travel in the process's environment. Reading takes no lock, so that no lock can hold up a restore.
 */
export class Restic implements Repository {
  readonly #access: ResticRepository;
  readonly #options: ResticOptions;

  constructor(access: ResticRepository, options: ResticOptions) {
    this.#access = access;
    this.#options = options;
  }

  async snapshots(signal: AbortSignal): Promise<readonly StoredSnapshot[] | undefined> {
    // Only the first call has a time limit, because a long list may take longer.
    const opened = await this.#runBriefly(['cat', 'config', '--no-lock'], signal);
    if (isMissingRepository(opened)) {
      await this.#checkDirectory();
      return undefined;
    }
    this.#succeeded(opened);
    const { stdout } = this.#succeeded(
      await this.#run(['snapshots', '--json', '--no-lock'], signal),
    );
    const list = stdout.split('\n').map(parseLine).find(Array.isArray);
    if (list === undefined) throw unreadable();
    return list.map(readSnapshot).toSorted((left, right) => left.timeMs - right.timeMs);
  }

  async create(signal: AbortSignal): Promise<void> {
    this.#succeeded(await this.#runBriefly(['init'], signal));
  }

  async saveTree(source: TreeSource, signal: AbortSignal): Promise<SavedSnapshot> {
    const path = await explained('read the volume', realpath(source.directory));
    // Without a parent, restic would choose one by host and path.
    const parent = source.parentId === '' ? ['--force'] : ['--parent', source.parentId];
    // A relative path keeps the engine's root out of the snapshot's tree.
    const args = ['backup', '--json', '--tag', source.tag, ...parent, '--', basename(path)];
    const outcome = await this.#unlocking(signal, async () => {
      await using restic = this.#start(args, signal, dirname(path));
      restic.stdin.end();
      return await readBackup(restic, source.progress);
    });
    return this.#saved(outcome);
  }

  async saveFile(
    { fileName, tag, content }: FileSource,
    signal: AbortSignal,
  ): Promise<SavedSnapshot> {
    // The content can be read only once, so stale locks go first.
    await this.#run(['unlock'], signal);
    const args = ['backup', '--json', '--tag', tag, '--stdin', '--stdin-filename', fileName];
    await using restic = this.#start([...args, '--force'], signal);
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
    await this.#change(['tag', '--set', tags.join(','), id], signal);
  }

  async remove(ids: readonly string[], signal: AbortSignal): Promise<void> {
    // An append-only storage refuses, and restic would retry for a long time.
    this.#succeeded(await this.#runBriefly(['forget', ...ids], signal));
  }

  async applyPolicy(tag: string, keep: KeepPolicy, signal: AbortSignal): Promise<void> {
    const rules = Object.entries(keep)
      .filter(([, count]) => count !== 0)
      .map(([rule, count]) => `--keep-${rule}=${String(count)}`);
    await this.#change(['forget', '--tag', tag, '--group-by', '', ...rules, '--prune'], signal);
  }

  async restore(id: string, target: string, signal: AbortSignal): Promise<void> {
    const help = await this.#run(['restore', '--help'], signal);
    const sparse = help.stdout.includes('--sparse') ? ['--sparse'] : [];
    const args = ['restore', id, '--no-lock', '--quiet', '--target', target, ...sparse];
    const outcome = this.#succeeded(await this.#run(args, signal));
    if (outcome.stderr.includes('ignoring error')) throw resticError(outcome, this.#access);
  }

  async *dump(id: string, fileName: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    await using restic = this.#start(['dump', '--no-lock', '--quiet', id, `/${fileName}`], signal);
    restic.stdin.end();
    try {
      yield* restic.stdout as AsyncIterable<Uint8Array>;
    } catch (error) {
      restic.stop(error);
    }
    this.#succeeded(await restic.exit());
  }

  /** restic takes a disk that is not mounted, and a repository that has lost its `config` file, for a new repository. */
  async #checkDirectory(): Promise<void> {
    const path = /^(?:local:)?(\/.*)$/s.exec(this.#access.location)?.[1];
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
    if (!isPartial) this.#succeeded(outcome);
    if (!/^[0-9a-f]{8,64}$/.test(id)) throw unreadable();
    const gaps = isPartial ? detailOf(outcome.stderr, this.#access) || 'no reason given' : '';
    return { id, sizeBytes: numberOf(summary, 'total_bytes_processed'), gaps };
  }

  #succeeded<T extends ResticExit>(outcome: T): T {
    if (outcome.code !== 0) throw resticError(outcome, this.#access);
    return outcome;
  }

  async #change(args: readonly string[], signal: AbortSignal): Promise<void> {
    this.#succeeded(await this.#unlocking(signal, () => this.#run(args, signal)));
  }

  /** `restic unlock` removes only the locks of dead processes of this host, and those older than 30 minutes. */
  async #unlocking(signal: AbortSignal, attempt: () => Promise<Outcome>): Promise<Outcome> {
    let outcome = await attempt();
    for (const waitMs of lockRetriesMs) {
      if (!isLocked(outcome)) break;
      await clock.sleep(waitMs, signal);
      await this.#run(['unlock'], signal);
      outcome = await attempt();
    }
    return outcome;
  }

  #runBriefly(args: readonly string[], signal: AbortSignal): Promise<Outcome> {
    return this.#run(args, signal, this.#options.openLimitMs ?? backupOpenMs);
  }

  async #run(args: readonly string[], signal: AbortSignal, limitMs?: number): Promise<Outcome> {
    await using restic = this.#start(args, signal);
    restic.stdin.end();
    const giveUp = (afterMs: number): void => {
      const detail = detailOf(restic.stderr, this.#access);
      const message = `cannot reach the repository within ${afterMs / 1000} s${detail && `: ${detail}`}`;
      restic.stop(new ShoalError('unavailable', message));
    };
    const timer = limitMs === undefined ? undefined : setTimeout(giveUp, limitMs, limitMs);
    try {
      const stdout = await readText(restic.stdout).catch(() => '');
      return { ...(await restic.exit()), stdout };
    } finally {
      clearTimeout(timer);
    }
  }

  #start(args: readonly string[], signal: AbortSignal, directory = '/'): ResticProcess {
    const { location, password } = this.#access;
    const given = [...this.#access.environment].filter(([name]) => !reserved.test(name));
    if ([location, password, ...given.flat()].some((text) => text.includes('\0')))
      throw new ShoalError('invalidArgument', "the repository's settings contain a zero byte");
    const environment = {
      HOME: homedir(),
      RESTIC_CACHE_DIR: this.#options.cacheDirectory,
      ...Object.fromEntries(given),
      PATH: process.env['PATH'] ?? '/usr/local/bin:/usr/bin:/bin',
      RESTIC_PROGRESS_FPS: '1',
      RESTIC_REPOSITORY: location,
      RESTIC_PASSWORD: password,
    };
    const { program = 'restic', stallMs = backupStallMs } = this.#options;
    const all = ['--cleanup-cache', ...args];
    return new ResticProcess({ program, args: all, environment, directory, stallMs }, signal);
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

/** restic mixes plain lines and terminal codes into its JSON output. */
function parseLine(line: string): unknown {
  try {
    return JSON.parse(line.slice(Math.max(0, line.search(/\{|\[[{\]]/))));
  } catch {
    return undefined;
  }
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

function unreadable(): ShoalError {
  return new ShoalError(
    'storageFailed',
    "cannot read restic's output: version 0.14 or newer is needed",
  );
}
