import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { invalid, ShoalError } from '../../../common/pure/errors.ts';
import {
  encodeTree,
  maxTreeBytes,
  maxTreeEntries,
  type TreeEntry,
} from '../../../common/pure/stacks/file-tree.ts';
import type { FileStatus, ProjectDisk } from './disk.ts';

export interface PackedTree {
  /** The archive's SHA-256 in hex. */
  readonly hash: string;
  readonly archive: Uint8Array;
  readonly files: number;
  /** True if the root is a single file. */
  readonly isFile: boolean;
  /** Sockets, pipes and devices, which are left out. */
  readonly skipped: readonly string[];
}

export interface PackOptions {
  /** Keeps every owner. Otherwise whatever everyone can read belongs to root, so that the hash does not depend on who deploys. */
  readonly keepsOwners: boolean;
  /** Also keeps the owner of what everyone can read but not execute or enter. */
  readonly keepsExecutors?: boolean;
  /** Paths below the root whose content is left out. */
  readonly isLeftOut: (path: string) => boolean;
}

/** What the engine creates for a bind mount whose source is missing. */
export const missingRoot: FileStatus = { kind: 'directory', mode: 0o755, uid: 0, gid: 0, size: 0 };

/**
 * Packs a file or directory. Links are stored, never followed. The limits are checked before any
 * file is read.
 *
 * @throws ShoalError `limitExceeded` if it is too large for a tree
 */
export function packTree(disk: ProjectDisk, root: string, options: PackOptions): PackedTree {
  const found: { readonly path: string; readonly status: FileStatus }[] = [];
  const skipped: string[] = [];
  let bytes = 0;
  const visit = (path: string): void => {
    const status = disk.status(root + path) ?? (path === '' ? missingRoot : undefined);
    const why = path.includes('\uFFFD')
      ? 'has a name that is not UTF-8: rename it'
      : 'was removed while it was read';
    if (status === undefined) throw invalid(`${root}${path} ${why}`);
    if (status.kind === 'special') {
      skipped.push(path.slice(1));
      return;
    }
    const isLeftOut = path !== '' && options.isLeftOut(path.slice(1));
    if (isLeftOut && status.kind !== 'directory') return;
    found.push({ path, status });
    bytes += path.length + 64 + (status.kind === 'file' ? status.size : 0);
    if (found.length > maxTreeEntries)
      throw new ShoalError('limitExceeded', `it has more than ${maxTreeEntries} files`);
    if (bytes > maxTreeBytes)
      throw new ShoalError('limitExceeded', `it is larger than ${humanBytes(maxTreeBytes)}`);
    if (status.kind !== 'directory' || isLeftOut || status === missingRoot) return;
    for (const name of disk.list(root + path).toSorted()) visit(`${path}/${name}`);
  };
  visit('');
  const entries = found.map(({ path, status: { kind, mode, uid, gid } }): TreeEntry => {
    const isRestricted =
      options.keepsExecutors === true && (mode & 0o110) !== 0 && (mode & 0o001) === 0;
    const isOwned = options.keepsOwners || isRestricted || (mode & 0o004) === 0;
    const entry = { path: path.slice(1), mode, uid: isOwned ? uid : 0, gid: isOwned ? gid : 0 };
    if (kind === 'file') return { ...entry, kind, data: disk.read(root + path) };
    if (kind === 'link') return { ...entry, kind, mode: 0o777, data: disk.readLink(root + path) };
    return { ...entry, kind: 'directory', data: new Uint8Array() };
  });
  const archive = encodeTree(entries);
  const files = entries.filter(({ kind }) => kind === 'file').length;
  return {
    hash: disk.sha256(archive),
    archive,
    files,
    isFile: entries[0]?.kind === 'file',
    skipped,
  };
}
