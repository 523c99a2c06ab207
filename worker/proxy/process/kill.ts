import { readdir, readFile, readlink, realpath } from 'node:fs/promises';
import { basename } from 'node:path';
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
  const suffix = `/${basename(files.socket)}.${pid}`;
  const sockets: string[] = [];
  for (const line of table.split('\n').filter((one) => one.endsWith(suffix))) {
    // The seventh column is the inode number.
    if (line.endsWith(` ${files.socket}.${pid}`) || (await isShortPathOf(files, pid, line)))
      sockets.push(`socket:[${line.split(/ +/)[6] ?? ''}]`);
  }
  if (sockets.length === 0) return false;
  for (const descriptor of await readdir(`/proc/${pid}/fd`)) {
    const target = await readlink(`/proc/${pid}/fd/${descriptor}`).catch(() => '');
    if (sockets.includes(target)) return true;
  }
  return false;
}

/** True when the line's socket was bound through a descriptor of this data root's directory. */
async function isShortPathOf(files: ProxyFiles, pid: string, line: string): Promise<boolean> {
  const descriptor = / \/proc\/self\/fd\/(\d+)\//.exec(line)?.[1];
  if (descriptor === undefined) return false;
  return (await readlink(`/proc/${pid}/fd/${descriptor}`)) === (await realpath(files.directory));
}
