import type { Clock } from '../../../common/ports/clock.ts';
import {
  imageStreams,
  type EngineImages,
  type LocalImage,
} from '../../../common/ports/engine-images.ts';
import type { ImageArchives } from '../../../common/ports/image-archives.ts';
import type { Log } from '../../../common/ports/log.ts';
import type { RpcChannel } from '../../../common/ports/rpc.ts';
import type { StreamOpener } from '../../../common/ports/streams.ts';
import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { ErrorCode, isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { canonicalTag, digestOf, keeperTag } from '../../../common/pure/images/image-reference.ts';
import type { Random } from '../../../common/pure/random.ts';
import { awaitSignal } from '../../../common/run/await-signal.ts';
import { withDeadline, withStallLimit } from '../../../common/run/deadline.ts';
import { SingleFlight } from '../../../common/run/single-flight.ts';
import {
  newFindImageRequest,
  newFindTagRequest,
  newReportImageRequest,
  type FindImageResponse,
  type ImageHolder,
} from '../../../proto/gen/images.ts';
import { imageDirectoryClient } from '../../../proto/rpc/images.ts';
import { ImageIdentity } from '../../../common/run/image-archive/image-identity.ts';
import { metered } from '../../../common/run/image-archive/metered.ts';
import { readerOf, TarReader } from '../../../common/run/image-archive/tar.ts';
import { untaggedArchive } from '../../../common/run/image-archive/untagged-archive.ts';
import { deadlines } from '../../deadlines.ts';
import type { Progress } from '../../executor/contract.ts';
import { isDiskFull, withRoom, type Expect, type ImageRoomParts } from '../image-room.ts';
import { EarlyLoads } from './early-loads.ts';
import { needsWhole, type ImageLayers, type LayerJob } from './image-layers.ts';
import { fetchLayers, type LayerFetch } from './layer-streams.ts';

/** Holders that a node tries for one image. */
const maxImageSources = 8;
/** Shortest time between two progress messages of an image transfer. */
const imageProgressMs = 1000;

/** How long the error of a failed pull waits for the search of its tag. */
const tagSearchMs = 3000;
/** Pushes from this node that can be under way. */
const maxOffers = 256;

type ByteProgress = NonNullable<LayerFetch<void>['progress']>;

export interface PushedImagesParts extends ImageRoomParts {
  readonly engine: EngineImages;
  readonly archives?: ImageArchives | undefined;
  readonly store?: ImageLayers | undefined;
  /** `manager` throws while the node has no session. */
  readonly cluster: () => StreamOpener & { manager(): RpcChannel };
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}

/** Gets this node its copies of pushed images from other nodes. Concurrent requests for one image share a transfer. */
export class PushedImages {
  readonly #parts: PushedImagesParts;
  readonly #early: EarlyLoads;
  readonly #flights = new SingleFlight<string>();
  readonly #fileFlights = new SingleFlight<unknown>();
  /** The engine's ids of the images that are about to be pushed, by their ids in the cluster, oldest first. */
  readonly #offers = new Map<string, string>();
  /** The latest report of each image that is under way. */
  readonly #reports = new Map<string, Promise<void>>();
  readonly #listeners = new Set<{ readonly imageId: string; readonly progress: Progress }>();

  constructor(parts: PushedImagesParts) {
    this.#parts = parts;
    this.#early = new EarlyLoads(parts.engine);
  }

  /**
   * Ensures that the engine has the image `name:tag@id`, and returns its id in the engine.
   * @throws ShoalError `notFound` with each holder's error if no node delivers it; `unavailable` while no manager responds
   */
  async ensure(image: string, progress: Progress, signal: AbortSignal): Promise<string> {
    using _ = this.#listen(digestOf(image), progress);
    return await this.#flights.run(
      digestOf(image),
      (shared) => this.#obtain(image, shared),
      signal,
    );
  }

  /** Loads the layers of `name:tag@id` for a later `ensure`, which must come before `signal` aborts. */
  async loadEarly(image: string, holder: ImageHolder, signal: AbortSignal): Promise<void> {
    const { engine, log } = this.#parts;
    const imageId = digestOf(image);
    const load = async (expect: Expect): Promise<string | undefined> => {
      const show = this.#progressOf({ image, holder });
      let bytes = 0;
      const progress = (done: number, total?: number): void => show((bytes = done), total);
      const id = await this.#loadLayers({ image, holder, expect, sizeBytes: 0 }, progress, signal);
      if (id !== undefined) log.at('info', 'fetched a pushed image', { image, bytes });
      return id;
    };
    const unlessHeld = async (): Promise<string | undefined> =>
      (await engine.find(keeperTag(imageId), signal)) || (await engine.find(imageId, signal))
        ? undefined
        : await withRoom(this.#parts, { attempts: 1 }, load, signal);
    await this.#early.hold(imageId, unlessHeld, signal);
  }

  /** Copies the layers of `name:tag@id` that this node lacks into its files. It gives up on holders that send nothing. @throws ShoalError */
  async fetchFiles(image: string, signal: AbortSignal): Promise<void> {
    const { engine, store, clock } = this.#parts;
    let bytes = 0;
    const fetch = (inner: AbortSignal): Promise<unknown> => {
      const how: Omit<LayerFetch<void>, 'imageId'> = {
        work: 'scratch',
        signal: inner,
        progress: (done) => (bytes = done),
        use: async (job, fill) => await fill((await engine.heldLayers(job.layers, inner)).length),
      };
      return this.#tryHolders(image, (transfer) => this.#fetchLayers(transfer, how), inner);
    };
    const limit = { clock, durationMs: deadlines.earlierImageStallMs, progress: () => bytes };
    const run = (shared: AbortSignal): Promise<unknown> =>
      withStallLimit({ ...limit, signal: shared }, fetch);
    if (store) await this.#fileFlights.run(digestOf(image), run, signal);
  }

  /**
   * Returns the id under which an image of the engine is to be pushed: the digest of its config, which both kinds of image store preserve.
   * An image that was pushed under the engine's id keeps that id, so that its services do not restart.
   * @throws ShoalError `corrupt` if the engine cannot save all of it
   */
  async offer(image: LocalImage, signal: AbortSignal): Promise<string> {
    const { engine } = this.#parts;
    const { id, tags } = image;
    if (!image.hasManifest && !(await engine.usesContainerdStore(signal))) return id;
    const imageId = await engine.portableId(image, signal);
    if (tags.includes(keeperTag(id))) return id;
    this.#offers.delete(imageId);
    this.#offers.set(imageId, id);
    const [oldest = ''] = this.#offers.keys();
    if (this.#offers.size > maxOffers) this.#offers.delete(oldest);
    return imageId;
  }

  /** Makes a checked archive this node's copy. It cannot be read twice, so a full disk gets room for the sender's next attempt. */
  async keep(id: string, archive: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<void> {
    const { engine } = this.#parts;
    const load = (expect: Expect): Promise<string> => engine.load(metered(archive, expect), signal);
    const loaded = await withRoom(this.#parts, { attempts: 1 }, load, signal);
    await engine.tag(loaded, keeperTag(id), signal);
  }

  /** The engine's copy of an image, if other nodes can get it from there. */
  async sendable(imageId: string, signal: AbortSignal): Promise<LocalImage | undefined> {
    const { engine } = this.#parts;
    const image = await engine.find(keeperTag(imageId), signal);
    if (image?.hasManifest === true) return image;
    return image && (await canSend(engine, { imageId, id: image.id }, signal)) ? image : undefined;
  }

  /** True if the node has an image outside its engine. Until it is archived, the files of its transfer protect it from a prune. */
  async isStored(imageId: string): Promise<boolean> {
    const { archives, store } = this.#parts;
    return (await archives?.has(imageId)) === true || (await store?.whole(imageId)) !== undefined;
  }

  /**
   * Tells the managers whether this node can send an image. Reports of one image run in order, so that the last one is true.
   * A failure is only logged: the leader asks again.
   */
  async report(imageId: string, signal: AbortSignal): Promise<void> {
    const earlier = Promise.allSettled([this.#reports.get(imageId)]);
    const report = earlier.then(() => this.#report(imageId, signal));
    this.#reports.set(imageId, report);
    try {
      await awaitSignal(report, signal);
    } finally {
      if (this.#reports.get(imageId) === report) this.#reports.delete(imageId);
    }
  }

  /**
   * Archives `name:tag@id` from the stored layers, this engine's and another node's. Returns false if the image can be copied only whole.
   * @param checkWholeFits throws if an export of all layers would be in vain
   */
  async archiveLayers(
    image: string,
    checkWholeFits: () => Promise<void>,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { engine, store } = this.#parts;
    const imageId = digestOf(image);
    if (store === undefined) return false;
    const use = async (job: LayerJob, fill: (held: number) => Promise<unknown>): Promise<true> => {
      if ((await store.need(job.layers.slice(0, 1))).Missing.length > 0) await checkWholeFits();
      await fill(0);
      await store.archive(job);
      return true;
    };
    const orWhole = (error: unknown): undefined => {
      if (isShoalError(error, 'diskFull')) throw error;
      this.#orWhole(image, error);
    };
    const local = (await this.sendable(imageId, signal)) ?? (await engine.find(imageId, signal));
    const known = local?.layers ?? (await store.whole(imageId));
    if (known?.length === 0) return false;
    const fromHere = async (layers: readonly string[]): Promise<true> => {
      using job = store.begin({ imageId, layers, work: 'archive', signal });
      return await use(job, () => store.export(job, { image: local, wanted: layers }));
    };
    const fetch = (transfer: Transfer): Promise<true | undefined> =>
      this.#fetchLayers(transfer, { work: 'archive', signal, use }).catch(orWhole);
    const done = known
      ? await store.ifRoom(() => fromHere(known)).catch(orWhole)
      : await this.#tryHolders(image, fetch, signal);
    return done === true;
  }

  /** Passes the checked archive of `name:tag@id` to `write`, from this engine or else from another node. It loads nothing into the engine. */
  async copyInto(
    image: string,
    write: (archive: AsyncIterable<Uint8Array>) => Promise<void>,
    signal: AbortSignal,
  ): Promise<void> {
    const { engine, cluster } = this.#parts;
    const imageId = digestOf(image);
    const local = (await this.sendable(imageId, signal)) ?? (await engine.find(imageId, signal));
    try {
      if (local !== undefined) {
        await using source = readerOf(await engine.save(local.id, signal));
        await write(this.#checked(source.reader, imageId));
        return;
      }
    } catch (error) {
      // The containerd image store may have an image that it cannot save.
      if (!isShoalError(error, 'corrupt')) throw error;
    }
    const receive = async ({ holder: { nodeId } }: Transfer): Promise<void> => {
      const target = {
        nodeId,
        handler: imageStreams.send,
        request: new TextEncoder().encode(imageId),
      };
      using stream = await cluster().openStream(target, signal);
      await write(this.#checked(new TarReader(() => stream.read()), imageId));
    };
    await this.#tryHolders(image, receive, signal);
  }

  /** Adds the remedy to the error of a failed pull, if another node's engine has the tag. */
  async withPushHint(failure: ShoalError, tag: string, signal: AbortSignal): Promise<ShoalError> {
    if (digestOf(tag) !== '') return failure;
    const { clock, cluster } = this.#parts;
    try {
      const { hostname } = await withDeadline({ clock, durationMs: tagSearchMs, signal }, (inner) =>
        imageDirectoryClient(cluster().manager()).findTag(newFindTagRequest({ tag }), {
          signal: inner,
        }),
      );
      if (hostname === '') return failure;
      const hint = `${hostname} has this image: run "shoal push --from ${hostname} ${tag}", and update the service`;
      return new ShoalError('notFound', `${failure.message}. ${hint}`, {
        fields: failure.fields,
        cause: failure,
      });
    } catch (error) {
      signal.throwIfAborted();
      if (!isShoalError(error)) throw error;
      return failure;
    }
  }

  #listen(imageId: string, progress: Progress): Disposable {
    const listener = { imageId, progress };
    this.#listeners.add(listener);
    return { [Symbol.dispose]: () => this.#listeners.delete(listener) };
  }

  #tell(imageId: string, text: string): void {
    for (const listener of this.#listeners)
      if (listener.imageId === imageId) listener.progress(text);
  }

  async #obtain(image: string, signal: AbortSignal): Promise<string> {
    const { engine } = this.#parts;
    const imageId = digestOf(image);
    const keeper = keeperTag(imageId);
    let local: LocalImage | undefined;
    const early = await this.#early.take(imageId, signal);
    // An offered image is known to be whole, so it replaces an earlier copy.
    for (const reference of [this.#offers.get(imageId), imageId, keeper, early])
      if (reference !== undefined) local ??= await engine.find(reference, signal);
    const isKept = local?.tags.includes(keeper) === true;
    // A disk that is still full after a clean-up may have room for the image without the files of its layers.
    let attempts = 0;
    const load = async (expect: Expect): Promise<string> =>
      (await this.#unarchive(image, expect, signal)) ??
      (await this.#fetch(image, { expect, isWhole: (attempts += 1) > 2 }, signal));
    const id = local?.id ?? (await withRoom(this.#parts, {}, load, signal));
    if (!isKept) await engine.tag(id, keeper, signal);
    // A push that is repeated after a broken call needs the offer until here.
    this.#offers.delete(imageId);
    if (!isKept) await this.report(imageId, signal);
    return id;
  }

  async #report(imageId: string, signal: AbortSignal): Promise<void> {
    const { cluster, log } = this.#parts;
    try {
      const held =
        (await this.sendable(imageId, signal)) !== undefined || (await this.isStored(imageId));
      const directory = imageDirectoryClient(cluster().manager());
      await directory.reportImage(newReportImageRequest({ imageId, held }), { signal });
    } catch (error) {
      if (signal.aborted) return;
      if (!isShoalError(error)) throw error;
      log.at('warn', 'cannot report the copy of a pushed image', { imageId, error });
    }
  }

  /** Loads this node's archive, which needs no manager. Undefined if it has none that is whole. */
  async #unarchive(image: string, to: Expect, signal: AbortSignal): Promise<string | undefined> {
    const { engine, archives, store, log } = this.#parts;
    const imageId = digestOf(image);
    try {
      if (archives === undefined || !(await this.isStored(imageId))) return undefined;
      let id = await store?.loadStored(imageId, to, signal);
      if (id === undefined) {
        await using source = readerOf(archives.read(imageId));
        id = await engine.load(metered(this.#checked(source.reader, imageId), to), signal);
      }
      log.at('info', 'loaded a pushed image from its archive', { image });
      return id;
    } catch (error) {
      if (!isShoalError(error) || error.code === 'engineUnavailable') throw error;
      if (isDiskFull(error)) throw diskFull(image, error);
      log.at('warn', 'cannot load a pushed image from its archive', { image, error });
      return undefined;
    }
  }

  #checked(reader: TarReader, imageId: string): AsyncIterable<Uint8Array> {
    const identity = new ImageIdentity(imageId, (content) => this.#parts.engine.digest(content));
    return untaggedArchive(reader, { identity });
  }

  /** Repeats a transfer that breaks, as when a holder's daemon or engine restarts. A transfer that gets further than all before it is progress. */
  async #fetch(
    image: string,
    how: Pick<Load, 'expect' | 'isWhole'>,
    signal: AbortSignal,
  ): Promise<string> {
    await this.report(digestOf(image), signal);
    const { clock } = this.#parts;
    let endMs: number | undefined;
    let pauseMs = 1000;
    let least = Infinity;
    const arrived = (left: number): void => {
      if (left < least) [least, endMs, pauseMs] = [left, undefined, 1000];
    };
    for (; ; pauseMs *= 2) {
      try {
        return await this.#tryHolders(
          image,
          (one) => this.#load({ ...one, ...how, arrived }, signal),
          signal,
        );
      } catch (error) {
        endMs ??= clock.nowMs() + deadlines.imageResendMs;
        const isTransient = isShoalError(error) && error.fields['isTransient'] === true;
        if (!isTransient || clock.nowMs() >= endMs) throw error;
      }
      await clock.sleep(pauseMs, signal);
    }
  }

  async #tryHolders<Result>(
    image: string,
    receive: (transfer: Transfer) => Promise<Result>,
    signal: AbortSignal,
  ): Promise<Result> {
    const { holders, sizeBytes } = await this.#lookUp(image, signal);
    const reasons: string[] = [];
    let isTransient = false;
    // A random order spreads the load over the holders.
    const sources = holders
      .map((holder) => ({ holder, rank: holder.down ? 2 ** 32 : this.#parts.random.u32() }))
      .toSorted((left, right) => left.rank - right.rank)
      .slice(0, maxImageSources);
    for (const { holder } of sources) {
      try {
        if (holder.down) throw new ShoalError('unavailable', 'the node is down');
        return await receive({ image, sizeBytes, holder });
      } catch (error) {
        signal.throwIfAborted();
        if (!isShoalError(error)) throw error;
        if (error.code === 'diskFull' || error.code === 'engineUnavailable') throw error;
        if (isDiskFull(error)) throw diskFull(image, error);
        isTransient ||= !holder.down && ErrorCode[error.code].retry !== 'never';
        reasons.push(`${holder.hostname}: ${error.message}`);
      }
    }
    if (reasons.length === 0) throw unobtainable(image, 'no node has a copy; push it again');
    throw unobtainable(image, `no node can send it (${reasons.join('; ')})`, isTransient);
  }

  async #lookUp(image: string, signal: AbortSignal): Promise<FindImageResponse> {
    try {
      const request = newFindImageRequest({ imageId: digestOf(image) });
      return await imageDirectoryClient(this.#parts.cluster().manager()).findImage(request, {
        signal,
      });
    } catch (cause) {
      if (isShoalError(cause, 'notFound')) throw unobtainable(image, cause.message);
      // A timeout would fail the task, although it is not the task's fault.
      if (isShoalError(cause, 'timeout'))
        throw new ShoalError('unavailable', 'the manager does not respond', { cause });
      throw cause;
    }
  }

  /** Asks for the missing layers, and then for the whole archive if the holder or this node needs that. */
  async #load(transfer: Load, signal: AbortSignal): Promise<string> {
    const { engine, cluster, log } = this.#parts;
    const { image, sizeBytes, holder, arrived, expect } = transfer;
    const imageId = digestOf(image);
    const show = this.#progressOf(transfer);
    let bytes = 0;
    const progress = (done: number, total?: number): void => {
      if (total !== undefined && done > 0) arrived(total - (bytes = done));
      show(done, total);
    };
    progress(0, sizeBytes);
    let id = await this.#loadLayers(transfer, progress, signal).catch((error: unknown) =>
      this.#orWhole(image, error),
    );
    if (id === undefined) {
      const request = new TextEncoder().encode(imageId);
      const target = { nodeId: holder.nodeId, handler: imageStreams.send, request };
      using stream = await cluster().openStream(target, signal);
      bytes = 0;
      const reader = new TarReader(async () => {
        const chunk = await stream.read();
        progress(bytes + (chunk?.length ?? 0), sizeBytes);
        return chunk;
      });
      id = await engine.load(metered(this.#checked(reader, imageId), expect), signal);
    }
    log.at('info', 'fetched a pushed image', { image, bytes });
    return id;
  }

  #progressOf({ image, holder }: Pick<Transfer, 'image' | 'holder'>): ByteProgress {
    const { clock } = this.#parts;
    let shownAtMs = -Infinity;
    return (done, total) => {
      if (clock.nowMs() - shownAtMs < imageProgressMs) return;
      shownAtMs = clock.nowMs();
      const amount =
        total === undefined
          ? `exporting, ${humanBytes(done)}`
          : `${humanBytes(Math.min(done, total))} of ${humanBytes(total)}`;
      this.#tell(
        digestOf(image),
        `fetching ${canonicalTag(image)} from ${holder.hostname}: ${amount}`,
      );
    };
  }

  async #loadLayers(
    transfer: Omit<Load, 'arrived'>,
    progress: ByteProgress,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const { store } = this.#parts;
    const imageId = digestOf(transfer.image);
    return await this.#fetchLayers(transfer, {
      work: 'scratch',
      signal,
      progress,
      use: async (job, fetch) =>
        await store?.withHeld(
          job,
          (held) => fetch(held.length).then(() => store.load(job, held, transfer.expect)),
          (first) => this.#listen(first, (text) => first === imageId || this.#tell(imageId, text)),
        ),
    });
  }

  /** Undefined if the node has no place for layers. */
  async #fetchLayers<Result>(
    { image, holder: { nodeId }, isWhole }: Transfer,
    fetch: Omit<LayerFetch<Result>, 'imageId'>,
  ): Promise<Result | undefined> {
    const { store, cluster } = this.#parts;
    const imageId = digestOf(image);
    if (store === undefined || isWhole === true) return undefined;
    const target = {
      nodeId,
      handler: imageStreams.sendLayers,
      request: new TextEncoder().encode(imageId),
    };
    using stream = await cluster().openStream(target, fetch.signal);
    return await store.ifRoom(() => fetchLayers(store, stream, { ...fetch, imageId }));
  }

  #orWhole(image: string, error: unknown): undefined {
    if (!needsWhole(error)) throw error;
    this.#parts.log.at('info', 'copying a pushed image whole', { image, reason: String(error) });
  }
}

/**
 * True if other nodes can check this node's copy, whose id in the engine is `id`, against `imageId`. The classic image store discards
 * manifests, so it can run an image that was pushed under a manifest's digest, but cannot pass it on.
 */
export async function canSend(
  engine: Pick<EngineImages, 'usesContainerdStore'>,
  { imageId, id }: { readonly imageId: string; readonly id: string },
  signal: AbortSignal,
): Promise<boolean> {
  return id === imageId || (await engine.usesContainerdStore(signal));
}

interface Transfer {
  readonly image: string;
  readonly sizeBytes: number;
  readonly holder: ImageHolder;
  readonly isWhole?: boolean;
}

type Load = Transfer & { readonly arrived: (bytesLeft: number) => void; readonly expect: Expect };

function diskFull(image: string, cause: ShoalError): ShoalError {
  const { message } = unobtainable(image, `the disk of this node is full: ${cause.message}`);
  return new ShoalError('notFound', message, { cause });
}

function unobtainable(image: string, reason: string, isTransient = false): ShoalError {
  const fields = { isTransient };
  return new ShoalError('notFound', `No such image: ${canonicalTag(image)}: ${reason}`, { fields });
}
