import type { LayerSink } from '../../../../common/ports/engine-images.ts';
import { humanBytes } from '../../../../common/pure/byte-size.ts';
import { isShoalError } from '../../../../common/pure/errors.ts';
import { withBytes } from '../../../../common/pure/progress-text.ts';
import { exportLayers, savePass } from '../../../../common/run/image-archive/layer-export.ts';
import { watched, writeLayers } from '../../../../common/run/image-archive/layer-transfer.ts';
import type { MissingLayers } from '../../../../proto/http/images.ts';
import { printable } from '../../../render/text.ts';
import {
  CliError,
  type CommandContext,
  ConnectionError,
  type DaemonApi,
  DaemonError,
} from '../../context.ts';
import { liveLines } from '../../live-lines.ts';
import { routeRequest } from '../../shoal-api.ts';
import { copyImage, type EngineImage, findCopy, getJson, platformOf, saveImage } from './engine.ts';
import type { DockerHost } from './host.ts';
import { pushImage, readPush, type Pushed } from './push-image.ts';
import { unlessOlder } from './stack-builds.ts';
import { usesContainerdStore } from '../../../../common/run/image-archive/layers.ts';
import { unlessRefused } from '../../resources.ts';

interface OwnImage {
  readonly engine: DaemonApi;
  readonly image: EngineImage;
}

interface Push extends OwnImage {
  readonly tag: string;
  readonly stack?: string;
  readonly copies?: number;
  /** False for a stack token, which may not use the manager's engine. */
  readonly isAdmin: boolean;
  /** Takes the lines about the upload, and `reportNodes` those about the copies. */
  readonly report?: ((line: string) => void) | undefined;
  readonly reportNodes?: ((line: string) => void) | undefined;
}

/** Pushes images of the client's engine. It sends the layers that the manager lacks, or the whole image where that cannot work. */
export class ImageSender {
  readonly #context: CommandContext;
  readonly #docker: DockerHost;
  /** By the image's id in its engine. */
  readonly #configs = new Map<string, Uint8Array>();
  /** The images whose layers the manager has got with another tag. */
  readonly #sent = new Set<string>();
  /** The manager's copies of pushed images. */
  readonly #copies = new Map<string, Promise<EngineImage | undefined>>();
  #activity = '';

  constructor({ context, docker }: { context: CommandContext; docker: DockerHost }) {
    this.#context = context;
    this.#docker = docker;
  }

