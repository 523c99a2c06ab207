// Fuzzes the proxy's HTTP/1.1 parser against Node's: whatever the proxy accepts, Node must read the same way, or refuse for a listed reason.
import { createServer, METHODS, request, type IncomingMessage } from 'node:http';
import { Duplex } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { limits } from '../../../../../common/pure/limits.ts';
import { seededRandom } from '../../../../../common/pure/random.ts';
import { latin1 } from '../../../../../worker/proxy/process/http/latin1.ts';
import {
  ChunkedBodyReader,
  PlainBodyReader,
  type BodyReader,
} from '../../../../../worker/dataplane/http/body-reader.ts';
import { HeadReader } from '../../../../../worker/dataplane/http/head-reader.ts';
import { LocalResponse } from '../../../../../worker/dataplane/http/local-response.ts';
import { parseRequestHead } from '../../../../../worker/dataplane/http/request-head.ts';
import { parseResponseHead } from '../../../../../worker/dataplane/http/response-head.ts';
import { isLongRun } from '../../../../lib/long-run.ts';
import { mutate, oneOf, seed } from '../../../../lib/worker/http-fuzz.ts';

const rounds = isLongRun ? 1_000_000 : 10_000;
const timeoutMs = 600_000;

const chunks = '5\r\nhello\r\nA\r\n0123456789\r\n0\r\n';
const requests = [
  'GET /a/b?c=d HTTP/1.1\r\nHost: a.test\r\nAccept: */*\r\n\r\n',
  'POST / HTTP/1.1\r\nHost: a.test:80\r\nContent-Length: 5\r\nConnection: keep-alive\r\n\r\nhello',
  `PUT /x HTTP/1.1\r\nHost: a.test\r\nTransfer-Encoding: chunked\r\n\r\n${chunks}Sum: 1\r\n\r\n`,
  `DELETE http://a.test/x HTTP/1.1\r\nTransfer-Encoding: chunked\r\nHost: a.test\r\n\r\n${chunks}\r\n`,
  'GET http://[::1]:80/?x HTTP/1.1\r\nHost: [::1]:80\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n',
  'OPTIONS / HTTP/1.0\r\nContent-Length: 2\r\n\r\nab',
];
const responses = [
  'HTTP/1.1 200 OK\r\nServer: x\r\nContent-Length: 5\r\n\r\nhello',
  `HTTP/1.1 404 Not Found\r\nTransfer-Encoding: chunked\r\n\r\n1;a=b;c="d e"\r\nx\r\n${chunks}Sum: 1\r\n\r\n`,
  'HTTP/1.0 304\r\nContent-Length: 5\r\nConnection: close\r\n\r\n',
  'HTTP/1.1 204 No Content\r\n\r\n',
];
/** The forms that the proxy accepts on purpose and Node refuses. `tolerance.test.ts` shows what becomes of each. */
const tolerated = new RegExp(
  [
    /(?<!\r)\n|(?:^|\n)\r(?!\n)/, // A bare LF, or a CR before the start line.
    /[^\t\r\n -~\x80-\xff]/, // A control character.
    /[ \t]\r\n|;[ \t\r;]|[ \t];|[ \t]=|=[ \t]/, // White space at the end of a line or in a chunk extension, or an empty extension.
    /HTTP\/(?!1\.[01])\d\.\d|HTTP\/1\.[01] (?: |\d+\t)/, // Another version, or other white space in the status line.
  ]
    .map(({ source }) => source)
    .join('|'),
);

/** What both parsers must agree on. `body` is absent while the message is incomplete. */
interface Message {
  readonly start: string;
  readonly body?: string;
}

interface Head {
  readonly start: string;
  readonly body: BodyReader;
  readonly isLast: boolean;
}

it(
  `accepts no request that Node reads differently or refuses for an unlisted reason (seed ${seed})`,
  async () => {
    const accepted = await fuzz(requests, 2, requestHead, readRequestsWithNode);
    expect(accepted).toBeGreaterThan(rounds / 10);
  },
  timeoutMs,
);

it(
  `accepts no response that Node reads differently or refuses for an unlisted reason (seed ${seed})`,
  async () => {
    const accepted = await fuzz(responses, 1, responseHead, readResponseWithNode);
    expect(accepted).toBeGreaterThan(rounds / 20);
  },
  timeoutMs,
);

/** Returns how many inputs had a message that the proxy's parser accepted. */
async function fuzz(
  samples: readonly string[],
  perInput: number,
  parse: (text: string, heads: HeadReader) => Head | undefined,
  withNode: (input: Buffer) => Promise<Message[]>,
): Promise<number> {
  const random = seededRandom(seed);
  let accepted = 0;
  for (let round = 0; round < rounds; round += 1) {
    const text = mutate(
      Array.from({ length: perInput }, () => oneOf(samples, random)).join(''),
      random,
    );
    const input = Buffer.from(text, 'latin1');
    const ours = readWithProxy(input, parse, () => 1 + random.below(40));
    const whole = readWithProxy(input, parse, () => input.length);
    const theirs = ours.length === 0 ? [] : (await withNode(input)).slice(0, ours.length);
    const isAgreed =
      JSON.stringify(theirs) === JSON.stringify(ours) || isTolerated(text, ours, theirs);
    if (!isAgreed || JSON.stringify(whole) !== JSON.stringify(ours))
      expect.fail(JSON.stringify({ text, ours, whole, theirs }));
    if (ours.length > 0) accepted += 1;
  }
  return accepted;
}

