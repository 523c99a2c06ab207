import { humanBytes } from '../../../../common/pure/text/byte-size.ts';
import { isShoalError } from '../../../../common/pure/errors.ts';
import { withBytes } from '../../../../common/pure/text/progress-text.ts';
import { watched } from '../../../../common/run/image-archive/layer-transfer.ts';
import { usesContainerdStore } from '../../../../common/run/image-archive/layers.ts';
import { printable } from '../../../render/text.ts';
import { CliError, type CommandContext } from '../../context.ts';
import { liveLines } from '../../live-lines.ts';
import { unlessRefused } from '../../resources.ts';
import { routeRequest } from '../../shoal-api.ts';
import {
  copyImage,
  type EngineImage,
  findCopy,
  findImage,
  getJson,
  platformOf,
  saveImages,
} from './engine.ts';
import type { DockerHost } from './host.ts';
import { ImageExports, type OwnImage } from './image-exports.ts';
import { LayerSender, type Progress, type Upload } from './layer-sender.ts';
import { pushImage, readPush, type Pushed } from './push-image.ts';

type Chunks = AsyncIterable<Uint8Array>;

export interface Push extends Omit<Upload, 'progress'> {
  /** False for a stack token, which may not use the manager's engine. */
  readonly isAdmin: boolean;
  /** Takes the lines about the upload, and `reportNodes` those about the copies. */
  readonly report?: ((line: string) => void) | undefined;
  readonly reportNodes?: ((line: string) => void) | undefined;
}

/** How an image reaches the manager: as its engine's own image with that id, as layers, or whole. */
type Way = { readonly copy: string } | 'layers' | 'whole';

/** Pushes images of the client's engine, also side by side. It sends what the manager lacks, or the whole image where that cannot work. */
export class ImageSender implements AsyncDisposable {
  readonly #context: CommandContext;
  readonly #docker: DockerHost;
  readonly #exports: ImageExports;
  readonly #layers: LayerSender;
  readonly #ended = new AbortController();
  /** By the image's id in its engine. */
  readonly #progress = new Map<string, Progress & { readonly tag: string }>();
  readonly #ways = new Map<string, Promise<Way>>();
  readonly #preparing: Promise<unknown>[] = [];
  /** The manager's copies of pushed images. */
  readonly #copies = new Map<string, Promise<EngineImage | undefined>>();

  constructor({ context, docker }: { context: CommandContext; docker: DockerHost }) {
    this.#context = context;
    this.#docker = docker;
    this.#exports = new ImageExports(docker);
    this.#layers = new LayerSender({ api: context.api, docker, exports: this.#exports });
  }

  /** Says that more images may be prepared until the result is disposed of. */
  expect(): Disposable {
    return this.#exports.expect();
  }

