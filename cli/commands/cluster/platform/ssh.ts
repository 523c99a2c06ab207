import { ApiClient } from '../../../platform/api-client.ts';
import {
  lastLine,
  loginFailure,
  type RemoteResult,
  type RemoteScript,
  shellWord,
  type Ssh,
  SshError,
} from '../../ssh-port.ts';
import { noSudo } from '../../../platform/ssh-dial.ts';
import {
  collectText,
  sshFailed,
  type SshLogins,
  startLine,
  stop,
} from '../../../platform/ssh-logins.ts';
import { sshTransport } from '../../../platform/transport.ts';
import { type PasswordPrompt, SudoLogins } from './sudo-logins.ts';

/** The `Ssh` port over the system's `ssh`, or the command line in SHOAL_SSH. Dispose it, or the process does not exit. */
export function openSsh(commandLine?: string, prompt?: PasswordPrompt): Ssh & Disposable {
  const logins = new SudoLogins(commandLine, prompt);
  const clients = new Map<string, ApiClient>();
  return {
    run: (destination, script, signal) => runAsRoot(logins, destination, script, signal),
    api: (destination) =>
      clients.getOrInsertComputed(
        destination,
        () => new ApiClient(sshTransport(`ssh://${destination}`, logins)),
      ),
    addressOf: (destination, signal) => addressOf(logins, destination, signal),
    needsPassword: (destination) => logins.needsPassword(destination),
    disconnect: (destination) => {
      clients.get(destination)?.transport.agent.destroy();
      logins.disconnect(destination);
    },
    [Symbol.dispose]: () => {
      for (const client of clients.values()) client[Symbol.dispose]();
      logins[Symbol.dispose]();
    },
  };
}

async function addressOf(
  logins: SshLogins,
  destination: string,
  signal: AbortSignal,
): Promise<string> {
  const { lookup } = process.getBuiltinModule('node:dns/promises');
  const name = await logins.hostName(destination, signal);
  // Only a jump host may know the name.
  const { address } = await lookup(name, { family: 4 }).catch(() => ({ address: '' }));
  return address.startsWith('127.') ? '' : address;
}

async function runAsRoot(
  logins: SshLogins,
  destination: string,
  { script, input = '' }: RemoteScript,
  signal: AbortSignal,
): Promise<RemoteResult> {
  // The PATH of a login without a terminal may lack the sbin directories.
  const marked = `echo ${startLine}; echo ${startLine} >&2; PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin\n${script}`;
  const asRoot = `set -- sh -c ${shellWord(marked)}; [ "$(id -u)" = 0 ] || set -- sudo -n "$@"; exec "$@"`;
  const child = await logins.start(destination, asRoot, signal);
  const stdout = collectText(child.stdout);
  const stderr = collectText(child.stderr);
  const { Readable } = process.getBuiltinModule('node:stream');
  const source = Readable.from(input instanceof Uint8Array ? [input] : input);
  const ended = Promise.withResolvers<number | null>();
  source.on('error', ended.reject).pipe(child.stdin);
  child.on('close', ended.resolve);
  using _ = process
    .getBuiltinModule('node:events')
    .addAbortListener(signal, () => ended.reject(signal.reason));
  try {
    const code = (await ended.promise) ?? sshFailed;
    signal.throwIfAborted();
    const hasStarted = [stdout(), stderr()].some((text) => text.includes(startLine));
    if (!hasStarted)
      throw code === sshFailed
        ? loginFailure(destination, stderr())
        : noSudo(destination, stderr());
    const result = { code, stdout: afterStart(stdout()), stderr: afterStart(stderr()) };
    if (code !== sshFailed) return result;
    const reason = `the ssh connection broke: ${lastLine(result.stderr) || 'closed by the host'}`;
    throw new SshError(destination, 'lost', reason);
  } finally {
    source.destroy();
    stop(child);
  }
}

function afterStart(output: string): string {
  const start = output.indexOf(`${startLine}\n`);
  return start === -1 ? output : output.slice(start + startLine.length + 1);
}
