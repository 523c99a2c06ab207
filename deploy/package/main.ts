// `npm run package [-- DIRECTORY]`: writes the npm tarball and the Debian package to DIRECTORY (default: release/).
import { execFileSync } from 'node:child_process';
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';

import {
  buildDeb,
  debianArchitecture,
  debianVersion,
} from '../../cli/commands/cluster/platform/deb.ts';
import { packageVersion } from '../../common/platform/package-version.ts';

const root = resolve(import.meta.dirname, '..', '..');
const { positionals } = parseArgs({ allowPositionals: true });
const directory = resolve(positionals[0] ?? join(root, 'release'));
await mkdir(directory, { recursive: true });

// `npm pack` runs the `prepare` script, which builds.
const pack = [
  'pack',
  '--ignore-scripts=false',
  '--loglevel=error',
  '--pack-destination',
  directory,
];
execFileSync('npm', pack, { cwd: root, stdio: ['ignore', 'ignore', 'inherit'] });
const version = packageVersion();
const tarball = join(directory, `shoal-${version}.tgz`);
console.log(tarball);

await using unpacked = await mkdtempDisposable(join(tmpdir(), 'shoal-package-'));
execFileSync('tar', ['-xzf', tarball, '--strip-components=1', '-C', unpacked.path]);
const node = join(root, 'node_modules', `node-linux-${process.arch}`, 'bin', 'node');
const deb = join(directory, `shoal_${debianVersion(version)}_${debianArchitecture()}.deb`);
await writeFile(deb, await buildDeb({ root: unpacked.path, node, version, compression: 6 }));
console.log(deb);
