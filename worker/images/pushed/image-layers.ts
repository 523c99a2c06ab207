import type { Clock } from '../../../common/ports/clock.ts';
import type { DiskRoom } from '../../../common/ports/disk-room.ts';
import type {
  EngineImages,
  HeldLayer,
  LayerSink,
  LocalImage,
} from '../../../common/ports/engine-images.ts';
import type { ImageArchives } from '../../../common/ports/image-archives.ts';
import type { LayerBlob, LayerFiles, Meter } from '../../../common/ports/layer-files.ts';
import { concatBytes } from '../../../common/pure/text/bytes.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { layersOf } from '../../../common/run/image-archive/checked-layers.ts';
import {
  layerArchive,
  listedLayers,
  type LayeredImage,
} from '../../../common/run/image-archive/layer-archive.ts';
import { watched } from '../../../common/run/image-archive/layer-transfer.ts';
import type { LayerNeed, readLayers } from '../../../common/run/image-archive/layer-transfer.ts';
import { metered } from '../../../common/run/image-archive/metered.ts';
import { damaged } from '../../../common/run/image-archive/tar.ts';
import { Lanes } from '../../../common/run/lanes.ts';
import { isDiskFull, type Expect } from '../image-room.ts';
import { LayerLeases } from './layer-leases.ts';
import { awaitSignal } from '../../../common/run/await-signal.ts';

/** A transfer of this size is never refused, because the whole image would take more room. An export claims room in such steps. */
export const smallBytes: number = 2 ** 24;

export interface ImageLayersParts {
  readonly engine: EngineImages;
  readonly archives: ImageArchives;
  readonly room: DiskRoom;
  /** A directory on the disk of the archives. */
  readonly directory: string;
  readonly clock: Clock;
}

/** The work on one image. It keeps the image's files until it is disposed of. */
export interface LayerJob extends Disposable {
  readonly imageId: string;
  readonly layers: readonly string[];
  readonly work: 'archive' | 'scratch';
  readonly signal: AbortSignal;
}

/** Moves an image's layers between the node's files, its engine and a stream. Each step leaves out what its target has. */
export class ImageLayers {
  readonly leases: LayerLeases;
  readonly files: LayerFiles;
  readonly #parts: ImageLayersParts;
  /** Images with the same lowest layer take turns, so that it is exported once. */
  readonly #exports = new Lanes(4);
  /** The images on their way into the engine, by the lowest layer that it lacks of each. */
  readonly #arrivals = new Map<
    string,
    { readonly imageId: string; readonly done: Promise<unknown> }
  >();

  constructor(parts: ImageLayersParts) {
    this.#parts = parts;
    this.files = parts.archives.layers;
    this.leases = new LayerLeases(parts.clock);
  }

  begin(job: Omit<LayerJob, symbol>): LayerJob {
    return { ...job, ...this.leases.hold(job.imageId, job.layers) };
  }

  /** Undefined if the files lack it. */
  async config(imageId: string): Promise<Uint8Array | undefined> {
    const blob = (await this.files.list()).get(imageId);
    return blob?.digest === imageId ? await this.read(blob) : undefined;
  }

  /** An image's layers, if the files have all of it. */
  async whole(imageId: string): Promise<readonly string[] | undefined> {
    const config = await this.config(imageId);
    const layers = config && layersOf(config);
    return layers && (await this.need(layers)).Missing.length === 0 ? layers : undefined;
  }

  async read(blob: LayerBlob): Promise<Uint8Array> {
    return concatBytes(await Array.fromAsync(this.files.read(blob)));
  }

  /** What a sender must supply: the layers that the files lack above the engine's lowest `held`, and those that it may not reuse. */
  async need(
    layers: readonly string[],
    { held = 0, sender = '', mayReuse = (): boolean => true }: Partial<Reuse> = {},
  ): Promise<LayerNeed> {
    const stored = await this.files.list();
    const lacking = layers.filter((one, at) => !mayReuse(one) || (at >= held && !stored.has(one)));
    const Missing = [...new Set(lacking)];
    return { Missing, Received: await this.files.partial(Missing, sender) };
  }

