import type { StackOrigin } from '../../../proto/http/stacks.ts';

export interface FileStatus {
  readonly kind: 'file' | 'directory' | 'link' | 'special';
  /** The permission bits. */
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly size: number;
}

/** The client's files. Paths are absolute. A method that fails throws a `ShoalError` that names the path and the cause. */
export interface ProjectDisk {
  readonly isMac?: boolean;
  /** Does not follow a link. Undefined if nothing is there. */
  status(path: string): FileStatus | undefined;
  list(path: string): readonly string[];
  read(path: string): Uint8Array;
  readLink(path: string): Uint8Array;
  /** Resolves all links. Undefined if nothing is there. */
  realPath(path: string): string | undefined;
  /** The files below a directory that git tracks and ignores. Both are empty outside a repository. */
  git(path: string): { readonly tracked: readonly string[]; readonly ignored: readonly string[] };
  /** Undefined outside a git repository. */
  origin(directory: string): StackOrigin | undefined;
  /** True if the history of the checkout is complete, and does not contain the commit. */
  lacksCommit(directory: string, commit: string): boolean;
  /** The permission bits that the user's new files lack. */
  umask(): number;
  /** In hex. */
  sha256(bytes: Uint8Array): string;
}

export function isWithin(path: string, directory: string): boolean {
  return `${path}/`.startsWith(directory.endsWith('/') ? directory : `${directory}/`);
}

/** Writes an absolute path as a Compose file in `directory` would, such as `./data` or `../shared`. */
export function relativePath(path: string, directory: string): string {
  const to = path.split('/').filter(Boolean);
  const from = directory.split('/').filter(Boolean);
  while (to.length > 0 && to[0] === from[0]) {
    to.shift();
    from.shift();
  }
  return [...(from.length === 0 ? ['.'] : from.map(() => '..')), ...to].join('/');
}
