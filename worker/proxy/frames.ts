import { concatBytes } from '../../common/pure/text/bytes.ts';
import { ShoalError } from '../../common/pure/errors.ts';

/** Size of one frame between the daemon and the proxy process. */
export const maxProxyFrameBytes = 16_777_216;

/** A frame is the length of its payload (32 bits, little endian), then the payload. */
const headerBytes = 4;

/** @throws ShoalError `limitExceeded` when `payload` is beyond `maxProxyFrameBytes`. */
export function encodeFrame(payload: Uint8Array): Uint8Array {
  checkFrameLength(payload.length);
  const frame = new Uint8Array(headerBytes + payload.length);
  new DataView(frame.buffer).setUint32(0, payload.length, true);
  frame.set(payload, headerBytes);
  return frame;
}

/** Splits a byte stream into length-prefixed frames. */
export class FrameReader {
  #parts: Uint8Array[] = [];
  #bytes = 0;

  /**
   * Appends received bytes and returns the payloads of all frames that are now complete.
   * @throws ShoalError `limitExceeded` as soon as a frame announces more than
   *   `maxProxyFrameBytes`.
   */
  push(chunk: Uint8Array): Uint8Array[] {
    this.#parts.push(chunk);
    this.#bytes += chunk.length;
    const payloads: Uint8Array[] = [];
    for (;;) {
      const payload = this.#takePayload();
      if (payload === undefined) return payloads;
      payloads.push(payload);
    }
  }

  #takePayload(): Uint8Array | undefined {
    if (this.#bytes < headerBytes) return undefined;
    const length = new DataView(this.#peek(headerBytes).buffer).getUint32(0, true);
    checkFrameLength(length);
    if (this.#bytes < headerBytes + length) return undefined;
    const all = concatBytes(this.#parts);
    const rest = all.subarray(headerBytes + length);
    this.#parts = [rest];
    this.#bytes = rest.length;
    return all.subarray(headerBytes, headerBytes + length);
  }

  /** Copies the first `length` buffered bytes, which may span several chunks. */
  #peek(length: number): Uint8Array<ArrayBuffer> {
    const first = new Uint8Array(length);
    let filled = 0;
    for (const part of this.#parts) {
      const piece = part.subarray(0, length - filled);
      first.set(piece, filled);
      filled += piece.length;
      if (filled === length) break;
    }
    return first;
  }
}

/** @throws ShoalError `limitExceeded` when a payload of `length` bytes is beyond `maxProxyFrameBytes`. */
export function checkFrameLength(length: number): void {
  if (length <= maxProxyFrameBytes) return;
  throw new ShoalError('limitExceeded', 'frame of the proxy protocol is too long', {
    fields: { length, limit: maxProxyFrameBytes },
  });
}
