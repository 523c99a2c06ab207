// Where each repository lies below the cluster's location, and its password. Users repeat both by hand, so neither may change.
import { createHmac, hash } from 'node:crypto';

import { newResticRepository, type ResticRepository } from '../../../proto/gen/backups.ts';

/** What `shoal volume repository set` stores. */
export interface BackupStorage {
  readonly location: string;
  readonly masterPassword: string;
  readonly environment: ReadonlyMap<string, string>;
}

/**
 * The repository of a volume or a host path. A volume's folder is `volume-NAME`. That of a host
 * path, or of a name too long for a folder, is `path-`, a readable form and 16 digits of its SHA-256.
 */
export function volumeRepository(storage: BackupStorage, name: string): ResticRepository {
  return repositoryIn(folderOf(name), storage);
}

/** The repository of a database's log, whose folder is that of its volume after `log-`. */
export function logRepository(storage: BackupStorage, name: string): ResticRepository {
  return repositoryIn(`log-${folderOf(name)}`, storage);
}

function folderOf(name: string): string {
  if (/^[\w.-]{1,240}$/.test(name)) return `volume-${name}`;
  const words = name.match(/[A-Za-z0-9]+/g) ?? [];
  const digest = hash('sha256', name, 'hex').slice(0, 16);
  return `path-${words.join('-').slice(0, 64)}-${digest}`;
}

/** The repository of the cluster's own backup. It holds the CA's key, so only managers may get its password. */
export function clusterRepository(storage: BackupStorage): ResticRepository {
  return repositoryIn('cluster', storage);
}

/** The repository of all pushed images, which every node may read anyway. */
export function imagesRepository(storage: BackupStorage): ResticRepository {
  return repositoryIn('images', storage);
}

/** The repository of all file trees and seeds. They may hold secrets, so only managers may get its password. */
export function treesRepository(storage: BackupStorage): ResticRepository {
  return repositoryIn('trees', storage);
}

/** The repository of the claims that say which cluster may write to the location. */
export function ownerRepository(storage: BackupStorage): ResticRepository {
  return repositoryIn('owner', storage);
}

/**
 * The password is what `printf %s FOLDER | openssl dgst -sha256 -hmac MASTER` prints. There is one
 * level of folders because restic's REST server allows only two, and one may be the user's.
 */
function repositoryIn(folder: string, storage: BackupStorage): ResticRepository {
  const { location, masterPassword, environment } = storage;
  return newResticRepository({
    location: `${location}${separatorAfter(location)}${folder}`,
    password: createHmac('sha256', masterPassword).update(folder).digest('hex'),
    environment,
  });
}

function separatorAfter(location: string): string {
  if (/[/:]$/.test(location)) return '';
  // These take `BUCKET:PATH`.
  if (/^b2:[^:]*$/.test(location)) return ':';
  return /^(?:azure|gs|swift):[^:]*$/.test(location) ? ':/' : '/';
}
