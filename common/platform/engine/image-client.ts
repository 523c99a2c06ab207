import { majorVersionIn } from '../../pure/volumes/database-versions.ts';
import type {
  EngineImages,
  ExportedImage,
  HeldLayer,
  ImageContent,
  LayerSink,
  LocalImage,
} from '../../ports/engine-images.ts';
import { repositoryOf, splitImageReference } from '../../pure/images/image-reference.ts';
import { limits } from '../../pure/limits.ts';
import { usesContainerdStore } from '../../run/image-archive/layers.ts';
import { loadImage } from '../../run/image-archive/load.ts';
import { exportLayers, savePass } from '../../run/image-archive/layer-export.ts';
import { HeldLayers, wholeImage } from './held-layers.ts';
import type { EngineRequest, exportByPush } from './push-export.ts';

import { digestLayer, sha256 } from './layer-digest.ts';
import { listOf, member, numberOf, parseEngineJson, textOf, textsOf } from './parse.ts';
import { engineError, type EngineCall, type EngineTransport } from './transport.ts';
import { enginePullSilenceMs } from './limits.ts';
import { isRegistryRefusal } from '../../pure/images/registry-auth.ts';
import { awaitSignal } from '../../run/await-signal.ts';
import { SecureContexts } from './registry-request.ts';
import { listTags } from './registry-tags.ts';
import { unlessCode } from '../../run/failures.ts';

/** Time for the engine to save or load one image. */
const imageTransferMs = 3_600_000;
/** Time for all pages of a repository's tags. */
const tagListMs = 30_000;

/** Saves, loads and tags images. */
export class EngineImageClient implements EngineImages {
  readonly digestLayer: EngineImages['digestLayer'] = digestLayer;
  readonly digest: EngineImages['digest'] = sha256;
  readonly #transport: EngineTransport;
  readonly #byPush: typeof exportByPush | undefined;
  readonly #held = new HeldLayers();
  /** The listings in progress, which all stacks with the repository and the login share. */
  readonly #listings = new Map<string, Promise<readonly string[]>>();
  readonly #contexts = new SecureContexts();

  constructor(transport: EngineTransport, byPush?: typeof exportByPush) {
    this.#byPush = byPush;
    this.#transport = transport;
  }

  async find(reference: string, signal: AbortSignal): Promise<LocalImage | undefined> {
    const call = { ...imageCall('GET', reference, '/json'), accept: [404] };
    const { statusCode, text } = await this.#transport.request(call, signal);
    if (statusCode === 404) return undefined;
    const image = parseEngineJson(text);
    return {
      id: textOf(image, 'Id'),
      os: textOf(image, 'Os'),
      architecture: textOf(image, 'Architecture'),
      sizeBytes: numberOf(image, 'Size'),
      tags: textsOf(image, 'RepoTags'),
      layers: textsOf(member(image, 'RootFS'), 'Layers'),
      hasManifest: textOf(member(image, 'Descriptor'), 'digest') !== '',
    };
  }

  async lookUp(
    reference: string,
    registryAuth: string,
    signal: AbortSignal,
  ): ReturnType<EngineImages['lookUp']> {
    const path = `/distribution/${reference}/json`;
    const headers = registryAuth === '' ? {} : { 'x-registry-auth': registryAuth };
    const call = {
      method: 'GET',
      path,
      headers,
      accept: [401, 403, 404, 500],
      relaysRegistry: true,
      ...slow,
    } as const;
    const { statusCode, text } = await this.#transport.request(call, signal);
    const body = parseEngineJson(text);
    const refusal = textOf(body, 'message');
    if (isRegistryRefusal(statusCode, refusal)) return { refusal };
    if (statusCode !== 200) throw engineError(statusCode, refusal);
    const architectures = listOf(body, 'Platforms').map((one) => textOf(one, 'architecture'));
    return { digest: textOf(member(body, 'Descriptor'), 'digest'), architectures };
  }

