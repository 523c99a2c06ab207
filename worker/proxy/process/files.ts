import { join } from 'node:path';

/** The paths in the proxy's directory under the data root. */
export interface ProxyFiles {
  readonly directory: string;
  /** The control socket. The process that listens on it is the active proxy of this data root. */
  readonly socket: string;
  readonly snapshot: string;
  readonly pid: string;
  readonly log: string;
  readonly accessLog: string;
  /** Node's compile cache, which speeds up the proxy's start. */
  readonly cache: string;
}

/** @param directory `<data root>/proxy`. */
export function proxyFiles(directory: string): ProxyFiles {
  return {
    directory,
    socket: join(directory, 'proxy.sock'),
    snapshot: join(directory, 'endpoints.bin'),
    pid: join(directory, 'pid'),
    log: join(directory, 'log'),
    accessLog: join(directory, 'access.log'),
    cache: join(directory, 'cache'),
  };
}
