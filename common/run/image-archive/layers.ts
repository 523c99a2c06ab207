// An engine with the classic image store does not open the file of a layer that it has, so an archive may lack that file.
import { JsonFields } from '../../pure/text/json-fields.ts';
import type { JsonValue } from '../../pure/text/json.ts';
import { readerOf } from './tar.ts';
import { lowerLayerFiles, untaggedArchive } from './untagged-archive.ts';

/** The newest images of an engine that are searched for layers, and how many of them at a time. */
const searchedImages = 128;
const batchSize = 8;

/** A GET request to an engine. Undefined for status 404. */
export type EngineJson = (path: string) => Promise<unknown>;

export async function usesContainerdStore(get: EngineJson): Promise<boolean> {
  return JSON.stringify((await get('/info')) ?? '').includes('io.containerd.snapshotter');
}

/** Counts the layers, from the lowest up, that an archive for this engine may leave out. */
export async function countHeldLayers(get: EngineJson, layers: readonly string[]): Promise<number> {
  const fields = async (path: string): Promise<JsonFields> =>
    new JsonFields({ body: (await get(path)) as JsonValue });
  // The containerd image store would accept the archive, and keep an image that it cannot save.
  if (await usesContainerdStore(get)) return 0;
  const images = (await fields('/images/json')).children('body').slice(0, searchedImages);
  const sharedWith = async (image: JsonFields): Promise<number> => {
    const found = (await fields(`/images/${image.text('Id')}/json`)).child('body');
    return sharedCount(layers, found?.child('RootFS')?.texts('Layers') ?? []);
  };
  let count = 0;
  for (let start = 0; start < images.length && count < layers.length; start += batchSize) {
    const batch = images.slice(start, start + batchSize);
    count = Math.max(count, ...(await Promise.all(batch.map(sharedWith))));
  }
  return count;
}

/** The untagged archive of an image without its lowest `count` layers. It saves the image twice, because the manifest follows the layers. */
export async function* archiveAbove(
  save: () => AsyncIterable<Uint8Array>,
  count: number,
): AsyncGenerator<Uint8Array> {
  let omitted: ReadonlySet<string> = new Set();
  if (count > 0) {
    await using first = readerOf(save());
    omitted = await lowerLayerFiles(first.reader, count);
  }
  await using second = readerOf(save());
  yield* untaggedArchive(second.reader, { omitted });
}

export function sharedCount(layers: readonly string[], held: readonly string[]): number {
  const firstOther = layers.findIndex((layer, index) => layer !== held[index]);
  return firstOther < 0 ? layers.length : firstOther;
}
