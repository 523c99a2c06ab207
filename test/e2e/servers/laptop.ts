import { globSync } from 'node:fs';
import { symlink } from 'node:fs/promises';
import { join } from 'node:path';

import type { Servers } from '../../integration/testbed/servers.ts';
import { root } from '../../tidy/repository.ts';
import { outputOf, runCommand } from '../lib/clients.ts';

const buildLimitMs = 240_000;

/** Builds the Debian package into the servers' share, and unpacks it on the laptop, where `shoal` is then on the PATH. */
export async function installOnLaptop(bed: Servers): Promise<void> {
  const build = [process.execPath, join(root, 'deploy/package/main.ts'), bed.share];
  outputOf(await runCommand(build, {}, buildLimitMs));
  const files = join(bed.home, 'root');
  outputOf(await bed.laptop('dpkg-deb', '-x', globSync(join(bed.share, '*.deb')).join(), files));
  await symlink(join(files, 'usr/bin/shoal'), join(bed.home, 'bin/shoal'));
}
