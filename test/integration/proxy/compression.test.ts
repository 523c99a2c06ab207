import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { request } from 'node:http';
import { buffer } from 'node:stream/consumers';
import * as zlib from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { newRouteRules } from '../../../proto/gen/specs.ts';
import { ZlibCompressors } from '../../../worker/proxy/process/http/zlib-compressors.ts';
import { routeTo } from '../../lib/worker/proxy-routes.ts';
import { HttpStage, startH2cTasks, startHttpTasks } from './http-stage.ts';

const page = '<p>The same words again.</p>\n'.repeat(4000);
const html = { 'content-type': 'text/html; charset=utf-8' };
const decoders = {
  zstd: zlib.createZstdDecompress,
  br: zlib.createBrotliDecompress,
  gzip: zlib.createGunzip,
};
const resources = new AsyncDisposableStack();
let stage: HttpStage;
let serve;

beforeAll(async () => {
  const tasks = resources.use(await startHttpTasks(1, (_, response) => serve(response)));
  const h2c = resources.use(
    await startH2cTasks(1, (stream, headers) => {
      stream.respond(html);
      stream.end(headers[':path'] === '/small' ? 'small' : page);
    }),
  );
  stage = resources.use(await HttpStage.start());
  const rules = newRouteRules({ compress: true });
  await stage.route([
    routeTo('web.test', tasks, { rules }),
    routeTo('h2c.test', h2c, { rules, h2c: true }),
  ]);
});
afterAll(() => resources.disposeAsync());

function answer(headers, { body = page, status = 200 } = {}) {
  serve = (response) =>
    response.writeHead(status, { ...html, 'content-length': body.length, ...headers }).end(body);
}

