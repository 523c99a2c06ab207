import { runProgram, startProgram, type RunningProgram } from '../../common/platform/programs.ts';
import { decodeSetting } from '../../common/pure/text.ts';
import { decoded } from '../commands/context.ts';
import { splitWords } from '../commands/service/spec/shell-words.ts';
import { loginFailure, parseDestination, shellWord, SshError } from '../commands/ssh-port.ts';
import { printable } from '../render/text.ts';

/** A remote script prints this line first. Whatever precedes it is from ssh or the login shell. */
export const startLine = 'shoal-ssh-start';
/** The exit code of `ssh` for its own failures. */
export const sshFailed = 255;
const outputCharsMax = 4_194_304;

const options = [
  'ConnectTimeout=15',
  'ServerAliveInterval=10',
  'ControlPersist=no',
  'RemoteCommand=none',
  'ClearAllForwardings=yes',
].flatMap((option) => ['-o', option]);

interface Login {
  readonly controlPath: string;
  readonly ready: Promise<void>;
  master?: RunningProgram;
}

/**
 * Starts `ssh` processes that share one connection to each destination (ControlMaster). A master runs `cat` on a pipe from
 * this process, so it ends when this process does, even by SIGKILL.
 */
export class SshLogins implements Disposable {
  readonly #command: readonly string[];
  readonly #logins = new Map<string, Login>();
  #directory: string | undefined;
  #count = 0;
  #lastLogin: Promise<unknown> = Promise.resolve();
  /** A second Ctrl-C exits without disposing anything. */
  readonly #onExit = (): void => this[Symbol.dispose]();

  /** @param commandLine the program and its first options */
  constructor(commandLine: string = process.env['SHOAL_SSH'] ?? '') {
    const text = decoded(() => decodeSetting('SHOAL_SSH', commandLine));
    this.#command = splitWords('SHOAL_SSH', text || 'ssh');
  }

  /** Runs a script with sh as the user who logs in. @throws SshError if the login fails */
  async start(destination: string, script: string, signal: AbortSignal): Promise<RunningProgram> {
    signal.throwIfAborted();
    const login = this.#logins.get(destination) ?? this.#open(destination);
    const aborted = Promise.withResolvers<never>();
    using _ = process
      .getBuiltinModule('node:events')
      .addAbortListener(signal, () => aborted.reject(signal.reason));
    await Promise.race([login.ready, aborted.promise]);
    return this.#spawn(destination, ['-o', 'ControlMaster=no', '-S', login.controlPath], script);
  }

  /** The host that a destination stands for in the user's ssh config. */
  async hostName(destination: string, signal: AbortSignal): Promise<string> {
    const { host } = parseDestination(destination);
    const [program = 'ssh', ...first] = this.#command;
    return await runProgram(program, [...first, '-G', '--', host], { signal }).then(
      ({ stdout }) => /^hostname (\S+)/m.exec(stdout)?.[1] ?? host,
      () => host,
    );
  }

  disconnect(destination: string): void {
    const master = this.#logins.get(destination)?.master;
    this.#logins.delete(destination);
    if (master !== undefined) stop(master);
  }

  [Symbol.dispose](): void {
    for (const destination of this.#logins.keys()) this.disconnect(destination);
    if (this.#directory === undefined) return;
    process.off('exit', this.#onExit);
    process.getBuiltinModule('node:fs').rmSync(this.#directory, { recursive: true, force: true });
  }

  #open(destination: string): Login {
    parseDestination(destination);
    if (this.#directory === undefined) process.once('exit', this.#onExit);
    // On a terminal ssh may ask questions, so logins take turns.
    const isTerminal = process.getBuiltinModule('node:tty').isatty(2);
    const login: Login = {
      controlPath: `${(this.#directory ??= controlDirectory())}/${++this.#count}`,
      ready: (isTerminal ? this.#lastLogin : Promise.resolve()).then(() =>
        this.#logIn(destination, login),
      ),
    };
    this.#lastLogin = login.ready.catch(() => {});
    this.#logins.set(destination, login);
    return login;
  }

  #logIn(destination: string, login: Login): Promise<void> {
    const isWanted = (): boolean => this.#logins.get(destination) === login;
    if (!isWanted()) throw new SshError(destination, 'lost', 'the ssh login was cancelled');
    const sharing = ['-o', 'ControlMaster=yes', '-S', login.controlPath];
    const master = this.#spawn(destination, sharing, `echo ${startLine}; exec cat`);
    login.master = master;
    const [stdout, stderr] = [collectText(master.stdout), collectText(master.stderr)];
    return new Promise((resolve, reject) => {
      const fail = (error: SshError): void => {
        if (isWanted()) this.#logins.delete(destination);
        reject(error);
      };
      master.stdout.on('data', () => stdout().includes(startLine) && resolve());
      master.on('close', () => fail(loginFailure(destination, stderr() || stdout())));
      master.on('error', (error) => {
        const reason = `cannot run ssh (${printable(error.message)}). Install the OpenSSH client, or correct SHOAL_SSH`;
        fail(new SshError(destination, 'noSsh', reason));
      });
    });
  }

  #spawn(destination: string, sharing: readonly string[], script: string): RunningProgram {
    const { user, host, port } = parseDestination(destination);
    const [program = 'ssh', ...first] = this.#command;
    return startProgram(program, [
      ...first,
      '-T',
      ...options,
      ...sharing,
      ...(user === undefined ? [] : ['-l', user]),
      ...(port === undefined ? [] : ['-p', String(port)]),
      '--',
      host,
      `exec sh -c ${shellWord(script)}`,
    ]);
  }
}

/** Ends an `ssh` process. Its master holds the same pipes until the remote script ends, so they are closed too. */
export function stop(child: RunningProgram): void {
  child.kill();
  for (const pipe of [child.stdin, child.stdout, child.stderr]) pipe.destroy();
}

/** Reads a stream in the background. The result returns the text so far. */
export function collectText(stream: RunningProgram['stdout']): () => string {
  let text = '';
  stream.setEncoding('utf8').on('data', (chunk: string) => {
    text = (text + chunk).slice(-outputCharsMax);
  });
  return () => text;
}

/** The path of a socket is limited to about 100 bytes, and ssh expands `%` in it. */
function controlDirectory(): string {
  const base = process.getBuiltinModule('node:os').tmpdir();
  const parent = /^[\w/.-]{1,60}$/.test(base) ? base : '/tmp';
  return process.getBuiltinModule('node:fs').mkdtempSync(`${parent}/shoal-ssh-`);
}
