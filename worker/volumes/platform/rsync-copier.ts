import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { runProgram } from '../../../common/platform/programs.ts';
import type {
  CopyLink,
  CopyPass,
  SendPass,
  VolumeCopier,
  VolumeSender,
} from '../../../proto/ports/volume-copier.ts';
import type { HostVolume } from '../../../proto/ports/volume-host.ts';
import { refused, ShoalError } from '../../../common/pure/errors.ts';
import { readBatches, writeBatched } from './batched-pipes.ts';
import { ChangedFiles, findArguments } from './changed-files.ts';
import { ConfinedProcess, type ProcessEnd } from './confined-process.ts';

/** How long an end that failed because of the other end waits, so that the user gets the other end's error. */
const secondaryErrorDelayMs = 2000;
/** The exit codes of rsync for files that could not be copied, and for files that vanished. */
const partialTransfer = 23;
const vanishedFiles = 24;

const sharedOptions = ['--numeric-ids', '--modify-window=-1'];
/** What an rsync client would pass to its server. The letters after `e.` are protocol features of rsync 3.2. */
const senderOptions = ['--server', '--sender', '-lHogDtpAXrSe.iLfxCv', ...sharedOptions];
/** The client's remote shell only connects it to the script's standard input and output. */
const remoteShell = `sh -c 'exec 6<&0; cat <&6 >&5 & exec cat <&4'`;
const receiverOptions = [
  '-aHAXS',
  '--delete',
  '--blocking-io',
  '-e',
  remoteShell,
  ...sharedOptions,
];

/**
 * A new mtime makes rsync compare a file by content. A listed file may be missing here, so `touch`
 * may fail, and that of rust-coreutils then skips its remaining files. The list arrives on descriptor 3.
 */
const receive = `xargs -0r sh -c 'touch -chm -- "$@" || for path; do [ ! -e "$path" ] || touch -chm -- "$path"; done' sh <&3 2> /dev/null
exec rsync "$@" 4<&0 5>&1 0<&3 1>&2`;
/** rsync would keep a hard link between equal files that are no longer linked at the source. */
const unlinkShared = 'find . ! -type d -links +1 -delete || exit; ';

/**
 * Copies volumes with rsync. Each end builds its own arguments and sees only the volume's directory.
 * A pass sends the paths of the changed files, each ended by a NUL, then one more NUL, then rsync's protocol.
 */
export class RsyncCopier implements VolumeCopier {
  readonly #env: NodeJS.ProcessEnv;

  /** @param path where programs are searched; only the system's directories exist for rsync */
  constructor(path = '/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin') {
    this.#env = { PATH: path, LC_ALL: 'C' };
  }

  async check(signal: AbortSignal): Promise<void> {
    const version = await this.#versionOf('rsync', 'rsync', signal);
    const [, major = 0, minor = 0] = /(\d+)\.(\d+)/.exec(version)?.map(Number) ?? [];
    if (major * 100 + minor < 302)
      throw refused('rsync is older than 3.2: upgrade the package rsync');
    await this.#versionOf('setpriv', 'util-linux', signal);
  }

