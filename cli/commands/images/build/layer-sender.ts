import type { LayerFiles, Meter } from '../../../../common/ports/layer-files.ts';
import { humanBytes } from '../../../../common/pure/text/byte-size.ts';
import { isShoalError, ShoalError } from '../../../../common/pure/errors.ts';
import { withBytes } from '../../../../common/pure/text/progress-text.ts';
import { awaitSignal } from '../../../../common/run/await-signal.ts';
import {
  type Deltas,
  type LayerNeed,
  watched,
  writeLayers,
} from '../../../../common/run/image-archive/layer-transfer.ts';
import { Lanes } from '../../../../common/run/lanes.ts';
import type { LayerQuery, MissingLayers } from '../../../../proto/http/images.ts';
import { printable } from '../../../render/text.ts';
import { type ApiRequest, ConnectionError, type DaemonApi, DaemonError } from '../../context.ts';
import { routeRequest } from '../../shoal-api.ts';
import { DeltaMaker, minDeltaBytes } from './delta-maker.ts';
import type { DockerHost } from './host.ts';
import type { ImageExports, OwnImage } from './image-exports.ts';

type Chunks = AsyncIterable<Uint8Array>;

const parallelUploads = 4;
/** The later attempts of a push use no deltas. */
const deltaAttempts = 2;
const maxAttempts = 4;
/** Only a larger delta is worth a request for what a broken transfer has left of it. */
const minResumedBytes = 2 ** 20;
const nothingMissing: LayerNeed = { Missing: [], Received: {} };

/** How far one image has come. */
export interface Progress {
  activity: string;
  sentBytes: number;
  /** The size of the blobs for which deltas were sent. */
  replacedBytes: number;
}

export interface Upload extends OwnImage {
  readonly tag: string;
  readonly stack?: string;
  readonly copies?: number;
  readonly progress: Progress;
}

interface LayerSenderParts {
  readonly api: DaemonApi;
  readonly docker: DockerHost;
  readonly exports: ImageExports;
}

/** Sends the layers that the manager lacks, each of them once. */
export class LayerSender implements AsyncDisposable {
  readonly #parts: LayerSenderParts;
  readonly #uploads = new Lanes(parallelUploads);
  /** The uploads that have sent a layer or are about to. They never reject. */
  readonly #claims = new Map<string, Promise<unknown>>();
  /** By the image's id. */
  readonly #staged = new Map<string, Promise<void>>();
  #files: ReturnType<DockerHost['openLayerFiles']> | undefined;

  constructor(parts: LayerSenderParts) {
    this.#parts = parts;
  }

  /** Begins to send an image's layers, and moves no tag. After a failure, `push` begins again. */
  stage(upload: Upload, signal: AbortSignal): Promise<void> {
    const { id } = upload.image;
    const staged = this.#staged.getOrInsertComputed(id, () => this.#stage(upload, 1, signal));
    // A fault during the builds may be over when the push begins.
    staged.catch(() => this.#staged.get(id) === staged && this.#staged.delete(id));
    return staged;
  }

  /** Returns the lines of the push, or undefined if the image must be sent whole. */
  async push(
    upload: Upload,
    report: (line: string) => void,
    signal: AbortSignal,
  ): Promise<Chunks | undefined> {
    // The node may lose a layer or a base between two requests.
    for (let attempt = 1; attempt <= maxAttempts; attempt += 1) {
      try {
        if (attempt > 1) this.#staged.set(upload.image.id, this.#stage(upload, attempt, signal));
        await this.stage(upload, signal);
        return await this.#commit(upload, signal);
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
        report(printable(`cannot send single layers: ${reason}`));
        break;
      }
    }
    return undefined;
  }

  /** The caller must have aborted what is still under way. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled(this.#staged.values());
    await Promise.all([this.#uploads.idle(), this.#parts.exports.idle()]);
    await (await this.#files)?.[Symbol.asyncDispose]();
  }

  /** Only the first attempt leaves layers to the uploads of other images. */
  async #stage(upload: Upload, attempt: number, signal: AbortSignal): Promise<void> {
    const { progress, image } = upload;
    const isFirst = attempt === 1;
    using expected = this.#parts.exports.expect();
    using _ = { [Symbol.dispose]: () => (progress.activity = '') };
    progress.activity = 'asking the manager which layers it lacks';
    const need = await this.#uploads.run(
      image.id,
      () => this.#find(queryOf(upload), signal),
      signal,
    );
    const others = isFirst ? need.Missing.flatMap((layer) => this.#claims.get(layer) ?? []) : [];
    const Missing = need.Missing.filter((layer) => !isFirst || !this.#claims.has(layer));
    const sent = this.#send(
      { ...upload, expected },
      { ...need, Missing },
      attempt <= deltaAttempts,
      signal,
    );
    const settled = sent.catch(() => {
      for (const layer of Missing) this.#claims.delete(layer);
    });
    for (const layer of Missing) this.#claims.set(layer, settled);
    await sent;
    progress.activity = '';
    await awaitSignal(Promise.all(others), signal);
  }

