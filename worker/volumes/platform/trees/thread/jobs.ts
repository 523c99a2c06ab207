// Work on many files, for a thread. A synchronous call costs a fraction of an asynchronous one.
import * as fs from 'node:fs';
import { join } from 'node:path';
import type { TreeEntry } from '../../../../../common/pure/stacks/file-tree.ts';
import { outOfReach, type OpenFile } from '../open-writers.ts';

/** `O_PATH`, which leaves a device or a pipe untouched. */
const holdFlags = 0o10000000 | fs.constants.O_NOFOLLOW;
const readFlags = fs.constants.O_NONBLOCK | fs.constants.O_NOATIME;

/** A file that has a `twin` becomes a hard link to it. */
export type NewEntry = TreeEntry & { readonly twin?: string };
export type FoundEntry = TreeEntry & { readonly inode: number };

export interface FileJobs {
  /** Every directory must precede its entries. */
  write(root: string, entries: readonly NewEntry[]): void;
  flush(root: string, paths: readonly string[]): void;
  /** Leaves out what is missing, special, behind a link, or beyond `bytes` in all. */
  read(root: string, paths: readonly string[], bytes: number): FoundEntry[];
  /** Renaming a directory leaves the times of its files, so a path with another inode has changed too. */
  changedSince(
    root: string,
    paths: string[],
    inodes: Map<string, number>,
    sinceMs: number,
  ): string[];
  openFiles(): OpenFile[];
}

export const jobs: FileJobs = {
  write(root, entries) {
    const isRoot = process.geteuid?.() === 0;
    for (const { path, kind, mode, uid, gid, data, twin } of entries) {
      const place = join(root, path);
      if (twin !== undefined) fs.linkSync(twin, place);
      else if (kind === 'link') fs.symlinkSync(Buffer.from(data), place);
      else if (kind === 'directory') fs.mkdirSync(place, { mode: 0o700 });
      else fs.writeFileSync(place, data, { flag: 'wx', mode: 0o600 });
      if (twin !== undefined) continue;
      if (isRoot) fs.lchownSync(place, uid, gid);
      // `chown` clears the setuid bit. Only root can fill a read-only directory.
      if (kind !== 'link') fs.chmodSync(place, isRoot || kind === 'file' ? mode : mode | 0o700);
    }
  },
  flush(root, paths) {
    for (const path of paths) withFile(join(root, path), fs.constants.O_RDONLY, fs.fsyncSync);
  },
  read(root, paths, bytes) {
    const real = fs.realpathSync(root);
    return reachable(paths, (path) =>
      withFile(join(real, path), holdFlags, (fd): FoundEntry[] => {
        const held = `/proc/self/fd/${fd}`;
        const status = fs.fstatSync(fd);
        const { mode, uid, gid, size } = status;
        if (size > bytes || fs.readlinkSync(held) !== join(real, path)) return [];
        const entry = { path, mode: mode & 0o7777, uid, gid, inode: status.ino };
        if (status.isDirectory()) return [{ ...entry, kind: 'directory', data: new Uint8Array() }];
        if (status.isSymbolicLink())
          return [{ ...entry, kind: 'link', data: fs.readlinkSync(join(real, path), 'buffer') }];
        if (!status.isFile()) return [];
        const data = new Uint8Array(size);
        bytes -= withFile(held, readFlags, (file) => fs.readSync(file, data));
        return [{ ...entry, kind: 'file', data }];
      }),
    );
  },
  changedSince: (root, paths, inodes, sinceMs) =>
    reachable(paths, (path) => {
      const { ino, ctimeMs } = fs.lstatSync(`${root}/${path}`);
      return ino === inodes.get(path) && ctimeMs < sinceMs ? [] : [path];
    }),
  openFiles: () =>
    reachable(fs.readdirSync('/proc').filter(Number), (pid) =>
      reachable(fs.readdirSync(`/proc/${pid}/fd`), (fd): OpenFile[] => {
        const path = fs.readlinkSync(`/proc/${pid}/fd/${fd}`);
        return path.startsWith('/') ? [[`/proc/${pid}/fd/${fd}`, path]] : [];
      }),
    ),
};

function withFile<T>(path: string, flags: number, use: (fd: number) => T): T {
  const fd = fs.openSync(path, flags);
  try {
    return use(fd);
  } finally {
    fs.closeSync(fd);
  }
}

/** Other processes remove, replace and lock their files at any time. */
function reachable<T>(names: readonly string[], read: (name: string) => T[]): T[] {
  const expected = [...outOfReach, 'ENOTDIR', 'ELOOP', 'EINVAL', 'EAGAIN'];
  return names.flatMap((name) => {
    try {
      return read(name);
    } catch (error) {
      if (expected.includes((error as NodeJS.ErrnoException).code ?? '')) return [];
      throw error;
    }
  });
}
