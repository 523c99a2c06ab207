import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import type { EngineImages } from '../../../common/ports/engine-images.ts';
import type { ByteStream } from '../../../common/ports/streams.ts';
import { keeperTag } from '../../../common/pure/image-reference.ts';
import type { JsonFields } from '../../../common/pure/json-fields.ts';
import { layersOf } from '../../../common/run/image-archive/checked-layers.ts';
import * as transfer from '../../../common/run/image-archive/layer-transfer.ts';
import { TarReader } from '../../../common/run/image-archive/tar.ts';
import { isDiskFull, withRoom, type Expect, type ImageRoomParts } from '../image-room.ts';
import { lacksLayer, needsWhole, smallBytes, type ImageLayers } from './image-layers.ts';

const maxProofs = 4096;

export interface LayerUploadsParts extends ImageRoomParts {
  readonly engine: EngineImages;
  readonly store: ImageLayers;
}

/**
 * Serves `imageStreams.receiveLayers`. A stack token may leave out only the layers of its own images, and those that its stack has sent.
 * No response tells it whether the node has another layer.
 */
export class LayerUploads {
  readonly #parts: LayerUploadsParts;
  /** `STACK LAYER` for the layers that stack tokens have sent, oldest first. */
  readonly #proofs = new Set<string>();

  constructor(parts: LayerUploadsParts) {
    this.#parts = parts;
  }

  async serve(stream: ByteStream): Promise<void> {
    const [{ engine, store }, { signal }] = [this.#parts, stream];
    const reader = new TarReader(() => stream.read());
    const request = await transfer.readMessage(reader);
    if (request.has('ID')) {
      const receive = (): Promise<void> => this.#receive(request, reader, signal);
      await store.ifRoom(receive).catch((error: unknown) => {
        if (!needsWhole(error) || isShoalError(error, 'corrupt')) throw error;
        throw new ShoalError('notImplemented', (error as Error).message, { cause: error });
      });
      while ((await stream.read()) !== undefined);
      return;
    }
    const layers = transfer.digestsOf(request.texts('Layers'));
    const [mayReuse, { length: held }] = await Promise.all([
      this.#rights(request, layers, signal),
      engine.heldLayers(layers, signal),
    ]);
    const reuse = { held, sender: request.text('Stack'), mayReuse };
    await stream.write(transfer.message(await store.need(layers, reuse)));
  }

  async #receive(request: JsonFields, reader: TarReader, signal: AbortSignal): Promise<void> {
    const { engine, store } = this.#parts;
    const [imageId, sender] = [request.text('ID'), request.text('Stack')];
    const sent = await transfer.readLayers(reader);
    const layers = transfer.digestsOf(layersOf(sent.config));
    const omitted = layers.filter((layer) => !sent.blobs.some((blob) => blob.layer === layer));
    if (!omitted.every(await this.#rights(request, omitted, signal))) throw lacksLayer();
    using job = store.begin({ imageId, layers, work: 'scratch', signal });
    const verified = (layer: string): void => {
      const [oldest = ''] = this.#proofs.add(`${sender} ${layer}`);
      if (this.#proofs.size > maxProofs) this.#proofs.delete(oldest);
    };
    await store.receive(job, sent, { sender, verified });
    const load = async (expect: Expect): Promise<void> => {
      const held = await engine.heldLayers(layers, signal);
      // A copy that lacks files is replaced.
      if (held.length < layers.length || !(await engine.find(keeperTag(imageId), signal)))
        await engine.tag(await store.load(job, held, expect), keeperTag(imageId), signal);
    };
    await withRoom(this.#parts, {}, load, signal).catch((cause: unknown) => {
      if (!isDiskFull(cause) || sent.blobs.every(({ size }) => size <= smallBytes)) throw cause;
      throw new ShoalError('diskFull', 'the disk has no room for them and the image', { cause });
    });
  }

  /** Says which of `layers` the sender may leave out. */
  async #rights(
    request: JsonFields,
    layers: readonly string[],
    signal: AbortSignal,
  ): Promise<(layer: string) => boolean> {
    if (request.flag('IsAdmin')) return () => true;
    const { engine, store } = this.#parts;
    const own = new Set(
      layers.filter((one) => this.#proofs.has(`${request.text('Stack')} ${one}`)),
    );
    const stored = await store.files.list();
    for (const imageId of request.texts('Own')) {
      if (layers.every((layer) => own.has(layer))) break;
      const config = stored.get(imageId);
      const known =
        config?.digest === imageId
          ? layersOf(await store.read(config))
          : (await engine.find(keeperTag(imageId), signal))?.layers;
      for (const layer of known ?? []) own.add(layer);
    }
    return (layer) => own.has(layer);
  }
}