describe.each(['1.1', '2'])('over HTTP/%s', (version) => {
  async function open(given, { method = 'GET', host = 'web.test', path = '/' } = {}) {
    const all = { 'accept-encoding': 'gzip, deflate, br, zstd', ...given };
    if (version === '2') {
      const pseudo = { ':authority': host, ':method': method, ':path': path };
      const stream = stage.http2().request({ ...pseudo, ...all });
      const [headers] = await once(stream, 'response');
      return { headers, stream };
    }
    const target = { host: '127.0.0.1', port: stage.httpPort, agent: false, method, path };
    const sent = request({ ...target, headers: { host, ...all } }).on('error', () => undefined);
    const [stream] = await once(sent.end(), 'response');
    return { headers: stream.headers, stream };
  }
  const decoded = ({ headers, stream }) =>
    headers['content-encoding'] ? stream.pipe(decoders[headers['content-encoding']]()) : stream;

  it.each([
    ['gzip, deflate, br, zstd', 'zstd'],
    ['gzip, br', 'br'],
    ['GZIP;q=0.9, br; q=0.5, zstd;q=0', 'gzip'],
    ['*', 'gzip'],
    ['gzip;q=0, *', undefined],
    ['identity, gzip;q=0.5', undefined],
    ['', undefined],
  ])('"%s" gets %s, with the same headers for HEAD', async (accepted, coding) => {
    answer({ etag: '"v1"', vary: 'Cookie', 'accept-ranges': 'bytes' });
    for (const method of ['GET', 'HEAD']) {
      const reply = await open({ 'accept-encoding': accepted }, { method });
      const names = ['content-encoding', 'vary', 'etag', 'content-length', 'accept-ranges'];
      expect(names.map((name) => reply.headers[name])).toEqual([
        coding,
        'Cookie, Accept-Encoding',
        ...(coding
          ? ['W/"v1-compressed"', undefined, undefined]
          : ['"v1"', String(page.length), 'bytes']),
      ]);
      const body = await buffer(method === 'GET' ? decoded(reply) : reply.stream);
      expect(String(body)).toBe(method === 'GET' ? page : '');
    }
  });

  it.each([
    ['encoded', {}, { 'content-encoding': 'identity' }],
    ['small', {}, {}, { body: 'x'.repeat(1023) }],
    ['not text', {}, { 'content-type': 'image/png' }],
    ['a range', { range: 'bytes=0-' }, {}],
    ['partial', {}, { 'content-range': 'bytes 0-9/99' }, { status: 206 }],
    ['no-transform', {}, { 'cache-control': 'public, no-transform' }],
    ['asked for with no-transform', { 'cache-control': 'no-transform' }, {}],
    ['server-sent events', {}, { 'content-type': 'text/event-stream' }],
    ['gRPC', {}, { 'content-type': 'application/grpc+json' }],
  ])('leaves alone what is %s', async (_, asked, headers, more = {}) => {
    answer({ etag: '"v1"', ...headers }, more);
    const reply = await open(asked);
    expect(reply.headers).toMatchObject({ etag: '"v1"', ...headers });
    expect(String(await buffer(reply.stream))).toBe(more.body ?? page);
  });

  it.each([
    ['text/html', 'Accept-Encoding'],
    ['multipart/byteranges; boundary=b', 'Accept-Encoding'],
    ['video/mp4', undefined],
  ])('gives a 206 of %s the Vary of its whole response', async (type, vary) => {
    answer({ 'content-type': type }, { status: 206, body: 'a part' });
    expect((await open({ range: 'bytes=0-5' })).headers.vary).toBe(vary);
  });

  it.each([
    ['W/"v1-compressed"', 'W/"v1-compressed"'],
    ['"v1-compressed"', 'W/"v1-compressed"'],
    ['"v1"', '"v1"'],
  ])('answers the tag %s with %s in a 304', async (sent, etag) => {
    serve = (response) => response.writeHead(304, { etag: '"v1"' }).end();
    const { headers } = await open({ 'if-none-match': sent });
    expect(headers).toMatchObject({ etag, vary: 'Accept-Encoding' });
  });

  it.each(['if-match', 'if-none-match'])('gives the task its own tags in %s', async (name) => {
    serve = (response) => response.end(response.req.headers[name]);
    const { stream } = await open({ [name]: 'W/"v1-compressed", W/"v2", "v3", "v4-compressed"' });
    expect(String(await buffer(stream))).toBe('"v1", W/"v2", "v3", "v4"');
  });

  it.each([
    ['/', 'zstd', page],
    ['/small', undefined, 'small'],
  ])('judges %s of an h2c task without a length', async (path, coding, body) => {
    const reply = await open({}, { host: 'h2c.test', path });
    expect(reply.headers['content-encoding']).toBe(coding);
    expect(String(await buffer(decoded(reply)))).toBe(body);
  });

  it.each(Object.keys(decoders))('streams each piece with %s', async (coding) => {
    let task;
    serve = (response) => (task = response).writeHead(200, html).write('one');
    const reply = await open({ 'accept-encoding': coding });
    const body = decoded(reply);
    expect(reply.headers['content-encoding']).toBe(coding);
    expect(String(await once(body, 'data'))).toBe('one');
    task.write('two');
    expect(String(await once(body, 'data'))).toBe('two');
    task.destroy();
    await expect(once(reply.stream, 'end')).rejects.toThrow(/aborted|INTERNAL_ERROR/);
  });

  it('holds back the task of a client that does not read', async () => {
    const piece = randomBytes(1 << 20);
    let sent = 0;
    let isBlocked = false;
    serve = async (response) => {
      response.writeHead(200, html);
      for (; sent < 64; sent += 1) {
        const timer = setTimeout(() => (isBlocked = true), 500);
        if (!response.write(piece)) await once(response, 'drain');
        clearTimeout(timer);
      }
      response.end();
    };
    const reply = await open({});
    await expect.poll(() => isBlocked, { timeout: 10_000 }).toBe(true);
    expect(sent).toBeLessThan(32);
    const body = await buffer(decoded(reply));
    expect(body.equals(Buffer.concat(Array.from({ length: 64 }, () => piece)))).toBe(true);
  });
});

describe('a busy node', () => {
  it('turns to gzip and then to nothing while the compressors fill their memory', () => {
    const compressors = new ZlibCompressors();
    const all = Array.from({ length: 77 }, () => compressors.open(['zstd', 'gzip']));
    expect([0, 16, 76].map((at) => all[at]?.coding)).toEqual(['zstd', 'gzip', undefined]);
    for (const one of all) one?.close();
    expect(compressors.open(['zstd', 'gzip']).coding).toBe('zstd');
  });

  it('compresses nothing new while much input waits', async () => {
    const compressors = new ZlibCompressors();
    const first = compressors.open(['gzip']);
    const work = new Promise((resolve) => first.process([Buffer.alloc(5e6)], 'end', resolve));
    expect(compressors.open(['gzip'])).toBeUndefined();
    await work;
    expect(compressors.open(['gzip'])).toBeDefined();
  });

  it('compresses nothing new after a second without a pause', () => {
    const compressors = new ZlibCompressors();
    compressors.open(['gzip']).close();
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1010);
    expect(compressors.open(['gzip'])).toBeUndefined();
  });
});
