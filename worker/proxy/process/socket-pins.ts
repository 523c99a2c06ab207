// A proxy process of protocol version 1 removes the control socket when it exits, if that file has the inode number of the socket it once
// created. File systems reuse inode numbers at once, so it could remove its successor's socket. A hard link keeps the old number taken.
import { existsSync } from 'node:fs';
import { link, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { ProxyFiles } from './files.ts';

const pinPattern = /^replaced\.(\d+)$/;

/** Links the control socket of the process `pid`. A failure is ignored: a successor that loses its socket exits and is started again. */
export async function pinSocket(files: ProxyFiles, pid: number): Promise<void> {
  await link(files.socket, join(files.directory, `replaced.${String(pid)}`)).catch(() => undefined);
}

/** Removes the links of processes that have exited. A failure is ignored: a link takes no space. */
export async function unpinSockets({ directory }: ProxyFiles): Promise<void> {
  for (const name of await readdir(directory).catch(() => [])) {
    const pid = pinPattern.exec(name)?.[1];
    if (pid === undefined || existsSync(`/proc/${pid}`)) continue;
    await rm(join(directory, name)).catch(() => undefined);
  }
}
