import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { promisify } from 'node:util';

/** Installs a version of a package from conda-forge once, and returns its directory. Only the long tier may call it. */
export async function condaPackage(name: string, version: string): Promise<string> {
  const root = `/var/cache/shoal-test/${name}-${version}`;
  const args = ['create', '-y', '-q', '-p', root, '-c', 'conda-forge', `${name}=${version}`];
  if (!existsSync(`${root}/bin`)) await promisify(execFile)('micromamba', args);
  return root;
}
