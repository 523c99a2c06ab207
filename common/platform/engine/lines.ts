import { limits } from '../../pure/limits.ts';
import { ShoalError } from '../../pure/errors.ts';
import { parseEngineJson } from './parse.ts';

/**
 * Parses a stream of newline-delimited JSON, skipping blank lines.
 * @throws ShoalError `engineRefused` for a line longer than `limits.engineLineLength`, or one that
 *   is not JSON
 */
export async function* jsonLines(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<unknown, void> {
  const decoder = new TextDecoder();
  let rest = '';
  for await (const chunk of chunks) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n');
    rest = lines.pop() ?? '';
    if (rest.length > limits.engineLineLength) {
      throw new ShoalError('engineRefused', 'the engine sent a line that is too long');
    }
    for (const line of lines) {
      if (line.trim() !== '') yield parseEngineJson(line);
    }
  }
  if (rest.trim() !== '') yield parseEngineJson(rest);
}
