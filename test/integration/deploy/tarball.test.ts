// Shows that `npm pack` builds, and that the tarball holds what an installation runs and nothing else.
import { execFileSync } from 'node:child_process';
import { globSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';

import { root } from '../../tidy/repository.ts';
import { MemberDaemon } from '../node/lib/member-daemon.ts';

function run(program: string, args: readonly string[], cwd: string): string {
  return execFileSync(program, args, { cwd, encoding: 'utf8', stdio: 'pipe' });
}

test('the tarball holds the built programs, which load without any other package', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'shoal-pack-'));
  run('npm', ['pack', '--pack-destination', folder.path], root);
  const [tarball = ''] = globSync('*.tgz', { cwd: folder.path });
  const files = run('tar', ['-xvzf', tarball, '--strip-components=1'], folder.path)
    .trimEnd()
    .split('\n')
    .map((path) => path.replace('package/', ''))
    .filter((path) => !/^build\/node\/daemon\/.+-[\w-]{8}\.js$/.test(path));
  expect(files).toContain('docs/start/install.md');
  expect(files).toContain('docs/reference/x-shoal.schema.json');
  expect(files.filter((path) => !/^docs\/.*\.(md|png|json)$/.test(path)).toSorted()).toEqual([
    'CHANGELOG.md',
    'LICENSE',
    'README.md',
    'build/COMMIT',
    'build/LICENSES.txt',
    'build/cli/age.js',
    'build/cli/help.cjs',
    'build/cli/shoal.cjs',
    'build/cli/yaml.cjs',
    'build/dashboard/app.css',
    'build/dashboard/app.js',
    'build/dashboard/icon.svg',
    'build/dashboard/index.html',
    'build/dashboard/terminal.js',
    'build/manager/ca/signer/thread/main.js',
    'build/manager/consensus/thread/main.js',
    'build/node/daemon/main.js',
    'build/sbom.cdx.json',
    'build/shoal.1',
    'build/worker/proxy/process/http/password-thread/main.js',
    'build/worker/proxy/process/main.js',
    'build/worker/volumes/platform/trees/thread/main.js',
    'cli/shoal',
    'deploy/examples/visits/compose.yaml',
    'deploy/examples/visits/schema.sql',
    'deploy/examples/visits/web/Dockerfile',
    'deploy/examples/visits/web/app.py',
    'deploy/monitoring/alerts.test.yml',
    'deploy/monitoring/alerts.yml',
    'deploy/monitoring/grafana-dashboard.json',
    'deploy/monitoring/prometheus-remote.yml',
    'deploy/monitoring/prometheus.yml',
    'deploy/package/debian/conffiles',
    'deploy/package/debian/control',
    'deploy/package/debian/postinst',
    'deploy/package/debian/postrm',
    'deploy/package/debian/preinst',
    'deploy/package/debian/prerm',
    'deploy/systemd/docker-stop.conf',
    'deploy/systemd/memory/containerd.service.conf',
    'deploy/systemd/memory/docker.service.conf',
    'deploy/systemd/memory/system.slice.conf',
    'deploy/systemd/shoal.default',
    'deploy/systemd/shoal.needrestart',
    'deploy/systemd/shoal.service',
    'deploy/systemd/shoal.sysctl',
    'package.json',
  ]);

  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    version: string;
  };
  const commit = run('git', ['rev-parse', '--short=8', 'HEAD'], root).trim();
  for (const installed of [folder.path, root])
    expect(run('cli/shoal', ['--version'], installed)).toBe(
      `shoal ${version} (commit ${commit})\n`,
    );
  expect(run('cli/shoal', ['daemon', '--help'], folder.path)).toContain('--data-root');
  const helpText = 'None of a service';
  expect(run('cli/shoal', ['help', 'service-down'], folder.path)).toContain(helpText);
  expect(readFileSync(join(folder.path, 'build/cli/shoal.cjs'), 'utf8')).not.toContain(helpText);
  // The age library refuses the key before the command connects to anything.
  const backup = ['-H', `unix://${folder.path}/none.sock`, 'backup', '-r', 'age1x', 'file'];
  expect(() => run('cli/shoal', backup, folder.path)).toThrow('not an age public key');
  writeFileSync(join(folder.path, 'compose.yaml'), 'services: { web: { image: nginx } }');
  expect(run('cli/shoal', ['compose', 'config'], folder.path)).toContain('image: nginx');
  expect(readFileSync(join(folder.path, 'build/LICENSES.txt'), 'utf8')).toMatch(
    /^==== @grpc\/grpc-js /m,
  );
  expect(readFileSync(join(folder.path, 'build/sbom.cdx.json'), 'utf8')).toContain(
    '"purl": "pkg:npm/%40grpc/grpc-js@',
  );
  expect(readFileSync(join(folder.path, 'build/sbom.cdx.json'), 'utf8')).toContain(
    'pkg:npm/nodemailer@',
  );

  const address = '127.0.0.74:24906';
  const launcher = join(folder.path, 'cli/shoal');
  await using daemon = await MemberDaemon.start('one', '127.0.0.74:24900', launcher, {
    '--api-addr': address,
  });
  await daemon.init();
  expect(
    run('curl', ['-ksS', '--noproxy', '*', `https://${address}/ui/app.js`], folder.path),
  ).toContain('Log in to Shoal');
});
