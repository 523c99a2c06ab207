import type { LayerBlob, LayerFiles, Meter } from '../../../../common/ports/layer-files.ts';
import { isShoalError, ShoalError } from '../../../../common/pure/errors.ts';
import { unlessCode } from '../../../../common/run/failures.ts';
import { writeDelta } from '../../../../common/run/image-archive/layer-delta.ts';
import { PartIndex, partsOf } from '../../../../common/run/image-archive/layer-parts.ts';
import {
  type Deltas,
  readMessage,
  watched,
} from '../../../../common/run/image-archive/layer-transfer.ts';
import { readerOf } from '../../../../common/run/image-archive/tar.ts';
import type { BaseQuery } from '../../../../proto/http/images.ts';
import { CliError, type DaemonApi } from '../../context.ts';
import { routeRequest } from '../../shoal-api.ts';

/** A smaller blob is sent before the manager could have read its base. */
export const minDeltaBytes: number = 2 ** 16;
/** A delta that has more than this share of the blob's size is not worth its rebuilding. */
const maxShare = 0.8;

interface Index {
  readonly bases: readonly string[];
  readonly parts: PartIndex;
}

/** Describes the new layers of one image by the parts that the manager has of its earlier version. Disposing it ends its request. */
export class DeltaMaker implements Disposable {
  readonly #api: DaemonApi;
  readonly #query: BaseQuery;
  readonly #ended = new AbortController();
  readonly #signal: AbortSignal;
  #index: Promise<Index | undefined> | undefined;

  constructor(api: DaemonApi, query: BaseQuery, signal: AbortSignal) {
    this.#api = api;
    this.#query = query;
    this.#signal = AbortSignal.any([signal, this.#ended.signal]);
  }

  /** Has the manager read its layers while the engine still exports. */
  begin(): void {
    if (this.#index || this.#query.Wanted.length === 0) return;
    this.#index = this.#readIndex();
    this.#index.catch(() => undefined);
  }

  /** Undefined if all layers are to be sent whole. `files` must have them. */
  async make(files: LayerFiles): Promise<Deltas | undefined> {
    const stored = await files.list();
    const large = this.#query.Wanted.flatMap((layer) => stored.get(layer) ?? []).filter(
      ({ size }) => size >= minDeltaBytes,
    );
    if (large.length === 0) return undefined;
    this.begin();
    const index = await this.#index;
    if (index === undefined || index.bases.length === 0) return undefined;
    const blobs = new Map<string, LayerBlob>();
    for (const blob of large) {
      const plain = watched(files.readPlain(blob), () => this.#signal.throwIfAborted());
      const delta = writeDelta(partsOf(plain, files.digest), index.parts);
      const made = await unlessCode(
        'limitExceeded',
        files.pack(delta, { meter: upTo(maxShare * blob.size) }),
      );
      if (made) blobs.set(blob.layer, made);
    }
    return { bases: index.bases, blobs };
  }

  [Symbol.dispose](): void {
    this.#ended.abort();
  }

  async #readIndex(): Promise<Index | undefined> {
    const request = routeRequest('POST /shoal/images/layers/index', { body: this.#query });
    try {
      await using body = readerOf(
        await this.#api.stream({ ...request, isSlow: true }, this.#signal),
      );
      const bases = (await readMessage(body.reader)).texts('Bases');
      return { bases, parts: await PartIndex.read(body.reader.rest()) };
    } catch (error) {
      // The manager may lack the room to unpack its layers. The upload reports a fault that lasts.
      if (error instanceof CliError || isShoalError(error)) return undefined;
      throw error;
    }
  }
}

function upTo(most: number): Meter {
  let bytes = 0;
  return (chunks) =>
    watched(chunks, (more) => {
      if ((bytes += more) > most) throw new ShoalError('limitExceeded', 'the delta is too large');
    });
}