  /** Stores the blobs that `writeLayers` wrote. @throws ShoalError `corrupt` if that is not the job's image */
  async receive(
    job: LayerJob,
    { config, blobs, each }: Awaited<ReturnType<typeof readLayers>>,
    { sender = '', verified }: { sender?: string; verified?: (layer: string) => void } = {},
  ): Promise<void> {
    const { imageId, layers } = job;
    if (this.files.digest(config) !== imageId || layersOf(config).join() !== layers.join())
      throw damaged('holds another image');
    if (
      blobs.length > layers.length ||
      blobs.some(({ layer, makes = layer }) => !layers.includes(makes))
    )
      throw damaged('has a layer that its config does not name');
    const bytes = blobs.reduce((sum, { size }) => sum + size, 0);
    using _ = await this.#claim(job, bytes, bytes);
    using _deltas = this.leases.hold(
      imageId,
      blobs.map(({ layer }) => layer),
    );
    await each(async (blob, rest) => {
      await this.files.receive(blob, sender, rest);
      verified?.(blob.layer);
    });
  }

  /** With its config, the node takes any stored layer for a part of the image. */
  async keepConfig({ imageId }: LayerJob, config: Uint8Array): Promise<void> {
    if (!(await this.config(imageId))) await this.files.add([config], [imageId]);
  }

  /** Claims room for content whose size shows only while it is written. */
  meter(job: LayerJob, progress?: (bytes: number) => unknown): Meter {
    let bytes = 0;
    let claimed = 0;
    const count = async (more: number): Promise<void> => {
      job.signal.throwIfAborted();
      bytes += more;
      await progress?.(bytes);
      if (bytes <= claimed) return;
      claimed += smallBytes;
      using _ = await this.#claim(job, Math.min(bytes, smallBytes), bytes);
    };
    return (chunks) => watched(chunks, count);
  }