/** True when Node has stopped at a message that the proxy accepts on purpose, and agrees about all that came before. */
function isTolerated(text: string, ours: Message[], theirs: Message[]): boolean {
  const complete = theirs.filter(({ body }) => body !== undefined);
  if (JSON.stringify(complete) !== JSON.stringify(ours.slice(0, complete.length))) return false;
  const method = /^(\S+) [/*]/.exec(ours[complete.length]?.start ?? '')?.[1];
  return tolerated.test(text) || (method !== undefined && !METHODS.includes(method));
}

function requestHead(text: string, heads: HeadReader): Head | undefined {
  const head = parseRequestHead(text);
  if (head instanceof LocalResponse) return undefined;
  const { method, target, version, fields, bodyLength } = head;
  return {
    start: `${method} ${target} ${version} ${head.authority}`,
    body: fields.isChunked ? new ChunkedBodyReader(heads) : new PlainBodyReader(bodyLength),
    isLast: !head.keepsAlive || fields.connection.includes('upgrade'),
  };
}

function responseHead(text: string, heads: HeadReader): Head | undefined {
  const head = parseResponseHead(text, 'GET');
  if (typeof head === 'string' || head.status < 200) return undefined;
  const isChunked = head.hasBody && head.isChunked;
  const body = isChunked
    ? new ChunkedBodyReader(heads)
    : new PlainBodyReader(head.hasBody ? head.contentLength : 0);
  return { start: String(head.status), body, isLast: true };
}

/** Returns the complete messages before the first error. */
function readWithProxy(
  input: Buffer,
  parse: (text: string, heads: HeadReader) => Head | undefined,
  pieceSize: () => number,
): Message[] {
  const heads = new HeadReader(latin1.decode);
  const messages: Message[] = [];
  let head: Head | undefined;
  let body = '';
  const sink = { content: (bytes: Uint8Array) => (body += latin1.decode(bytes, bytes.length)) };
  for (let at = 0; at < input.length;) {
    const piece = input.subarray(at, at + pieceSize());
    const used = head?.body.push(piece, sink) ?? heads.push(piece);
    if (used instanceof LocalResponse) break;
    at += used;
    const text = heads.take();
    if (text !== undefined) head = parse(text, heads);
    if (text !== undefined && head === undefined) break;
    if (head?.body.isDone !== true) continue;
    messages.push({ start: head.start, body });
    if (head.isLast) break;
    [head, body] = [undefined, ''];
  }
  return messages;
}

const server = createServer({ maxHeaderSize: limits.httpHeadBytes }).on(
  'clientError',
  () => undefined,
);

async function readRequestsWithNode(input: Buffer): Promise<Message[]> {
  const incoming: IncomingMessage[] = [];
  const keep = (one: IncomingMessage) => incoming.push(one);
  server.on('request', keep);
  const socket = socketWith(input);
  server.emit('connection', socket);
  await nextTurn();
  server.off('request', keep);
  const messages = incoming.map((one) => {
    const target = one.url?.replace(/^https?:\/\/[^/?]*\/?/i, '/');
    return messageOf(`${one.method} ${target} ${one.httpVersion} ${one.headers.host ?? ''}`, one);
  });
  socket.destroy();
  return messages;
}

/** A response may repeat its length (RFC 9112, section 6.3), which Node refuses. The proxy must read it as Node reads it with one. */
function withOneLength(input: Buffer): Buffer {
  const seen = new Set<number>();
  const isNew = (length: string) => seen.size < seen.add(Number(length)).size;
  const text = input.toString('latin1').replace(/\S[^]*?\r\n\r\n/, (head) =>
    head.replace(/\r\n(content-length:[ \t]*)(\d+(?:, ?\d+)*)(?=\r\n)/gi, (_, name, list) => {
      const lengths = list.split(',').filter(isNew);
      return lengths.length === 0 ? '' : `\r\n${name}${lengths.join()}`;
    }),
  );
  return Buffer.from(text, 'latin1');
}

async function readResponseWithNode(input: Buffer): Promise<Message[]> {
  const socket = socketWith(withOneLength(input));
  const incoming: IncomingMessage[] = [];
  const sent = request({ createConnection: () => socket }, (one) => incoming.push(one));
  sent.on('error', () => undefined).end();
  await nextTurn();
  const messages = incoming.map((one) => messageOf(String(one.statusCode), one));
  socket.destroy();
  return messages;
}

function messageOf(start: string, incoming: IncomingMessage): Message {
  incoming.on('error', () => undefined);
  return incoming.complete
    ? { start, body: incoming.read(incoming.readableLength)?.toString('latin1') ?? '' }
    : { start };
}

function socketWith(input: Buffer): Duplex {
  const socket = new Duplex({ read: () => undefined, write: (_chunk, _encoding, done) => done() });
  socket.push(input);
  return socket;
}
