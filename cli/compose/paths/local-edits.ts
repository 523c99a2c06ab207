import { isShoalError } from '../../../common/pure/errors.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { contentOf } from './classify.ts';
import type { ProjectDisk } from './disk.ts';
import type { PathScope } from './memory.ts';
import { isWriter, type Use } from './uses.ts';

const entriesMax = 20_000;
/** Beyond these limits, files are compared by their size. */
const fileBytesMax = 1024 * 1024;
const readBytesMax = 32 * fileBytesMax;

/** Reports the local files of a data directory that its volume did not start with. */
export function checkLocalEdits(
  { disk, memory }: PathScope,
  {
    source,
    isUploaded,
    isLeftOut,
  }: { source: string; isUploaded: boolean; isLeftOut: (path: string) => boolean },
  uses: readonly Use[],
): void {
  if (uses.some(({ declared }) => declared === 'empty')) return;
  const real = disk.realPath(source);
  const digest = real === undefined ? '' : digestOf(disk, real, isLeftOut);
  if (isUploaded) memory.set(source, 'content', digest);
  if (isUploaded || digest === '' || digest === memory.get(source, 'content')) return;
  const writer = uses.find(isWriter);
  const use = writer ?? uses[0];
  if (use === undefined) return;
  const how = writer
    ? `shoal compose cp ${shellQuote(memory.shown(use.source))}/FILE ${use.service}:${shellQuote(use.mount.target)}`
    : 'shoal compose cp, through a service that mounts it without :ro';
  use.place.changed(
    `local edits in ${memory.shown(source)} are not applied, because it is data: copy a file with ${how}`,
  );
}

/** Covers the names and contents of the files that the user may read, the topmost first. Empty if there is none. */
function digestOf(disk: ProjectDisk, root: string, isLeftOut: (path: string) => boolean): string {
  const queue = [''];
  const files: string[] = [];
  let readBytes = 0;
  for (const path of queue) {
    try {
      const status = path !== '' && isLeftOut(path) ? undefined : disk.status(root + path);
      if (status?.kind === 'directory') {
        const names = contentOf(disk, root + path)
          .toSorted()
          .slice(0, entriesMax - queue.length);
        queue.push(...names.map((name) => `${path}/${name}`));
      } else if (status?.kind === 'file') {
        const isRead = status.size <= fileBytesMax && readBytes < readBytesMax;
        if (isRead) readBytes += status.size;
        files.push(path, isRead ? disk.sha256(disk.read(root + path)) : String(status.size));
      }
    } catch (error) {
      if (!isShoalError(error)) throw error;
    }
  }
  return files.length === 0
    ? ''
    : disk.sha256(new TextEncoder().encode(files.join('\0'))).slice(0, 12);
}
