import type { ContainerLogLine } from '../../ports/engine-api.ts';
import { concatBytes } from '../../pure/text/bytes.ts';
import { ShoalError } from '../../pure/errors.ts';
import { limits } from '../../pure/limits.ts';
import { type LogFrame, LogFrames } from '../../pure/logs/log-frames.ts';

const space = 0x20;
const newline = 0x0a;
const timeForm = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{9}Z $/;
const timeFormBytes = 31;
const decoder = new TextDecoder();

/**
 * Parses the engine's log stream, which must have been requested with timestamps and details.
 *
 * @param chunks Docker's multiplexed format, or raw lines if the container has a TTY
 * @returns one batch of completed lines per chunk
 * @throws ShoalError `engineRefused` for a malformed stream, or with the engine's error text if the
 *   engine aborts it
 */
export function containerLogLines(
  chunks: AsyncIterable<Uint8Array>,
  tty: boolean,
): AsyncGenerator<readonly ContainerLogLine[], void> {
  return joinedLines(tty ? terminalLines(chunks) : framedLines(chunks));
}

/** Joins the pieces of each long line. They have the same time, and lines of the other stream may come between them. */
async function* joinedLines(
  batches: AsyncIterable<readonly ContainerLogLine[]>,
): AsyncGenerator<readonly ContainerLogLine[], void> {
  const unfinished = new Map<string, ContainerLogLine[]>();
  const finish = (source: string): ContainerLogLine[] => {
    const pieces = unfinished.get(source) ?? [];
    unfinished.delete(source);
    return pieces[0] ? [{ ...pieces[0], text: concatBytes(pieces.map(({ text }) => text)) }] : [];
  };
  const add = (piece: ContainerLogLine): ContainerLogLine | ContainerLogLine[] => {
    const { source, timestamp, text } = piece;
    const isCut = text.length >= limits.engineLogCutBytes && text.at(-1) !== newline;
    if (!isCut && !unfinished.has(source)) return piece;
    // A container may end within a line, and start again.
    const ended = unfinished.get(source)?.[0]?.timestamp === timestamp ? [] : finish(source);
    const pieces = unfinished.getOrInsert(source, []);
    pieces.push(piece);
    // The driver `local` drops the newline of a line that was split.
    if (!isCut && pieces.length > 1 && text.at(-1) !== newline)
      pieces.push({ ...piece, text: Uint8Array.of(newline) });
    const bytes = pieces.reduce((sum, one) => sum + one.text.length, 0);
    return isCut && bytes < limits.logLineBytes ? ended : [...ended, ...finish(source)];
  };
  for await (const pieces of batches) {
    const lines = pieces.flatMap(add);
    if (lines.length > 0) yield lines;
  }
  if (unfinished.size > 0) yield [...unfinished.keys()].flatMap(finish);
}

async function* framedLines(
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<readonly ContainerLogLine[], void> {
  const cutter = new LogFrames(limits.engineLogPieceBytes);
  for await (const chunk of chunks) {
    const frames = cutter.push(chunk);
    if (frames === undefined) throw notALog();
    const failed = frames.findIndex(({ source }) => source === 'failure');
    const lines = (failed < 0 ? frames : frames.slice(0, failed)).map(frameLine);
    if (lines.length > 0) yield lines;
    const failure = frames[failed];
    if (failure === undefined) continue;
    throw new ShoalError('engineRefused', decoder.decode(failure.bytes).trim());
  }
  if (!cutter.isWhole) throw brokenOff();
}

function frameLine({ source, bytes }: LogFrame): ContainerLogLine {
  const line = parseLine(bytes);
  return source === 'stderr' ? { ...line, source } : line;
}

/**
 * Splits a TTY log stream at newlines, and at the length where the engine splits long lines. The
 * stream has no frames, so only the next timestamp marks such a split.
 */
async function* terminalLines(
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<readonly ContainerLogLine[], void> {
  let kept: Uint8Array = new Uint8Array(0);
  for await (const chunk of chunks) {
    kept = kept.length === 0 ? chunk : concatBytes([kept, chunk]);
    const lines: ContainerLogLine[] = [];
    for (let end = pieceEnd(kept); end !== undefined; end = pieceEnd(kept)) {
      lines.push(parseLine(kept.subarray(0, end)));
      kept = kept.subarray(end);
    }
    if (lines.length > 0) yield lines;
    if (kept.length > limits.engineLogPieceBytes) throw notALog();
  }
  if (kept.length > 0) yield [parseLine(kept)];
}

function pieceEnd(bytes: Uint8Array): number | undefined {
  const textStart = bytes.indexOf(space, bytes.indexOf(space) + 1) + 1;
  if (textStart === 0) return undefined;
  const lineEnd = bytes.indexOf(newline, textStart) + 1;
  const cut = textStart + limits.engineLogCutBytes;
  if (lineEnd > 0 && lineEnd <= cut) return lineEnd;
  const next = new TextDecoder('latin1').decode(bytes.subarray(cut, cut + timeFormBytes));
  if (timeForm.test(next)) return cut;
  return lineEnd > 0 ? lineEnd : undefined;
}

/** Parses a log line of the form `<time> <details> <text>`. */
function parseLine(bytes: Uint8Array): ContainerLogLine {
  const timeEnd = bytes.indexOf(space);
  const detailsEnd = bytes.indexOf(space, timeEnd + 1);
  if (timeEnd < 0 || detailsEnd < 0) throw notALog();
  return {
    source: 'stdout',
    timestamp: decoder.decode(bytes.subarray(0, timeEnd)),
    details:
      detailsEnd === timeEnd + 1 ? '' : decoder.decode(bytes.subarray(timeEnd + 1, detailsEnd)),
    text: bytes.subarray(detailsEnd + 1),
  };
}

function notALog(): ShoalError {
  return new ShoalError('engineRefused', 'the engine sent a log that cannot be read');
}

function brokenOff(): ShoalError {
  return new ShoalError('engineUnavailable', 'the connection to the engine broke');
}
