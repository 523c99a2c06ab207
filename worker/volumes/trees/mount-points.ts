// The engine cannot create a mount point inside a read-only mount, so a read-only tree brings them along.
import type { TreeEntry } from '../../../common/pure/stacks/file-tree.ts';

export interface MountPoint {
  readonly path: string;
  readonly isFile: boolean;
}

/** The mount points directly below `target`, relative to it and sorted. Those inside another of them are left out. */
export function pointsBelow(target: string, all: readonly MountPoint[]): readonly MountPoint[] {
  const below = all.filter(({ path }) => path.startsWith(`${target}/`) && !path.includes('\0'));
  return below
    .filter(({ path }) => !below.some((other) => path.startsWith(`${other.path}/`)))
    .map(({ path, isFile }) => ({ path: path.slice(target.length + 1), isFile }))
    .toSorted((left, right) => (left.path < right.path ? -1 : 1));
}

/** Adds the mount points that the tree lacks. One behind a file or a link is left to the engine. */
export function withMountPoints(
  entries: readonly TreeEntry[],
  points: readonly MountPoint[],
): readonly TreeEntry[] {
  const byPath = new Map(entries.map((entry) => [entry.path, entry]));
  for (const { path: whole, isFile } of points) {
    let parent = '';
    for (const name of whole.split('/')) {
      if (byPath.get(parent)?.kind !== 'directory') break;
      const path = parent === '' ? name : `${parent}/${name}`;
      const kind = isFile && path === whole ? 'file' : 'directory';
      byPath.getOrInsert(path, { path, kind, mode: 0o755, uid: 0, gid: 0, data: new Uint8Array() });
      parent = path;
    }
  }
  return [...byPath.values()];
}
