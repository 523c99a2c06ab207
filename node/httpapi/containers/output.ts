import { concatBytes } from '../../../common/pure/text/bytes.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { encodeText } from '../reply.ts';

const headerBytes = 8;
/** The stream type that makes a Docker client print the frame as the daemon's error and fail. */
const daemonErrorType = 3;
/** The engine's frames are far smaller. Anything that announces more is not a frame, and is passed on as it is. */
const frameBytesMax = 1_048_576;

/**
 * Relays the output of an exec or a log. If the node is lost midway, it appends the error in a form
 * that clients show. Otherwise a client would take the cut for the output's end.
 */
export async function* withErrorInBand(
  output: AsyncIterable<Uint8Array>,
  tty: boolean,
): AsyncGenerator<Uint8Array> {
  try {
    yield* tty ? output : wholeFrames(output);
  } catch (error) {
    if (!isShoalError(error)) throw error;
    yield tty ? encodeText(`\r\n${error.message}\r\n`) : errorFrame(error.message);
  }
}

function errorFrame(message: string): Uint8Array {
  const text = encodeText(message);
  const header = Uint8Array.of(daemonErrorType, 0, 0, 0, 0, 0, text.length >>> 8, text.length);
  return concatBytes([header, text]);
}

/** Holds back an incomplete frame of multiplexed output, so that another frame can always follow. */
async function* wholeFrames(output: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let rest: Uint8Array = new Uint8Array();
  for await (const piece of output) {
    const bytes = rest.length === 0 ? piece : concatBytes([rest, piece]);
    const length = wholeLength(bytes);
    rest = bytes.subarray(length);
    if (length > 0) yield bytes.subarray(0, length);
  }
  if (rest.length > 0) yield rest;
}

function wholeLength(bytes: Uint8Array): number {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let offset = 0;
  while (offset + headerBytes <= bytes.length) {
    const length = view.getUint32(offset + 4);
    if (length > frameBytesMax) return bytes.length;
    if (offset + headerBytes + length > bytes.length) break;
    offset += headerBytes + length;
  }
  return offset;
}