  sender({ directory }: HostVolume): VolumeSender {
    const source = { directory, access: 'ro', env: this.#env } as const;
    const changed = new ChangedFiles();
    /** True after a pass that was to compare every file has skipped some. */
    let isUnverified = false;
    const list = async (pass: SendPass, link: CopyLink, signal: AbortSignal): Promise<void> => {
      const command = { ...source, script: 'exec find "$@"', args: findArguments };
      await using find = new ConfinedProcess(command, signal);
      const sinceMs = isUnverified ? 0 : (pass.changedSinceMs ?? Infinity);
      for await (const paths of changed.select(readBatches(find.pipe(1)), sinceMs))
        await link.write(paths);
      const { exitCode, errors } = await find.ended();
      const hasVanished = errors.length > 0 && errors.every((line) => vanished.test(line));
      if (exitCode !== 0 && !(pass.isLive && hasVanished))
        throw new ShoalError('storageFailed', `cannot list the files: ${errors[0] ?? 'killed'}`);
      await link.write(Uint8Array.of(0));
    };
    return {
      send: async (pass, link, signal) => {
        await list(pass, link, signal);
        const args = [...senderOptions, ...checksumOption(pass), '.', './'];
        await using rsync = new ConfinedProcess(
          { ...source, script: 'exec rsync "$@"', args },
          signal,
        );
        feed(link, rsync.pipe(0));
        const end = await drain(rsync, link);
        await judge(end, { pass, isSender: true }, signal);
        isUnverified = pass.comparesAll && end.exitCode === partialTransfer;
      },
    };
  }

  async receive(
    { directory }: HostVolume,
    pass: CopyPass,
    link: CopyLink,
    signal: AbortSignal,
  ): Promise<void> {
    const script = (pass.comparesAll ? unlinkShared : '') + receive;
    const args = [...receiverOptions, ...checksumOption(pass), 'source:./', './'];
    const command = { directory, access: 'rw', script, args, env: this.#env } as const;
    await using rsync = new ConfinedProcess(command, signal);
    feed(link, rsync.pipe(0), rsync.pipe(3).resume());
    await judge(await drain(rsync, link), { pass, isSender: false }, signal);
  }

  async #versionOf(program: string, name: string, signal: AbortSignal): Promise<string> {
    try {
      return (await runProgram(program, ['--version'], { env: this.#env, signal })).stdout;
    } catch (cause) {
      signal.throwIfAborted();
      const message = `${program} is not installed: install the package ${name}`;
      throw new ShoalError('failedPrecondition', message, { cause });
    }
  }
}

const vanished = /No such file or directory|Not a directory|Too many levels of symbolic links/;

function checksumOption({ comparesAll }: CopyPass): readonly string[] {
  return comparesAll ? ['--checksum'] : [];
}

/** Sends the process's output over the link until the process has ended. */
async function drain(process: ConfinedProcess, link: CopyLink): Promise<ProcessEnd> {
  for await (const bytes of readBatches(process.pipe(1))) await link.write(bytes);
  return await process.ended();
}

/** Passes the link's bytes to `input` in the background, after the list of changed files if `list` is given. */
function feed(link: CopyLink, input: Socket, list?: Socket): void {
  const pump = async (): Promise<void> => {
    if (list !== undefined) await writeBatched(input, await passList(link, list));
    for (let bytes = await link.read(); bytes !== undefined; bytes = await link.read())
      await writeBatched(input, bytes);
  };
  // A failed link also aborts the pass's signal, which reports the error.
  void pump()
    .catch(() => undefined)
    .finally(() => {
      list?.end();
      input.end();
    });
}

/** Copies the list up to its empty entry, and returns the bytes after that. */
async function passList(link: CopyLink, list: Socket): Promise<Uint8Array> {
  let previous = 0;
  for (let bytes = await link.read(); bytes !== undefined; bytes = await link.read()) {
    const before = previous;
    const end = bytes.findIndex((byte, at, all) => byte === 0 && (all[at - 1] ?? before) === 0);
    await writeBatched(list, end < 0 ? bytes : bytes.subarray(0, end));
    if (end >= 0) {
      list.end();
      return bytes.subarray(end + 1);
    }
    previous = bytes.at(-1) ?? previous;
  }
  return new Uint8Array();
}

/** Throws unless this end's part of the pass succeeded. */
async function judge(
  { exitCode, errors }: ProcessEnd,
  { pass, isSender }: { readonly pass: CopyPass; readonly isSender: boolean },
  signal: AbortSignal,
): Promise<void> {
  if (exitCode === 0) return;
  const role = isSender ? /^rsync: \[sender]/ : /^rsync: \[(?:receiver|generator)]/;
  const own = errors.filter((line) => role.test(line) && !line.includes('Broken pipe'));
  const full = own.find((line) => /No space left on device|Disk quota exceeded/.test(line));
  if (full !== undefined) throw new ShoalError('diskFull', `the disk is full (${full})`);
  // A source file that shrinks or is replaced while it is read fails too. The next pass copies it.
  const isPartial =
    exitCode === partialTransfer && (isSender || own.every((line) => vanished.test(line)));
  if (pass.isLive && (exitCode === vanishedFiles || isPartial)) return;
  if (own.length === 0)
    await sleep(secondaryErrorDelayMs, undefined, { signal }).catch(() => {
      signal.throwIfAborted();
    });
  if (exitCode === undefined) throw new ShoalError('unavailable', 'rsync was killed');
  throw new ShoalError('storageFailed', own[0] ?? errors[0] ?? `rsync exited with ${exitCode}`);
}
