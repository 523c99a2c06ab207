import * as fs from 'node:fs/promises';
import * as net from 'node:net';
import { dirname, relative } from 'node:path';

import { refused, ShoalError } from '../../../common/pure/errors.ts';

const directoryMode = 0o755;

/** Options for the API socket's file. */
export interface SocketOptions {
  /** A second path that clients use: a symbolic link to the socket. */
  readonly link?: string | undefined;
  /** The group that may open the socket; without it, the daemon's own. */
  readonly gid?: number | undefined;
}

/**
 * Frees the socket's path and its link's path, and creates the socket's directory.
 *
 * The directory is never removed or replaced, because containers hold bind mounts of it.
 * @throws ShoalError `dataRootInUse` when a process listens there, `failedPrecondition` when the path holds data.
 */
export async function prepareSocketPath(path: string, { link }: SocketOptions): Promise<void> {
  const paths = link === undefined ? [path] : [path, link];
  for (const each of paths) await refuseListener(each);
  for (const each of paths) await removeLeftover(each);
  const created = await fs.mkdir(dirname(path), { recursive: true, mode: directoryMode });
  // A strict umask would keep the socket's group out of the directory.
  if (created !== undefined) await fs.chmod(dirname(path), directoryMode);
}

/** Gives the bound socket its group, mode 0660 and its link. */
export async function publishSocket(path: string, { link, gid }: SocketOptions): Promise<void> {
  if (gid !== undefined) await fs.chown(path, -1, gid);
  await fs.chmod(path, 0o660);
  if (link !== undefined) await fs.symlink(relative(dirname(link), path), link);
}

async function refuseListener(path: string): Promise<void> {
  const error = await connectError(path);
  // EACCES (no permission) and EAGAIN (full backlog) also mean that the socket is in use.
  if (error !== undefined && error.code !== 'EACCES' && error.code !== 'EAGAIN') return;
  if (error?.code === 'EACCES') {
    const message = `permission denied at the API socket ${path}; run as root or choose another --host`;
    throw new ShoalError('permissionDenied', message, { cause: error });
  }
  throw new ShoalError(
    'dataRootInUse',
    'another process listens on the API socket; stop it or choose another --host',
    { fields: { path } },
  );
}

function connectError(path: string): Promise<NodeJS.ErrnoException | undefined> {
  return new Promise((resolve) => {
    const socket = net.connect({ path });
    socket.once('connect', () => {
      socket.destroy();
      resolve(undefined);
    });
    socket.once('error', resolve);
  });
}

/**
 * Removes a stale socket, an empty file or an empty directory. The engine creates such a directory
 * when a container mounts the socket's path while the daemon is down.
 */
async function removeLeftover(path: string): Promise<void> {
  const stats = await fs.lstat(path).catch(() => undefined);
  if (stats === undefined) return;
  const hasData = stats.isDirectory()
    ? (await fs.readdir(path)).length > 0
    : stats.isFile() && stats.size > 0;
  if (hasData) {
    const kind = stats.isDirectory() ? 'directory' : 'file';
    throw refused(
      `the API socket's path ${path} is a ${kind} that is not empty; move it away or choose another --host`,
    );
  }
  await (stats.isDirectory() ? fs.rmdir(path) : fs.unlink(path));
}
