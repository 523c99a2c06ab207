import { runProgram, startProgram, type RunningProgram } from '../../common/platform/programs.ts';
import { decodeSetting } from '../../common/pure/text/text.ts';
import { awaitSignal } from '../../common/run/await-signal.ts';
import { decoded } from '../commands/context.ts';
import { splitWords } from '../commands/service/spec/shell-words.ts';
import { loginFailure, parseDestination, shellWord, SshError } from '../commands/ssh-port.ts';
import { printable } from '../render/text.ts';
import { shortName } from './runtime-directory.ts';
import { type ControlSocket, idleSockets, leaseSocket } from './ssh-sockets.ts';

/** A remote script prints this line first. Whatever precedes it is from ssh or the login shell. */
export const startLine = 'shoal-ssh-start';
/** The exit code of `ssh` for its own failures. */
export const sshFailed = 255;
const outputCharsMax = 4_194_304;

/** How long a connection stays open after its last command. */
const persistSeconds = 120;
/** How long a kept connection may take to start a session. Its host may have lost power, or this machine may have slept. */
const reuseMs = 2500;
/** The time limit of an `ssh` that connects to no host. */
const localMs = 5000;
/** What ssh prints last if the host accepted the connection, but its sshd answered too late. */
const slowHandshake = /Connection to \S+ port \d+ timed out/;
/** The time limit of the second login to such a host. */
const busyHostSeconds = 90;

const fs = process.getBuiltinModule('node:fs');
const flags = (...options: readonly string[]): string[] => options.flatMap((one) => ['-o', one]);
const options = flags(
  'ConnectTimeout=15',
  'ServerAliveInterval=10',
  'RemoteCommand=none',
  'ClearAllForwardings=yes',
);

interface Login {
  /** Resolves to the path of the control socket. */
  readonly ready: Promise<string>;
  socket?: ControlSocket;
  holder?: RunningProgram;
}

/**
 * Starts `ssh` processes that share one connection to each destination (ControlMaster), which the next command reuses. A session
 * that runs `cat` on a pipe from this process holds the connection open, and ends when this process does, even by SIGKILL.
 */
export class SshLogins implements Disposable {
  readonly #command: readonly string[];
  readonly #isBatch: boolean;
  readonly #logins = new Map<string, Login>();
  #lastLogin: Promise<unknown> = Promise.resolve();
  #closing: Promise<unknown> = Promise.resolve();

  /**
   * @param commandLine the program and its first options
   * @param isBatch true if a login must fail rather than ask the user
   */
  constructor(commandLine: string = process.env['SHOAL_SSH'] ?? '', isBatch = false) {
    this.#isBatch = isBatch;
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
    const path = await Promise.race([login.ready, aborted.promise]);
    return this.#spawn(destination, ['-o', 'ControlMaster=no', '-S', path], script);
  }

  /** The host that a destination stands for in the user's ssh config. */
  async hostName(destination: string, signal: AbortSignal): Promise<string> {
    const config = await awaitSignal(this.config(destination), signal);
    return /^hostname (\S+)/m.exec(config)?.[1] ?? parseDestination(destination).host;
  }

  /** The settings that ssh would use, as `ssh -G` prints them. Empty if that fails. */
  config(destination: string): Promise<string> {
    return this.#runLocally(destination, ['-G']);
  }

  /** Also closes the idle connections of earlier commands, so that the next login is a new one. */
  disconnect(destination: string): void {
    this.#release(destination);
    this.#closing = this.#closing.then(async () => {
      for (const { path, release } of idleSockets(await this.#socketName(destination)))
        await this.#closeMaster(destination, path).finally(release);
    });
  }

  [Symbol.dispose](): void {
    for (const destination of this.#logins.keys()) this.#release(destination);
  }

  #release(destination: string): void {
    const { holder, socket } = this.#logins.get(destination) ?? {};
    this.#logins.delete(destination);
    if (holder !== undefined) stop(holder);
    socket?.release();
  }