  /** True if an engine's image is the pushed image with this id. */
  async isSame(own: OwnImage, id: string, signal: AbortSignal): Promise<boolean> {
    if (id === own.image.id) return true;
    // Only an admin may read the manager's engine.
    const found = this.#copies.get(id) ?? findCopy(this.#context.api, id, signal);
    this.#copies.set(id, found);
    const copy = await unlessRefused(found);
    return copy ? copy.content === own.image.content : (await this.#idOf(own, signal)) === id;
  }

  async push(push: Push, signal: AbortSignal): Promise<Pushed> {
    const [context, { engine, image, tag, stack, copies = 0, report }] = [this.#context, push];
    this.#activity = '';
    let bytes = 0;
    using lines = new DisposableStack();
    lines.defer(
      () => bytes > 0 && report?.(`sent ${humanBytes(bytes)} from this machine's engine`),
    );
    if (report)
      lines.use(liveLines(context, () => (this.#activity ? [`  ${this.#activity}`] : [])));
    const count = (more: number): void => this.#show(withBytes('sending', (bytes += more), 0));
    const copy = push.isAdmin ? await findCopy(context.api, image.id, signal) : undefined;
    // An untagged image may be what a failed load left behind.
    let Image = copy?.isTagged === true ? copy.id : undefined;
    let response = Image
      ? undefined
      : await this.#sendLayers(push, (more) => (bytes += more), signal);
    if (response === undefined && push.isAdmin) {
      Image ??= await copyImage({ from: engine, to: context.api, count }, image, signal);
      response = await pushImage(context, { Image, As: tag, Stack: stack, Copies: copies }, signal);
    }
    response ??= await this.#sendWhole(push, count, signal);
    if (push.reportNodes) lines.dispose();
    return await readPush(response, push.reportNodes ?? this.#show);
  }

  readonly #show = (activity: string): void => {
    this.#activity = activity;
  };

  /** Undefined if the image must be sent whole. */
  async #sendLayers(
    push: Push,
    count: (bytes: number) => void,
    signal: AbortSignal,
  ): Promise<AsyncIterable<Uint8Array> | undefined> {
    const [{ api }, { image, tag, stack = '', copies = 0 }] = [this.#context, push];
    if (image.layers.length === 0 || (await this.#mayHideOwn(push, signal))) return undefined;
    const body = { Tag: tag, Stack: stack, Layers: image.layers };
    const find = { ...routeRequest('POST /shoal/images/layers/find', { body }), isSlow: true };
    await using files = await this.#docker.openLayerFiles();
    if (files === undefined) push.report?.('cannot send single layers: cannot write to TMPDIR');
    // The node may lose a layer between the two requests.
    for (let attempt = 1; files !== undefined && attempt <= 3; attempt += 1) {
      const need = this.#sent.delete(image.id)
        ? { Missing: [], Received: {} }
        : ((await unlessOlder(api.call(find, signal))) as MissingLayers | undefined);
      if (need === undefined) return undefined;
      try {
        let exported = 0;
        const meter: LayerSink['meter'] = (blob) =>
          watched(blob, (more) => this.#show(withBytes('exporting', (exported += more), 0)));
        const config = await this.#export(push, { files, wanted: need.Missing, meter }, signal);
        const layers = writeLayers({ files, config }, need, (done, total) =>
          this.#show(
            done < total
              ? withBytes('sending', done, total)
              : `the manager unpacks ${humanBytes(total)}`,
          ),
        );
        const query = { tag, stack, id: files.digest(config), copies: String(copies) };
        const route = routeRequest('POST /shoal/images/layers', { query, body: new Uint8Array(0) });
        const upload = watched(layers, count);
        const lines = await api.stream({ ...route, body: undefined, upload, isSlow: true }, signal);
        this.#sent.add(image.id);
        return lines;
      } catch (error) {
        const status = error instanceof DaemonError ? error.status : 0;
        if (status === 409) continue;
        if (error instanceof ConnectionError) {
          const advice = 'Repeat the command: it sends only what is missing';
          throw new ConnectionError(
            `${error.message.split(/\. |\n/)[0]}. ${advice}`,
            undefined,
            error,
          );
        }
        if (!isShoalError(error) && status !== 501) throw error;
        const reason = error instanceof DaemonError ? error.detail : (error as Error).message;
        push.report?.(printable(`cannot send single layers: ${reason}`));
        break;
      }
    }
    return undefined;
  }

  /** True if an index may have the manager's platform, although the engine describes another. */
  async #mayHideOwn({ engine, image }: OwnImage, signal: AbortSignal): Promise<boolean> {
    if (!image.isIndex || image.platform === (await platformOf(this.#context.api, signal)))
      return false;
    const path = `/images/${image.id}/json?manifests=1`;
    const index = await getJson<{ Manifests: { Kind: string }[] }>(engine, path, signal);
    return index?.Manifests?.filter((one) => one?.Kind === 'image').length !== 1;
  }

  async #sendWhole(
    push: Push,
    count: (bytes: number) => void,
    signal: AbortSignal,
  ): Promise<AsyncIterable<Uint8Array>> {
    const query = { tag: push.tag, id: await this.#idOf(push, signal) };
    const input = { name: push.stack ?? '', query, body: new Uint8Array(0) };
    const route = routeRequest('POST /shoal/stacks/:name/images', input);
    const upload = watched(await saveImage(push.engine, push.image, signal), count);
    return await this.#context.api.stream(
      { ...route, body: undefined, upload, isSlow: true },
      signal,
    );
  }

  /** The id that a push gives an image. */
  async #idOf(own: OwnImage, signal: AbortSignal): Promise<string> {
    if (!(await usesContainerdStore((path) => getJson(own.engine, path, signal))))
      return own.image.id;
    try {
      return this.#docker.digest(await this.#export(own, undefined, signal));
    } catch (error) {
      throw isShoalError(error) ? new CliError(printable(error.message)) : error;
    }
  }

  /** Returns the image's config. */
  async #export(
    own: OwnImage,
    sink: LayerSink | undefined,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    const [{ engine }, { digest, exportByPush }] = [own, this.#docker];
    const image = { ...own.image, architecture: own.image.platform.split('/')[1] ?? '' };
    const known = this.#configs.get(image.id);
    if (known && !sink?.wanted.length) return known;
    const pass = savePass(() => saveImage(engine, image, signal));
    const { config } =
      (await exportByPush?.(engine, image, sink, signal)) ??
      (await exportLayers({ pass, digest }, image, sink));
    this.#configs.set(image.id, config);
    return config;
  }
}
