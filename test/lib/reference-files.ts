import { existsSync } from 'node:fs';
import { resolve } from 'node:path';

/** The path of a third-party file or directory in the one that SHOAL_TEST_REFERENCE names; undefined if it is absent. */
export function referencePath(name: string): string | undefined {
  const directory = process.env['SHOAL_TEST_REFERENCE'] ?? '';
  const path = resolve(directory, name);
  return directory !== '' && existsSync(path) ? path : undefined;
}
