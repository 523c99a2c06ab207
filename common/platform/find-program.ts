import { stat } from 'node:fs/promises';
import { isAbsolute, join } from 'node:path';

/** Finds a program on the PATH. The result changes when the program is replaced. */
export async function findProgram(
  name: string,
): Promise<{ path: string; changedMs: number } | undefined> {
  for (const folder of process.env['PATH']?.split(':').filter(isAbsolute) ?? []) {
    const path = join(folder, name);
    const file = await stat(path).catch(() => undefined);
    if (file?.isFile() && (file.mode & 0o111) !== 0) return { path, changedMs: file.ctimeMs };
  }
  return undefined;
}
