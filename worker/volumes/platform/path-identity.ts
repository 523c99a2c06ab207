// Tells a host path that its service has emptied from one that was created again, or whose disk is not mounted.
import { readFile, rm, stat, writeFile } from 'node:fs/promises';
import { unless } from './file-errors.ts';

/** True when the directory at `path` is the one that was last noted beside its record. Undefined without a note. */
export async function isNotedDirectory(
  path: string,
  recordPath: string,
): Promise<boolean | undefined> {
  const noted = await unless(['ENOENT', 'EACCES'], readFile(notePath(recordPath), 'utf8'));
  return noted ? noted === (await identityOf(path)) : undefined;
}

/** A lost note only makes an empty directory count as replaced. */
export async function noteDirectory(path: string, recordPath: string): Promise<void> {
  const write = writeFile(notePath(recordPath), await identityOf(path), { mode: 0o600 });
  await unless(['ENOSPC', 'EDQUOT', 'EROFS', 'EACCES'], write);
}

export async function forgetDirectory(recordPath: string): Promise<void> {
  await rm(notePath(recordPath), { force: true });
}

/** Leaves out the device number, which a reboot can change. */
async function identityOf(path: string): Promise<string> {
  const { ino, birthtimeNs } = await stat(path, { bigint: true });
  return `${ino}-${birthtimeNs}`;
}

function notePath(recordPath: string): string {
  return `${recordPath}.directory`;
}
