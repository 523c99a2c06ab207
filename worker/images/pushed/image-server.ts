import {
  imageStreams,
  type EngineImages,
  type LocalImage,
} from '../../../common/ports/engine-images.ts';
import type { ImageArchives } from '../../../common/ports/image-archives.ts';
import type { Chunks } from '../../../common/ports/layer-files.ts';
import type { RpcHandler } from '../../../common/ports/rpc.ts';
import type { ByteStream, StreamHandler } from '../../../common/ports/streams.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { digestOf, keeperTag } from '../../../common/pure/images/image-reference.ts';
import { decodeUtf8 } from '../../../common/pure/text/utf8.ts';
import { withCheckedLayers } from '../../../common/run/image-archive/checked-layers.ts';
import { ImageIdentity, isDigest } from '../../../common/run/image-archive/image-identity.ts';
import { readerOf, TarReader } from '../../../common/run/image-archive/tar.ts';
import { untaggedArchive } from '../../../common/run/image-archive/untagged-archive.ts';
import {
  newDescribeImageResponse,
  newDropImageResponse,
  newImageHolder,
  newKeepImagesResponse,
} from '../../../proto/gen/images.ts';
import { newPlatform } from '../../../proto/gen/specs.ts';
import { nodeImagesHandlers } from '../../../proto/rpc/images.ts';
import { ImageKeeper, type ImageKeeperParts } from './image-keeper.ts';
import { ImageLayers, needsWhole, onlyWhole } from './image-layers.ts';
import { sendLayers } from './layer-streams.ts';
import { LayerUploads, type LayerUploadsParts } from './layer-uploads.ts';
import { PushedImages, type PushedImagesParts } from './pushed-images.ts';

const maxLoads = 3;

interface Holder {
  readonly engine: EngineImages;
  readonly archives: ImageArchives | undefined;
  readonly images: PushedImages;
}

/** A node's pushed images, with the calls and streams through which other nodes reach them. */
export interface ImageServer {
  readonly images: PushedImages;
  /** Undefined if the node has no place for archives. */
  readonly keeper: ImageKeeper | undefined;
  readonly calls: readonly RpcHandler[];
  readonly streams: readonly StreamHandler[];
  /** Streams what `docker save` writes for a pushed image. */
  readonly archive: (imageId: string, signal: AbortSignal) => AsyncIterable<Uint8Array>;
  /** Makes such an archive this node's copy, unless it has one, tells the managers, and protects the copy from a prune. */
  readonly load: (imageId: string, read: () => Chunks, signal: AbortSignal) => Promise<void>;
}

function imageCalls(
  { engine, images }: Holder,
  keeper: ImageKeeper | undefined,
): readonly RpcHandler[] {
  const requireKeeper = (): ImageKeeper => {
    if (keeper === undefined) throw new ShoalError('notImplemented', 'the node keeps no archives');
    return keeper;
  };
  return nodeImagesHandlers({
    describeImage: async ({ reference, forPush }, { signal }) => {
      const image = await engine.find(reference, signal);
      if (image === undefined) throw new ShoalError('notFound', 'its engine has no such image');
      const { id: imageId, os, architecture, sizeBytes } = image;
      const portableId = forPush ? await images.offer(image, signal) : '';
      const platform = newPlatform({ os, architecture });
      return newDescribeImageResponse({ imageId, portableId, platform, sizeBytes });
    },
    dropImage: async ({ imageId }, { signal }) => {
      await keeper?.drop(imageId);
      await engine.remove(keeperTag(imageId), signal);
      return newDropImageResponse();
    },
    listImages: (_request, { signal }) => requireKeeper().inventory(signal),
    keepImages: async (request, { signal }) => {
      await requireKeeper().keep(request, signal);
      return newKeepImagesResponse();
    },
    archiveImage: async (request, { signal }) => {
      await requireKeeper().protect(request, signal);
      return newKeepImagesResponse();
    },
  });
}

export function imageServer(
  parts: PushedImagesParts & Pick<ImageKeeperParts, 'room' | 'directory'>,
): ImageServer {
  const { engine, archives } = parts;
  const store = archives && new ImageLayers({ ...parts, archives });
  const images = new PushedImages({ ...parts, store });
  const holder = { engine, archives, images };
  const keeper =
    archives && store && new ImageKeeper({ ...parts, archives, images, leases: store.leases });
  const calls = imageCalls(holder, keeper);
  const archive: ImageServer['archive'] = (imageId, signal) => readKept(holder, imageId, signal);
  const streams: readonly StreamHandler[] = [
    {
      name: imageStreams.send,
      roles: ['manager', 'worker'],
      serve: async (stream, request) => {
        for await (const chunk of archive(decodeUtf8(request), stream.signal))
          await stream.write(chunk);
      },
    },
    {
      name: imageStreams.fetch,
      roles: ['manager'],
      serve: (stream, request) => fetch(holder, decodeUtf8(request), stream),
    },
    {
      name: imageStreams.receive,
      roles: ['manager'],
      serve: (stream, request) => receive(holder, decodeUtf8(request), stream),
    },
    ...(store ? layerStreams(holder, { ...parts, store, images }) : []),
  ];
  return {
    images,
    keeper,
    calls,
    streams,
    archive,
    load: (...job) => load({ ...holder, keeper }, ...job),
  };
}

