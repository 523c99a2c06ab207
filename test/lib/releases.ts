import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';

const root = resolve(import.meta.dirname, '..', '..');

export interface Release {
  readonly version: string;
  readonly commit: string;
  readonly level: number;
}

/** The earlier releases, newest first. */
export const releases: readonly Release[] = [
  { version: '0.7.0', commit: '9529f7a9', level: 7 },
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

export function unpackSources({ commit }: Release, directory: string): void {
  const archive = join(directory, 'release.tar');
  execFileSync('git', ['-C', root, 'archive', '-o', archive, commit]);
  execFileSync('tar', ['-C', directory, '-xf', archive]);
}

/** Writes the sources of a release into `directory`, with the packages of its own lockfile. Returns the Node.js among them. */
export function unpackRelease(release: Release, directory: string): string {
  unpackSources(release, directory);
  symlinkSync(installedPackages(release, directory), join(directory, 'node_modules'));
  return join(directory, `node_modules/node-linux-${process.arch}/bin/node`);
}

/** Installs a release's packages once. The lock keeps two test files from doing so at the same time. */
function installedPackages({ commit }: Release, sources: string): string {
  const cache = join(root, 'node_modules/.cache/releases', commit);
  const script = `mkdir -p "$1"; cd "$1"; exec 9>lock; flock 9
    [ ! -e complete ] || exit 0
    cp "$2/package.json" "$2/package-lock.json" .
    npm ci --prefix . --ignore-scripts --no-audit --no-fund --prefer-offline --loglevel=error
    touch complete`;
  if (!existsSync(join(cache, 'complete')))
    execFileSync('sh', ['-ec', script, 'sh', cache, sources]);
  return join(cache, 'node_modules');
}
