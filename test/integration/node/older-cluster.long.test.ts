// A real daemon of this release joins a cluster that is older than the last release.
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';

import { hasRelease, releases, unpackRelease } from '../../lib/releases.ts';
import { MemberDaemon } from './lib/member-daemon.ts';

const release = releases[1];

test.runIf(hasRelease(release))(
  'a new manager demotes itself, and the old one goes on',
  async () => {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'shoal-release-'));
    unpackRelease(release, folder.path);
    const program = join(folder.path, 'cli', 'shoal');
    await using old = await MemberDaemon.start('old', '127.0.0.84:24880', program);
    await using fresh = await MemberDaemon.start('fresh', '127.0.0.85:24880');
    await old.init();
    const { Manager: token } = await old.tokens();
    const joined = await fresh.shoal(
      'join',
      '--token',
      token,
      '--listen-addr',
      fresh.address,
      old.address,
    );
    expect(joined.stdout + joined.stderr).toContain('as a worker');

    await old.until('it is the only manager', async () => {
      const rows = [...(await old.nodes()).values()];
      return rows.length === 2 && rows.filter(({ ManagerStatus }) => ManagerStatus).length === 1;
    });
    await fresh.end('SIGKILL');
    await old.end('SIGKILL');
    await old.start();
    await old.until('it leads again', async () => (await old.nodes()).size === 2);
  },
);
