// `npm run package [-- DIRECTORY]`: writes the npm tarball and the Debian package to DIRECTORY (default: release/).
// `npm run release` passes --release, which first checks the checkout, and adds the bill of materials and the checksums.
import { execFileSync } from 'node:child_process';
import { copyFile, mkdir, mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';

import {
  buildDeb,
  debianArchitecture,
  debianVersion,
} from '../../cli/commands/cluster/platform/deb.ts';
import { packageVersion } from '../../common/platform/package-version.ts';
import { releaseErrors } from './release-checks.ts';

const root = resolve(import.meta.dirname, '..', '..');
const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: { release: { type: 'boolean', default: false } },
});
const version = packageVersion();

if (values.release) {
  const read = (name: string): Promise<string> => readFile(join(root, name), 'utf8');
  const lock = JSON.parse(await read('package-lock.json')) as { readonly version: string };
  const errors = releaseErrors({
    version,
    lockedVersion: lock.version,
    changelog: await read('CHANGELOG.md'),
    changes: execFileSync('git', ['status', '--porcelain'], { cwd: root, encoding: 'utf8' }),
  });
  if (errors.length > 0) {
    console.error(errors.join('\n'));
    process.exit(1);
  }
}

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
const tarball = join(directory, `shoal-${version}.tgz`);
console.log(tarball);

await using unpacked = await mkdtempDisposable(join(tmpdir(), 'shoal-package-'));
execFileSync('tar', ['-xzf', tarball, '--strip-components=1', '-C', unpacked.path]);
const node = join(root, 'node_modules', `node-linux-${process.arch}`, 'bin', 'node');
const deb = join(directory, `shoal_${debianVersion(version)}_${debianArchitecture()}.deb`);
await writeFile(deb, await buildDeb({ root: unpacked.path, node, version, compression: 6 }));
console.log(deb);

if (values.release) {
  const bill = join(directory, `shoal-${version}.cdx.json`);
  await copyFile(join(unpacked.path, 'build', 'sbom.cdx.json'), bill);
  const names = [tarball, deb, bill].map((path) => basename(path));
  const checksums = join(directory, 'SHA256SUMS');
  await writeFile(checksums, execFileSync('sha256sum', names, { cwd: directory }));
  console.log(`${bill}\n${checksums}`);
}
