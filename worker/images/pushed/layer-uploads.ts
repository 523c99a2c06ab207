import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';

import type { ByteStream } from '../../../common/ports/streams.ts';
import { keeperTag } from '../../../common/pure/images/image-reference.ts';
import { JsonFields } from '../../../common/pure/text/json-fields.ts';
import { parseUntrustedJson } from '../../../common/pure/text/json.ts';
import { decodeUtf8 } from '../../../common/pure/text/utf8.ts';
import { layersOf } from '../../../common/run/image-archive/checked-layers.ts';
import * as transfer from '../../../common/run/image-archive/layer-transfer.ts';
import { TarReader } from '../../../common/run/image-archive/tar.ts';
import { isDiskFull, withRoom, type Expect, type ImageRoomParts } from '../image-room.ts';
import { lacksLayer, needsWhole, smallBytes } from './image-layers.ts';
import { LayerBases, type BaseSearch, type LayerBasesParts } from './layer-bases.ts';

const maxProofs = 4096;
const maxPlatformLength = 64;

export type LayerUploadsParts = ImageRoomParts & LayerBasesParts;

/**
 * Serves `imageStreams.receiveLayers`. A stack token may leave out, or copy parts of, only the layers of its own images, and those that its stack has sent.
 * No response tells it whether the node has another layer.
 */
export class LayerUploads {
  readonly #parts: LayerUploadsParts;
  readonly #bases: LayerBases;
  /** `STACK LAYER` for the layers that stack tokens have sent, oldest first. */
  readonly #proofs = new Set<string>();

  constructor(parts: LayerUploadsParts) {
    this.#parts = parts;
    this.#bases = new LayerBases(parts);
  }

  async serve(stream: ByteStream): Promise<void> {
    const { store } = this.#parts;
    const { signal } = stream;
    const reader = new TarReader(() => stream.read());
    const request = await transfer.readMessage(reader);
    if (request.has('ID')) {
      const receive = (): Promise<void> => this.#receive(request, reader, stream);
      await store.ifRoom(receive).catch((error: unknown) => {
        if (!needsWhole(error) || isShoalError(error, 'corrupt')) throw error;
        throw new ShoalError('notImplemented', (error as Error).message, { cause: error });
      });
      while ((await stream.read()) !== undefined);
      return;
    }
    const search: BaseSearch = {
      earlier: request.text('Earlier'),
      isGuess: request.flag('IsGuess'),
      layers: transfer.digestsOf(request.texts('Layers')),
      wanted: transfer.digestsOf(request.texts('Wanted')),
    };
    if (request.has('Wanted')) {
      for await (const chunk of this.#bases.index(search, signal)) await stream.write(chunk);
      return;
    }
    let need = await this.#need(request, search.layers, signal);
    if (need.Missing.length > 0 && (await this.#bases.obtain(search, signal)))
      need = await this.#need(request, search.layers, signal);
    await stream.write(transfer.message(need));
  }

  async #need(
    request: JsonFields,
    layers: readonly string[],
    signal: AbortSignal,
  ): Promise<transfer.LayerNeed> {
    const [mayReuse, { length: held }] = await Promise.all([
      this.#rights(request, layers, signal),
      this.#parts.engine.heldLayers(layers, signal),
    ]);
    return await this.#parts.store.need(layers, { held, sender: request.text('Stack'), mayReuse });
  }

  async #receive(request: JsonFields, reader: TarReader, stream: ByteStream): Promise<void> {
    const { engine, store } = this.#parts;
    const { signal } = stream;
    const imageId = request.text('ID');
    const sender = request.text('Stack');
    const sent = await transfer.readLayers(reader);
    const layers = transfer.digestsOf(layersOf(sent.config));
    const isStaged = request.flag('IsStaged');
    const omitted = layers.filter(
      (one) => !sent.blobs.some(({ layer, makes = layer }) => makes === one),
    );
    const reused = [...(isStaged ? [] : omitted), ...sent.bases];
    if (!reused.every(await this.#rights(request, reused, signal))) throw lacksLayer();
    using job = store.begin({ imageId, layers, work: 'scratch', signal });
    const verified = (layer: string): void => {
      const [oldest = ''] = this.#proofs.add(`${sender} ${layer}`);
      if (this.#proofs.size > maxProofs) this.#proofs.delete(oldest);
    };
    await store.receive(job, sent, { sender, verified });
    const deltas = sent.blobs.filter(({ makes }) => makes !== undefined);
    await this.#bases.rebuild(job, deltas, sent.bases);
    for (const { makes = '' } of deltas) verified(makes);
    if (isStaged) return;
    await store.keepConfig(job, sent.config);
    const config = new JsonFields(parseUntrustedJson(decodeUtf8(sent.config)));
    const platform = `${config.text('os')}/${config.text('architecture')}`;
    await stream.write(new TextEncoder().encode(platform.slice(0, maxPlatformLength)));
    const load = (expect: Expect): Promise<void> =>
      store.withHeld(job, async (held) => {
        // A copy that lacks files is replaced.
        if (held.length < layers.length || !(await engine.find(keeperTag(imageId), signal)))
          await engine.tag(await store.load(job, held, expect), keeperTag(imageId), signal);
      });
    await withRoom(this.#parts, {}, load, signal).catch(async (cause: unknown) => {
      if (!isDiskFull(cause)) throw cause;
      const stored = await store.files.list();
      if (layers.every((layer) => (stored.get(layer)?.size ?? 0) <= smallBytes)) throw cause;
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
