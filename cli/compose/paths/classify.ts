import { invalid } from '../../../common/pure/errors.ts';
import { isFinderFile } from '../../../common/pure/stacks/finder-files.ts';
import type { ProjectDisk } from './disk.ts';

/** Stands for the remembered class of data whose upload the cluster has lost before a volume got it. */
export const lostData = 'lost data';

/**
 * - `config`: shipped with every release.
 * - `data`: a volume, into which the local content is uploaded once.
 * - `empty`: data whose local content is not uploaded.
 */
export type PathClass = 'config' | 'data' | 'empty';

export interface Classified {
  readonly pathClass: PathClass;
  /** Why the path has that class, to complete "because". */
  readonly reason: string;
  /** True if the user must confirm the class. */
  readonly isGuess?: boolean;
}

export interface PathFacts {
  /** The path with its links resolved; undefined if nothing is there. */
  readonly real: string | undefined;
  readonly shown: string;
  readonly isWritten: boolean;
  /** No service can write to it through any mount, and the cluster has no data for it. */
  readonly isUnwritten: boolean;
  readonly declared: PathClass | undefined;
  readonly remembered: string | undefined;
}

/** Files that only keep a directory in git. */
const placeholder = /(?:^|\/)\.(?:gitkeep|gitignore|keep|placeholder|empty)$/;
/** Names with an extension, apart from those that are common for directories. */
export const fileLike: RegExp =
  /[^/.]\.(?:conf|cfg|cnf|ini|json|ya?ml|toml|xml|env|properties|txt|pem|crt|key|sh|sql|py|js|php|lua|html?|db|sqlite3?|log|template)$|\/(?:\.env|[A-Z][a-z]+file)$/;
const dataFile =
  /^(?:PG_VERSION|pgdata|ibdata1|aria_log_control|WiredTiger|CURRENT|appendonlydir|uploads|lost\+found)$|\.(?:rdb|aof|db|sqlite3?|wal|ibd|mdb)$/i;

/**
 * Decides whether a path of the project is configuration or data.
 *
 * @throws ShoalError
 */
export function classifyPath(disk: ProjectDisk, facts: PathFacts): Classified {
  const { real, shown, remembered } = facts;
  const declared = facts.declared ?? (remembered === lostData ? 'data' : undefined);
  const kind = real === undefined ? undefined : disk.status(real)?.kind;
  if (kind === 'special') throw invalid('it is a socket, a pipe or a device');
  if (facts.isUnwritten && declared === undefined && isShippedDirectory(disk, facts))
    return {
      pathClass: 'config',
      reason: real ? 'it is mounted read-only' : 'it is mounted read-only, and does not exist here',
    };
  if (remembered === 'data' && declared !== 'config')
    return { pathClass: 'empty', reason: 'an earlier release made it data' };
  if (declared === 'config' || (declared === undefined && remembered === 'config')) {
    if (real === undefined) throw invalid('it is configuration, and it does not exist');
    const reason = declared ? 'x-shoal.mounts says so' : 'an earlier release made it configuration';
    // An operator can change the remembered class, so a directory that git ignores still needs confirmation.
    const isGuess = declared === undefined && facts.isWritten && isIgnoredDirectory(disk, real);
    return { pathClass: 'config', reason, isGuess };
  }
  if (kind === 'file') {
    if (declared !== undefined) throw invalid('only a directory can be data');
    return { pathClass: 'config', reason: 'it is a single file' };
  }
  if (declared === 'empty') return { pathClass: 'empty', reason: 'x-shoal.mounts says so' };
  if (real === undefined) {
    if (declared === undefined && fileLike.test(shown))
      throw invalid('it does not exist, and it is named like a file: create it');
    return { pathClass: 'empty', reason: 'it does not exist here' };
  }
  const names = contentOf(disk, real);
  if (names.length === 0) return { pathClass: 'empty', reason: 'it is empty here' };
  if (remembered === lostData)
    return { pathClass: 'data', reason: 'the cluster has lost its upload' };
  if (declared !== undefined) return { pathClass: declared, reason: 'x-shoal.mounts says so' };
  if (!facts.isWritten) return { pathClass: 'config', reason: 'it is mounted read-only' };
  return classifyContent(disk, real, names);
}

/** The names in a directory, without those that only keep it in git. */
export function contentOf(disk: ProjectDisk, directory: string): string[] {
  return disk
    .list(directory)
    .filter((name) => !placeholder.test(name) && !(disk.isMac === true && isFinderFile(name)));
}

/** An empty volume that an earlier release has made stays until there is a file to ship. */
function isShippedDirectory(disk: ProjectDisk, { real, shown, remembered }: PathFacts): boolean {
  if (real === undefined) return remembered === undefined && !fileLike.test(shown);
  if (disk.status(real)?.kind !== 'directory') return false;
  return remembered === undefined || (remembered === 'data' && contentOf(disk, real).length > 0);
}

function classifyContent(disk: ProjectDisk, real: string, names: readonly string[]): Classified {
  const { tracked, ignored } = disk.git(real);
  if (tracked.some((name) => !placeholder.test(name)))
    return { pathClass: 'config', reason: 'git tracks it' };
  const ignoredNames = new Set(ignored.map((name) => name.replace(/\/.*/s, '')));
  if (ignoredNames.has('.') || names.every((name) => ignoredNames.has(name)))
    return { pathClass: 'data', reason: 'git ignores it' };
  const sign = names.find((name) => dataFile.test(name));
  return sign === undefined
    ? { pathClass: 'config', reason: 'it has no files of a database', isGuess: true }
    : { pathClass: 'data', reason: `it contains ${JSON.stringify(sign)}`, isGuess: true };
}

/** True for a writable copy in which a container may keep data: a database file, or a directory outside /etc. */
export function mayHoldData(path: string, isFile: boolean, target: string): boolean {
  return isFile ? dataFile.test(path) : !target.startsWith('/etc/');
}

function isIgnoredDirectory(disk: ProjectDisk, real: string): boolean {
  if (disk.status(real)?.kind !== 'directory') return false;
  const names = contentOf(disk, real);
  const { pathClass, isGuess = false } = classifyContent(disk, real, names);
  return names.length > 0 && pathClass === 'data' && !isGuess;
}
