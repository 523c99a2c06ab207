import { execFileSync, spawnSync } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';

const root = resolve(import.meta.dirname, '..', '..');

export interface Release {
  readonly version: string;
  readonly commit: string;
  readonly level: number;
}

/** The earlier releases, newest first. */
export const releases: readonly Release[] = [
  { version: '0.6.0', commit: '131d834a', level: 6 },
  { version: '0.5.0', commit: '18ba5c65', level: 5 },
  { version: '0.4.0', commit: '65f550b6', level: 4 },
  { version: '0.3.0', commit: 'd3b6376e', level: 3 },
  { version: '0.2.0', commit: 'c393de2', level: 2 },
  { version: '0.1.0', commit: '6dc9ade', level: 1 },
];

/** False if the git history lacks the release, as in a shallow clone. */
export function hasRelease({ commit }: Release): boolean {
  return spawnSync('git', ['-C', root, 'cat-file', '-e', `${commit}^{commit}`]).status === 0;
}

/** Writes the sources of a release into `directory`, where they run on this checkout's packages. */
export function unpackRelease({ commit }: Release, directory: string): void {
  const archive = join(directory, 'release.tar');
  execFileSync('git', ['-C', root, 'archive', '-o', archive, commit]);
  execFileSync('tar', ['-C', directory, '-xf', archive]);
  symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'));
}
