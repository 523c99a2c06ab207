import {
  acceptedCodings,
  encodedHead,
  isCompressible,
  minCompressedBytes,
  plainHead,
  withVary,
  type Coding,
} from '../../dataplane/http/compression.ts';
import { unknownLength } from '../../dataplane/http/header-fields.ts';
import type { RequestHead } from '../../dataplane/http/request-head.ts';
import type { ResponseHead } from '../../dataplane/http/response-head.ts';
import type { ClientSide } from './sides.ts';

/** How long a head without a length waits for enough of its body to show that it is not small. */
const holdMs = 20;

/** How much of its input a compressor must put out: what it likes, all so far, or all with the end of the stream. */
export type CompressorFlush = 'none' | 'sync' | 'end';

/** Compresses one body off the event loop. */
export interface Compressor {
  readonly coding: Coding;
  /** Takes one call at a time. `done` is never called synchronously, and gets undefined after a failure. */
  process(
    input: readonly Uint8Array[],
    flush: CompressorFlush,
    done: (output: readonly Uint8Array[] | undefined) => void,
  ): void;
  /** Frees the compressor. It makes no further calls. */
  close(): void;
}

export interface Compressors {
  /** Returns a compressor for the first of `codings` that the node can afford, or undefined if the node is busy. */
  open(codings: readonly Coding[]): Compressor | undefined;
  /** Calls `run` after `ms`, unless the returned function is called first. */
  after(ms: number, run: () => void): () => void;
}

/** What a compressed response needs from its exchange. */
interface ResponseOwner {
  /** Called when the response can take more of the body. */
  clientDrained(): void;
  compressionFailed(): void;
}

/** Sends a response of a route with `compress` to the client. It holds at most what the task has sent since the last `flush` that returned true. */
export class CompressedResponse {
  readonly #compressors: Compressors;
  readonly #client: ClientSide;
  readonly #owner: ResponseOwner;
  #input: Uint8Array[] = [];
  #inputBytes = 0;
  /** The head, until it is known whether the body is compressed. */
  #held: { readonly head: ResponseHead; readonly codings: readonly Coding[] } | undefined;
  #cancelHold: (() => void) | undefined;
  #compressor: Compressor | undefined;
  /** Without a length the body may be a stream, whose every piece must reach the client. */
  #flush: CompressorFlush = 'sync';
  #isWorking = false;
  #onEnd: (() => void) | undefined;

  constructor(compressors: Compressors, client: ClientSide, owner: ResponseOwner) {
    this.#compressors = compressors;
    this.#client = client;
    this.#owner = owner;
  }

  respond(given: ResponseHead, request: RequestHead): void {
    if (!isCompressible(given)) {
      this.#client.respond(plainHead(given, request));
      return;
    }
    const head = withVary(given);
    const codings = acceptedCodings(request);
    const [coding] = codings;
    if (coding === undefined || (!head.hasBody && request.method !== 'HEAD'))
      this.#client.respond(head);
    else if (!head.hasBody) this.#client.respond(encodedHead(head, coding));
    else {
      this.#held = { head, codings };
      if (head.contentLength === unknownLength) return;
      this.#flush = 'none';
      this.#sendHead(true);
    }
  }

  write(bytes: Uint8Array): void {
    if (this.#held === undefined && this.#compressor === undefined) {
      this.#client.write(bytes);
      return;
    }
    this.#input.push(bytes);
    this.#inputBytes += bytes.length;
    if (this.#inputBytes >= minCompressedBytes) this.#sendHead(true);
  }

  /** After it returns false, the owner's `clientDrained` is called. */
  flush(): boolean {
    if (this.#held !== undefined) {
      this.#cancelHold ??= this.#compressors.after(holdMs, () => {
        this.#sendHead(true);
        this.flush();
      });
      return true;
    }
    const isBehind = this.#isWorking;
    if (this.#inputBytes > 0) this.#work();
    return this.#client.flush() && !isBehind;
  }

  /** Calls `onEnd` once the whole body is queued on the client's side. */
  end(onEnd: () => void): void {
    this.#sendHead(false);
    this.#onEnd = onEnd;
    if (this.#compressor === undefined) onEnd();
    else this.#work();
  }

  close(): void {
    this.#cancelHold?.();
    this.#compressor?.close();
    this.#compressor = undefined;
  }

  #sendHead(compresses: boolean): void {
    if (this.#held === undefined) return;
    const { head, codings } = this.#held;
    this.#held = undefined;
    this.#cancelHold?.();
    const compressor = compresses ? this.#compressors.open(codings) : undefined;
    this.#compressor = compressor;
    this.#client.respond(compressor ? encodedHead(head, compressor.coding) : head);
    if (compressor === undefined) for (const bytes of this.#take()) this.#client.write(bytes);
  }

  #work(): void {
    if (this.#isWorking) return;
    const onEnd = this.#onEnd;
    this.#isWorking = true;
    this.#compressor?.process(this.#take(), onEnd ? 'end' : this.#flush, (output) => {
      this.#isWorking = false;
      for (const bytes of output ?? []) this.#client.write(bytes);
      if (output === undefined) this.#owner.compressionFailed();
      else if (onEnd !== undefined) onEnd();
      else {
        if (this.#inputBytes > 0 || this.#onEnd !== undefined) this.#work();
        if (this.#client.flush()) this.#owner.clientDrained();
      }
    });
  }

  #take(): Uint8Array[] {
    const input = this.#input;
    this.#input = [];
    this.#inputBytes = 0;
    return input;
  }
}
