import { homedir } from 'node:os';
import { text as readText } from 'node:stream/consumers';
import { NodeClock } from '../../../../common/platform/clock.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import type { ResticRepository } from '../../../../proto/gen/backups.ts';
import { detailOf, isLocked, resticError } from './restic-errors.ts';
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

export type Outcome = ResticExit & { readonly stdout: string };

/**
 * Runs commands of restic 0.14 or newer on one repository. The location, the password and the
 * credentials travel in the process's environment. A command that only reads passes `--no-lock`.
 */
export class ResticRunner {
  readonly access: ResticRepository;
  readonly #options: ResticOptions;

  constructor(access: ResticRepository, options: ResticOptions) {
    this.access = access;
    this.#options = options;
  }

  /** @throws the error that the exit code and the error output stand for */
  succeeded<T extends ResticExit>(outcome: T): T {
    if (outcome.code !== 0) throw resticError(outcome, this.access);
    return outcome;
  }

  /** Runs a command that takes a lock. @throws {ShoalError} `tooBusy` if a live restic is in the way */
  async change(args: readonly string[], signal: AbortSignal): Promise<void> {
    this.succeeded(await this.unlocking(signal, () => this.run(args, signal)));
  }

  /** `restic unlock` removes only the locks of dead processes of this host, and those older than 30 minutes. */
  async unlocking(signal: AbortSignal, attempt: () => Promise<Outcome>): Promise<Outcome> {
    let outcome = await attempt();
    for (const waitMs of lockRetriesMs) {
      if (!isLocked(outcome)) break;
      await clock.sleep(waitMs, signal);
      await this.run(['unlock'], signal);
      outcome = await attempt();
    }
    return outcome;
  }

  runBriefly(args: readonly string[], signal: AbortSignal): Promise<Outcome> {
    return this.run(args, signal, this.#options.openLimitMs ?? backupOpenMs);
  }

  /** Runs a command to its end. A failure is returned, not thrown. */
  async run(args: readonly string[], signal: AbortSignal, limitMs?: number): Promise<Outcome> {
    await using restic = this.start(args, signal);
    restic.stdin.end();
    const giveUp = (afterMs: number): void => {
      const detail = detailOf(restic.stderr, this.access);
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

  /** For a command whose input or output is a stream. */
  start(args: readonly string[], signal: AbortSignal, directory = '/'): ResticProcess {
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
    const { program = 'restic', stallMs = backupStallMs } = this.#options;
    const all = ['--cleanup-cache', ...args];
    return new ResticProcess({ program, args: all, environment, directory, stallMs }, signal);
  }
}

/** restic mixes plain lines and terminal codes into its JSON output. */
export function parseLine(line: string): unknown {
  try {
    return JSON.parse(line.slice(Math.max(0, line.search(/\{|\[[{\]]/))));
  } catch {
    return undefined;
  }
}

export function unreadable(): ShoalError {
  return new ShoalError(
    'storageFailed',
    "cannot read restic's output: version 0.14 or newer is needed",
  );
}
