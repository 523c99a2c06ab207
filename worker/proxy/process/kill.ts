import { readdir, readFile, readlink } from 'node:fs/promises';
import type { ProxyFiles } from './files.ts';

/**
 * Sends SIGKILL to the process `knownPid`, or to the one in the pid file. A pid may be stale, so the
 * process must hold the control socket of this data root.
 * @returns the pid that was killed, or undefined if none was
 */
export async function killProxy(
  files: ProxyFiles,
  knownPid: number | undefined,
): Promise<number | undefined> {
  try {
    const pid = knownPid ?? Number(await readFile(files.pid, 'utf8'));
    if (!Number.isInteger(pid) || pid <= 0) return undefined;
    if (!(await holdsControlSocket(files, String(pid)))) return undefined;
    process.kill(pid, 'SIGKILL');
    return pid;
  } catch {
    // The pid file is missing, or the process has exited or belongs to another user.
    return undefined;
  }
}

/** The kernel lists a socket under the name that it was bound to, which ends in the proxy's pid. */
async function holdsControlSocket(files: ProxyFiles, pid: string): Promise<boolean> {
  const table = await readFile(`/proc/${pid}/net/unix`, 'utf8');
  const sockets = table
    .split('\n')
    .filter((line) => line.endsWith(` ${files.socket}.${pid}`))
    // The seventh column is the inode number.
    .map((line) => `socket:[${line.split(/ +/)[6] ?? ''}]`);
  if (sockets.length === 0) return false;
  for (const descriptor of await readdir(`/proc/${pid}/fd`)) {
    const target = await readlink(`/proc/${pid}/fd/${descriptor}`).catch(() => '');
    if (sockets.includes(target)) return true;
  }
  return false;
}
