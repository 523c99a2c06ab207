import { readFile } from 'node:fs/promises';

/** Returns the texts of /etc/subuid and /etc/subgid, for `hostIdOf`. A missing file is empty. */
export function readSubordinateIds(): Promise<[users: string, groups: string]> {
  const read = (path: string): Promise<string> => readFile(path, 'utf8').catch(() => '');
  return Promise.all([read('/etc/subuid'), read('/etc/subgid')]);
}
