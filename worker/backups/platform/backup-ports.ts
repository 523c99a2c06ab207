import { join } from 'node:path';
import type { DiskRoom } from '../../../common/ports/disk-room.ts';
import { cacheReclaimer } from '../../volumes/platform/cache-reclaimer.ts';
import { ResticCache } from './restic-cache.ts';
import type { EngineConnection } from '../../../common/platform/engine/versioned-transport.ts';
import type { BackupPorts } from '../port.ts';
import type { HostPaths } from '../../volumes/platform/host-paths.ts';
import { EngineBackupContainers } from './backup-containers.ts';
import { HostBackupFiles } from './backup-files.ts';
import { ResticChecker } from './restic-checker.ts';
import { ResticRunner } from './restic-runner.ts';
import { feedCommand } from './feed-command.ts';
import { hostLogFiles } from './log-files.ts';
import { HostPathFiles } from './path-files.ts';
import { Restic } from './restic.ts';
import { storageHostOf } from './storage-host.ts';
import { ScratchSpace } from './scratch-space.ts';
import { HostShadowCopies } from './shadow-copies.ts';
import { TarArchives } from './tar-archives.ts';

/** The real ports of backups. `directory` is created when first needed. */
export function hostBackupPorts(
  engine: EngineConnection,
  directory: string,
  room: DiskRoom,
  paths: HostPaths,
): BackupPorts {
  const markerDirectory = join(directory, 'paused');
  const cacheDirectory = join(directory, 'cache');
  const cache = new ResticCache(cacheDirectory);
  const shadows = new HostShadowCopies(directory, room);
  const options = { cacheDirectory, cache, seenLocks: new Map() };
  const scratch = new ScratchSpace(join(directory, 'scratch'), room);
  const checks = { scratch, corruptDirectory: join(directory, 'corrupt') };
  return {
    storageHostOf,
    repository: (access) => new Restic(access, options),
    checker: (access) => new ResticChecker(new ResticRunner(access, options), checks),
    scratch: (sizeBytes, signal) => scratch.take(signal, sizeBytes),
    clearScratch: () => scratch.removeLeftovers(),
    containers: new EngineBackupContainers({ ...engine, markerDirectory }),
    files: new HostBackupFiles(),
    logFiles: hostLogFiles,
    shadows,
    caches: [cacheReclaimer(() => cache.unused()), shadows.unfinished.reclaimer],
    archives: new TarArchives(),
    paths: new HostPathFiles(join(directory, 'paths'), paths, scratch),
    feed: (feeding, signal) => feedCommand(engine, feeding, signal),
  };
}
