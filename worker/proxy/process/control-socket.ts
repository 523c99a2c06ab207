import { rename, rm, stat } from 'node:fs/promises';
import { shortSocketPath } from '../../../common/platform/socket-path.ts';
import type { ByteStream, Net, StreamListener } from '../../../common/ports/net.ts';
import { orUndefined } from '../../../common/run/failures.ts';
import type { ProxyFiles } from './files.ts';

/** Whether the file at the control socket's path still belongs to this process. */
export type SocketState = 'ours' | 'not ours' | 'folder gone';

/**
 * This proxy's control socket at its well-known path.
 *
 * The socket is bound under a per-process name and then renamed. That atomically replaces the
 * socket of a dead proxy, and closing it (which unlinks the name it was bound to) never removes a
 * successor's socket.
 */
export class ControlSocket implements AsyncDisposable {
  readonly #files: ProxyFiles;
  readonly #listener: StreamListener;
  readonly #inode: number;
  #isClosed = false;

  private constructor(files: ProxyFiles, listener: StreamListener, inode: number) {
    this.#files = files;
    this.#listener = listener;
    this.#inode = inode;
  }

  static async listen(
    files: ProxyFiles,
    net: Net,
    accept: (stream: ByteStream) => void,
  ): Promise<ControlSocket> {
    const path = `${files.socket}.${String(process.pid)}`;
    await rm(path, { force: true });
    // The short path stays valid for the life of the process, because `killProxy` resolves it.
    const listener = await net.listen({ kind: 'unix', path: shortSocketPath(path).path }, accept);
    const { ino } = await stat(path);
    await rename(path, files.socket);
    return new ControlSocket(files, listener, ino);
  }

  async state(): Promise<SocketState> {
    if ((await inodeOf(this.#files.directory)) === undefined) return 'folder gone';
    return (await inodeOf(this.#files.socket)) === this.#inode ? 'ours' : 'not ours';
  }

  /** Releases the socket path for a successor. Accepted connections stay open. Idempotent. */
  async [Symbol.asyncDispose](): Promise<void> {
    // Once the socket is closed, a successor's socket may have the same inode number.
    if (this.#isClosed) return;
    this.#isClosed = true;
    if ((await this.state()) === 'ours') await rm(this.#files.socket, { force: true });
    await this.#listener.close();
  }
}

/** True when a proxy already answers for this data root. */
export async function isServed(files: ProxyFiles, net: Net, signal: AbortSignal): Promise<boolean> {
  const stream = await orUndefined(net.dial({ kind: 'unix', path: files.socket }, signal));
  stream?.destroy();
  return stream !== undefined;
}

async function inodeOf(path: string): Promise<number | undefined> {
  const found = await stat(path).catch(() => undefined);
  return found?.ino;
}
