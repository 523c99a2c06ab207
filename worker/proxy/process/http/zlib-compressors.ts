import { performance, type EventLoopUtilization } from 'node:perf_hooks';
import type { Transform } from 'node:stream';
import type { Coding } from '../../../dataplane/http/compression.ts';
import type { Compressor, Compressors } from '../../http/compressed-response.ts';

/** The memory that a compressor of each coding is charged. A slow client keeps its compressor for long. */
const memoryBytes: Readonly<Record<Coding, number>> = { zstd: 1.5e6, br: 2.5e6, gzip: 0.4e6 };
/** The memory of all compressors. The larger ones get only half of it, so that many more clients still get gzip. */
const maxMemoryBytes = 48e6;
/** The node is busy while this much input waits for the thread pool. That also happens when other programs take the CPU. */
const maxQueuedBytes = 4e6;
/** It is also busy while the event loop has worked this share of the last `sampleMs`. */
const maxUtilization = 0.9;
const sampleMs = 1000;
/** A window of 256 KiB covers a page, and keeps the compressors small. */
const windowBits = 18;
const chunkSize = 32_768;

/** `Compressors` on `node:zlib`, whose streams work in the thread pool. */
export class ZlibCompressors implements Compressors {
  #memoryBytes = 0;
  #queuedBytes = 0;
  #sample: { readonly atMs: number; readonly loop: EventLoopUtilization } | undefined;
  #isLoopBusy = false;

  open(codings: readonly Coding[]): Compressor | undefined {
    const coding = codings.find(
      (one) => this.#memoryBytes + memoryBytes[one] <= maxMemoryBytes / (one === 'gzip' ? 1 : 2),
    );
    if (coding === undefined || this.#isBusy()) return undefined;
    this.#memoryBytes += memoryBytes[coding];
    const { stream, syncFlush } = newStream(coding);
    let output: Uint8Array[] = [];
    let queued = 0;
    let pending: ((output: readonly Uint8Array[] | undefined) => void) | undefined;
    const settle = (error?: Error | null): void => {
      const done = pending;
      const result = output;
      this.#queuedBytes -= queued;
      [pending, output, queued] = [undefined, [], 0];
      done?.(error ? undefined : result);
    };
    stream.on('data', (bytes: Uint8Array) => output.push(bytes));
    stream.on('error', settle);
    stream.on('end', settle);
    return {
      coding,
      process: (input, flush, done) => {
        const bytes = input.length === 1 && input[0] ? input[0] : Buffer.concat(input);
        [pending, queued] = [done, bytes.length];
        this.#queuedBytes += queued;
        if (flush === 'end') stream.end(bytes);
        else stream.write(bytes, flush === 'none' ? settle : undefined);
        if (flush === 'sync') stream.flush(syncFlush, settle);
      },
      close: () => {
        this.#memoryBytes -= memoryBytes[coding];
        pending = undefined;
        settle();
        stream.destroy();
      },
    };
  }

  after(ms: number, run: () => void): () => void {
    const timer = setTimeout(run, ms);
    return () => {
      clearTimeout(timer);
    };
  }

  #isBusy(): boolean {
    const atMs = performance.now();
    if (this.#sample === undefined || atMs - this.#sample.atMs >= sampleMs) {
      const loop = performance.eventLoopUtilization();
      const last = this.#sample?.loop;
      this.#isLoopBusy =
        last !== undefined &&
        performance.eventLoopUtilization(loop, last).utilization > maxUtilization;
      this.#sample = { atMs, loop };
    }
    return this.#isLoopBusy || this.#queuedBytes > maxQueuedBytes;
  }
}

/** The levels are the cheap ones that servers use for dynamic pages. */
function newStream(coding: Coding): {
  readonly stream: Transform & { flush(kind: number, done: () => void): void };
  readonly syncFlush: number;
} {
  const zlib = process.getBuiltinModule('node:zlib');
  const { constants } = zlib;
  if (coding === 'gzip')
    return { stream: zlib.createGzip({ level: 1, chunkSize }), syncFlush: constants.Z_SYNC_FLUSH };
  if (coding === 'br') {
    const params = {
      [constants.BROTLI_PARAM_QUALITY]: 2,
      [constants.BROTLI_PARAM_LGWIN]: windowBits,
    };
    const stream = zlib.createBrotliCompress({ params, chunkSize });
    return { stream, syncFlush: constants.BROTLI_OPERATION_FLUSH };
  }
  const params = {
    [constants.ZSTD_c_compressionLevel]: 3,
    [constants.ZSTD_c_windowLog]: windowBits,
    [constants.ZSTD_c_hashLog]: 15,
    [constants.ZSTD_c_chainLog]: 14,
  };
  const stream = zlib.createZstdCompress({ params, chunkSize });
  return { stream, syncFlush: constants.ZSTD_e_flush };
}
