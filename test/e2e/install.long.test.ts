// Installs Shoal outside the checkout in every supported way, and runs a service from each installation on a real host.
// The steps share the host and run in order. Everything is installed below one temporary directory.
import { execFile } from 'node:child_process';
import { existsSync, globSync } from 'node:fs';
import { cp, mkdir, mkdtemp, readFile, readlink, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import type { Host } from '../integration/testbed/host.ts';
import { Testbed } from '../integration/testbed/testbed.ts';
import { repositoryFiles, root } from '../tidy/repository.ts';
import { outputOf, runCommand } from './lib/clients.ts';
import { debianArchitecture } from '../../cli/commands/cluster/platform/deb.ts';
import { eventually } from './lib/shoal-node.ts';

const port = 8080;
let directory: string;
let bed: Testbed;
let host: Host;
const sources = { tarball: '', 'git URL': '', deb: '' };

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'shoal-install-'));
  await run('npm', ['run', 'package', '--', '--arch', debianArchitecture(), directory], root);
  sources.tarball = globSync(join(directory, '*.tgz')).join();
  sources.deb = globSync(join(directory, '*.deb')).join();
  sources['git URL'] = `git+file://${await commitWorkingTree()}`;
  bed = await Testbed.start({ hosts: 1, withDaemons: false });
  host = bed.host(1);
});

afterAll(async () => {
  await bed[Symbol.asyncDispose]();
  await rm(directory, { recursive: true });
});

describe.each(['tarball', 'git URL'] as const)('npm install from the %s', (source) => {
  test.each(['local', 'global'])('a %s installation runs a service', async (scope) => {
    const prefix = join(directory, `${scope} ${source}`);
    await mkdir(prefix);
    const flags = scope === 'global' ? ['--global'] : [];
    await run('npm', [
      'install',
      ...flags,
      '--prefer-offline',
      '--prefix',
      prefix,
      sources[source],
    ]);
    await startService(prefix, scope === 'global' ? 'bin/shoal' : 'node_modules/.bin/shoal');
    await shoal('leave', '--force');
    expect(await host.stop()).toBe(0);
  });
});

describe('the Debian package', () => {
  test('installs, enables its unit and runs a service', async () => {
    await mkdir(inRoot('var/lib/dpkg'), { recursive: true });
    await dpkg('--install', sources.deb);
    expect(await readlink(inRoot('etc/systemd/system/multi-user.target.wants/shoal.service'))).toBe(
      '/lib/systemd/system/shoal.service',
    );
    await startService(inRoot(''), 'usr/bin/shoal');
  });

  test('ships the monitoring configuration', async () => {
    const config = inRoot('usr/share/shoal/monitoring/prometheus.yml');
    expect((await runCommand(['promtool', 'check', 'config', config], {})).stdout).toContain(
      'rules found',
    );
  });

  test('has a unit that systemd accepts, a manual page and completions', async () => {
    const unit = await readFile(inRoot('lib/systemd/system/shoal.service'), 'utf8');
    const copy = join(directory, 'shoal.service');
    await writeFile(copy, unit.replace('/usr/bin/shoal', inRoot('usr/bin/shoal')));
    const verified = await runCommand(['systemd-analyze', 'verify', copy], {
      MANPATH: inRoot('usr/share/man'),
    });
    expect(verified).toEqual({ code: 0, stdout: '', stderr: '' });

    const manual = await runCommand(
      ['man', '--warnings', '-l', inRoot('usr/share/man/man1/shoal.1.gz')],
      { MANWIDTH: '200', LC_ALL: 'C.UTF-8' },
    );
    expect(manual.stderr).toBe('');
    for (const text of ['shoal service create [options]', '--replicas', '--data-root']) {
      expect(manual.stdout).toContain(text);
    }
    for (const [shell, path] of Object.entries({
      bash: 'bash-completion/completions/shoal',
      zsh: 'zsh/vendor-completions/_shoal',
      fish: 'fish/vendor_completions.d/shoal.fish',
    })) {
      const script = await readFile(inRoot(`usr/share/${path}`), 'utf8');
      expect(script.trimEnd()).toBe(await shoal('completion', shell));
    }
  });

  test('under systemd, restarts the daemon after an upgrade and stops it on removal only', async () => {
    expect(await systemdCalls('prerm', 'upgrade')).toEqual([]);
    expect(await systemdCalls('postinst', 'configure')).toContain(
      'deb-systemd-invoke restart shoal.service',
    );
    expect(await systemdCalls('prerm', 'remove')).toEqual([
      'deb-systemd-invoke stop shoal.service',
    ]);
  });

  test('refuses to replace a running daemon that is older than the last release', async () => {
    expect(await systemdCalls('preinst', 'upgrade', '0.7.0')).toEqual([]);
    await expect(systemdCalls('preinst', 'upgrade', '0.6.0')).rejects.toThrow('stop the daemons');
  });

  test('an upgrade keeps the container and the proxy, and a mount of the socket directory works again', async () => {
    const containers = await host.containers();
    const proxy = await host.node.proxyPid();
    await dpkg('--install', sources.deb);
    expect(await readlink(`/proc/${proxy}/exe`)).toContain('(deleted)');
    expect(await host.stop()).toBe(0);
    expect(await bed.curl(host, port)).toBeTruthy();
    await host.startDaemon();
    await eventually('the daemon shows the task', async () =>
      (await host.shoal('service', 'ls')).stdout.includes('1/1') ? true : undefined,
    );
    expect([await host.containers(), await host.node.proxyPid()]).toEqual([containers, proxy]);
    expect(await bed.curl(host, port)).toBeTruthy();

    const pid = outputOf(
      await host.dockerOfEngine('inspect', '-f', '{{.State.Pid}}', containers[0]?.id ?? ''),
    );
    expect(await shoal('-H', `unix:///proc/${pid}/root/api/shoal.sock`, 'service', 'ls')).toContain(
      'web',
    );
  });

  test('a purge removes the program and keeps the data root', async () => {
    await mkdir(inRoot('var/lib/shoal'));
    await writeFile(inRoot('var/lib/shoal/state'), 'kept');
    expect(await host.stop()).toBe(0);
    await dpkg('--purge', 'shoal');
    const gone = ['usr/lib/shoal', 'etc/default/shoal'];
    expect(gone.filter((path) => existsSync(inRoot(path)))).toEqual([]);
    expect(await readFile(inRoot('var/lib/shoal/state'), 'utf8')).toBe('kept');
    expect(await bed.curl(host, port)).toBeTruthy();
  });
});

