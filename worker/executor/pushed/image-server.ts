import {
  imageStreams,
  type EngineImages,
  type LocalImage,
} from '../../../common/ports/engine-images.ts';
import type { RpcHandler } from '../../../common/ports/rpc.ts';
import type { ByteStream, StreamHandler } from '../../../common/ports/streams.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { digestOf, keeperTag } from '../../../common/pure/image-reference.ts';
import { decodeUtf8, encodeUtf8 } from '../../../common/pure/utf8.ts';
import { archiveAbove } from '../../../common/run/image-archive/layers.ts';
import { ImageIdentity } from '../../../common/run/image-archive/image-identity.ts';
import { readerOf, tarFile } from '../../../common/run/image-archive/tar.ts';
import { untaggedArchive } from '../../../common/run/image-archive/untagged-archive.ts';
import { newDescribeImageResponse, newDropImageResponse } from '../../../proto/gen/images.ts';
import { newPlatform } from '../../../proto/gen/specs.ts';
import { nodeImagesHandlers } from '../../../proto/rpc/images.ts';
import { canSend, PushedImages, type PushedImagesParts } from './pushed-images.ts';

type Chunks = AsyncIterable<Uint8Array>;

interface Holder {
  readonly engine: EngineImages;
  readonly images: PushedImages;
}

/** A node's pushed images, with the calls and streams through which other nodes reach them. */
export interface ImageServer {
  readonly images: PushedImages;
  readonly calls: readonly RpcHandler[];
  readonly streams: readonly StreamHandler[];
  /** Streams what `docker save` writes for a pushed image. */
  readonly archive: (imageId: string, signal: AbortSignal) => AsyncIterable<Uint8Array>;
  /** Makes such an archive this node's copy, unless it has one, and tells the managers. */
  readonly load: (imageId: string, archive: Chunks, signal: AbortSignal) => Promise<void>;
}

export function imageServer(parts: PushedImagesParts): ImageServer {
  const { engine } = parts;
  const images = new PushedImages(parts);
  const calls = nodeImagesHandlers({
    describeImage: async ({ reference, forPush }, { signal }) => {
      const image = await engine.find(reference, signal);
      if (image === undefined) throw new ShoalError('notFound', 'its engine has no such image');
      const { id: imageId, os, architecture, sizeBytes } = image;
      const portableId = forPush ? await images.offer(image, signal) : '';
      const platform = newPlatform({ os, architecture });
      return newDescribeImageResponse({ imageId, portableId, platform, sizeBytes });
    },
    dropImage: async ({ imageId }, { signal }) => {
      await engine.remove(keeperTag(imageId), signal);
      return newDropImageResponse();
    },
  });
  const archive: ImageServer['archive'] = (imageId, signal) =>
    readKept({ engine, images }, imageId, ({ id }) => saved(engine, id, signal), signal);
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
      serve: (stream, request) => fetch({ engine, images }, decodeUtf8(request), stream),
    },
    {
      name: imageStreams.sendMissing,
      roles: ['manager', 'worker'],
      serve: async (stream, request) => {
        const read = (image: LocalImage): Chunks => missingLayers(engine, image, stream);
        for await (const chunk of readKept(
          { engine, images },
          decodeUtf8(request),
          read,
          stream.signal,
        ))
          await stream.write(chunk);
      },
    },
  ];
  return { images, calls, streams, archive, load: (...job) => load({ engine, images }, ...job) };
}

async function load(
  { engine, images }: Holder,
  imageId: string,
  archive: Chunks,
  signal: AbortSignal,
): Promise<void> {
  let id = (await engine.find(keeperTag(imageId), signal))?.id;
  if (id === undefined) {
    await using source = readerOf(archive);
    const identity = new ImageIdentity(imageId, (content) => engine.digest(content));
    id = await engine.load(untaggedArchive(source.reader, { identity }), signal);
    await engine.tag(id, keeperTag(imageId), signal);
  }
  await images.report(imageId, await canSend(engine, { imageId, id }, signal), signal);
}

async function* saved(engine: EngineImages, imageId: string, signal: AbortSignal): Chunks {
  yield* await engine.save(imageId, signal);
}

/** See `imageStreams.sendMissing`. */
async function* missingLayers(
  engine: EngineImages,
  { id, layers }: LocalImage,
  stream: ByteStream,
): Chunks {
  yield tarFile('layers', encodeUtf8(layers.join(' ')));
  // One byte is enough: an image has at most 127 layers.
  const [held = 0] = (await stream.read()) ?? [];
  const save = (): Chunks => saved(engine, id, stream.signal);
  yield* held === 0 ? save() : archiveAbove(save, held);
}

/** Reads only images that have the keeper tag, so that no node can read the engine's other images. */
async function* readKept(
  { engine, images }: Holder,
  imageId: string,
  read: (image: LocalImage) => Chunks,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  if (!/^sha256:[0-9a-f]{64}$/.test(imageId))
    throw new ShoalError('invalidArgument', 'the request names no image id');
  try {
    const image = await engine.find(keeperTag(imageId), signal);
    if (image === undefined || !(await canSend(engine, { imageId, id: image.id }, signal))) {
      await images.report(imageId, false, signal);
      throw new ShoalError('notFound', 'the image was removed from its engine');
    }
    yield* read(image);
  } catch (cause) {
    // The receiver must not take this for an error of its own engine.
    throw isShoalError(cause) ? new ShoalError('unavailable', cause.message, { cause }) : cause;
  }
}

/** Progress is dropped while the manager does not read it. */
async function fetch({ engine, images }: Holder, image: string, stream: ByteStream): Promise<void> {
  let writing: Promise<void> | undefined;
  const written = (): void => {
    writing = undefined;
  };
  const progress = (text: string): void => {
    writing ??= stream.write(encodeUtf8(`${text}\n`)).then(written, written);
  };
  const { signal } = stream;
  const imageId = digestOf(image);
  const id = await images.ensure(image, progress, signal);
  await images.report(imageId, await canSend(engine, { imageId, id }, signal), signal);
  await writing;
}
