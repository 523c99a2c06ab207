export interface LogLine {
  /** RFC 3339 with nine decimals, so that text order is time order. Empty for the daemon's own errors. */
  readonly time: string;
  readonly taskId: string;
  readonly isError: boolean;
  readonly text: string;
}

const headerBytes = 8;
const lineCharsMax = 4000;
const linePattern = /^(\d{4}-\S+Z) \S*,com\.docker\.swarm\.task\.id=(\w*)\S* (.*)$/s;
/** Colour and cursor sequences of terminals. */
const escapePattern = /\p{Cc}\[[\d;?]*[A-Za-z]/gu;

/** Parses the body of `/services/ID/logs?timestamps=1&details=1`, in chunks that may end anywhere. */
export class LogParser {
  readonly #isFramed: boolean;
  readonly #decoder = new TextDecoder();
  #bytes = new Uint8Array();
  #text = '';

  /** @param isFramed false for containers with a TTY, whose lines have no frame headers */
  constructor(isFramed: boolean) {
    this.#isFramed = isFramed;
  }

  push(chunk: Uint8Array): readonly LogLine[] {
    return this.#isFramed ? this.#frames(chunk) : this.#lines(chunk);
  }

  #frames(chunk: Uint8Array): readonly LogLine[] {
    const bytes = new Uint8Array(this.#bytes.length + chunk.length);
    bytes.set(this.#bytes);
    bytes.set(chunk, this.#bytes.length);
    const view = new DataView(bytes.buffer);
    const lines: LogLine[] = [];
    let start = 0;
    while (start + headerBytes <= bytes.length) {
      const end = start + headerBytes + view.getUint32(start + 4);
      if (end > bytes.length) break;
      const text = this.#decoder.decode(bytes.subarray(start + headerBytes, end));
      lines.push(parseLine(text, bytes[start] !== 1));
      start = end;
    }
    this.#bytes = bytes.slice(start);
    return lines;
  }

  #lines(chunk: Uint8Array): readonly LogLine[] {
    const lines = (this.#text + this.#decoder.decode(chunk, { stream: true })).split('\n');
    this.#text = (lines.pop() ?? '').slice(0, 2 * lineCharsMax);
    return lines.map((line) => parseLine(line, false));
  }
}

function parseLine(line: string, isError: boolean): LogLine {
  const [, time = '', taskId = '', whole = line] = linePattern.exec(line) ?? [];
  const cut = whole.length > lineCharsMax ? `${whole.slice(0, lineCharsMax)}…` : whole;
  return { time, taskId, isError, text: printableLine(cut) };
}

/** Drops terminal colours and the line ending, and replaces control characters. */
export function printableLine(line: string): string {
  return line
    .replace(/\r?\n?$/, '')
    .replaceAll(escapePattern, '')
    .replaceAll(/(?!\t)[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu, '\ufffd');
}