/** Starts the installed daemon, creates a service with the installed client, and waits until its port answers. */
async function startService(prefix: string, program: string): Promise<void> {
  host.node.program = join(prefix, program);
  await host.startDaemon();
  await shoal('init', '--advertise-addr', host.address);
  const mount = `type=bind,source=${dirname(host.node.socketPath)},target=/api,readonly`;
  await shoal(
    'service',
    'create',
    '--name',
    'web',
    '-p',
    `${port}:80`,
    '--mount',
    mount,
    bed.image,
  );
  expect(await eventually('the port answers', () => bed.curl(host, port))).not.toBe('');
  for (const pid of [host.node.pid, await host.node.proxyPid()]) {
    expect(await readlink(`/proc/${pid}/exe`)).toContain(prefix);
  }
}

async function shoal(...args: readonly string[]): Promise<string> {
  const environment = { SHOAL_HOST: `unix://${host.node.socketPath}` };
  return outputOf(await runCommand([host.node.program, ...args], environment));
}

function inRoot(path: string): string {
  return join(directory, 'root', path);
}

/** The temporary root holds no other package, so dependencies are not checked, and the scripts run outside it with DPKG_ROOT set. */
async function dpkg(...args: readonly string[]): Promise<void> {
  const place = [`--root=${join(directory, 'root')}`, `--log=${join(directory, 'dpkg.log')}`];
  await run('dpkg', [...place, '--force-script-chrootless', '--force-depends', ...args]);
}

/** Runs an installed maintainer script where systemd seems to run, with mocks of its tools. @returns the calls */
async function systemdCalls(script: string, ...args: string[]): Promise<readonly string[]> {
  const mocks = await mkdtemp(join(directory, 'mocks-'));
  await writeFile(join(mocks, 'calls'), '');
  for (const name of ['systemctl', 'deb-systemd-helper', 'deb-systemd-invoke']) {
    await writeFile(join(mocks, name), `#!/bin/sh\necho ${name} "$@" >>calls\n`, { mode: 0o755 });
  }
  const withSystemd =
    'mount -t tmpfs tmpfs /run; mkdir -p /run/systemd/system; PATH=$PWD:$PATH "$@"';
  const path = inRoot(`var/lib/dpkg/info/shoal.${script}`);
  await run('unshare', ['--mount', 'sh', '-ec', withSystemd, 'sh', path, ...args], mocks);
  return (await readFile(join(mocks, 'calls'), 'utf8')).split('\n').filter(Boolean);
}

/** A repository whose only commit is the working tree, so that uncommitted changes are tested too. */
async function commitWorkingTree(): Promise<string> {
  const repository = join(directory, 'repository');
  for (const path of repositoryFiles()) await cp(join(root, path), join(repository, path));
  const author = ['-c', 'user.name=Test', '-c', 'user.email=test@example.invalid'];
  await run('git', ['init', '-q'], repository);
  await run('git', ['add', '-A'], repository);
  await run('git', [...author, 'commit', '-qm', 'Working tree'], repository);
  return repository;
}

async function run(program: string, args: readonly string[], cwd = directory): Promise<void> {
  // `npm run` exports this setting of the checkout's .npmrc. A user outside the checkout does not have it.
  const { npm_config_strict_allow_scripts: _, ...env } = process.env;
  await promisify(execFile)(program, args, { cwd, env, maxBuffer: 64 << 20 });
}