  listTags(image: string, registryAuth: string, signal: AbortSignal): Promise<readonly string[]> {
    const key = `${repositoryOf(image)} ${registryAuth}`;
    const list = async (limit: AbortSignal): Promise<readonly string[]> => {
      const config = member(await this.#get('/info', limit), 'RegistryConfig');
      return await listTags({ image, registryAuth, config, contexts: this.#contexts }, limit);
    };
    const listing =
      this.#listings.get(key) ??
      list(AbortSignal.timeout(tagListMs)).finally(() => this.#listings.delete(key));
    this.#listings.set(key, listing);
    return awaitSignal(listing, signal);
  }

  async describeBuild(
    reference: string,
    signal: AbortSignal,
  ): ReturnType<EngineImages['describeBuild']> {
    const { text } = await this.#transport.request(imageCall('GET', reference, '/json'), signal);
    const image = parseEngineJson(text);
    const content = ['Created', 'RootFS', 'Config'].map((key) => member(image, key));
    return {
      created: textOf(image, 'Created'),
      database: majorVersionIn(textsOf(member(image, 'Config'), 'Env')),
      fingerprint: sha256(new TextEncoder().encode(JSON.stringify(content))),
    };
  }

  async usesContainerdStore(signal: AbortSignal): Promise<boolean> {
    return await usesContainerdStore((path) => this.#get(path, signal));
  }

  async heldLayers(layers: readonly string[], signal: AbortSignal): Promise<readonly HeldLayer[]> {
    return await this.#held.find(
      {
        get: (path) => unlessRefused(this.#get(path, signal)),
        isContainerd: await this.usesContainerdStore(signal),
        readManifest: async (id) => (await unlessRefused(this.#wholeContent(id, signal)))?.listed,
      },
      layers,
    );
  }

  async export(local: LocalImage, sink: LayerSink, signal: AbortSignal): Promise<Uint8Array> {
    const image = { ...local, isTagged: local.tags.length > 0 };
    return (await this.#pushOut(image, sink, signal)) ?? (await this.#saveOut(image, sink, signal));
  }

  async portableId(local: LocalImage, signal: AbortSignal): Promise<string> {
    const known = (await this.#wholeContent(local.id, signal))?.portableId;
    return known ?? sha256(await this.#saveOut({ ...local, isTagged: false }, undefined, signal));
  }

  async list(
    repository: string,
    signal: AbortSignal,
  ): Promise<readonly Pick<LocalImage, 'id' | 'tags'>[]> {
    const filters = encodeURIComponent(JSON.stringify({ reference: [repository] }));
    const call = imageCall('GET', 'json', `?filters=${filters}`);
    const images = parseEngineJson((await this.#transport.request(call, signal)).text);
    return (Array.isArray(images) ? images : []).map((image: unknown) => ({
      id: textOf(image, 'Id'),
      tags: textsOf(image, 'RepoTags'),
    }));
  }

  async save(reference: string, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>> {
    const call = { ...imageCall('GET', reference, '/get'), ...slow };
    return await this.#transport.stream(call, enginePullSilenceMs, signal);
  }

  async load(
    archive: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
    content?: ImageContent,
  ): Promise<string> {
    const loaded = await loadImage({
      get: (path) => this.#get(path, signal),
      isOwn: content !== undefined,
      load: () => this.#upload(archive, signal),
      remove: (id) => this.#transport.request(imageCall('DELETE', id, ''), signal),
      failure: (message) => engineError(500, message),
    });
    if (content) this.#held.note(loaded, content);
    return loaded;
  }

  async tag(imageId: string, reference: string, signal: AbortSignal): Promise<void> {
    const { name, tag } = splitImageReference(reference);
    const query = new URLSearchParams({ repo: name, tag }).toString();
    await this.#transport.request(imageCall('POST', imageId, `/tag?${query}`), signal);
  }

  async remove(reference: string, signal: AbortSignal): Promise<void> {
    const call = { ...imageCall('DELETE', reference, '?force=1'), accept: [404] };
    await this.#transport.request(call, signal);
  }

  /** Undefined unless the containerd store has all the image's blobs. A push would not notice that it lacks one. */
  async #wholeContent(id: string, signal: AbortSignal): Promise<ImageContent | undefined> {
    const image = await wholeImage((path) => this.#get(path, signal), id);
    if (image && !this.#held.known.get(id)?.listed) await this.#pushOut(image, undefined, signal);
    return image && this.#held.known.get(id);
  }

  async #pushOut(
    image: ExportedImage,
    sink: LayerSink | undefined,
    signal: AbortSignal,
  ): Promise<Uint8Array | undefined> {
    const send: EngineRequest = (call, until) =>
      this.#transport.stream(
        { ...call, ...slow, relaysRegistry: true },
        enginePullSilenceMs,
        until,
      );
    const { config, layers: listed = [] } = (await this.#byPush?.(send, image, sink, signal)) ?? {};
    if (config) this.#held.note(image.id, { ...image, listed, portableId: sha256(config) });
    return config;
  }

  async #saveOut(
    image: ExportedImage,
    sink: LayerSink | undefined,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    const pass = savePass(() => this.save(image.id, signal));
    return (await exportLayers({ pass, digest: sha256 }, [image], sink))(image).config;
  }

  async #get(path: string, signal: AbortSignal): Promise<unknown> {
    const call = { ...imageCall('GET', '', ''), path, accept: [404] };
    const { statusCode, text } = await this.#transport.request(call, signal);
    return statusCode === 404 ? undefined : parseEngineJson(text);
  }

  async #upload(
    archive: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<readonly unknown[]> {
    const failed = new AbortController();
    async function* upload(): AsyncGenerator<Uint8Array> {
      try {
        yield* archive;
      } catch (error) {
        // The transport then reports this error instead of a broken connection.
        failed.abort(error);
        throw error;
      }
    }
    const headers = { 'content-type': 'application/x-tar' };
    const { text } = await this.#transport.request(
      { method: 'POST', path: '/images/load?quiet=1', headers, upload: upload(), ...slow },
      AbortSignal.any([signal, failed.signal]),
    );
    const lines = text.split('\n').filter((line) => line.startsWith('{'));
    return lines.map((line) => parseEngineJson(line));
  }
}

const slow = { pool: 'wait', limitMs: imageTransferMs } as const;

function imageCall(method: EngineCall['method'], reference: string, rest: string): EngineCall {
  const name = reference.split('/').map(encodeURIComponent).join('/');
  return { method, path: `/images/${name}${rest}`, pool: 'call', limitMs: limits.engineWorkMs };
}

/** An engine fails to inspect an image that is damaged, or that it is removing. */
function unlessRefused<Result>(call: Promise<Result>): Promise<Result | undefined> {
  return unlessCode('engineRefused', call);
}
