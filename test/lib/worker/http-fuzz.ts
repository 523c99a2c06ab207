// What the fuzz tests of the HTTP proxy share: the seed, the mutations, and a strict reader of what the proxy sends.
import type { Random } from '../../../common/pure/random.ts';

/** `SHOAL_FUZZ_SEED` chooses another seed. */
export const seed: number = Number(process.env['SHOAL_FUZZ_SEED'] ?? 1);

const pieces = [
  ...'\r|\n|\r\n| |\t|\0|:|;|,|=|"|\\|#|%|?|/|_|-|+|0|f|0x|\x7f|\x80|\xa0|\v|chunked|close|upgrade'.split(
    '|',
  ),
  'Content-Length: 3\r\n',
  'Transfer-Encoding: chunked\r\n',
  'Transfer-Encoding: gzip\r\n',
  'Connection: close\r\n',
  'Proxy-Connection: close\r\n',
  'Host: b.test\r\n',
];

/** Makes one to three small edits in HTTP/1.1 text. */
export function mutate(sample: string, random: Random): string {
  let text = sample;
  for (let edits = 1 + random.below(3); edits > 0; edits -= 1) {
    const anywhere = random.below(text.length);
    // Half of the edits hit a place where the grammar changes state.
    const boundary = anywhere + text.slice(anywhere).search(/[\r\n: ]|$/) + random.below(2);
    const at = random.below(2) === 0 ? anywhere : boundary;
    const insert = oneOf(
      ['', oneOf(pieces, random), oneOf(pieces, random), String.fromCharCode(random.below(256))],
      random,
    );
    text = text.slice(0, at) + insert + text.slice(at + oneOf([0, 0, 1, 2], random));
  }
  return text;
}

export function oneOf<T>(values: readonly T[], random: Random): T {
  return values[random.below(values.length)] as T;
}

/** A message that `readStrictly` has read. `body` is undefined if the stream ends within it. */
export interface StrictMessage {
  readonly head: string;
  readonly body: string | undefined;
}

const fieldLines = /(?:[!#$%&'*+.^_`|~\w-]+:[^\0\r\n]*\r\n)*\r\n/.source;
const strictHead = new RegExp(
  `^(?:[^\\0-\\x20a-z]+ (?:/[!-~]*|\\*) HTTP/1\\.1|HTTP/1\\.1 \\d{3} [^\\0\\r\\n]*)\\r\\n${fieldLines}`,
);
const strictTrailers = new RegExp(`^${fieldLines}`);

/**
 * Splits what the proxy has sent on one connection into messages. It shares no code with the proxy's parser, and throws at anything but the plainest
 * form: CRLF, at most one framing header in one spelling, and no chunk extension.
 */
export function readStrictly(stream: string): StrictMessage[] {
  const messages: StrictMessage[] = [];
  for (let rest = stream; rest !== '';) {
    const head = strictHead.exec(rest)?.[0];
    if (head === undefined) throw new Error(`no plain head in ${JSON.stringify(stream)}`);
    const [body, after] = splitBody(head, rest.slice(head.length));
    messages.push({ head, body });
    rest = after;
  }
  return messages;
}

function splitBody(head: string, text: string): [body: string | undefined, rest: string] {
  const framing = head.match(/(?<=\n)(?:content[-_]length|transfer[-_]encoding):[^\r]*/gi) ?? [];
  const line = framing.join();
  if (line === 'Transfer-Encoding: chunked') return splitChunks(text);
  if (!/^(?:Content-Length: (?:0|[1-9]\d*))?$/.test(line))
    throw new Error(`no plain framing in ${JSON.stringify(head)}`);
  if (/^HTTP\/1\.1 (?:1|204|304)/.test(head)) return ['', text];
  if (line === '' && head.startsWith('HTTP/')) return [text, ''];
  const length = Number(line.slice('Content-Length: '.length));
  return text.length < length ? [undefined, ''] : [text.slice(0, length), text.slice(length)];
}

function splitChunks(text: string): [body: string | undefined, rest: string] {
  let body = '';
  for (let rest = text; rest !== '';) {
    const line = /^(?:0|[1-9a-f][\da-f]*)\r\n/.exec(rest)?.[0] ?? '';
    const size = Number.parseInt(line, 16);
    rest = rest.slice(line.length);
    const trailers = size === 0 ? strictTrailers.exec(rest)?.[0] : undefined;
    if (trailers !== undefined) return [body, rest.slice(trailers.length)];
    if (!(size > 0 && rest.startsWith('\r\n', size)))
      throw new Error(`no plain chunk in ${JSON.stringify(text)}`);
    body += rest.slice(0, size);
    rest = rest.slice(size + 2);
  }
  return [undefined, ''];
}
