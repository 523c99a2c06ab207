import type { Duplex } from 'node:stream';

import {
  lastLine,
  loginFailure,
  parseDestination,
  shellWord,
  SshError,
} from '../commands/ssh-port.ts';
import { defaultHost } from './contexts.ts';
import { collectText, sshFailed, type SshLogins, startLine, stop } from './ssh-logins.ts';

/** Exit codes of `dialScript`. */
const exits = { noShoal: 71, noDaemon: 72 } as const;

/**
 * Returns a function that connects to the daemon of `ssh://[USER@]HOST[:PORT][/SOCKET]`. Each connection is one `shoal system dial-stdio` on the host.
 * @throws CliError if the address is malformed
 */
export function sshDialer(host: string, logins: SshLogins): () => Duplex {
  const [, destination = '', path = ''] = /^ssh:\/\/([^/]*)(.*)$/s.exec(host) ?? [];
  parseDestination(destination);
  const script = dialScript(path.length > 1 ? path : defaultHost.slice('unix://'.length));
  return () => dial(logins, destination, script);
}

export function noSudo(destination: string, stderr: string): SshError {
  const hint = /(?:password|authentication) is required/.test(stderr)
    ? '. On a terminal, "shoal cluster up HOST" asks for the password and makes the context work without it'
    : '';
  const reason = `the user is not root, and sudo failed (${lastLine(stderr)}). Log in as root, or allow sudo without a password${hint}`;
  return new SshError(destination, 'noSudo', reason);
}

function dialScript(socket: string): string {
  return [
    `s=${shellWord(socket)}`,
    `p=$(command -v shoal) || exit ${exits.noShoal}`,
    `[ -e "$s" ] || [ ! -x "\${s%/*}/" ] || exit ${exits.noDaemon}`,
    '[ -w "$s" ] || [ "$(id -u)" = 0 ] || set -- sudo -n',
    `echo ${startLine}`,
    'exec "$@" "$p" -H "unix://$s" system dial-stdio',
  ].join('; ');
}

function dialFailure(destination: string, code: number, stderr: string): SshError {
  const error = (...rest: [SshError['failure'], string]): SshError =>
    new SshError(destination, ...rest);
  if (code === exits.noShoal) return error('noShoal', 'Shoal is not installed, or not on the PATH');
  if (code === exits.noDaemon || /ECONNREFUSED|ENOENT|cannot connect to the Shoal/.test(stderr))
    return error('noDaemon', 'its Shoal daemon is not running; see there: systemctl status shoal');
  const said = lastLine(stderr) || 'closed by the host';
  if (/^sudo|sudo: (?:command )?not found|sudoers|not allowed to execute/.test(said))
    return noSudo(destination, stderr);
  return error('lost', `the connection to its Shoal daemon broke: ${said}`);
}

/** A connection that the HTTP client can use as a socket. It ends, or fails with the cause, once `ssh` has exited. */
function dial(logins: SshLogins, destination: string, script: string): Duplex {
  const streams = process.getBuiltinModule('node:stream');
  const closed = new AbortController();
  const input = new streams.PassThrough();
  const idle: { ms: number; timer?: NodeJS.Timeout } = { ms: 0 };
  let resume: (() => void) | undefined;
  // The time limit starts after the login, which may wait for the user.
  const restartTimer = (): void => {
    clearTimeout(idle.timer);
    if (idle.ms > 0 && resume !== undefined && !socket.destroyed)
      idle.timer = setTimeout(() => socket.emit('timeout'), idle.ms).unref();
  };
  const socket: Duplex = new streams.Duplex({
    allowHalfOpen: false,
    read: () => resume?.(),
    write: (chunk, _, done) => {
      restartTimer();
      input.write(chunk, done);
    },
    final: (done) => {
      input.end();
      done();
    },
    destroy: (error, done) => {
      clearTimeout(idle.timer);
      closed.abort();
      done(error);
    },
  });
  const connect = async (): Promise<void> => {
    const child = await logins.start(destination, script, closed.signal);
    process.getBuiltinModule('node:events').addAbortListener(closed.signal, () => stop(child));
    const stderr = collectText(child.stderr);
    const start = new StartFilter();
    resume = () => void child.stdout.resume();
    restartTimer();
    input.pipe(child.stdin);
    child.stdout.on('data', (chunk: Buffer) => {
      restartTimer();
      const bytes = start.pass(chunk);
      if (bytes.length > 0 && !socket.push(bytes)) child.stdout.pause();
    });
    child.on('close', (code) => {
      if (code === 0) socket.push(null);
      else if (code === sshFailed && !start.isSeen)
        socket.destroy(loginFailure(destination, stderr()));
      else socket.destroy(dialFailure(destination, code ?? sshFailed, stderr()));
    });
  };
  connect().catch((error: unknown) => socket.destroy(error as Error));
  const nothing = (): Duplex => socket;
  return Object.assign(socket, {
    setTimeout: (ms: number): Duplex => {
      idle.ms = ms;
      restartTimer();
      return socket;
    },
    setKeepAlive: nothing,
    ref: nothing,
    unref: nothing,
  });
}

/** Drops the bytes up to the end of the start line. */
class StartFilter {
  isSeen = false;
  #tail: Buffer = Buffer.alloc(0);

  pass(chunk: Buffer): Buffer {
    if (this.isSeen) return chunk;
    const bytes = Buffer.concat([this.#tail, chunk]);
    const at = bytes.indexOf(`${startLine}\n`);
    this.isSeen = at !== -1;
    this.#tail = bytes.subarray(-startLine.length);
    return bytes.subarray(this.isSeen ? at + startLine.length + 1 : bytes.length);
  }
}