async function load(
  { engine, images, keeper }: Holder & Pick<ImageServer, 'keeper'>,
  imageId: string,
  read: () => Chunks,
  signal: AbortSignal,
): Promise<void> {
  const tag = keeperTag(imageId);
  // A prune can remove the copy before its archive is complete.
  for (let attempt = 0; attempt < maxLoads; attempt += 1) {
    if ((await engine.find(tag, signal)) === undefined) {
      await using source = readerOf(read());
      const identity = new ImageIdentity(imageId, (content) => engine.digest(content));
      await images.keep(imageId, untaggedArchive(source.reader, { identity }), signal);
    }
    await images.report(imageId, signal);
    const sizeBytes = (await engine.find(tag, signal))?.sizeBytes ?? 0;
    await keeper?.protect({ image: `${tag}@${imageId}`, sizeBytes }, signal);
    if ((await images.isStored(imageId)) || (await engine.find(tag, signal))) return;
  }
  throw new ShoalError('notFound', 'the image was removed from its engine');
}

/** Checks the archive even if the engine has the image, so that knowing an id does not give a client that image. */
async function receive(holder: Holder, imageId: string, stream: ByteStream): Promise<void> {
  const { engine, images } = holder;
  const { signal } = stream;
  const identity = new ImageIdentity(imageId, (content) => engine.digest(content));
  const untagged = untaggedArchive(new TarReader(() => stream.read()), {
    identity,
    refusesIndex: true,
  });
  const archive = withCheckedLayers(untagged, imageId, engine);
  if ((await engine.find(keeperTag(imageId), signal)) === undefined)
    await images.keep(imageId, archive, signal);
  else for await (const _ of archive);
  // Padding may follow the archive's end marker.
  while ((await stream.read()) !== undefined);
}

/** The engine's copy, or undefined if only the node's files have the image. A copy needs the keeper tag, so that no node can read the engine's other images. */
async function keptCopy(
  { images }: Holder,
  imageId: string,
  signal: AbortSignal,
): Promise<LocalImage | undefined> {
  const image = await images.sendable(imageId, signal);
  if (image !== undefined || (await images.isStored(imageId))) return image;
  await images.report(imageId, signal);
  throw new ShoalError('notFound', 'the image was removed from its engine');
}

async function* readKept(holder: Holder, imageId: string, signal: AbortSignal): Chunks {
  checkId(imageId);
  try {
    const image = await keptCopy(holder, imageId, signal);
    yield* image
      ? await holder.engine.save(image.id, signal)
      : (holder.archives?.read(imageId) ?? []);
  } catch (cause) {
    throw forReceiver(cause);
  }
}

function layerStreams(holder: Holder, parts: LayerUploadsParts): readonly StreamHandler[] {
  const { store } = parts;
  const uploads = new LayerUploads(parts);
  const send = async (stream: ByteStream, request: Uint8Array): Promise<void> => {
    const imageId = decodeUtf8(request);
    checkId(imageId);
    try {
      // While this node loads the image, it sends the files that it has verified.
      const isArriving = store.leases.isInUse(imageId) && (await store.config(imageId));
      const image = await (isArriving
        ? holder.images.sendable(imageId, stream.signal)
        : keptCopy(holder, imageId, stream.signal));
      await store.ifRoom(() => sendLayers(store, { imageId, image }, stream));
    } catch (cause) {
      throw needsWhole(cause) ? onlyWhole() : forReceiver(cause);
    }
  };
  const loadEarly = async ({ signal }: ByteStream, request: Uint8Array): Promise<void> => {
    const [image = '', nodeId = '', hostname = ''] = decodeUtf8(request).split(' ');
    checkId(digestOf(image));
    await holder.images.loadEarly(image, newImageHolder({ nodeId, hostname }), signal);
  };
  return [
    { name: imageStreams.loadEarly, roles: ['manager'], serve: loadEarly },
    { name: imageStreams.sendLayers, roles: ['manager', 'worker'], serve: send },
    { name: imageStreams.receiveLayers, roles: ['manager'], serve: (one) => uploads.serve(one) },
  ];
}

function checkId(imageId: string): void {
  if (!isDigest(imageId)) throw new ShoalError('invalidArgument', 'the request names no image id');
}

/** The receiver must not take an error for one of its own engine. */
function forReceiver(cause: unknown): unknown {
  return isShoalError(cause) ? new ShoalError('unavailable', cause.message, { cause }) : cause;
}

/** Progress is dropped while the manager does not read it. */
async function fetch({ images }: Holder, image: string, stream: ByteStream): Promise<void> {
  let writing: Promise<void> | undefined;
  const written = (): void => {
    writing = undefined;
  };
  const progress = (text: string): void => {
    writing ??= stream.write(new TextEncoder().encode(`${text}\n`)).then(written, written);
  };
  const { signal } = stream;
  await images.ensure(image, progress, signal);
  await images.report(digestOf(image), signal);
  await writing;
}