  #open(destination: string): Login {
    parseDestination(destination);
    // On a terminal ssh may ask questions, so logins take turns.
    const isTerminal = process.getBuiltinModule('node:tty').isatty(2);
    const turn = Promise.all([this.#closing, isTerminal ? this.#lastLogin : Promise.resolve()]);
    const login: Login = { ready: turn.then(() => this.#logIn(destination, login)) };
    const forget = (): void => {
      if (this.#logins.get(destination) === login) this.#release(destination);
    };
    this.#lastLogin = login.ready.then(() => void login.holder?.closed.then(forget), forget);
    this.#logins.set(destination, login);
    return login;
  }

  async #logIn(destination: string, login: Login): Promise<string> {
    const checkWanted = (): void => {
      if (this.#logins.get(destination) !== login)
        throw new SshError(destination, 'lost', 'the ssh login was cancelled');
    };
    const name = await this.#socketName(destination);
    checkWanted();
    const { path, isKept } = (login.socket = leaseSocket(name));
    const hold = (...sharing: readonly string[]): RunningProgram =>
      (login.holder = this.#spawn(
        destination,
        [...flags(...sharing), '-S', path],
        `echo ${startLine}; exec cat`,
      ));
    if (fs.existsSync(path)) {
      // ProxyCommand keeps ssh from logging in by itself if the master has ended.
      const holder = hold('ControlMaster=no', 'ProxyCommand=false');
      const timer = setTimeout(() => stop(holder), reuseMs);
      const isAlive = await started(destination, holder).then(
        () => true,
        () => false,
      );
      clearTimeout(timer);
      checkWanted();
      if (isAlive) return path;
      await this.#closeMaster(destination, path);
      checkWanted();
    }
    const master = ['ControlMaster=yes', `ControlPersist=${isKept ? persistSeconds : 'no'}`];
    await started(destination, hold(...master)).catch((error: unknown) => {
      const isSlow = error instanceof SshError && slowHandshake.test(error.message);
      if (this.#isBatch || !isSlow) throw error;
      checkWanted();
      return started(destination, hold(...master, `ConnectTimeout=${busyHostSeconds}`));
    });
    return path;
  }

  /** A connection is reused only with the same ssh config and agent. */
  async #socketName(destination: string): Promise<string> {
    const config = await this.config(destination);
    return shortName([...this.#command, destination, config, process.env['SSH_AUTH_SOCK']]);
  }

  async #closeMaster(destination: string, path: string): Promise<void> {
    if (fs.existsSync(path)) await this.#runLocally(destination, ['-O', 'exit', '-S', path]);
    fs.rmSync(path, { force: true });
  }

  #runLocally(destination: string, own: readonly string[]): Promise<string> {
    const [program = 'ssh', ...first] = this.#command;
    return runProgram(program, [...first, ...own, ...hostArguments(destination)], {
      timeout: localMs,
    }).then(
      ({ stdout }) => stdout,
      () => '',
    );
  }

  #spawn(destination: string, sharing: readonly string[], script: string): RunningProgram {
    const [program = 'ssh', ...first] = this.#command;
    // ssh takes the first value of an option.
    const batch = this.#isBatch ? flags('BatchMode=yes', 'ConnectTimeout=8') : [];
    const all = [...first, '-T', ...batch, ...sharing, ...options, ...hostArguments(destination)];
    // The ssh to a jump host does not inherit BatchMode, but cannot ask without a terminal.
    return startProgram(program, [...all, `exec sh -c ${shellWord(script)}`], {
      detached: this.#isBatch,
    });
  }
}

function hostArguments(destination: string): readonly string[] {
  const { user, host, port } = parseDestination(destination);
  return [
    ...(user === undefined ? [] : ['-l', user]),
    ...(port === undefined ? [] : ['-p', String(port)]),
    '--',
    host,
  ];
}

/** Resolves when the remote script has printed the start line. */
function started(destination: string, child: RunningProgram): Promise<void> {
  const stdout = collectText(child.stdout);
  const stderr = collectText(child.stderr);
  return new Promise((resolve, reject) => {
    child.stdout.on('data', () => stdout().includes(startLine) && resolve());
    child.on('close', () => reject(loginFailure(destination, stderr() || stdout())));
    child.on('error', (error) => {
      const reason = `cannot run ssh (${printable(error.message)}). Install the OpenSSH client, or correct SHOAL_SSH`;
      reject(new SshError(destination, 'noSsh', reason));
    });
  });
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
