// The files that the daemon shares with its script until the next reboot. An upgraded daemon finds those of its predecessor.
import { mkdir, readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { hostFiles } from '../../../common/platform/host-files.ts';
import { standbyRunDirectory } from '../../../common/pure/standby/standby-paths.ts';
import { replaceFile } from '../../../common/run/replace-file.ts';

/** The package's `prerm` names it too. */
export const scriptPath: string = `${standbyRunDirectory}/standby.sh`;
/** Holds the path of the copies' directory, for a daemon that starts while the engine is down. */
export const locationPath: string = `${standbyRunDirectory}/location`;

interface RunFiles {
  readonly directory: string;
  /** The minor and the pair's id. */
  readonly ids: string;
  readonly config: string;
  /** Exists while the home may write alone. */
  readonly permit: string;
  /** The process id of the latest fence-peer handler. */
  readonly handler: string;
  /** Exists while the copy is taken down without the managers. */
  readonly releasing: string;
  /** The number of 4 KiB blocks that the mounted file system covers. */
  readonly blocks: string;
  /** ext4's error count at the time of the mount. */
  readonly errors: string;
  /** The output of e2fsck. */
  readonly repairLog: string;
}

export function runFiles(copyId: string): RunFiles {
  const directory = `${standbyRunDirectory}/copies/${copyId}`;
  return {
    directory,
    ids: `${directory}/ids`,
    config: `${directory}/drbd.conf`,
    permit: `${directory}/permit`,
    handler: `${directory}/handler`,
    releasing: `${directory}/releasing`,
    blocks: `${directory}/blocks`,
    errors: `${directory}/errors`,
    repairLog: `${directory}/e2fsck.log`,
  };
}

/** drbdadm's link to the configuration that created a minor. By such links it finds the handlers when the kernel calls it. */
export function registeredConfig(minor: number | string): string {
  return `/run/drbd/drbd-minor-${minor}.conf`;
}

export async function writeRunFile(path: string, text: string): Promise<void> {
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  await replaceFile(hostFiles, { path, isDurable: false }, (file) => file.writeFile(text));
}

/** The trimmed content of a file. Empty if the file, or the device that it describes, is gone or forbidden. */
export async function readText(path: string): Promise<string> {
  return (await unlessAbsent(readFile(path, 'utf8')))?.trim() ?? '';
}

const absent: ReadonlySet<unknown> = new Set(['ENOENT', 'ENOTDIR', 'ENODEV', 'ENXIO', 'EACCES']);

export async function unlessAbsent<T>(work: Promise<T>): Promise<T | undefined> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof Error && 'code' in error && absent.has(error.code)) return undefined;
    throw error;
  }
}
