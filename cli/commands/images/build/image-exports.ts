import type { ExportedImage, LayerSink } from '../../../../common/ports/engine-images.ts';
import { isShoalError } from '../../../../common/pure/errors.ts';
import { exportLayers, savePass } from '../../../../common/run/image-archive/layer-export.ts';
import { Lanes } from '../../../../common/run/lanes.ts';
import { Wakeup } from '../../../../common/run/wakeup.ts';
import type { DaemonApi } from '../../context.ts';
import { type EngineImage, saveImages } from './engine.ts';
import type { DockerHost } from './host.ts';

const parallelExports = 4;
const maxKnownBlobs = 256;

export interface OwnImage {
  readonly engine: DaemonApi;
  readonly image: EngineImage;
}

export interface ExportRequest extends OwnImage {
  readonly sink?: LayerSink | undefined;
  /** What `expect` has returned for this export. */
  readonly expected?: Disposable | undefined;
  /** Called if the engine must export the whole image. */
  readonly isWhole?: () => void;
}

interface Batch {
  readonly requests: ExportRequest[];
  saved?: Promise<unknown>;
}

/** Gets configs and layers out of one engine. If it can export only whole images, they share one export, which has each layer once. */
export class ImageExports {
  readonly #docker: DockerHost;
  /** By the image's id in its engine. */
  readonly #configs = new Map<string, Uint8Array>();
  readonly #pushes = new Lanes(parallelExports);
  readonly #expected = new Set<Disposable>();
  readonly #arrived = new Wakeup();
  #batch: Batch = { requests: [] };
  /** The latest whole export. */
  #saved: Promise<unknown> | undefined;

  constructor(docker: DockerHost) {
    this.#docker = docker;
  }

  /** Says that more exports may follow. A whole export waits until the result is disposed of. */
  expect(): Disposable {
    const expected = {
      [Symbol.dispose]: (): void => {
        this.#expected.delete(expected);
        this.#arrived.notify();
      },
    };
    this.#expected.add(expected);
    return expected;
  }

  /** Returns an image's config. An export that is expected or under way supplies it. @throws ShoalError */
  async configOf(own: OwnImage, signal: AbortSignal): Promise<Uint8Array> {
    while (this.#expected.size > 0 && !this.#configs.has(own.image.id))
      await this.#arrived.next(signal);
    if (!this.#configs.has(own.image.id)) await Promise.allSettled([this.#saved]);
    return await this.export(own, signal);
  }

  /** Stores the wanted layers, and returns the image's config. @throws ShoalError */
  async export(request: ExportRequest, signal: AbortSignal): Promise<Uint8Array> {
    using _ = request.expected;
    const { engine, image, sink } = request;
    const stored = await sink?.files.list();
    const known = this.#configs.get(image.id);
    if (known && (sink?.wanted ?? []).every((layer) => stored?.has(layer))) return known;
    const byPush = async (): Promise<{ readonly config: Uint8Array } | undefined> =>
      await this.#docker.exportByPush?.(engine, exportedOf(image), sink, signal);
    const { config } = (await this.#pushes.run(image.id, byPush, signal)) ?? {};
    if (config) this.#configs.set(image.id, config);
    else await this.#saveWithOthers(request, signal);
    return this.#configs.get(image.id) ?? new Uint8Array(0);
  }

  /** Waits until aborted exports have removed their tags. */
  idle(): Promise<void> {
    return this.#pushes.idle();
  }

  async #saveWithOthers(request: ExportRequest, signal: AbortSignal): Promise<void> {
    const batch = this.#batch;
    batch.requests.push(request);
    request.isWhole?.();
    this.#saved = batch.saved ??= this.#saveWhenComplete(batch, signal);
    request.expected?.[Symbol.dispose]();
    try {
      await batch.saved;
    } catch (error) {
      // One image that the engine cannot save must not fail the others.
      if (batch.requests.length === 1 || !isShoalError(error, 'corrupt')) throw error;
      await this.#save([request], signal);
    }
  }

  async #saveWhenComplete({ requests }: Batch, signal: AbortSignal): Promise<void> {
    try {
      while (this.#expected.size > 0) await this.#arrived.next(signal);
    } finally {
      this.#batch = { requests: [] };
    }
    await this.#save(requests, signal);
  }

  async #save(requests: readonly ExportRequest[], signal: AbortSignal): Promise<void> {
    const [first] = requests;
    if (first === undefined) return;
    const images = [
      ...new Map(requests.map(({ image }) => [image.id, exportedOf(image)])).values(),
    ];
    const sinks = requests.flatMap(({ sink }) => (sink?.wanted.length ? sink : []));
    const sink = sinks[0] && { ...sinks[0], wanted: sinks.flatMap(({ wanted }) => wanted) };
    // An archive says only at its end which blob is which layer. The blobs of the last export are mostly those that the cluster has.
    const hint = this.#docker.hint?.('exported blobs');
    const pass = savePass(() => saveImages(first.engine, images, signal));
    const exporter = { pass, digest: this.#docker.digest, known: new Set(hint?.last.split(' ')) };
    const exportOf = await exportLayers(exporter, images, sink);
    for (const image of images) this.#configs.set(image.id, exportOf(image).config);
    const blobs = images.flatMap((image) => exportOf(image).layers.map(({ digest }) => digest));
    hint?.save([...new Set([...blobs, ...exporter.known])].slice(0, maxKnownBlobs).join(' '));
  }
}

function exportedOf(image: EngineImage): ExportedImage {
  return { ...image, architecture: image.platform.split('/')[1] ?? '' };
}
