import type { ExportQuery, ImportQuery, VolumeImport } from '../http/volume-archives.ts';
import type { RequestContext } from '../../common/ports/api-call.ts';

/** Imports and exports of volumes as tar archives. Errors are as `ClusterApi` describes them. */
export interface VolumeArchiveApi {
  /** Has the node unpack the whole archive, and only then begins the operation that puts the files in place. */
  importVolume(
    context: RequestContext,
    query: ImportQuery,
    archive: AsyncIterable<Uint8Array>,
  ): Promise<VolumeImport>;
  /** Returns the frames of a `MoveChannel`: an `ExportNote`, the archive as one pass, and another note. */
  exportVolume(
    context: RequestContext,
    query: ExportQuery,
    reading: AbortSignal,
  ): Promise<AsyncIterable<Uint8Array>>;
}
