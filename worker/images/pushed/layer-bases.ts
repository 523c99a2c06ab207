import type { EngineImages, LocalImage } from '../../../common/ports/engine-images.ts';
import type { PlainLayer, SentBlob } from '../../../common/ports/layer-files.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { digestOf, keeperTag } from '../../../common/pure/images/image-reference.ts';
import { errorOf, orUndefined } from '../../../common/run/failures.ts';
import { layersOf } from '../../../common/run/image-archive/checked-layers.ts';
import { applyDelta } from '../../../common/run/image-archive/layer-delta.ts';
import { writeIndex } from '../../../common/run/image-archive/layer-parts.ts';
import { message, watched } from '../../../common/run/image-archive/layer-transfer.ts';
import { inBlocks } from '../../../common/run/image-archive/tar.ts';
import { lacksLayer, type ImageLayers, type LayerJob } from './image-layers.ts';
import type { PushedImages } from './pushed-images.ts';

const indexChunkBytes = 2 ** 15;

export interface LayerBasesParts {
  readonly engine: EngineImages;
  readonly store: ImageLayers;
  readonly images: Pick<PushedImages, 'fetchFiles'>;
}

/** An image that a client is about to send. */
export interface BaseSearch {
  /** The pushed image that it probably replaces, as `name:tag@id`. */
  readonly earlier: string;
  /** True if only the name of a service links the two. */
  readonly isGuess: boolean;
  readonly layers: readonly string[];
  readonly wanted: readonly string[];
}

/** The layers of an earlier image as the bases of deltas. The caller checks that the sender may use them. */
export class LayerBases {
  readonly #parts: LayerBasesParts;

  constructor(parts: LayerBasesParts) {
    this.#parts = parts;
  }

  /** A pushed image's layers, as far as this node knows them, and the engine's copy. */
  async describe(
    imageId: string,
    signal: AbortSignal,
  ): Promise<{ readonly layers: readonly string[]; readonly image: LocalImage | undefined }> {
    const { engine, store } = this.#parts;
    const image = await engine.find(keeperTag(imageId), signal);
    const config = await store.config(imageId);
    return { image, layers: image?.layers ?? (config && layersOf(config)) ?? [] };
  }

  /** Gets the earlier image from another node if this one has lost it, so that the client need not send it. Returns true if it did. */
  async obtain({ earlier, isGuess }: BaseSearch, signal: AbortSignal): Promise<boolean> {
    const { engine, store, images } = this.#parts;
    const imageId = digestOf(earlier);
    if (imageId === '' || isGuess) return false;
    if ((await engine.find(keeperTag(imageId), signal)) || (await store.whole(imageId)))
      return false;
    return (await errorOf(images.fetchFiles(earlier, signal), signal)) === undefined;
  }

  /** Yields a message with the `Bases`, and then the index of their parts. */
  async *index(search: BaseSearch, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    const { store } = this.#parts;
    const imageId = digestOf(search.earlier);
    const { layers = [], image } = imageId === '' ? {} : await this.describe(imageId, signal);
    using job = store.begin({ imageId, layers, work: 'scratch', signal });
    const wanted = replacedLayers(layers, search);
    if (wanted.length > 0) await orUndefined(store.export(job, { image, wanted }), signal);
    const stored = await store.files.list();
    const bases = wanted.flatMap((layer) => stored.get(layer) ?? []);
    yield message({ Bases: bases.map(({ layer }) => layer) });
    const meter = store.meter(job);
    const plain = bases.map((blob) => store.files.unpack(blob, meter));
    yield* inBlocks(writeIndex(plain, store.files.digest), indexChunkBytes);
  }

  /** Stores the layers that the received deltas describe. @throws ShoalError `conflict` if the client must send them whole */
  async rebuild(
    job: LayerJob,
    deltas: readonly SentBlob[],
    bases: readonly string[],
  ): Promise<void> {
    const { store } = this.#parts;
    const { files } = store;
    const meter = store.meter(job);
    const rebuild = async (): Promise<void> => {
      await using opened = new AsyncDisposableStack();
      opened.use(store.leases.hold(job.imageId, bases));
      const stored = await files.list();
      const plain = new Array<PlainLayer>();
      for (const layer of deltas.length > 0 ? bases : []) {
        const blob = stored.get(layer);
        if (blob === undefined) throw lacksLayer();
        plain.push(opened.use(await files.openPlain(blob, meter)));
      }
      for (const { layer, makes = '' } of deltas) {
        const delta = stored.get(layer);
        const records = delta && watched(files.readPlain(delta), () => job.signal.throwIfAborted());
        const made =
          records && (await files.pack(applyDelta(records, plain), { layer: makes, meter }));
        if (made === undefined) throw new ShoalError('corrupt', 'its digest differs');
      }
    };
    const cause = await errorOf(rebuild(), job.signal);
    for (const layer of bases) await files.removePlain(layer);
    if (cause)
      throw new ShoalError('conflict', `cannot rebuild a layer: ${cause.message}`, { cause });
  }
}

/** With as many layers as before, a layer probably replaces the one at its position. */
function replacedLayers(
  earlier: readonly string[],
  { layers, wanted, isGuess }: BaseSearch,
): readonly string[] {
  if (isGuess && earlier[0] !== layers[0]) return [];
  const isReplaced = (layer: string, at: number): boolean =>
    !layers.includes(layer) &&
    (earlier.length !== layers.length || wanted.includes(layers[at] ?? ''));
  return [...new Set(earlier.filter(isReplaced))];
}
