import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import type { Host } from '../../integration/testbed/host.ts';
import { outputOf } from './clients.ts';

/** Makes a directory of the testbed the location of volume backups. All hosts see it, as they would a network file system. */
export async function setBackupRepository(manager: Host): Promise<void> {
  const [location, password] = ['backups', 'password'].map((name) =>
    join(manager.node.directory, '..', name),
  ) as [string, string];
  await mkdir(location);
  await writeFile(password, 'the master password\n');
  outputOf(
    await manager.shoal('volume', 'repository', 'set', location, '--password-file', password),
  );
}
