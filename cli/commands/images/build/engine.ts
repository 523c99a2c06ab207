import { majorVersionIn } from '../../../../common/pure/volumes/database-versions.ts';
import { isShoalError } from '../../../../common/pure/errors.ts';
import { digestOf, keeperTag } from '../../../../common/pure/images/image-reference.ts';
import { archiveAbove, countHeldLayers } from '../../../../common/run/image-archive/layers.ts';
import { loadImage } from '../../../../common/run/image-archive/load.ts';
import { metered } from '../../../../common/run/image-archive/metered.ts';
import { watched } from '../../../../common/run/image-archive/layer-transfer.ts';
import type { Image, Version } from '../../../../proto/http/docker-responses.ts';
import type { Sparse } from '../../../../proto/http/sparse.ts';
import { printable } from '../../../render/text.ts';
import { CliError, type DaemonApi, DaemonError } from '../../context.ts';
import { isNotFound, unlessNotFound, unlessRefused } from '../../resources.ts';
import { routeRequest } from '../../shoal-api.ts';

interface InspectedImage extends Image {
  readonly Os: string;
  readonly Config?: Image['Config'] & { readonly Env?: readonly string[] | null };
  readonly RepoDigests: readonly string[] | null;
}

export interface EngineImage {
  readonly id: string;
  readonly layers: readonly string[];
  readonly isTagged: boolean;
  /** True if it may hold several platforms. */
  readonly isIndex: boolean;
  /** Equal for the same image in both kinds of image store, which compute different ids. */
  readonly content: string;
  readonly platform: string;
  /** `name@digest` for each repository that it was pulled from or pushed to. */
  readonly digests: readonly string[];
  /** True in the containerd image store, whose `digests` also name an image that no registry has. */
  readonly hasOwnDigest: boolean;
  /** The version of the database in it, such as `Redis 8.6`, or empty. */
  readonly database: string;
}

/** Reads a path of the Engine API. Undefined for status 404. */
export async function getJson<Body = object>(
  api: DaemonApi,
  path: string,
  signal: AbortSignal,
): Promise<Sparse<Body>> {
  return (await unlessNotFound(api.call({ method: 'GET', path }, signal))) as
    | Sparse<Body>
    | undefined;
}

function imagePath(reference: string): string {
  return `/images/${reference.split('/').map(encodeURIComponent).join('/')}`;
}

export async function findImage(
  api: DaemonApi,
  reference: string,
  signal: AbortSignal,
): Promise<EngineImage | undefined> {
  const image = await getJson<InspectedImage>(api, `${imagePath(reference)}/json`, signal);
  if (image === undefined) return undefined;
  const layers = image?.RootFS?.Layers ?? [];
  // Engines differ in the empty settings that they list, and in the classic builder's records.
  const settings = Object.entries(image?.Config ?? {})
    .filter(([key]) => key !== 'Image' && key !== 'Hostname')
    .map(([key, value]) => `${key}=${JSON.stringify(value)}`)
    .filter((setting) => !/^\w+=(?:null|false|""|\[\]|\{\})$/.test(setting));
  const content = JSON.stringify([image?.Architecture ?? '', layers, settings.toSorted()]);
  const isTagged = (image?.RepoTags ?? []).length > 0;
  const isIndex = /index|list/.test(image?.Descriptor?.mediaType ?? '');
  const database = majorVersionIn((image?.Config?.Env ?? []).map(String));
  return { ...originOf(image), layers, isTagged, isIndex, content, database };
}

function originOf(
  image: Sparse<InspectedImage>,
): Pick<EngineImage, 'id' | 'platform' | 'digests' | 'hasOwnDigest'> {
  const id = image?.Id ?? '';
  const digests = image?.RepoDigests ?? [];
  const platform = `${image?.Os ?? ''}/${image?.Architecture ?? ''}`;
  return { id, platform, digests, hasOwnDigest: digests.map(digestOf).includes(id) };
}

/** Finds an image by its id, or as the copy of the pushed image with that id. */
export async function findCopy(
  api: DaemonApi,
  id: string,
  signal: AbortSignal,
): Promise<EngineImage | undefined> {
  return (await findImage(api, id, signal)) ?? (await findImage(api, keeperTag(id), signal));
}

