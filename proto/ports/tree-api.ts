import type { StackPaths } from '../http/stack-paths.ts';
import type { SeedState } from '../http/trees.ts';
import type { RequestContext } from '../../common/ports/api-call.ts';

/** The file trees that services mount, and the seeds of volumes. A tree is named by the SHA-256 of its archive. */
export interface TreeApi {
  /** Returns the hashes that need an upload, and postpones the removal of the other trees. */
  missing(context: RequestContext, hashes: readonly string[]): Promise<readonly string[]>;
  chunks(context: RequestContext, hash: string): Promise<readonly string[]>;
  /** Takes an archive or a patch. Resolves once a majority of the managers has the archive. */
  upload(context: RequestContext, hash: string, archive: Uint8Array): Promise<void>;
  stackPaths(context: RequestContext, stack: string): Promise<StackPaths>;
  seedState(context: RequestContext, volume: string): Promise<SeedState>;
  /** Replaces the volume's pending seed. @throws ShoalError `conflict` if the volume has data or is in use */
  seed(context: RequestContext, volume: string, hash: string, stack?: string): Promise<void>;
}
