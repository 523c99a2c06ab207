import { writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import {
  startProgram,
  signalProcess,
  type RunningProgram,
} from '../../../common/platform/programs.ts';
import { ShoalError } from '../../../common/pure/errors.ts';

/** After SIGINT, restic has this long to remove its lock. */
const interruptGraceMs = 3000;
const stderrCharsMax = 16_384;
/** restic's own progress lines and lock refreshes stay below this in `backupStallMs`. */
const idleBytesMax = 1_048_576;

export interface ResticCommand {
  readonly program: string;
  readonly args: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly directory: string;
  /** Writes that would make a file larger fail. */
  readonly fileBytesMax?: number | undefined;
  /** restic is stopped after a period of this length without progress. */
  readonly stallMs: number;
  /** Gets the error output so far. After true, restic is stopped and counts as having exited with 1. */
  readonly givesUp?: (stderr: string) => boolean;
}

export interface ResticExit {
  /** -1 after a signal. */
  readonly code: number;
  /** The end of the error output, which may hold secrets. */
  readonly stderr: string;
}

/** One running restic. It ends when `signal` aborts, when it stalls, and when the daemon dies. */
export class ResticProcess implements AsyncDisposable {
  readonly stdin: Writable;
  readonly stdout: Readable;
  readonly #child: RunningProgram;
  readonly #closed: Promise<number>;
  #stderr = '';
  #isOver = false;
  #hasGivenUp = false;
  #stopped: { readonly reason: unknown } | undefined;

  constructor(command: ResticCommand, signal: AbortSignal) {
    const { program, args, environment, directory, stallMs } = command;
    signal.throwIfAborted();
    const limit = command.fileBytesMax ? ['prlimit', `--fsize=${command.fileBytesMax}`] : [];
    // The kernel sends the signal when the daemon dies. In its own session, ssh finds no terminal to ask on.
    const child = startProgram('setpriv', ['--pdeathsig', 'INT', ...limit, program, ...args], {
      env: environment,
      cwd: directory,
      detached: true,
    });
    this.#child = child;
    offerToOomKiller(child.pid);
    ({ stdin: this.stdin, stdout: this.stdout } = child);
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      if (this.#hasGivenUp) return;
      const all = this.#stderr + text;
      // The cut must not leave a part of a secret, which could not be recognized.
      this.#stderr =
        all.length > stderrCharsMax ? all.slice(-stderrCharsMax).replace(/^.*/, '') : all;
      this.#hasGivenUp = text.endsWith('\n') && command.givesUp?.(this.#stderr) === true;
      if (this.#hasGivenUp) this.#interrupt();
    });
    child.on('error', (error) => {
      const message = `cannot run restic through setpriv of the package util-linux: ${error.message}`;
      this.#stopped ??= { reason: new ShoalError('failedPrecondition', message) };
    });
    const onAbort = (): void => {
      this.stop(signal.reason);
    };
    signal.addEventListener('abort', onAbort, { once: true });
    const watch = this.#watchForStall(stallMs);
    this.#closed = child.closed.then((code) => {
      this.#isOver = true;
      clearInterval(watch);
      signal.removeEventListener('abort', onAbort);
      return code ?? -1;
    });
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  /** The error output so far. */
  get stderr(): string {
    return this.#stderr;
  }

  /** Calls `listener` with each line of the error output, which may hold secrets. */
  onErrorLine(listener: (line: string) => void): void {
    createInterface({ input: this.#child.stderr }).on('line', listener);
  }

  /** Resolves once restic has ended and its output was read. @throws the reason given to `stop` */
  async exit(): Promise<ResticExit> {
    const code = await this.#closed;
    if (this.#stopped !== undefined) throw this.#stopped.reason;
    return { code: this.#hasGivenUp ? 1 : code, stderr: this.#stderr };
  }

  stop(reason: unknown): void {
    if (this.#stopped !== undefined || this.#isOver) return;
    this.#stopped = { reason };
    if (!this.#hasGivenUp) this.#interrupt();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.stop(new ShoalError('cancelled', 'restic was stopped'));
    this.stdout.resume();
    await this.#closed;
  }

  #interrupt(): void {
    this.#child.kill('SIGINT');
    const timer = setTimeout(() => this.#killGroup(), interruptGraceMs);
    void this.#closed.then(() => clearTimeout(timer));
  }

  #killGroup(): void {
    if (this.#child.pid !== undefined) signalProcess(-this.#child.pid, 'SIGKILL');
    this.#child.stdout.destroy();
    this.#child.stderr.destroy();
  }

  /** restic has no timeout of its own for a storage that stops responding, so the kernel's I/O counters are watched. */
  #watchForStall(stallMs: number): NodeJS.Timeout {
    let lastBytes = 0;
    const check = (counters: string): void => {
      const [, read, written] = /rchar: (\d+)\s+wchar: (\d+)/.exec(counters) ?? [];
      const bytes = Number(read) + Number(written);
      const message = `restic has made no progress for ${stallMs / 1000} s`;
      if (bytes - lastBytes < idleBytesMax) this.stop(new ShoalError('timeout', message));
      lastBytes = bytes;
    };
    return setInterval(() => {
      void readFile(`/proc/${this.#child.pid}/io`, 'utf8').then(check, () => undefined);
    }, stallMs);
  }
}

/** restic can need gigabytes. With the low OOM score that it inherits from the daemon, the kernel would kill a service instead. */
function offerToOomKiller(pid: number | undefined): void {
  try {
    if (pid !== undefined) writeFileSync(`/proc/${pid}/oom_score_adj`, '1000');
  } catch {
    // The process has ended.
  }
}
