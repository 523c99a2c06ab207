// Pushed images on their way into a repository and back.
import { imageFileName } from '../../common/ports/backup-stream.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import {
  newBackupResult,
  type BackupResult,
  type BackupSnapshot,
  type LoadImageJob,
  type StoreImageJob,
} from '../../proto/gen/backups.ts';
import type { Repository } from './port.ts';
import {
  asTagValue,
  describeSnapshot,
  factOf,
  factTags,
  openOrCreate,
  storeFile,
  validOnly,
} from './snapshots.ts';

type Archive = AsyncIterable<Uint8Array>;

export interface ImageJobParts {
  /** Streams what `docker save` writes for a pushed image, and throws for any other image. */
  readonly pushedArchive: ((imageId: string, signal: AbortSignal) => Archive) | undefined;
  /** Makes such an archive the node's copy of the image. */
  readonly loadPushed:
    | ((imageId: string, read: () => Archive, signal: AbortSignal) => Promise<void>)
    | undefined;
}

export async function storeImage(
  { pushedArchive }: ImageJobParts,
  repository: Repository,
  { imageId, reference, series, again }: StoreImageJob,
  signal: AbortSignal,
): Promise<BackupSnapshot> {
  if (pushedArchive === undefined) throw noImages();
  const fileName = imageFileName(imageId);
  const valid = validOnly(await openOrCreate(repository, signal));
  const stored = valid.find((snapshot) => factOf(snapshot, 'file') === fileName);
  if (stored !== undefined && !again) return describeSnapshot(stored);
  const content = (inner: AbortSignal): Archive => pushedArchive(imageId, inner);
  const tags = [`image=${asTagValue(reference)}`, ...factTags('series', series)];
  return await storeFile(repository, { fileName, content }, tags, signal);
}

export async function loadImage(
  { loadPushed }: ImageJobParts,
  repository: Repository,
  { imageId, snapshot }: LoadImageJob,
  signal: AbortSignal,
): Promise<BackupResult> {
  if (loadPushed === undefined) throw noImages();
  await loadPushed(
    imageId,
    () => repository.dump(snapshot, imageFileName(imageId), signal),
    signal,
  );
  return newBackupResult();
}

function noImages(): ShoalError {
  return new ShoalError('notImplemented', 'the node holds no pushed images');
}
