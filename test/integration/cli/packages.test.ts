import { cp, mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { buildDeb } from '../../../cli/commands/cluster/platform/deb.ts';
import { openPackages } from '../../../cli/commands/cluster/platform/shoal-packages.ts';
import { packageVersion } from '../../../common/platform/package-version.ts';
import { outputOf, runCommand } from '../../e2e/lib/clients.ts';
import { root } from '../../tidy/repository.ts';

const { signal } = new AbortController();
const runtime = { program: Buffer.from('node'), license: Buffer.from('MIT') };
const target = { architecture: 'arm64', runtime };
const longName = `docs/${'long'.repeat(30)}.md`;
let directory: string;

/** Builds a package from an npm package with one-line files. @returns its path */
async function build(name: string, version = packageVersion()): Promise<string> {
  const source = join(directory, 'npm');
  await writeFile(
    join(directory, name),
    await buildDeb({ root: source, ...target, version, compression: 1 }),
  );
  return join(directory, name);
}

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'shoal-packages-'));
  const files = `build/shoal.1 cli/shoal package.json LICENSE ${longName} docs/._README.md docs/README.md
    deploy/systemd/shoal.service deploy/systemd/shoal.default deploy/systemd/shoal.sysctl
    deploy/systemd/shoal.needrestart deploy/systemd/docker-stop.conf
    deploy/examples/a/compose.yaml deploy/examples/a/.env`;
  for (const file of files.split(/\s+/)) {
    await mkdir(dirname(join(directory, 'npm', file)), { recursive: true });
    await writeFile(join(directory, 'npm', file), `${file}\n`);
  }
  await symlink(join(root, 'deploy/package'), join(directory, 'npm/deploy/package'));
  const memory = 'deploy/systemd/memory';
  await cp(join(root, memory), join(directory, 'npm', memory), { recursive: true });
});

afterAll(() => rm(directory, { recursive: true }));

test("an installed package builds itself again, without the machine's settings", async () => {
  const dpkg = async (...args: string[]) => outputOf(await runCommand(['dpkg-deb', ...args], {}));
  const first = await dpkg('-X', await build('first.deb'), join(directory, 'installed'));
  expect(first).toContain('usr/share/doc/shoal/deploy/examples/a/compose.yaml');
  expect(first).not.toMatch(/\.env|\._/);
  expect(first).toContain(longName);
  expect(first).toContain('docker.service.d/10-shoal-memory.conf');
  expect(first).toContain('docker.service.d/10-shoal-stop.conf');

  await writeFile(join(directory, 'installed/etc/default/shoal'), 'SHOAL_LOG_LEVEL=debug\n');
  const home = join(directory, 'installed/usr/lib/shoal');
  const source = { root: home, ...target, version: '1.0.0', compression: 1 };
  await writeFile(join(directory, 'second.deb'), await buildDeb(source));
  expect(await dpkg('-X', join(directory, 'second.deb'), join(directory, 'again'))).toBe(first);
  expect(await readFile(join(directory, 'again/etc/default/shoal'), 'utf8')).toBe(
    'deploy/systemd/shoal.default\n',
  );
});

test('--package serves the architecture of its file', async () => {
  const file = await build('given.deb');
  const packages = await openPackages([file], signal);
  expect(Buffer.from(await packages.read('arm64'))).toEqual(await readFile(file));
  expect(packages.missing('amd64')).toBeUndefined();
  expect(packages.missing('riscv64')).toContain('runs on amd64 and arm64');
});

test('--package refuses a missing, truncated, foreign or repeated file', async () => {
  const good = await build('good.deb');
  const cut = join(directory, 'cut.deb');
  await writeFile(cut, (await readFile(good)).subarray(0, -10));
  const open = (...files: string[]) => openPackages(files, signal);
  await expect(open(join(directory, 'none.deb'))).rejects.toThrow(/none.deb: no such file/);
  await expect(open(cut)).rejects.toThrow('not a complete .deb');
  await expect(open(join(root, 'LICENSE'))).rejects.toThrow('not a complete .deb');
  await expect(open(await build('old.deb', '0.0.1'))).rejects.toThrow('it holds Shoal 0.0.1');
  await expect(open(good, good)).rejects.toThrow('a second package');
});
