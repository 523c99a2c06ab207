import { concatBytes } from '../../../common/pure/text/bytes.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';

const newline = 10;

/**
 * Re-chunks `source` at line ends, so that lines from other streams can be interleaved. An
 * unterminated last line is dropped.
 * @throws ShoalError `limitExceeded` for a line longer than `limits.engineLineLength`
 */
export async function* wholeLines(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let pending: Uint8Array[] = [];
  let pendingLength = 0;
  for await (const piece of source) {
    const end = piece.lastIndexOf(newline) + 1;
    if (end > 0) {
      yield concatBytes([...pending, piece.subarray(0, end)]);
      pending = [];
      pendingLength = 0;
    }
    if (end === piece.length) continue;
    pending.push(piece.slice(end));
    pendingLength += piece.length - end;
    if (pendingLength > limits.engineLineLength) {
      throw new ShoalError('limitExceeded', 'a line of the event stream is too long');
    }
  }
}
