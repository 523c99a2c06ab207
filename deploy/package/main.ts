// `npm run package [-- --arch ARCH DIRECTORY]`: writes the npm tarball and the Debian packages to DIRECTORY (default: release/).
// The npm scripts pass `--arch all`. Tests run this file directly, and get only the package for this machine.
// `npm run release` passes --release, which first checks the checkout, and adds the bill of materials and the checksums.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';

import {
  buildDeb,
  debianArchitecture,
  debianVersion,
} from '../../cli/commands/cluster/platform/deb.ts';
import { readRuntime, runtimePins } from '../../cli/commands/cluster/platform/node-runtime.ts';
import { temporaryDirectory } from '../../cli/platform/temporary-directory.ts';
import { textAt } from '../../cli/render/json-fields.ts';
import { packageVersion } from '../../common/platform/package-version.ts';
import { releaseErrors } from './release-checks.ts';

const root = resolve(import.meta.dirname, '..', '..');
const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: {
    release: { type: 'boolean', default: false },
    arch: { type: 'string', default: debianArchitecture() },
  },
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
  if (errors.length > 0) fail(errors.join('\n'));
}

const pins = [...runtimePins].filter(([name]) => [name, 'all'].includes(values.arch));
if (pins.length === 0) fail(`--arch ${values.arch}: give amd64, arm64 or all`);
const report = (text: string): void => void process.stderr.write(text);
const targets = await Promise.all(
  pins.map(async ([architecture, pin]) => ({
    architecture,
    runtime: await readRuntime(pin, { env: process.env, report }),
  })),
).catch((error: unknown) => fail(textAt(error, 'message')));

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

await using unpacked = await temporaryDirectory('shoal-package-');
execFileSync('tar', ['-xzf', tarball, '--strip-components=1', '-C', unpacked.path]);
const debs = await Promise.all(
  targets.map(async (target) => {
    const deb = join(directory, `shoal_${debianVersion(version)}_${target.architecture}.deb`);
    await writeFile(
      deb,
      await buildDeb({ ...target, root: unpacked.path, version, compression: 6 }),
    );
    return deb;
  }),
);
console.log(debs.join('\n'));

if (values.release) {
  const bill = join(directory, `shoal-${version}.cdx.json`);
  await copyFile(join(unpacked.path, 'build', 'sbom.cdx.json'), bill);
  const lines = [tarball, ...debs, bill].map(async (path) => {
    const hash = createHash('sha256').update(await readFile(path));
    return `${hash.digest('hex')}  ${basename(path)}\n`;
  });
  const checksums = join(directory, 'SHA256SUMS');
  await writeFile(checksums, await Promise.all(lines));
  console.log(`${bill}\n${checksums}`);
}

function fail(message: string): never {
  console.error(message);
  process.exit(1);
}
