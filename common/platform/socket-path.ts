import { closeSync, constants, openSync } from 'node:fs';
import { basename, dirname } from 'node:path';

/** The longest path of a Unix socket, in bytes. */
const socketPathBytesMax = 107;

export interface SocketPath extends Disposable {
  readonly path: string;
}

/**
 * Returns a name of the socket at `path` that the kernel accepts. A path that is too long leads
 * through a descriptor of its directory, and is valid until it is disposed.
 */
export function shortSocketPath(path: string): SocketPath {
  if (Buffer.byteLength(path) <= socketPathBytesMax)
    return { path, [Symbol.dispose]: () => undefined };
  const descriptor = openSync(dirname(path), constants.O_RDONLY | constants.O_DIRECTORY);
  return {
    path: `/proc/self/fd/${descriptor}/${basename(path)}`,
    [Symbol.dispose]: () => {
      closeSync(descriptor);
    },
  };
}
