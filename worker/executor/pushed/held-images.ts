import type { EngineImages } from '../../../common/ports/engine-images.ts';
import type { RpcChannel } from '../../../common/ports/rpc.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { newReportImageRequest } from '../../../proto/gen/images.ts';
import { imageDirectoryClient } from '../../../proto/rpc/images.ts';
import { keeperRepository, keeperTag } from './pushed-images.ts';

/**
 * Tells the managers which pushed images this node has, once for each incarnation of the cluster. They do not know the copies of a node
 * that has a new id, or those made after the backup that they were restored from.
 */
export class HeldImages {
  readonly #engine: Pick<EngineImages, 'list'>;
  #reportedIncarnation: number | undefined;

  constructor(engine: Pick<EngineImages, 'list'>) {
    this.#engine = engine;
  }

  /** @throws ShoalError if the engine or the manager fails; the caller tries again */
  async report(channel: RpcChannel, incarnation: number, signal: AbortSignal): Promise<void> {
    if (this.#reportedIncarnation === incarnation) return;
    const directory = imageDirectoryClient(channel);
    try {
      for (const { id: imageId, tags } of await this.#engine.list(keeperRepository, signal)) {
        if (!tags.includes(keeperTag(imageId))) continue;
        await directory.reportImage(newReportImageRequest({ imageId, held: true }), { signal });
      }
    } catch (error) {
      // An older manager has no pushed images, and an authorization plugin may forbid the list.
      const lasting = ['notImplemented', 'notFound', 'engineRefused'] as const;
      if (!lasting.some((code) => isShoalError(error, code))) throw error;
    }
    this.#reportedIncarnation = incarnation;
  }
}
