// The label `shoal.files`, which lists the file trees that a container mounts.
import { filesLabel, labelValueError } from '../labels/labels.ts';

export interface TreeReference {
  readonly hash: string;
  /** An absolute path in the container, in the form of `cleanTarget`. */
  readonly target: string;
  readonly writable: boolean;
}

/** The handler of the byte streams on which managers send archives. */
export const treeStream = 'tree';

/** Precedes the list of conflicting paths in a task's message. */
export const conflictNotice = 'not updated, because a container has changed them: ';

/** Precedes the list of a container's files that an update has moved aside. */
export const keptNotice = "updated, and the container's own versions are kept as ";

/** The id with which `--accept` lets a deploy replace a container's database or open file in a writable copy. */
export function filesAnswer(volume: string): string {
  return `files/${volume}`;
}

/** Starts the message of a task that cannot get its files yet. */
export const waitingForFiles = "waiting for the task's files: ";

export function isTreeHash(text: string): boolean {
  return /^[\da-f]{64}$/.test(text);
}

export function formatTreeReference({ hash, target, writable }: TreeReference): string {
  return `${writable ? 'rw' : 'ro'}:${hash}:${target.replace(/[%,]/g, encodeURIComponent)}`;
}

/** @throws ShoalError `invalidSpec` */
export function parseTreeReferences(label: string): TreeReference[] {
  const entries = label.split(',').filter((entry) => entry.trim() !== '');
  return entries.map((entry) => {
    const [, mode, hash = '', encoded = ''] = /^(r[ow]):([^:]*):(\/.*)$/.exec(entry.trim()) ?? [];
    const target = cleanTarget(encoded.replace(/%2[5c]/gi, decodeURIComponent));
    if (!isTreeHash(hash) || target === '/' || target.includes('\0'))
      throw labelValueError(filesLabel, entry.slice(0, 200));
    return { hash, target, writable: mode === 'rw' };
  });
}

/** Resolves `.`, `..` and repeated slashes in a mount's target, as the engine does. */
export function cleanTarget(path: string): string {
  const names: string[] = [];
  for (const name of path.split('/')) {
    if (name === '..') names.pop();
    else if (name !== '' && name !== '.') names.push(name);
  }
  return `/${names.join('/')}`;
}