  async #send(
    upload: Upload & { readonly expected: Disposable },
    need: LayerNeed,
    mayUseDeltas: boolean,
    signal: AbortSignal,
  ): Promise<void> {
    const { api } = this.#parts;
    const { progress } = upload;
    const query = queryOf(upload);
    using maker = new DeltaMaker(
      api,
      { ...query, Wanted: mayUseDeltas ? need.Missing : [] },
      signal,
    );
    const source = await this.#export(upload, need.Missing, () => maker.begin(), signal);
    if (need.Missing.length === 0) return;
    const send = async (): Promise<void> => {
      progress.activity = "comparing with the cluster's earlier image";
      const deltas = await maker.make(source.files);
      const Layers = [...(deltas?.blobs.values() ?? [])]
        .filter(({ size }) => size >= minResumedBytes)
        .map(({ layer }) => layer);
      const more = Layers.length > 0 ? await this.#find({ ...query, Layers }, signal) : undefined;
      const Received = { ...need.Received, ...more?.Received };
      await api.call(
        this.#request(
          'POST /shoal/images/layers/stage',
          upload,
          { ...source, deltas },
          { ...need, Received },
        ),
        signal,
      );
      const stored = await source.files.list();
      for (const layer of deltas?.blobs.keys() ?? [])
        progress.replacedBytes += stored.get(layer)?.size ?? 0;
    };
    await this.#uploads.run(upload.image.id, send, signal);
  }

  async #commit(upload: Upload, signal: AbortSignal): Promise<Chunks> {
    const source = await this.#export(upload, [], () => {}, signal);
    return await this.#parts.api.stream(
      this.#request('POST /shoal/images/layers', upload, source, nothingMissing),
      signal,
    );
  }

  async #find(body: LayerQuery, signal: AbortSignal): Promise<MissingLayers> {
    const find = { ...routeRequest('POST /shoal/images/layers/find', { body }), isSlow: true };
    return (await this.#parts.api.call(find, signal)) as MissingLayers;
  }

  /** @param isSlow is called once the export turns out to take time */
  async #export(
    upload: Upload,
    wanted: readonly string[],
    isSlow: () => void,
    signal: AbortSignal,
  ): Promise<Source> {
    const files = await (this.#files ??= this.#parts.docker.openLayerFiles());
    if (files === undefined) throw new ShoalError('storageFailed', 'cannot write to TMPDIR');
    let bytes = 0;
    upload.progress.activity = 'exporting';
    const meter: Meter = (blob) =>
      watched(blob, (more) => {
        upload.progress.activity = withBytes('exporting', (bytes += more), 0);
        if (bytes >= minDeltaBytes) isSlow();
      });
    const request = { ...upload, sink: { files, wanted, meter }, isWhole: isSlow };
    return { files, config: await this.#parts.exports.export(request, signal) };
  }

  #request(
    key: 'POST /shoal/images/layers' | 'POST /shoal/images/layers/stage',
    { tag, stack = '', copies = 0, progress }: Upload,
    source: Source,
    need: LayerNeed,
  ): ApiRequest {
    progress.activity = 'the manager unpacks the layers';
    const layers = writeLayers(source, need, (done, total) => {
      progress.activity =
        done < total
          ? withBytes('sending', done, total)
          : `the manager unpacks ${humanBytes(total)}`;
    });
    const query = { tag, stack, id: source.files.digest(source.config), copies: String(copies) };
    const route = routeRequest(key, { query, body: new Uint8Array(0) });
    const upload = watched(layers, (bytes) => (progress.sentBytes += bytes));
    return { ...route, body: undefined, upload, isSlow: true };
  }
}

interface Source {
  readonly files: LayerFiles;
  readonly config: Uint8Array;
  readonly deltas?: Deltas | undefined;
}

function queryOf({ tag, stack = '', image }: Upload): LayerQuery {
  return { Tag: tag, Stack: stack, Layers: image.layers };
}
