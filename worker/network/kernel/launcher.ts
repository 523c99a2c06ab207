import { randomUUID } from 'node:crypto';
import type { Socket } from 'node:net';
import type { Readable } from 'node:stream';
import {
  startProgram,
  signalProcess,
  type RunningProgram,
} from '../../../common/platform/programs.ts';
import type { CommandResult } from '../../../common/ports/commands.ts';

/**
 * Reads a request of one item per line: `a` and an argument, `i` and a line of input, and last `r` and a mark. It runs the program,
 * and ends both outputs with the mark and the exit code. No item is ever parsed as shell code, and an incomplete request runs nothing.
 */
const script = `input=
while IFS= read -r line; do
  text=\${line#?}
  case $line in
    a*) set -- "$@" "$text" ;;
    i*) input="$input$text\n" ;;
    r*) if [ -z "$input" ]; then (exec "$@" </dev/null); else printf %s "$input" | (exec "$@"); fi
      code=$?; printf %s%03d "$text" $code; printf %s%03d "$text" $code >&2
      set --; input= ;;
  esac
done`;
const codeDigits = 3;
/** The shell reads one byte at a time, so a longer request costs more than a fork of the daemon. */
const maxRequestLength = 4096;
/** An aborted program may end by itself in this time, because killing it takes the shell along. */
const abortGraceMs = 1000;

interface LaunchOptions {
  readonly input: string;
  readonly signal: AbortSignal;
  readonly timeout: number;
  readonly maxBuffer: number;
}

/** A small process that starts programs for the daemon, one at a time. A fork of the daemon costs several times what `ip` itself does. */
export class Launcher {
  readonly #env: NodeJS.ProcessEnv;
  #shell: RunningProgram | undefined;
  #isBusy = false;

  constructor(env: NodeJS.ProcessEnv) {
    this.#env = env;
  }

  /** True if the launcher is free, and the request is short and in printable ASCII. */
  accepts(words: readonly string[], input: string): boolean {
    const line = words.join(' ');
    if (this.#isBusy || line.length + input.length > maxRequestLength) return false;
    return /^[ -~]*$/.test(line) && /^(?:[ -~]*\n)*$/.test(input);
  }

  /** Runs a request that it `accepts`. @throws ProgramFailure if the program did not start or was killed */
  async run(words: readonly string[], options: LaunchOptions): Promise<CommandResult> {
    const mark = randomUUID();
    const request = `a${words.join('\na')}\n${options.input.replaceAll(/.*\n/g, 'i$&')}r${mark}\n`;
    const [out = '', err = ''] = await this.#exchange(request, mark, options);
    options.signal.throwIfAborted();
    const exitCode = Number(out.slice(-codeDigits));
    if (exitCode === 127) throw failure({ code: 'ENOENT' });
    if (exitCode === 126) throw failure({ code: 'EACCES' });
    // `ip` itself exits with 255 for a wrong argument.
    if (exitCode > 128 && exitCode <= 192) throw failure({ code: `signal ${exitCode - 128}` });
    const end = -mark.length - codeDigits;
    return { exitCode, stdout: out.slice(0, end), stderr: err.slice(0, end) };
  }

  async #exchange(
    request: string,
    mark: string,
    { signal, timeout, maxBuffer }: LaunchOptions,
  ): Promise<string[]> {
    const shell = (this.#shell ??= this.#start());
    const { promise: stopped, reject } = Promise.withResolvers<never>();
    const stop = (): void => reject(failure({ killed: true }));
    const timers = [setTimeout(stop, timeout)];
    const aborted = (): void => void timers.push(setTimeout(stop, abortGraceMs));
    signal.addEventListener('abort', aborted);
    this.#isBusy = true;
    try {
      const outputs = [shell.stdout, shell.stderr].map((pipe) => readTo(mark, pipe, maxBuffer));
      shell.stdin.write(request);
      return await Promise.race([Promise.all(outputs), stopped]);
    } catch (error) {
      this.#discard(shell);
      throw error;
    } finally {
      this.#isBusy = false;
      for (const timer of timers) clearTimeout(timer);
      signal.removeEventListener('abort', aborted);
    }
  }

  /** The shell keeps no process alive, and ends when its input closes. */
  #start(): RunningProgram {
    const options = { env: this.#env, cwd: '/', detached: true };
    const shell = startProgram('/bin/sh', ['-c', script, 'shoal-launcher'], options);
    if (shell.pid === undefined) throw failure({ code: 'cannot start a process' });
    shell.once('exit', () => this.#discard(shell)).unref();
    for (const pipe of shell.stdio) (pipe as Socket).on('error', () => undefined).unref();
    return shell;
  }

  #discard(shell: RunningProgram): void {
    if (this.#shell !== shell || shell.pid === undefined) return;
    this.#shell = undefined;
    signalProcess(-shell.pid, 'SIGKILL');
  }
}

/** Reads up to and including `mark` and the exit code. */
async function readTo(mark: string, pipe: Readable, maxLength: number): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  let text = '';
  let tail = '';
  const closed = (): void => reject(failure({ code: 'its launcher was killed' }));
  const received = (chunk: string): void => {
    text += chunk;
    tail = (tail + chunk).slice(-mark.length - codeDigits);
    if (tail.slice(0, -codeDigits) === mark) resolve(text);
    else if (text.length > maxLength) reject(failure({ code: 'too much output' }));
  };
  pipe.setEncoding('utf8').on('data', received).on('close', closed);
  return await promise.finally(() => pipe.off('data', received).off('close', closed));
}

function failure(fields: { readonly code?: string; readonly killed?: boolean }): Error {
  return Object.assign(new Error(fields.code ?? 'killed'), fields);
}
