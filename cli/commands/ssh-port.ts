import { printable } from '../render/text.ts';
import { CliError, type DaemonApi, usageError } from './context.ts';

/** A shell script for a host. Other users of both machines can see its text, so secrets belong in `input`. */
export interface RemoteScript {
  /** POSIX sh. Put values into it with `shellWord`. */
  readonly script: string;
  /** Standard input; empty by default. */
  readonly input?: string | Uint8Array | AsyncIterable<Uint8Array> | undefined;
}

/** The result of a script. Of a very long output, only the end is kept. */
export interface RemoteResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Other machines, reached with the system's `ssh`. A destination is `[USER@]HOST[:PORT]`, and all calls to it share one login. */
export interface Ssh {
  /**
   * Runs a script as root, through sudo if the user is not root. The script must not exit with 255, which is ssh's own code.
   * @throws SshError if the script did not start, or the connection broke
   */
  run(destination: string, script: RemoteScript, signal: AbortSignal): Promise<RemoteResult>;
  /** The API of the host's Shoal daemon. Each call after a restart or a reboot connects again. Its calls may throw `SshError`. */
  api(destination: string): DaemonApi;
  /** The IPv4 address that ssh connects to. Empty if it is unknown, or a loopback address. */
  addressOf(destination: string, signal: AbortSignal): Promise<string>;
  /** True if the user has had to type a sudo password for the host. */
  needsPassword(destination: string): boolean;
  /** Closes the shared login, for example because the host reboots. The next call logs in again. */
  disconnect(destination: string): void;
}

export type SshFailure =
  | 'noSsh'
  | 'unreachable'
  | 'refusedKey'
  | 'unknownHostKey'
  | 'changedHostKey'
  | 'noSudo'
  | 'noShoal'
  | 'noDaemon'
  | 'lost';

/** A failure to run something on a host. The message is `DESTINATION: REASON`. */
export class SshError extends CliError {
  readonly failure: SshFailure;
  /** The cause and what to do, without the destination. */
  readonly reason: string;

  constructor(destination: string, failure: SshFailure, reason: string) {
    super(`${printable(destination)}: ${reason}`);
    this.name = 'SshError';
    this.failure = failure;
    this.reason = reason;
  }
}

export interface Destination {
  readonly user: string | undefined;
  /** A name, an alias of the user's ssh config, or an address; IPv6 without brackets. */
  readonly host: string;
  readonly port: number | undefined;
}

/** @throws CliError, a usage error, unless `text` is `[USER@]HOST[:PORT]` */
export function parseDestination(text: string): Destination {
  const match =
    /^(?:(\w[\w.@-]*)@)?(?:(?:\[([\da-f:.]+)\]|(\w[\w.-]*))(?::(\d{1,5}))?|([\da-f]*:[\da-f]*:[\da-f:.]*))$/i.exec(
      text,
    );
  const host = match?.[2] ?? match?.[3] ?? match?.[5];
  const port = match?.[4] === undefined ? undefined : Number(match[4]);
  if (host === undefined || port === 0 || (port ?? 0) > 65_535)
    throw usageError(`"${printable(text)}" is not an ssh destination; give [USER@]HOST[:PORT]`);
  return { user: match?.[1], host, port };
}

/** Quotes text as one word of sh. Backslashes stay outside the quotes, so that fish, as a login shell, reads the same word. */
export function shellWord(text: string): string {
  return `'${text.replaceAll(/['\\]/g, String.raw`'\$&'`)}'`;
}

/** The last line of a program's error output, which usually names the cause. */
export function lastLine(output: string): string {
  return printable(output.trim().split('\n').at(-1)?.trim() ?? '');
}

/** Classifies what `ssh` printed when it could not log in. */
export function loginFailure(destination: string, stderr: string): SshError {
  const { host, port } = parseDestination(destination);
  const said = lastLine(stderr);
  const error = (failure: SshFailure, reason: string): SshError =>
    new SshError(destination, failure, reason);
  if (/HOST IDENTIFICATION HAS CHANGED|Host key for .* has changed/.test(stderr)) {
    const entry = port === undefined ? host : `'[${host}]:${port}'`;
    return error(
      'changedHostKey',
      `its ssh host key has changed. If the machine was reinstalled, remove the old key with: ssh-keygen -R ${entry}`,
    );
  }
  if (stderr.includes('Host key verification failed')) {
    return error(
      'unknownHostKey',
      'its ssh host key is not known. Log in once with ssh to check and accept the key',
    );
  }
  if (/Permission denied \(|Too many authentication failures/.test(stderr)) {
    return error(
      'refusedKey',
      `ssh refused the login (${said}). Check the user name, and add your key with ssh-copy-id`,
    );
  }
  return error('unreachable', `cannot connect with ssh: ${said || 'ssh gave no reason'}`);
}
