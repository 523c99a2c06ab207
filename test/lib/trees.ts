import { hash } from 'node:crypto';

import { encodeTree, type TreeEntry } from '../../common/pure/stacks/file-tree.ts';
import { chunkId, chunksOf } from '../../common/pure/stacks/tree-patch.ts';

/** The text of one file, or the texts of a directory's files by path. A text `-> TARGET` is a link. */
export type Files = string | Readonly<Record<string, string>>;

/** Builds a tree. `overrides` sets the owner or mode of single paths. */
export function treeOf(
  files: Files,
  overrides: Readonly<Record<string, Partial<TreeEntry>>> = {},
): { hash: string; archive: Uint8Array; entries: TreeEntry[] } {
  const byPath = new Map<string, TreeEntry>();
  const add = (path: string, kind: TreeEntry['kind'], text: string): void => {
    const mode = kind === 'file' ? 0o644 : 0o755;
    const owner = { uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0 };
    byPath.set(path, { path, kind, mode, ...owner, data: Buffer.from(text), ...overrides[path] });
  };
  if (typeof files === 'string') add('', 'file', files);
  else add('', 'directory', '');
  for (const [path, text] of Object.entries(typeof files === 'string' ? {} : files)) {
    for (const { index } of path.matchAll(/\//g)) add(path.slice(0, index), 'directory', '');
    add(path, text.startsWith('-> ') ? 'link' : 'file', text.replace(/^-> /, ''));
  }
  const entries = [...byPath.values()];
  const archive = encodeTree(entries);
  return { hash: hash('sha256', archive), archive, entries };
}

export function chunkIdsOf(archive: Uint8Array): string[] {
  return Array.from(chunksOf(archive), (one) => chunkId(one, hash('sha256', one)));
}

/** Distinct files of 4 kB, twenty in each directory, in the order in which the client packs them. */
export function manyFiles(count: number): Record<string, string> {
  const pad = (number) => String(Math.floor(number)).padStart(5, '0');
  return Object.fromEntries(
    Array.from({ length: count }, (_, index) => [
      `${pad(index / 400)}/${pad(index / 20)}/${pad(index)}.js`,
      hash('shake128', String(index), { outputLength: 2000 }),
    ]),
  );
}
