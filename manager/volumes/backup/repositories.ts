// Where each repository lies below the cluster's location, and its password. Users repeat both by hand, so neither may change.
import { hexOf } from '../../../common/pure/bytes.ts';
import { hmac, type Sha256 } from '../../../common/pure/hmac.ts';
import { encodeUtf8 } from '../../../common/pure/utf8.ts';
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
export function volumeRepository(
  storage: BackupStorage,
  name: string,
  sha256: Sha256,
): ResticRepository {
  if (/^[\w.-]{1,240}$/.test(name)) return repositoryIn(`volume-${name}`, storage, sha256);
  const words = name.match(/[A-Za-z0-9]+/g) ?? [];
  const digest = hexOf(sha256(encodeUtf8(name))).slice(0, 16);
  return repositoryIn(`path-${words.join('-').slice(0, 64)}-${digest}`, storage, sha256);
}

/** The repository of the cluster's own backup. It holds the CA's key, so only managers may get its password. */
export function clusterRepository(storage: BackupStorage, sha256: Sha256): ResticRepository {
  return repositoryIn('cluster', storage, sha256);
}

/** The repository of all pushed images, which every node may read anyway. */
export function imagesRepository(storage: BackupStorage, sha256: Sha256): ResticRepository {
  return repositoryIn('images', storage, sha256);
}

/** The repository of all file trees and seeds. They may hold secrets, so only managers may get its password. */
export function treesRepository(storage: BackupStorage, sha256: Sha256): ResticRepository {
  return repositoryIn('trees', storage, sha256);
}

/** The repository of the claims that say which cluster may write to the location. */
export function ownerRepository(storage: BackupStorage, sha256: Sha256): ResticRepository {
  return repositoryIn('owner', storage, sha256);
}

/**
 * The password is what `printf %s FOLDER | openssl dgst -sha256 -hmac MASTER` prints. There is one
 * level of folders because restic's REST server allows only two, and one may be the user's.
 */
function repositoryIn(folder: string, storage: BackupStorage, sha256: Sha256): ResticRepository {
  const { location, masterPassword, environment } = storage;
  return newResticRepository({
    location: `${location}${separatorAfter(location)}${folder}`,
    password: hexOf(hmac(encodeUtf8(masterPassword), encodeUtf8(folder), sha256)),
    environment,
  });
}

function separatorAfter(location: string): string {
  if (/[/:]$/.test(location)) return '';
  // These take `BUCKET:PATH`.
  if (/^b2:[^:]*$/.test(location)) return ':';
  return /^(?:azure|gs|swift):[^:]*$/.test(location) ? ':/' : '/';
}
