import {
  databaseOfFiles,
  databaseSearch,
  isSqliteHeader,
  mayBeSqlite,
} from '../../../common/pure/volumes/databases.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import type { ProjectDisk } from './disk.ts';

/** A larger file with the name of an SQLite database is taken for one without reading it. */
const readBytesMax = 16 * 1024 * 1024;

/** Names the database whose files a path of the project holds, as far as the user may read them. */
export function findDatabase(disk: ProjectDisk, root: string): string | undefined {
  const queue = [{ path: disk.realPath(root) ?? root, depth: 0 }];
  let directories = 0;
  for (const { path, depth } of queue) {
    try {
      const status = disk.status(path);
      const database = databaseOfFiles([path]);
      if (database !== undefined) return database;
      if (
        status?.kind === 'file' &&
        mayBeSqlite(path) &&
        (status.size > readBytesMax || isSqliteHeader(disk.read(path)))
      )
        return 'SQLite';
      if (status?.kind !== 'directory' || depth >= databaseSearch.depth) continue;
      directories += 1;
      if (directories > databaseSearch.directories) continue;
      const names = disk.list(path).slice(0, databaseSearch.entries);
      queue.push(...names.map((name) => ({ path: `${path}/${name}`, depth: depth + 1 })));
    } catch (error) {
      if (!isShoalError(error)) throw error;
    }
  }
  return undefined;
}
