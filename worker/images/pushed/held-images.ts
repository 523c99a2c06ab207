import type { EngineImages } from '../../../common/ports/engine-images.ts';
import type { RpcChannel } from '../../../common/ports/rpc.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { keeperRepository } from '../../../common/pure/images/image-reference.ts';
import { newReportImageRequest } from '../../../proto/gen/images.ts';
import { imageDirectoryClient } from '../../../proto/rpc/images.ts';
import { canSend } from './pushed-images.ts';

/**
 * Tells the managers which pushed images this node has, once for each incarnation of the cluster. They do not know the copies of a node
 * that has a new id, or those made after the backup that they were restored from.
 */
export class HeldImages {
  readonly #engine: Pick<EngineImages, 'list' | 'usesContainerdStore'>;
  #reportedIncarnation: number | undefined;

  constructor(engine: Pick<EngineImages, 'list' | 'usesContainerdStore'>) {
    this.#engine = engine;
  }

  /** @throws ShoalError if the engine or the manager fails; the caller tries again */
  async report(channel: RpcChannel, incarnation: number, signal: AbortSignal): Promise<void> {
    if (this.#reportedIncarnation === incarnation) return;
    const directory = imageDirectoryClient(channel);
    try {
      for (const imageId of await sendableCopies(this.#engine, signal))
        await directory.reportImage(newReportImageRequest({ imageId, held: true }), { signal });
    } catch (error) {
      // An authorization plugin may forbid the list.
      const lasting = ['notFound', 'engineRefused'] as const;
      if (!lasting.some((code) => isShoalError(error, code))) throw error;
    }
    this.#reportedIncarnation = incarnation;
  }
}

/** The ids of the pushed images that the engine has and can pass on. */
export async function sendableCopies(
  engine: Pick<EngineImages, 'list' | 'usesContainerdStore'>,
  signal: AbortSignal,
): Promise<readonly string[]> {
  let answer: Promise<boolean> | undefined;
  const store = { usesContainerdStore: () => (answer ??= engine.usesContainerdStore(signal)) };
  const ids: string[] = [];
  for (const { id, tags } of await engine.list(keeperRepository, signal)) {
    for (const tag of tags.filter((one) => one.startsWith(`${keeperRepository}:`))) {
      const imageId = tag.replace(keeperRepository, 'sha256');
      if (await canSend(store, { imageId, id }, signal)) ids.push(imageId);
    }
  }
  return ids;
}