  /**
   * Calls `bring` with the layers that the engine has. Images that lack the same layer take turns, so that it is sent and unpacked once.
   * @param waitsFor is called with the id of the image that goes first
   */
  async withHeld<Result>(
    { imageId, layers, signal }: LayerJob,
    bring: (held: readonly HeldLayer[]) => Promise<Result>,
    waitsFor?: (imageId: string) => Disposable,
  ): Promise<Result> {
    for (;;) {
      const held = await this.#parts.engine.heldLayers(layers, signal);
      const key = layers[held.length] ?? imageId;
      const first = this.#arrivals.get(key);
      if (first === undefined) {
        const running = bring(held).finally(() => this.#arrivals.delete(key));
        this.#arrivals.set(key, { imageId, done: Promise.allSettled([running]) });
        return await running;
      }
      using _ = waitsFor?.(first.imageId);
      await awaitSignal(first.done, signal);
    }
  }

  /** Ensures that the files have the `wanted` layers, and returns the config. @throws ShoalError `notImplemented` if the image can move only whole */
  async export(job: LayerJob, { image, wanted, progress }: Export): Promise<Uint8Array> {
    const { imageId, layers, signal } = job;
    const { files } = this;
    const stored = async (): Promise<Uint8Array | undefined> =>
      (await this.need(wanted)).Missing.length === 0 ? await this.config(imageId) : undefined;
    const run = async (): Promise<Uint8Array> => {
      const sink: LayerSink = { files, wanted, meter: this.meter(job, progress) };
      const config = image && (await this.#parts.engine.export(image, sink, signal));
      if (config === undefined || files.digest(config) !== imageId) throw onlyWhole();
      await files.add([config], [imageId]);
      return config;
    };
    const inTurn = async (): Promise<Uint8Array> => (await stored()) ?? (await run());
    return (await stored()) ?? (await this.#exports.run(layers[0] ?? '', inTurn, signal));
  }

  /** Loads the files above the layers that the engine has, and returns the image's id there. */
  async load(job: LayerJob, held: readonly HeldLayer[], expect: Expect): Promise<string> {
    const { imageId: portableId, layers, signal } = job;
    const { files } = this;
    const { config, blobs: stored } = await this.#blobs(job, held.length);
    const load = (blobs: readonly LayerBlob[], read: LayerFiles['read']): Promise<string> => {
      const image = { config, held, blobs };
      const archive = metered(layerArchive({ digest: files.digest, read }, image), expect);
      return this.#parts.engine.load(archive, signal, {
        portableId,
        layers,
        listed: listedLayers(image),
      });
    };
    try {
      // The containerd store keeps what it has got of a damaged blob, and continues from there at the next load.
      for (const blob of stored) for await (const _ of files.read(blob));
      return await load(stored, (blob) => files.read(blob));
    } catch (error) {
      // The damaged file is gone.
      if (isShoalError(error, 'corrupt')) throw lacksLayer();
      if (!isShoalError(error, 'engineRefused') || isDiskFull(error)) throw error;
    }
    // The engine may not know the compression, which the first sender of a layer has chosen for all.
    const sources = new Map<LayerBlob, LayerBlob>();
    for (const blob of stored) {
      let size = 0;
      for await (const chunk of files.readPlain(blob)) size += chunk.length;
      sources.set({ ...blob, digest: blob.layer, size }, blob);
    }
    return await load([...sources.keys()], (blob) => files.readPlain(sources.get(blob) ?? blob));
  }

  /** Undefined unless the files and the engine have all of the image between them. */
  async loadStored(imageId: string, to: Expect, signal: AbortSignal): Promise<string | undefined> {
    const config = await this.config(imageId);
    if (config === undefined) return undefined;
    using job = this.begin({ imageId, layers: layersOf(config), work: 'scratch', signal });
    return await this.withHeld(job, (held) => this.load(job, held, to)).catch((error: unknown) => {
      if (isShoalError(error, 'conflict') || needsWhole(error)) return undefined;
      throw error;
    });
  }

  /** Makes the files the image's archive. */
  async archive(job: LayerJob): Promise<void> {
    const { config, blobs } = await this.#blobs(job, 0);
    using _ = await this.#claim(job, 1, 1);
    await this.#parts.archives.adopt(job.imageId, [config, ...blobs]);
  }

  /** Runs `work`. If that finds no room, it removes the files that nothing uses. @throws ShoalError `diskFull` then */
  async ifRoom<Result>(work: () => Promise<Result>): Promise<Result> {
    try {
      return await work();
    } catch (cause) {
      if (!isShoalError(cause, 'diskFull') && !isShoalError(cause, 'limitExceeded')) throw cause;
      this.leases.end();
      await this.#parts.archives.sweep(this.leases.has);
      throw new ShoalError('diskFull', cause.message, { cause });
    }
  }

  async #blobs(job: LayerJob, from: number): Promise<Omit<LayeredImage, 'held'>> {
    const stored = await this.files.list();
    const blobOf = (layer: string): LayerBlob => {
      const blob = stored.get(layer);
      if (blob === undefined) throw lacksLayer();
      return blob;
    };
    return { config: blobOf(job.imageId), blobs: job.layers.slice(from).map(blobOf) };
  }

  #claim({ work: given, signal }: LayerJob, bytes: number, total: number): Promise<Disposable> {
    const { room, directory: path } = this.#parts;
    const work = given === 'scratch' && total <= smallBytes ? 'image' : given;
    const what = given === 'archive' ? 'the archive' : "a copy of the image's layers";
    return room.claim({ work, what, wants: [{ path, bytes }] }, signal);
  }
}

interface Reuse {
  readonly held: number;
  readonly sender: string;
  readonly mayReuse: (layer: string) => boolean;
}

interface Export {
  /** The engine's copy. */
  readonly image: LocalImage | undefined;
  readonly wanted: readonly string[];
  readonly progress?: (bytes: number) => unknown;
}

export function onlyWhole(): ShoalError {
  return new ShoalError('notImplemented', 'the node can move this image only whole');
}

export function lacksLayer(): ShoalError {
  return new ShoalError('conflict', 'the node lacks a layer that was not sent');
}

/** True if a transfer of layers has failed in a way that one of the whole archive may not. That needs no files on either node. */
export function needsWhole(error: unknown): boolean {
  const codes = [
    'notImplemented',
    'diskFull',
    'storageFailed',
    'corrupt',
    'engineRefused',
  ] as const;
  return !isDiskFull(error) && codes.some((code) => isShoalError(error, code));
}
