import { join } from 'node:path';
import type { EngineConnection } from '../../../../common/platform/engine/transport.ts';
import type { BackupPorts } from '../../backup/port.ts';
import { EngineBackupContainers } from './backup-containers.ts';
import { HostBackupFiles } from './backup-files.ts';
import { Restic } from './restic.ts';
import { storageHostOf } from './storage-host.ts';
import { TarArchives } from './tar-archives.ts';

/** The real ports of backups. `directory` is created when first needed, and holds no secret. */
export function hostBackupPorts(engine: EngineConnection, directory: string): BackupPorts {
  const markerDirectory = join(directory, 'paused');
  const options = { cacheDirectory: join(directory, 'cache'), seenLocks: new Map() };
  return {
    repository: (access) => new Restic(access, options),
    storageHostOf,
    containers: new EngineBackupContainers({ ...engine, markerDirectory }),
    files: new HostBackupFiles(),
    archives: new TarArchives(),
  };
}
