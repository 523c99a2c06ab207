// What the upgrade of a PostgreSQL finds on a simulated node. A volume has the files of version 18 once it holds `upgradeRow`.
import type { Clock } from '../../../common/ports/clock.ts';
import type { RestoreFiles } from './backups.ts';
import type { NodeCopies } from './node-copies.ts';

export const upgradeRow = -18;
const loadMs = 20_000;
const encoder = new TextEncoder();

export function simPostgres(copies: NodeCopies, files: RestoreFiles, clock: Clock) {
  /** A restored directory names no version, because the walks run other versions than these two. */
  const versionIn = (directory: string): string => {
    if (files.filled.has(directory)) return '';
    return copies.writesOf(copies.nameOf(directory)).includes(upgradeRow) ? '18\n' : '15\n';
  };
  const dataDirectoriesIn = async (top: string) => [
    { top, path: top, owner: { uid: 70, gid: 70 } },
  ];
  return {
    scratch: async () => ({ path: '', [Symbol.asyncDispose]: async () => undefined }),
    logFiles: {
      dataDirectories: dataDirectoriesIn,
      dataDirectoriesIn,
      read: async (path: string) => encoder.encode(versionIn(path.replace('/PG_VERSION', ''))),
    },
    /** The directory gets its content at once, which nothing can see before the load has ended. */
    fillEmpty: async (target: string) => {
      const [, name] = target.split('/');
      if (name) files.filled.set(target, [...copies.writesOf(name), upgradeRow]);
      return target;
    },
    async *output(this: void, _: string, script: string, signal: AbortSignal) {
      if (script.includes('pg_dump --create')) await clock.sleep(loadMs, signal);
      if (script.includes('pg_file_settings')) yield encoder.encode('database\0shop\0');
    },
  };
}
