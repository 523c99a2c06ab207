import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { gzipSync } from 'node:zlib';

import { buildProgram, exitCodeHelp } from '../../cli/program.ts';
import { completionScript } from '../../cli/render/completion-scripts.ts';
import { renderManPage } from '../../cli/render/man-page.ts';
import { packageVersion } from '../../common/platform/package-version.ts';

const root = resolve(import.meta.dirname, '..', '..');
const home = 'usr/lib/shoal';
const docs = 'usr/share/doc/shoal';

/**
 * Builds the Debian package for this machine's architecture from the npm tarball and the pinned Node.js.
 * @returns the package's path in `directory`.
 */
export async function buildDeb(tarball: string, directory: string): Promise<string> {
  const architecture = process.arch === 'x64' ? 'amd64' : process.arch;
  // Debian sorts `~` before the release, as Semantic Versioning does with `-`.
  const version = packageVersion().replace('-', '~');
  const file = join(directory, `shoal_${version}_${architecture}.deb`);
  await using temporary = await fs.mkdtempDisposable(join(tmpdir(), 'shoal-deb-'));
  const tree = temporary.path;
  await addProgram(tree, tarball);
  await addHostFiles(tree);
  await addControlFiles(tree, { version, architecture });
  run('chmod', '-R', 'u=rwX,go=rX', tree);
  // Every dpkg reads gzip, and xz takes ten times as long on Node.js.
  run('dpkg-deb', '--root-owner-group', '-Zgzip', '-z6', '--build', tree, file);
  return file;
}

async function addProgram(tree: string, tarball: string): Promise<void> {
  await fs.mkdir(join(tree, home), { recursive: true });
  run(
    'tar',
    '-xzf',
    tarball,
    '--strip-components=1',
    '-C',
    join(tree, home),
    '--exclude=package/deploy/systemd',
  );
  const node = join(root, 'node_modules', `node-linux-${process.arch}`);
  await fs.cp(join(node, 'bin', 'node'), join(tree, home, 'runtime', 'node'));
  await fs.cp(join(node, 'LICENSE'), join(tree, home, 'runtime', 'LICENSE'));
  await fs.mkdir(join(tree, 'usr/bin'));
  await fs.symlink('../lib/shoal/cli/shoal', join(tree, 'usr/bin/shoal'));
  await fs.mkdir(join(tree, docs), { recursive: true });
  for (const name of ['docs', 'README.md', 'CHANGELOG.md']) {
    await fs.rename(join(tree, home, name), join(tree, docs, name));
  }
  await fs.mkdir(join(tree, 'usr/share/shoal'));
  await fs.rename(join(tree, home, 'deploy/monitoring'), join(tree, 'usr/share/shoal/monitoring'));
  await fs.rmdir(join(tree, home, 'deploy'));
  await fs.cp(join(root, 'LICENSE'), join(tree, docs, 'copyright'));
}

async function addHostFiles(tree: string): Promise<void> {
  const files = {
    'lib/systemd/system/shoal.service': await fs.readFile(
      join(root, 'deploy/systemd/shoal.service'),
    ),
    'etc/default/shoal': await fs.readFile(join(root, 'deploy/systemd/shoal.default')),
    'usr/share/bash-completion/completions/shoal': completionScript('bash'),
    'usr/share/zsh/vendor-completions/_shoal': completionScript('zsh'),
    'usr/share/fish/vendor_completions.d/shoal.fish': completionScript('fish'),
    'usr/share/man/man1/shoal.1.gz': gzipSync(manPage(join(tree, 'usr/bin/shoal'))),
  };
  for (const [path, content] of Object.entries(files)) {
    await fs.mkdir(dirname(join(tree, path)), { recursive: true });
    await fs.writeFile(join(tree, path), content);
  }
}

function manPage(shoal: string): string {
  const ignore = (): void => undefined;
  const program = buildProgram({ out: ignore, err: ignore, run: () => Promise.resolve() });
  return renderManPage({
    tree: program.describe(),
    version: packageVersion(),
    daemonHelp: run(shoal, 'daemon', '--help'),
    exitCodeHelp,
  });
}

async function addControlFiles(
  tree: string,
  { version, architecture }: { readonly version: string; readonly architecture: string },
): Promise<void> {
  const sizeKiB = Number.parseInt(run('du', '-sk', '--apparent-size', tree), 10);
  await fs.cp(join(import.meta.dirname, 'debian'), join(tree, 'DEBIAN'), { recursive: true });
  await fs.appendFile(
    join(tree, 'DEBIAN', 'control'),
    `Version: ${version}\nArchitecture: ${architecture}\nInstalled-Size: ${String(sizeKiB)}\n`,
  );
}

function run(program: string, ...args: readonly string[]): string {
  return execFileSync(program, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] });
}
