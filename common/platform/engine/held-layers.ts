import type { ExportedImage, HeldLayer, ImageContent } from '../../ports/engine-images.ts';
import { sharedCount, type EngineJson } from '../../run/image-archive/layers.ts';
import { listOf, member, textOf, textsOf } from './parse.ts';

/** The newest images of an engine that are searched for layers, and how many of them at a time. */
const searchedImages = 128;
const batchSize = 8;
/** Images of the containerd store that are tried, because one may lack files. */
const triedImages = 3;

export interface HeldLayersEngine {
  readonly get: EngineJson;
  readonly isContainerd: boolean;
  /** Undefined unless the engine has all the image's blobs. */
  readonly readManifest: (id: string) => Promise<readonly HeldLayer[] | undefined>;
}

/** Finds the layers that an engine has. It remembers what it has read of each image, because an id always means the same content. */
export class HeldLayers {
  readonly known: Map<string, ImageContent> = new Map();

  note(id: string, content: ImageContent): void {
    const [oldest = ''] = this.known.set(id, content).keys();
    if (this.known.size > 2 * searchedImages) this.known.delete(oldest);
  }

  /** Implements `EngineImages.heldLayers`. */
  async find(engine: HeldLayersEngine, layers: readonly string[]): Promise<readonly HeldLayer[]> {
    // A list takes the containerd store 15 ms an image, so an earlier version of this one is tried first.
    const alike = [...this.known].filter(([, known]) => known.layers.length === layers.length);
    const ids = engine.isContainerd ? alike.map(([id]) => id).toReversed() : [];
    const found = await this.#best(engine, layers, ids);
    return found.length > 0
      ? found
      : await this.#best(engine, layers, await this.#list(engine.get));
  }

  async #best(
    engine: HeldLayersEngine,
    layers: readonly string[],
    ids: readonly string[],
  ): Promise<readonly HeldLayer[]> {
    const candidates = ids
      .map((id) => ({ id, count: sharedCount(layers, this.known.get(id)?.layers ?? []) }))
      .filter(({ count }) => count > 0)
      .toSorted((left, right) => right.count - left.count);
    for (const { id, count } of candidates.slice(0, triedImages)) {
      // The classic store does not open the file of a layer that it has.
      if (!engine.isContainerd)
        return layers.slice(0, count).map((digest) => ({ mediaType: '', digest, size: 0 }));
      // The containerd store can export the new image only if its manifest names blobs that are there.
      const listed = await engine.readManifest(id);
      if (listed !== undefined) return listed.slice(0, count);
      this.known.delete(id);
    }
    return [];
  }

  async #list(get: EngineJson): Promise<readonly string[]> {
    // Only an image with a tag tells its manifest.
    const ids = listOf({ all: await get('/images/json') }, 'all')
      .toSorted((a, b) => Number(!textsOf(a, 'RepoTags')[0]) - Number(!textsOf(b, 'RepoTags')[0]))
      .slice(0, searchedImages)
      .map((image) => textOf(image, 'Id'));
    const unknown = ids.filter((id) => !this.known.has(id)).values();
    const read = async (): Promise<void> => {
      for (const id of unknown) {
        const layers = textsOf(member(await get(`/images/${id}/json`), 'RootFS'), 'Layers');
        if (layers.length > 0) this.note(id, { layers });
      }
    };
    await Promise.all(Array.from({ length: batchSize }, read));
    return ids;
  }
}

/** An image of the containerd store, if the engine confirms that it has all its blobs. Engines before 28 never do. */
export async function wholeImage(get: EngineJson, id: string): Promise<ExportedImage | undefined> {
  const image = await get(`/images/${id}/json?manifests=1`);
  const architecture = textOf(image, 'Architecture');
  const isWhole = listOf(image, 'Manifests').some(
    (one) =>
      member(one, 'Available') === true &&
      textOf(member(member(one, 'ImageData'), 'Platform'), 'architecture') === architecture,
  );
  const layers = textsOf(member(image, 'RootFS'), 'Layers');
  const isTagged = textsOf(image, 'RepoTags').length > 0;
  return isWhole ? { id, architecture, layers, isTagged } : undefined;
}