  /** Begins to send an image's layers, unless it is the pushed image `heldId`. It moves no tag, and `push` reports a failure. */
  prepare(push: Push, heldId: string | undefined, given: AbortSignal): void {
    const signal = AbortSignal.any([given, this.#ended.signal]);
    const prepare = async (): Promise<void> => {
      using _ = this.expect();
      if (heldId !== undefined && (await this.#isCopyOf(push, heldId, signal))) return;
      if ((await this.#wayOf(push, signal)) === 'layers')
        void this.#layers.stage(this.#uploadOf(push), signal);
    };
    this.#preparing.push(Promise.allSettled([prepare()]));
  }

  /** Shows what is under way until the result is disposed of. */
  show(): Disposable {
    return liveLines(this.#context, () => {
      const busy = [...this.#progress.values()].filter(({ activity }) => activity !== '');
      const isNamed = this.#progress.size > 1 || this.#context.isBrief;
      return busy.map(({ tag, activity }) => `  ${isNamed ? `${tag}: ` : ''}${activity}`);
    });
  }

  /** True if an engine's image is the pushed image with this id. */
  async isSame(own: OwnImage, id: string, signal: AbortSignal): Promise<boolean> {
    return (await this.#isCopyOf(own, id, signal)) ?? (await this.#idOf(own, signal)) === id;
  }

  async push(push: Push, given: AbortSignal): Promise<Pushed> {
    const signal = AbortSignal.any([given, this.#ended.signal]);
    const upload = this.#uploadOf(push);
    const { progress } = upload;
    const show = (activity: string): string => (progress.activity = activity);
    using lines = new DisposableStack();
    lines.defer(() => {
      if (progress.sentBytes > 0) push.report?.(sentText(progress));
      Object.assign(progress, { activity: '', sentBytes: 0, replacedBytes: 0 });
    });
    const response = await this.#send({ ...push, progress }, signal).catch((error: unknown) =>
      this.#explainLoss(push, error, signal),
    );
    if (push.reportNodes) lines.dispose();
    return await readPush(response, push.reportNodes ?? show);
  }

  /** Ends what is under way, and removes the temporary files. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended.abort();
    await Promise.all(this.#preparing);
    await this.#layers[Symbol.asyncDispose]();
  }

  async #send(push: Push & Upload, signal: AbortSignal): Promise<Chunks> {
    const context = this.#context;
    const { engine, image, tag, stack, copies = 0, progress } = push;
    const way = await this.#wayOf(push, signal);
    const response =
      way === 'layers' && (await this.#layers.push(push, push.report ?? (() => {}), signal));
    if (response) return response;
    const count = (more: number): void => {
      progress.activity = withBytes('sending', (progress.sentBytes += more), 0);
    };
    if (!push.isAdmin) return await this.#sendWhole(push, count, signal);
    const Image =
      typeof way === 'object'
        ? way.copy
        : await copyImage({ from: engine, to: context.api, count }, image, signal);
    this.#ways.set(image.id, Promise.resolve({ copy: Image }));
    return await pushImage(context, { Image, As: tag, Stack: stack, Copies: copies }, signal);
  }

  /** Engines word the export of a missing image in several ways, so this asks whether the image still exists. */
  async #explainLoss(push: Push, error: unknown, signal: AbortSignal): Promise<never> {
    const { engine, image, tag, stack } = push;
    if (signal.aborted || engine === this.#context.api) throw error;
    const [found] = await Promise.allSettled([findImage(engine, image.id, signal)]);
    if (found.status === 'rejected' || found.value !== undefined) throw error;
    const next = stack ? 'deploy again' : 'build or pull it, and push it again';
    throw new CliError(
      `the image ${printable(tag)} has gone from the local engine, as after "docker image prune": ${next}`,
    );
  }

  #uploadOf(push: Push): Upload {
    const { image, tag } = push;
    const progress = this.#progress.getOrInsertComputed(image.id, () => ({
      tag,
      activity: '',
      sentBytes: 0,
      replacedBytes: 0,
    }));
    return { ...push, progress };
  }

  #wayOf(push: Push, signal: AbortSignal): Promise<Way> {
    const { image, isAdmin } = push;
    const choose = async (): Promise<Way> => {
      const copy = isAdmin ? await findCopy(this.#context.api, image.id, signal) : undefined;
      // An untagged image may be what a failed load left behind.
      if (copy?.isTagged === true) return { copy: copy.id };
      return image.layers.length === 0 || (await this.#mayHideOwn(push, signal))
        ? 'whole'
        : 'layers';
    };
    const way = this.#ways.getOrInsertComputed(image.id, choose);
    way.catch(() => this.#ways.delete(image.id));
    return way;
  }

  /** Undefined if only an export can tell. */
  async #isCopyOf(
    { image }: OwnImage,
    id: string,
    signal: AbortSignal,
  ): Promise<boolean | undefined> {
    if (id === image.id) return true;
    // Only an admin may read the manager's engine.
    const found = this.#copies.getOrInsertComputed(id, () =>
      findCopy(this.#context.api, id, signal),
    );
    const copy = await unlessRefused(found).catch((error: unknown) => {
      this.#copies.delete(id);
      throw error;
    });
    return copy && copy.content === image.content;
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
  ): Promise<Chunks> {
    const query = { tag: push.tag, id: await this.#idOf(push, signal) };
    const input = { name: push.stack ?? '', query, body: new Uint8Array(0) };
    const route = routeRequest('POST /shoal/stacks/:name/images', input);
    const upload = watched(await saveImages(push.engine, [push.image], signal), count);
    return await this.#context.api.stream(
      { ...route, body: undefined, upload, isSlow: true },
      signal,
    );
  }

  /** The id that a push gives an image. */
  async #idOf({ engine, image }: OwnImage, signal: AbortSignal): Promise<string> {
    if (!(await usesContainerdStore((path) => getJson(engine, path, signal)))) return image.id;
    try {
      return this.#docker.digest(await this.#exports.configOf({ engine, image }, signal));
    } catch (error) {
      throw isShoalError(error) ? new CliError(printable(error.message)) : error;
    }
  }
}

function sentText({ sentBytes, replacedBytes }: Progress): string {
  const saving =
    replacedBytes > 0 ? `, as the changes to ${humanBytes(replacedBytes)} of layers` : '';
  return `sent ${humanBytes(sentBytes)} from this machine's engine${saving}`;
}
