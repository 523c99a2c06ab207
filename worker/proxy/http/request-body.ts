import type { Attempt } from './sides.ts';

/** Size of a request body that the proxy keeps so that it can repeat the request. */
export const maxHttpRetryBodyBytes = 65_536;

/** What keeping one piece costs besides its bytes. It bounds the memory of a body that arrives in tiny pieces. */
const pieceOverheadBytes = 128;

/** True when a body of this declared length is kept whole, even if it arrives in packets of 1 KiB. */
export function isKeptWhole(bodyLength: number): boolean {
  return bodyLength >= 0 && bodyLength * (1 + pieceOverheadBytes / 1024) < maxHttpRetryBodyBytes;
}

/** Passes a request body to the current attempt, and keeps its beginning so that another attempt can repeat it. */
export class RequestBody {
  #pieces: Uint8Array[] | undefined = [];
  #keptBytes = 0;
  #trailers: string | undefined;

  get hasEnded(): boolean {
    return this.#trailers !== undefined;
  }

  /** True while everything that has arrived is still kept. */
  get canRepeat(): boolean {
    return this.#pieces !== undefined;
  }

  get hasRoom(): boolean {
    return this.#keptBytes < maxHttpRetryBodyBytes;
  }

  /** @param attempt undefined while connecting. The bytes are then kept whatever their size, so the caller must pause the client without `hasRoom`. */
  add(bytes: Uint8Array, attempt: Attempt | undefined): void {
    this.#pieces?.push(bytes);
    this.#keptBytes += bytes.length + pieceOverheadBytes;
    if (attempt === undefined) return;
    if (this.#keptBytes > maxHttpRetryBodyBytes) this.forget();
    attempt.write(bytes);
  }

  end(trailers: string, attempt: Attempt | undefined): void {
    this.#trailers = trailers;
    attempt?.finish(trailers);
  }

  /** Queues what has arrived so far on a new attempt. */
  sendTo(attempt: Attempt): void {
    for (const piece of this.#pieces ?? []) attempt.write(piece);
    if (this.#trailers !== undefined) attempt.finish(this.#trailers);
    if (this.#keptBytes > maxHttpRetryBodyBytes) this.forget();
  }

  forget(): void {
    this.#pieces = undefined;
  }
}
