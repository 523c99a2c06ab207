// The wire format of a stream. A frame is a type byte, a 32-bit big-endian number and, for some types, that many bytes.
import { newStreamClose, decodeStreamClose, encodeStreamClose } from '../gen/streams.ts';
import type { NodeConnection } from '../../common/ports/streams.ts';
import { concatBytes } from '../../common/pure/text/bytes.ts';
import { isErrorCode, isShoalError, ShoalError } from '../../common/pure/errors.ts';

/** Size of the request that opens a byte stream. */
export const maxStreamRequestBytes = 65_536;

export const FrameType = {
  /** Followed by a `StreamHello`. */
  hello: 1,
  /** Followed by bytes of the stream. */
  data: 2,
  /** The receiver may send that many more bytes. A credit of 0 only shows that the sender is alive. */
  credit: 3,
  /** The sender has no more data. */
  end: 4,
  /** Followed by a `StreamClose`. The receiver closes the connection. */
  close: 5,
} as const;

const headerBytes = 5;

export function frameHeader(type: number, value: number): Uint8Array {
  return Uint8Array.of(type, value >>> 24, value >>> 16, value >>> 8, value);
}

export function frameOf(type: number, payload: Uint8Array): Uint8Array {
  return concatBytes([frameHeader(type, payload.length), payload]);
}

/** The error of a stream whose transport has failed. */
export function cutOff(message: string): ShoalError {
  return new ShoalError('unavailable', message, { fields: { isCutOff: true } });
}

/** The last frame of a stream. Only the text and the field `isCutOff` of a `ShoalError` leave the process. */
export function closeFrame(error: unknown): Uint8Array {
  const known = isShoalError(error) ? error : new ShoalError('cancelled', 'the stream was aborted');
  const fields = {
    errorCode: known.code,
    errorMessage: known.message.slice(0, 1000),
    isCutOff: known.fields['isCutOff'] === true,
  };
  const message = newStreamClose(error === undefined ? {} : fields);
  return frameOf(FrameType.close, encodeStreamClose(message));
}

/** The error in the payload of a close frame. */
export function closeReason(payload: Uint8Array): ShoalError {
  const { errorCode, errorMessage, isCutOff } = decodeStreamClose(payload);
  if (errorCode === '') return new ShoalError('cancelled', 'the other end closed the stream');
  return new ShoalError(isErrorCode(errorCode) ? errorCode : 'internal', errorMessage, {
    fields: isCutOff ? { isCutOff } : {},
  });
}

/** Reads frames from a connection. Every method throws `unavailable` if the connection ends first. */
export class FrameReader {
  readonly #connection: Pick<NodeConnection, 'read'>;
  #rest: Uint8Array = new Uint8Array();

  constructor(connection: Pick<NodeConnection, 'read'>) {
    this.#connection = connection;
  }

  async header(): Promise<{ readonly type: number; readonly value: number }> {
    const bytes = await this.payload(headerBytes);
    const view = new DataView(bytes.buffer, bytes.byteOffset, headerBytes);
    return { type: view.getUint8(0), value: view.getUint32(1) };
  }

  /** Reads exactly `length` bytes of a control frame. */
  async payload(length: number): Promise<Uint8Array> {
    if (length > 2 * maxStreamRequestBytes)
      throw new ShoalError('limitExceeded', 'a frame of the stream is too large');
    const parts: Uint8Array[] = [];
    for (let missing = length; missing > 0;) {
      const part = await this.some(missing);
      parts.push(part);
      missing -= part.length;
    }
    return concatBytes(parts);
  }

  /** Reads at least one byte and at most `maxLength`, without copying. */
  async some(maxLength: number): Promise<Uint8Array> {
    while (this.#rest.length === 0) {
      const next = await this.#connection.read();
      if (next === undefined) throw cutOff('the connection was lost');
      this.#rest = next;
    }
    const part = this.#rest.subarray(0, maxLength);
    this.#rest = this.#rest.subarray(part.length);
    return part;
  }

  /** Reads like the connection, starting with the bytes that no frame has used. */
  async read(): Promise<Uint8Array | undefined> {
    return await (this.#rest.length > 0 ? this.some(Infinity) : this.#connection.read());
  }
}
