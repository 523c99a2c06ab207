// Fuzzes the proxy's HTTP/1.1 parser against Node's: whatever the proxy accepts, Node must accept and read the same way.
import { createServer, request, type IncomingMessage } from 'node:http';
import { Duplex } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { limits } from '../../../../../common/pure/limits.ts';
import { seededRandom, type Random } from '../../../../../common/pure/random.ts';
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

/** `SHOAL_FUZZ_SEED` repeats a failed long run. */
const seed = Number(process.env['SHOAL_FUZZ_SEED'] ?? (isLongRun ? Date.now() : 1));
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
  `accepts no request that Node refuses or reads differently (seed ${seed})`,
  async () => {
    const accepted = await fuzz(requests, 2, requestHead, readRequestsWithNode);
    expect(accepted).toBeGreaterThan(rounds / 10);
  },
  timeoutMs,
);

it(
  `accepts no response that Node refuses or reads differently (seed ${seed})`,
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
    if (JSON.stringify([whole, theirs]) !== JSON.stringify([ours, ours]))
      expect.fail(JSON.stringify({ text, ours, whole, theirs }));
    if (ours.length > 0) accepted += 1;
  }
  return accepted;
}

function mutate(sample: string, random: Random): string {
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

function oneOf<T>(values: readonly T[], random: Random): T {
  return values[random.below(values.length)] as T;
}

function requestHead(text: string, heads: HeadReader): Head | undefined {
  const head = parseRequestHead(text);
  if (head instanceof LocalResponse) return undefined;
  const { method, target, version, fields, bodyLength } = head;
  return {
    start: `${method} ${target} ${version} ${head.authority}`,
    body: fields.isChunked
      ? new ChunkedBodyReader(heads, 'refuse')
      : new PlainBodyReader(bodyLength),
    isLast:
      version === '1.0' || fields.connection.some((one) => one === 'close' || one === 'upgrade'),
  };
}

function responseHead(text: string, heads: HeadReader): Head | undefined {
  const head = parseResponseHead(text, 'GET');
  if (head === undefined || head.status < 200) return undefined;
  const isChunked = head.hasBody && head.isChunked;
  const body = isChunked
    ? new ChunkedBodyReader(heads, 'ignore')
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
    const target = one.url?.replace(/^https?:\/\/[^/]*/i, '');
    return messageOf(`${one.method} ${target} ${one.httpVersion} ${one.headers.host ?? ''}`, one);
  });
  socket.destroy();
  return messages;
}

async function readResponseWithNode(input: Buffer): Promise<Message[]> {
  const socket = socketWith(input);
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
  return incoming.complete ? { start, body: incoming.read()?.toString('latin1') ?? '' } : { start };
}

function socketWith(input: Buffer): Duplex {
  const socket = new Duplex({ read: () => undefined, write: (_chunk, _encoding, done) => done() });
  socket.push(input);
  return socket;
}
