import { globSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import type { ResticCache } from './restic-cache.ts';
import { NodeClock } from '../../../common/platform/clock.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import type { ResticRepository } from '../../../proto/gen/backups.ts';
import {
  detailOf,
  isLocked,
  missingKeysHint,
  resticError,
  retriesInVain,
} from './restic-errors.ts';
import { ResticLocks, type SeenLocks } from './restic-locks.ts';
import { ResticProcess, type ResticCommand, type ResticExit } from './restic-process.ts';
import { ResticRuns } from './restic-runs.ts';
import { deadlines } from '../../deadlines.ts';
import { withStallLimit } from '../../../common/run/deadline.ts';

/** Together with `deadlines.backupOpenMs`, less than `limits.backupQueryMs`. */
const quickMs = 3000;

/** Variables that would replace the repository or its password, or load other code. */
const reserved = /^(?:RESTIC_(?:PASSWORD|REPOSITORY)|LD_|PATH$)/;

export interface ResticOptions {
  /** Where restic keeps encrypted copies of the repositories' metadata. */
  readonly cacheDirectory: string;
  readonly cache?: ResticCache;
  readonly seenLocks?: SeenLocks;
  /** Measures the age of locks. */
  readonly clock?: Clock;
  /** Replaces `restic`. */
  readonly program?: string;
  /** Replaces `deadlines.backupOpenMs`. */
  readonly openLimitMs?: number;
  /** Replaces `deadlines.backupStallMs`. */
  readonly stallMs?: number;
}

type Setting = Partial<Pick<ResticCommand, 'directory' | 'fileBytesMax'>>;

export type Outcome = ResticExit & { readonly stdout: string };

/**
 * Runs commands of restic 0.12.1 or newer on one repository. The location, the password and the
 * credentials travel in the process's environment. A command that only reads passes `--no-lock`.
 */
export class ResticRunner {
  readonly access: ResticRepository;
  readonly locks: ResticLocks;
  readonly #options: ResticOptions;
  readonly #runs: ResticRuns;

  constructor(access: ResticRepository, options: ResticOptions) {
    this.access = access;
    this.#options = options;
    this.#runs = new ResticRuns(options.cacheDirectory, access.location);
    this.locks = new ResticLocks({
      location: access.location,
      seen: options.seenLocks ?? new Map(),
      runs: this.#runs,
      clock: options.clock ?? new NodeClock(),
      output: async (args, signal) => this.succeeded(await this.runBriefly(args, signal)).stdout,
    });
  }

  /** @throws the error that the exit code and the error output stand for */
  succeeded<T extends ResticExit>(outcome: T): T {
    if (outcome.code !== 0) throw resticError(outcome, this.access);
    return outcome;
  }

  /** Repeats a command that the locks of dead processes have kept out. It does not wait for a live one. */
  async unlocking(signal: AbortSignal, attempt: () => Promise<Outcome>): Promise<Outcome> {
    const outcome = await attempt();
    const isFreed = isLocked(outcome) && (await this.locks.removeDead(signal)).length === 0;
    return isFreed ? await attempt() : outcome;
  }

  /** Returns `flag`, which may end in `=VALUE`, or nothing if this restic's `command` lacks it. */
  async flagIfKnown(command: string, flag: string, signal: AbortSignal): Promise<string[]> {
    const { stdout } = await this.run([command, '--help'], signal);
    return stdout.includes(flag.replace(/=.*/, '')) ? [flag] : [];
  }

  runBriefly(args: readonly string[], signal: AbortSignal): Promise<Outcome> {
    return this.run(args, signal, this.#options.openLimitMs ?? deadlines.backupOpenMs);
  }

  /** For a command that only reads. Stops it and returns undefined after a few seconds. */
  async runIfQuick(args: readonly string[], signal: AbortSignal): Promise<Outcome | undefined> {
    try {
      return await this.run(args, signal, Math.min(quickMs, this.#options.openLimitMs ?? quickMs));
    } catch (error) {
      if (signal.aborted || !isShoalError(error, 'unavailable')) throw error;
      return undefined;
    }
  }

  /** Runs a command to its end. A failure is returned, not thrown. */
  async run(args: readonly string[], signal: AbortSignal, limitMs?: number): Promise<Outcome> {
    await using restic = this.start(args, signal);
    restic.stdin.end();
    const giveUp = (afterMs: number): void => {
      const detail = detailOf(restic.stderr, this.access);
      const message = `cannot reach the repository within ${afterMs / 1000} s${detail && `: ${detail}`}`;
      restic.stop(new ShoalError('unavailable', message + missingKeysHint(this.access)));
    };
    const finish = async (): Promise<Outcome> => {
      const stdout = await readText(restic.stdout).catch(() => '');
      return { ...(await restic.exit()), stdout };
    };
    if (limitMs === undefined) return await finish();
    // restic honours `signal` by itself.
    const limit = {
      clock: new NodeClock(),
      durationMs: limitMs,
      signal: new AbortController().signal,
    };
    return await withStallLimit(limit, (stalled) => {
      stalled.addEventListener('abort', () => giveUp(limitMs));
      return finish();
    });
  }

  /** For a command whose input or output is a stream. */
  start(
    args: readonly string[],
    signal: AbortSignal,
    { directory = '/', fileBytesMax }: Setting = {},
  ): ResticProcess {
    const { location, password } = this.access;
    const given = [...this.access.environment].filter(([name]) => !reserved.test(name));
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
    const { program = 'restic', stallMs = deadlines.backupStallMs } = this.#options;
    const all = ['--cleanup-cache', ...args];
    // A lock that is gone since it was listed does not come back.
    const readsLock = args[0] === 'cat' && args[1] === 'lock';
    const givesUp = (stderr: string): boolean =>
      retriesInVain(stderr) || (readsLock && stderr.includes('Load(<lock/'));
    const restic = new ResticProcess(
      { program, args: all, fileBytesMax, environment, directory, stallMs, givesUp },
      signal,
    );
    void this.#options.cache?.useUntil(restic.exit());
    restic.onErrorLine((line) => evictInvalid(this.#options.cacheDirectory, line));
    if (restic.pid !== undefined && !args.includes('--no-lock'))
      void this.#runs.record(
        restic.pid,
        restic.exit().then(mayLeaveLock, () => true),
      );
    return restic;
  }
}

/**
 * Removes the cached copy of a file that an error line calls invalid. An interrupted restic 0.12
 * leaves partial copies, and before 0.15 each later command would fail on them.
 */
function evictInvalid(cacheDirectory: string, line: string): void {
  const id = /<(?:index|snapshot)\/(\w+)>\)?: invalid data returned/.exec(line)?.[1];
  if (id === undefined) return;
  try {
    for (const file of globSync(`*/{index,snapshots}/${id.slice(0, 2)}/${id}*`, {
      cwd: cacheDirectory,
    }))
      rmSync(join(cacheDirectory, file));
  } catch {
    // The command reports the invalid file.
  }
}

function mayLeaveLock(exit: ResticExit): boolean {
  return exit.code === 0 ? exit.stderr.includes('Remove(<lock/') : !isLocked(exit);
}

export function unreadable(): ShoalError {
  return new ShoalError(
    'storageFailed',
    "cannot read restic's output: version 0.12.1 or newer is needed",
  );
}
