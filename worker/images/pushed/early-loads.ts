import type { EngineImages } from '../../../common/ports/engine-images.ts';
import { awaitSignal } from '../../../common/run/await-signal.ts';
import { orUndefined } from '../../../common/run/failures.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';

/** The images that this node loads while their push is still under way. They have no tag until the push has succeeded. */
export class EarlyLoads {
  readonly #engine: EngineImages;
  /** The engine's ids, by the images' ids in the cluster. They never reject. */
  readonly #loads = new Map<string, Promise<string | undefined>>();

  constructor(engine: EngineImages) {
    this.#engine = engine;
  }

  /** Runs `load`, and waits until `signal` aborts. It then removes the image, unless `take` has been called. */
  async hold(
    imageId: string,
    load: () => Promise<string | undefined>,
    signal: AbortSignal,
  ): Promise<void> {
    if (this.#loads.has(imageId)) return;
    const loading = load();
    const loaded = loading.catch(() => undefined);
    this.#loads.set(imageId, loaded);
    const release = (): boolean =>
      this.#loads.get(imageId) === loaded && this.#loads.delete(imageId);
    const id = await loading.catch((error: unknown) => {
      release();
      throw error;
    });
    if (id !== undefined) await new Wakeup().wait(signal);
    if (!release() || id === undefined) return;
    const { signal: never } = new AbortController();
    const image = await orUndefined(this.#engine.find(id, never), never);
    if (image?.tags.length === 0) await orUndefined(this.#engine.remove(id, never), never);
  }

  /** Waits for the image's early load, and returns its id in the engine. The caller must tag it. */
  async take(imageId: string, signal: AbortSignal): Promise<string | undefined> {
    const loaded = this.#loads.get(imageId);
    const id = loaded && (await awaitSignal(loaded, signal));
    return this.#loads.get(imageId) === loaded && this.#loads.delete(imageId) ? id : undefined;
  }
}