/** Like `findImage`, but an engine that refuses the request has no such image. */
export async function findOwnImage(
  api: DaemonApi,
  reference: string,
  signal: AbortSignal,
): Promise<EngineImage | undefined> {
  return await unlessRefused(findImage(api, reference, signal));
}

/** Streams what `docker save` writes. */
export function saveImages(
  api: DaemonApi,
  images: readonly Pick<EngineImage, 'id'>[],
  signal: AbortSignal,
): Promise<AsyncIterable<Uint8Array>> {
  const query = { names: images.map(({ id }) => id) };
  return api.stream({ method: 'GET', path: '/images/get', query, isSlow: true }, signal);
}

/** The engine's platform, such as `linux/amd64`. */
export async function platformOf(api: DaemonApi, signal: AbortSignal): Promise<string> {
  const version = await getJson<Version>(api, '/version', signal);
  return `${version?.Os ?? ''}/${version?.Arch ?? ''}`;
}

export async function* jsonLines(chunks: AsyncIterable<Uint8Array>): AsyncGenerator {
  const decoder = new TextDecoder();
  let rest = '';
  for await (const chunk of chunks) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) if (line.startsWith('{')) yield JSON.parse(line);
  }
}

/** Copies an image without its tags, and without the layers that `to` has in a classic store. Returns its id there. */
export async function copyImage(
  { from, to, count }: { from: DaemonApi; to: DaemonApi; count: (bytes: number) => void },
  image: EngineImage,
  signal: AbortSignal,
): Promise<string> {
  async function* save(): AsyncGenerator<Uint8Array> {
    yield* await saveFor({ from, to }, image, signal);
  }
  async function* archive(held: number): AsyncGenerator<Uint8Array> {
    try {
      yield* watched(archiveAbove(save, held), count);
    } catch (error) {
      throw isShoalError(error) ? new CliError(printable(error.message)) : error;
    }
  }
  const held = await countHeldLayers((path) => getJson(to, path, signal), image.layers);
  try {
    return await load(to, archive(held), signal);
  } catch (error) {
    if (held === 0 || !(error instanceof DaemonError)) throw error;
    return await load(to, archive(0), signal);
  }
}

/** An engine saves an image of several platforms as one of its own platform, unless it is asked for another. */
async function saveFor(
  { from, to }: { readonly from: DaemonApi; readonly to: DaemonApi },
  { id, isIndex }: EngineImage,
  signal: AbortSignal,
): Promise<AsyncIterable<Uint8Array>> {
  const request = { method: 'GET', path: `${imagePath(id)}/get`, isSlow: true } as const;
  const wanted = isIndex ? await platformOf(to, signal) : undefined;
  if (wanted !== undefined && wanted !== (await platformOf(from, signal))) {
    const [os, architecture] = wanted.split('/');
    const query = { platform: JSON.stringify({ os, architecture }) };
    try {
      return await from.stream({ ...request, query }, signal);
    } catch (error) {
      // The image may be meant for nodes of another platform than the manager's.
      if (!isNotFound(error)) throw error;
    }
  }
  return await from.stream(request, signal);
}

async function load(
  api: DaemonApi,
  archive: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): Promise<string> {
  const upload = metered(archive, async ({ bytes: Bytes, inodes: Inodes }) => {
    const body = { ID: '', Phase: 'load', Bytes, Inodes } as const;
    const request = routeRequest('POST /shoal/builds/room', { body });
    // The load may fit although the daemon cannot free the space.
    await Promise.allSettled([api.call({ ...request, isSlow: true }, signal)]);
  });
  const request = { path: '/images/load', query: { quiet: '1' }, upload, isSlow: true };
  return await loadImage({
    get: (path) => getJson(api, path, signal),
    load: async () => {
      const lines: unknown[] = [];
      for await (const line of jsonLines(await api.stream({ method: 'POST', ...request }, signal)))
        lines.push(line);
      return lines;
    },
    remove: (id) => api.call({ method: 'DELETE', path: imagePath(id) }, signal),
    failure: (message) => new DaemonError(500, printable(`the manager's engine: ${message}`)),
  });
}
