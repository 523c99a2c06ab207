import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';

import type { Session } from '../walk/cluster.ts';

/** Writes the changed files of a walk's project, whose images then come from `registry`. */
export async function writeFolder(
  folder: string,
  registry: string,
  { file = '', files }: Session,
): Promise<void> {
  for (const [name, source] of Object.entries({ 'compose.yaml': file, ...files })) {
    const path = join(folder, name);
    const text = source.replaceAll(/"image": "|^FROM /gm, `$&${registry}/`);
    if ((await readFile(path, 'utf8').catch(() => undefined)) === text) continue;
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, text);
  }
}
