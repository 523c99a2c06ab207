// The contents that restores have replaced lie beside the volume's `_data`, each in `shoal-replaced-ID`.
import { readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { replacedAtMs } from '../../../common/pure/backups/replaced-content.ts';

const prefix = 'shoal-replaced-';

export function replacedPath(directory: string, id: string): string {
  return join(dirname(directory), prefix + id);
}

/** Oldest first. */
export async function replacedIds(directory: string): Promise<readonly string[]> {
  return (await readdir(dirname(directory)))
    .filter((name) => name.startsWith(prefix))
    .map((name) => name.slice(prefix.length))
    .filter((id) => replacedAtMs(id) !== undefined)
    .toSorted();
}
